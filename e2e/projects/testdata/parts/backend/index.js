import express from "express";
import pg from "pg";
import { WebSocketServer } from "ws";

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await db.query("CREATE TABLE IF NOT EXISTS notes (id serial PRIMARY KEY, text text NOT NULL)");

const app = express();
const server = app.listen(process.env.PORT ?? 5000);

// Like many servers, it only knows the origin of the development server.
const verifyClient = ({ origin }) => origin === "http://localhost:5173";
const sockets = new WebSocketServer({ server, path: "/live", verifyClient });

app.get("/version", (_, response) => response.send("one"));

app.get("/notes", async (_, response) => {
  const { rows } = await db.query("SELECT text FROM notes ORDER BY id");
  response.json(rows.map((row) => row.text));
});

app.post("/notes", express.text({ type: "*/*" }), async (request, response) => {
  await db.query("INSERT INTO notes (text) VALUES ($1)", [request.body]);
  sockets.clients.forEach((socket) => socket.send(request.body));
  response.sendStatus(201);
});
