import assert from "node:assert";
import test from "node:test";
import { title } from "./title.js";

test("the page has a title", () => assert.ok(title));
