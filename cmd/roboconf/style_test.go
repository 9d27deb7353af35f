package main

import (
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
)

// Colours add escape sequences to the help, and change none of its text.
func TestColouredHelpHasTheSameText(t *testing.T) {
	t.Setenv("COLORFGBG", "")

	for _, args := range [][]string{{"--help"}, {"help", "--all"}, {"help", "check"}, {"image", "--help"}} {
		var plain, coloured strings.Builder
		run(args, cli.Streams{Out: &plain, Err: &plain})
		run(args, cli.Streams{Out: &coloured, Err: &coloured, Color: true})
		if got := ansi.Strip(coloured.String()); got != plain.String() || got == coloured.String() {
			t.Errorf("%q: got\n%s\nwant the same text with colours as\n%s", args, coloured.String(), plain.String())
		}
	}
}
