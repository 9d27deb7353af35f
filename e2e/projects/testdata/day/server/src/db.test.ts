import assert from "node:assert";
import test from "node:test";
import { db } from "./db.ts";

test("the table can be emptied", async () => {
  await db.query("DELETE FROM notes");
  assert.equal((await db.query("SELECT * FROM notes")).rowCount, 0);
});
