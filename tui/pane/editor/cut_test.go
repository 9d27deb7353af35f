package editor

import (
	"strings"
	"testing"
)

// A mark shows on which sides a line continues. It never hides the character under the cursor.
func TestCutLinesAreMarked(t *testing.T) {
	d := drive(t, 24, 5)
	const long = "Check that the sessions are below 80"
	d.open("notes.txt", long+"\nexactly twenty chars\nshort"+strings.Repeat(" ", 30)+"\n")

	lines := strings.Split(d.screen(), "\n")
	if !strings.HasSuffix(lines[0], "sess…") || strings.Contains(lines[1]+lines[2], "…") {
		t.Errorf("at the start:\n%s", d.screen())
	}

	for _, char := range long {
		g, cursor := d.draw()
		if under, _ := g.At(cursor.X, cursor.Y); under != string(char) {
			t.Fatalf("the cursor is on %q, not on %q:\n%s", under, char, d.screen())
		}
		d.keys("right")
	}

	first, _, _ := strings.Cut(d.screen(), "\n")
	if !strings.HasPrefix(first, "  1…") || strings.Count(first, "…") != 1 {
		t.Errorf("at the end:\n%s", d.screen())
	}
}

// A mark shows on which sides tabs are cut or left out. The current tab is whole.
func TestCutTabsAreMarked(t *testing.T) {
	files := []string{"first.txt", "deploy.txt", "start.txt", "update.txt", "stop.txt", "last.txt"}
	for w := 20; w < 80; w++ {
		d := drive(t, w, 5)
		for _, file := range files {
			d.open(file, "text\n")
		}

		for _, file := range files {
			d.open(file, "text\n")

			row, _, _ := strings.Cut(d.screen(), "\n")
			row = strings.TrimSpace(row)

			left := strings.Contains(row, "first.txt") || strings.HasPrefix(row, "…")
			right := strings.Contains(row, "last.txt") || strings.HasSuffix(row, "…")
			if !left || !right || !strings.Contains(row, file) {
				t.Fatalf("%s in %d columns: %q", file, w, row)
			}
		}
	}
}
