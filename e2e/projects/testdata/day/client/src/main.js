import { title } from "./title.js";

const form = document.querySelector("form");

function showTitle(text) {
  document.querySelector("h1").textContent = text;
}

async function showNotes() {
  const notes = await (await fetch("/api/notes")).json();
  const items = notes.map((note) => Object.assign(document.createElement("li"), { textContent: note.text }));
  document.querySelector("ul").replaceChildren(...items);
}

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  await fetch("/api/notes", { method: "POST", body: form.text.value });
  await showNotes();
});

document.body.dataset.mode = import.meta.env.MODE;
showTitle(title);
showNotes();

import.meta.hot?.accept("./title.js", (module) => showTitle(module.title));
