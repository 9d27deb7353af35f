import { useState } from "react";

const title = "Notes";

export default function App() {
  const [notes, setNotes] = useState([]);

  return (
    <main>
      <h1>{title}</h1>
      <form action={(form) => setNotes([...notes, form.get("text")])}>
        <input name="text" aria-label="Note" />
        <button>Add</button>
      </form>
      <ul>{notes.map((note) => <li key={note}>{note}</li>)}</ul>
    </main>
  );
}
