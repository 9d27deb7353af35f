package editor

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/tui/pane"
)

func TestSeveralCursors(t *testing.T) {
	d := drive(t, 60, 12)
	d.open("notes.txt", "one two\ntwo one\none\n")
	d.keys("ctrl+d", "ctrl+d", "ctrl+d")
	if s := d.p.State(); !strings.Contains(s.String(), "3 cursors") {
		t.Errorf("state %q", s)
	}

	d.typed("1")
	d.want("1 two\ntwo 1\n1\n")
	d.keys("esc")
	last[pane.KeyHandled](d)
	if d.p.hasSeveralCursors() {
		t.Error("Esc leaves several cursors")
	}

	d.typed("x")
	d.want("1x two\ntwo 1\n1\n")
	d.keys("ctrl+z", "ctrl+z")
	d.want("one two\ntwo one\none\n")
	d.do("editor.all-same")
	d.heard("3 selected")
	d.keys("ctrl+d")
	d.heard("every occurrence is selected")
	d.keys("esc", "ctrl+home")
	d.do("editor.cursor-below")
	d.do("editor.cursor-below")
	d.typed("- ")
	d.want("- one two\n- two one\n- one\n")
}

// do runs an action by ID.
func (d *driver) do(id string) {
	d.t.Helper()

	for _, a := range d.p.Actions() {
		if a.ID == id && a.Off == "" {
			d.take(a.Do())
			d.draw()
			return
		}
	}

	d.t.Fatalf("%s cannot be done", id)
}

// A text that was undone and then replaced by typing appears with its time in the list of earlier versions. It can be
// previewed and restored, and restoring can be undone.
func TestEarlierTexts(t *testing.T) {
	d := drive(t, 60, 12)
	d.now = time.Date(2026, time.March, 4, 12, 0, 0, 0, time.UTC)
	d.open(graph, "VM {\n}\n")
	d.send(pane.ShowFileHistory{})
	d.heard("has not changed since it was opened")
	d.typed("# lost ")
	d.now = d.now.Add(5 * time.Second)
	d.keys("ctrl+z")
	d.typed("# kept ")
	d.now = d.now.Add(3 * time.Minute)
	d.send(pane.ShowFileHistory{})

	list := last[pane.Preview](d)
	var got []string
	for _, s := range list.Sights {
		got = append(got, s.Title.String()+"|"+s.Detail.String())
	}

	if want := `12:00:00,  3 min ago|typed "# lost"  (undone)` + "\n" +
		`at the beginning  |when opened`; strings.Join(got, "\n") != want {
		t.Fatalf("got\n%s", strings.Join(got, "\n"))
	}

	if rows := list.Sights[0].Rows(); len(rows) < 2 || rows[0].Text != "# kept VM {" || rows[1].Text != "# lost VM {" {
		t.Errorf("rows %+v", rows)
	}

	d.take(list.Sights[0].Take())
	d.want("# lost VM {\n}\n")
	d.keys("ctrl+z")
	d.want("# kept VM {\n}\n")
}
