// The page reaches its server in three ways: through the proxy, by a fixed address, and by a variable.
const form = document.querySelector("form");

function showNote(text) {
  document.querySelector("ul").append(Object.assign(document.createElement("li"), { textContent: text }));
}

form.addEventListener("submit", (event) => {
  event.preventDefault();
  fetch("/api/notes", { method: "POST", body: form.text.value });
});

const socket = new WebSocket("ws://localhost:5000/live");
socket.onopen = () => (document.body.dataset.live = "open");
socket.onmessage = (message) => showNote(message.data);

fetch("http://localhost:5000/notes")
  .then((response) => response.json())
  .then((notes) => notes.forEach(showNote));

fetch(`${import.meta.env.VITE_API_URL}/version`)
  .then((response) => response.text())
  .then((version) => (document.querySelector("footer").textContent = version));
