package overlay

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/present/locale"
	"github.com/roboconf/workbench/tui/pane"
)

var planLines = []string{
	"1           change graph                    Db: exports",
	"2  after 1  change recipes of Db            files changed",
	"3  after 2  update files /vm/db             scripts/start.sh changed: used by its restart",
	"4  after 2  restart /vm/db with new values  the value of Db.port changed",
}

// The reasons of a plan start in one column, also if they are wrapped or translated.
func TestPlanKeepsItsColumns(t *testing.T) {
	for _, tt := range []struct {
		book    *locale.Book
		reasons []string
	}{
		{nil, []string{"Db: exports", "files changed", "scripts/start.sh", "by its restart", "the value"}},
		{locale.French(), []string{"Db : exports", "des fichiers ont", "modification de", "la valeur"}},
	} {
		d := NewChoice(pane.Choose{Title: "Plan", Lines: planLines})
		d.speak(tt.book.Say)
		shown, columns := screen(d, 80, 24), map[int]bool{}
		for _, reason := range tt.reasons {
			before, _, found := strings.Cut(shown, reason)
			if !found {
				t.Fatalf("%q is missing:\n%s", reason, shown)
			}
			columns[cell.Width(before[strings.LastIndexByte(before, '\n')+1:])] = true
		}
		if len(columns) != 1 || !strings.Contains(shown, "3  "+tt.book.Say("after 2")+"  ") {
			t.Errorf("the columns are not aligned:\n%s", shown)
		}
	}
}

func TestWrappedColumnsFitAndLoseNothing(t *testing.T) {
	letters := func(s string) string { return strings.Join(strings.Fields(s), "") }
	for _, line := range append([]string{"  an indented line", "! a use  its key", "a  b  c  d"}, planLines...) {
		for w := 4; w < 90; w++ {
			lines := wrapColumns(line, w)
			for _, l := range lines {
				if cell.Width(l) > w {
					t.Fatalf("%q is wider than %d", l, w)
				}
			}
			if letters(strings.Join(lines, "")) != letters(line) {
				t.Fatalf("%q in %d columns is %q", line, w, lines)
			}
		}
	}
}
