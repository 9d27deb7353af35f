package overlay

import (
	"testing"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

func TestOAnswersYesOnlyInFrench(t *testing.T) {
	for lang, want := range map[diag.Language]int{diag.English: 1, diag.French: 3} {
		agreed := 0
		d := NewConfirm(pane.Confirm{Then: func() []pane.Intent {
			agreed++
			return nil
		}}).(*Dialog)

		d.setLanguage(theme.Plain().WithLanguage(lang))
		d.handleKey("y")
		d.handleKey("o")
		d.handleLine("o")
		if agreed != want {
			t.Errorf("language %d: %d answers were yes, want %d", lang, agreed, want)
		}
	}
}
