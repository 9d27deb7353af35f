import express from "express";
import { db } from "./db.ts";

const app = express();

app.get("/api/version", (_, response) => response.send("one"));

app.get("/api/notes", async (_, response) => {
  response.json((await db.query("SELECT * FROM notes ORDER BY id")).rows);
});

app.post("/api/notes", express.text(), async (request, response) => {
  await db.query("INSERT INTO notes (text) VALUES ($1)", [request.body]);
  response.sendStatus(201);
});

app.listen(Number(process.env.PORT ?? 4000));
