package editor

import (
	"fmt"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

func TestWrapped(t *testing.T) {
	for _, c := range []struct {
		line  string
		width int
		want  string
	}{
		{"", 10, "[0]"},
		{"1234567890", 10, "[0]"},
		{"one two three four", 10, "[0 8]"},
		{"one two   three", 10, "[0 10]"},
		{"12345678901234567890123", 10, "[0 10 20]"},
		{"日本日本日本", 9, "[0 8]"},
		{"\t\tone two", 12, "[0 12]"},
	} {
		var columns []int
		for _, f := range wrapLine(c.line, c.width) {
			columns = append(columns, f.column)
		}

		if got := fmt.Sprint(columns); got != c.want {
			t.Errorf("%q in %d columns: %s, want %s", c.line, c.width, got, c.want)
		}
	}
}

// FuzzWrapped checks that the rows of a line are contiguous and, except for trailing blanks, not wider than the pane.
func FuzzWrapped(f *testing.F) {
	f.Add("one two three four five", 10)
	f.Add("\ta\t\tb 日本 "+strings.Repeat("x", 40), 8)

	f.Fuzz(func(t *testing.T, line string, width int) {
		if width < 8 || width > 99 || len(line) > 999 || strings.ContainsAny(line, "\n\r") {
			return
		}

		folds := wrapLine(line, width)
		for i, from := range folds {
			to := rowStart{columnAt(line, len(line)), len(line)}
			if i+1 < len(folds) {
				to = folds[i+1]
			}

			part := line[from.offset:to.offset]
			blanks := len(part) - len(strings.TrimRight(part, " "))
			if to.column-from.column-blanks > width || (i > 0 && from.column <= folds[i-1].column) ||
				columnAt(line, from.offset) != from.column {
				t.Fatalf("%q in %d columns begins at %v", line, width, folds)
			}
		}
	})
}

// With wrapped lines the whole text is visible. The cursor moves by rows, and clicks hit the right character.
func TestWrappedLines(t *testing.T) {
	d := drive(t, 24, 8)
	long := "one two three four five six seven eight nine ten"
	d.open("notes.txt", "short\n"+long+"\nlast\n")
	d.send(pane.EditorSettings{Wrap: true})
	if s := d.screen(); !strings.Contains(s, "  2 one two three four") ||
		!strings.Contains(s, "    five six seven") || !strings.Contains(s, "    eight nine ten") {
		t.Fatalf("not wrapped:\n%q", s)
	}

	d.keys("right", "right", "down", "down")
	d.typed("X")
	if got := d.text(); !strings.Contains(got, "fiXve") {
		t.Fatalf("typed in another place: %q", got)
	}

	d.keys("backspace", "down", "down")
	d.typed("Y")
	d.want("short\n" + long + "\nlaYst\n")
	d.keys("backspace", "up", "end")

	_, at := d.draw()
	x, y, ok := d.p.cellOf(d.p.currentTab(), d.p.currentTab().buf.Cursor().Head)
	if !ok || (at != pane.Point{X: x, Y: y, Show: true}) {
		t.Errorf("the cursor is shown at %+v\n%s", at, d.screen())
	}

	if got := d.p.offsetAtCell(d.p.currentTab(), x, y); got != d.p.currentTab().buf.Cursor().Head {
		t.Errorf("the mouse finds %d there", got)
	}
}

// Each cursor moves by rows, a page has as many rows as the pane, and dragging selects text over several rows.
func TestWrappedLinesWithSeveralCursors(t *testing.T) {
	d := drive(t, 24, 8)
	long := "one two three four five six seven eight nine ten"
	d.open("notes.txt", long+"\n"+long+"\n")
	d.send(pane.EditorSettings{Wrap: true})
	d.p.Update(nil)
	d.p.withTab(func(t *tab) { t.buf.AddBelow() })
	d.keys("down")
	d.typed("+")
	d.want(strings.ReplaceAll(long, "five", "+five") + "\n" + strings.ReplaceAll(long, "five", "+five") + "\n")
	d.keys("ctrl+z", "ctrl+home", "pgdown")
	if tab := d.p.currentTab(); tab.top != 0 || tab.skippedRows != 0 || tab.buf.Cursor().Head != 2*len(long)+2 {
		t.Errorf("a page leads to row %d of line %d, the cursor to %+v\n%s",
			tab.skippedRows, tab.top, tab.buf.Cursor(), d.screen())
	}

	d.keys("ctrl+home")

	d.send(tea.MouseClickMsg{
		X:      4 + 4,
		Y:      0,
		Button: tea.MouseLeft,
	}, tea.MouseMotionMsg{X: 4 + 4, Y: 1, Button: tea.MouseLeft})

	if got := d.p.currentTab().buf.Copy().String(); got != "two three four five" {
		t.Errorf("selected %q", got)
	}
}

// A line that is longer than the pane can be scrolled and read to its end.
func TestLongerThanThePane(t *testing.T) {
	d := drive(t, 24, 6)
	d.open("notes.txt", strings.Repeat("0123456789 ", 200)+"end\nnext\n")
	d.send(pane.EditorSettings{Wrap: true})
	d.keys("end")
	d.sees("end█")
	d.keys("home")
	d.sees("█123456789")

	g := cell.New(24, 6)
	for range 500 {
		d.p.scrollWindow(1)
		d.p.Draw(g, pane.Frame{Theme: theme.Plain()})
	}

	if !strings.Contains(g.Plain(), "next") && d.p.currentTab().top != 2 {
		t.Errorf("scrolled to line %d\n%s", d.p.currentTab().top, g.Plain())
	}
}
