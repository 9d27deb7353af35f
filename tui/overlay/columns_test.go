package overlay

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

var planLines = []i18n.Text{
	i18n.Textf("1           %s                    %s: %s", plan.Graph, "Db", "exports"),
	i18n.Textf("2  %s  %s %s            %s",
		after(1), plan.Recipes, i18n.Textf("of %s", "Db"), i18n.Text("files changed")),
	i18n.Textf("3  %s  %s %s             %s: %s", after(2), plan.Files, "/vm/db",
		i18n.Textf("%s changed", "scripts/start.sh"), i18n.Text("used by its restart")),
	i18n.Textf("4  %s  %s %s %s  %s", after(2), plan.Restart, "/vm/db", i18n.Text("with new values"),
		i18n.Textf("the value of %s changed", "Db.port")),
}

func after(step int) i18n.Text { return i18n.Textf("after %d", step) }

// The reasons of a plan start in one column, also if they are wrapped or translated.
func TestPlanKeepsItsColumns(t *testing.T) {
	for _, tt := range []struct {
		theme   *theme.Theme
		reasons []string
	}{
		{nil, []string{"Db: exports", "files changed", "scripts/start.sh", "by its restart", "the value"}},
		{
			theme.Plain().WithLanguage(diag.French),
			[]string{"Db : exports", "des fichiers ont", "modification de", "la valeur"},
		},
	} {
		d := NewChoice(pane.Choose{Title: "Plan", Lines: planLines})
		d.setLanguage(tt.theme)

		shown := screen(d, 80, 24)
		columns := map[int]bool{}
		for _, reason := range tt.reasons {
			before, _, found := strings.Cut(shown, reason)
			if !found {
				t.Fatalf("%q is missing:\n%s", reason, shown)
			}
			columns[cell.Width(before[strings.LastIndexByte(before, '\n')+1:])] = true
		}

		if len(columns) != 1 || !strings.Contains(shown, "3  "+tt.theme.Translate(after(2))+"  ") {
			t.Errorf("the columns are not aligned:\n%s", shown)
		}
	}
}

func TestWrappedColumnsFitAndLoseNothing(t *testing.T) {
	letters := func(s string) string { return strings.Join(strings.Fields(s), "") }
	for _, line := range append([]string{
		"  an indented line", "! a use  its key", "a  b  c  d",
	}, i18n.Strings(planLines)...) {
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
