package planline

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
)

func TestColumnsAreAlignedInEachLanguage(t *testing.T) {
	lines := Align([]Line{
		Warningf("careful"),
		{Kind: Step, Columns: [4]i18n.Text{"1", "", "stop", "old"}},
		{Kind: Step, Columns: [4]i18n.Text{"10", "", "start", ""}},
	}, i18n.Text.String)

	lines[1] = lines[1].With("4 EUR")
	if got, want := Strings(lines), []string{
		"! careful", "1   stop   old  4 EUR", "10  start",
	}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}

	french := func(text i18n.Text) string { return strings.ReplaceAll(text.String(), "start", "démarrer") }
	want := []string{"! careful", "1   stop      old  4 EUR", "10  démarrer"}
	if got := Format(lines, french); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
