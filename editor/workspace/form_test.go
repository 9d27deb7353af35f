package workspace

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/model/textfile"
)

// Saving keeps how a file is written, as far as that can hold the text.
func TestSaveKeepsTheForm(t *testing.T) {
	for name, c := range map[string]struct {
		data, text, typed, saved string
		form                     textfile.Form
	}{
		"Notepad": {
			"\xFF\xFEa\x00\r\x00\n\x00", "a\r\n", "é\r\n",
			"\xFF\xFE\xE9\x00\r\x00\n\x00",
			textfile.Form{Encoding: textfile.UTF16LE},
		},
		"a byte-order mark": {"\uFEFFa\n", "\uFEFFa\n", "\uFEFFé\n", "\uFEFFé\n", textfile.Form{}},
		"Windows-1252": {
			"\xE9t\xE9", "été", "été à", "\xE9t\xE9 \xE0", textfile.Form{Encoding: textfile.Windows1252},
		},
		"more than that has":  {"\xE9t\xE9", "été", "été 漢", "été 漢", textfile.Form{}},
		"an old Mac":          {"a\rb\r", "a\nb\n", "a\nc\n", "a\rc\r", textfile.Form{OldMac: true}},
		"lines of all kinds":  {"a\r\nb\n", "a\r\nb\n", "a\r\nc\n", "a\r\nc\n", textfile.Form{}},
		"a text of no length": {"", "", "a", "a", textfile.Form{}},
	} {
		t.Run(name, func(t *testing.T) {
			w := project(t, graph, c.data)
			if doc, err := w.Read(graph); err != nil || doc.Text != c.text || doc.ReadOnly != "" {
				t.Fatalf("%q, %q, %v", doc.Text, doc.ReadOnly, err)
			}

			w.Edit(graph, c.typed)

			s, err := w.Save(graph, false)
			if err != nil || len(s.Dirty) > 0 || s.Result.Files[graph].Text != c.typed {
				t.Fatalf("%v, dirty %v, %q", err, s.Dirty, s.Result.Files[graph].Text)
			}

			saved, err := os.ReadFile(filepath.Join(w.dir, graph))
			if err != nil || string(saved) != c.saved || w.Form(graph) != c.form {
				t.Errorf("%v, saved as %q %+v, want %q %+v", err, saved, w.Form(graph), c.saved, c.form)
			}

			if changes := rescan(t, w); len(changes) != 0 {
				t.Errorf("what was saved is taken for a change: %+v", changes)
			}
		})
	}
}

func TestAnUnknownEncodingIsNeverWritten(t *testing.T) {
	w := project(t, graph, "# \x8et\x8e\n")
	w.Edit(graph, "# something else\n")
	if _, err := w.Save(graph, true); !errors.Is(err, ErrEncoding) {
		t.Errorf("%v", err)
	}

	if _, _, err := w.Recode(graph); !errors.Is(err, ErrEncoding) {
		t.Errorf("%v", err)
	}

	if data, err := os.ReadFile(filepath.Join(w.dir, graph)); err != nil || string(data) != "# \x8et\x8e\n" {
		t.Errorf("%q, %v", data, err)
	}
}

func TestApplyUTF8(t *testing.T) {
	const data = "\xFF\xFEa\x00\r\x00"
	w := project(t, graph, data)
	s, undo, err := w.Recode(graph)
	if err != nil || w.Form(graph) != (textfile.Form{}) || len(s.Dirty) > 0 {
		t.Fatalf("%v, %+v, dirty %v", err, w.Form(graph), s.Dirty)
	}

	file := filepath.Join(w.dir, graph)
	if now, err := os.ReadFile(file); err != nil || string(now) != "a\n" {
		t.Errorf("%q, %v", now, err)
	}

	if _, err := undo(); err != nil {
		t.Error(err)
	}

	if now, err := os.ReadFile(file); err != nil || string(now) != data {
		t.Errorf("taken back: %q, %v", now, err)
	}
}
