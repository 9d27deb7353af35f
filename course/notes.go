package course

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"

	"github.com/roboconf/workbench/internal/i18n"
)

// Notes are the saved state of an unfinished exercise, apart from its files. A reset deletes them.
type Notes struct {
	Reached []string `json:"reached,omitempty"` // see Now.Reached
	Skipped bool     `json:"skipped,omitempty"`
}

type storedNotes struct {
	Format int `json:"format"`
	Notes
}

const notesFormat = 1

func (d Desk) notesPath(e *Exercise) string { return d.Dir(e) + ".notes" }

// Notes returns the notes of an exercise. A damaged file counts as empty, because repeating the steps restores the
// notes.
func (d Desk) Notes(e *Exercise) (Notes, error) {
	data, err := os.ReadFile(d.notesPath(e))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Notes{}, err
	}

	var stored storedNotes
	if err := json.Unmarshal(data, &stored); stored.Format > notesFormat {
		return Notes{}, i18n.Errorf("a newer roboconf has written %s: use that one, or begin again", d.notesPath(e))
	} else if err != nil {
		return Notes{}, nil
	}

	return stored.Notes, nil
}

// Note stores the notes of an exercise that has been opened. It refuses to overwrite notes that a newer version of
// roboconf wrote.
func (d Desk) Note(e *Exercise, n Notes) error {
	data, _ := json.Marshal(storedNotes{notesFormat, n}) // plain values
	_, err := d.Notes(e)
	if err == nil {
		err = os.WriteFile(d.notesPath(e), data, 0o644)
	}

	if err != nil {
		return i18n.Errorf("save your progress: %w", err)
	}

	return nil
}

// Label returns the status that a list shows next to the exercise, or "" if there is nothing to show.
func (e *Exercise) Label(solved, skipped, noEngine bool) i18n.Text {
	switch {
	case solved:
		return "solved"
	case skipped:
		return "skipped for now"
	case e.Engine && noEngine:
		return "no engine here"
	case e.Engine:
		return "with containers"
	}

	return ""
}
