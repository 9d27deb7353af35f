package main

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/help"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// Every text of the help has its French, which names the same flags and variables, and no French is left over.
func TestHelpHasItsFrench(t *testing.T) {
	names := regexp.MustCompile(`--[a-z][a-z-]*|ROBOCONF_\w+`)
	namesIn := func(text string) []string {
		return slices.Compact(slices.Sorted(slices.Values(names.FindAllString(text, -1))))
	}
	used := map[string]bool{}
	var missing strings.Builder
	for _, cmd := range allCommands(rootCommand(cli.Streams{}, newHost(nil))) {
		tr := help.Translator(func(english string) string {
			french, found := locale.FrenchHelp()[english]
			if !found && !used[english] {
				fmt.Fprintf(&missing, "# %s\n%s\n\t\n", cmd.CommandPath(), strings.ReplaceAll(english, "\n", "¶"))
			} else if found && !slices.Equal(namesIn(english), namesIn(french)) {
				t.Errorf("%s: %q has to name %v", cmd.CommandPath(), french, namesIn(english))
			}

			used[english] = true
			return english
		})

		tr.Page(cmd)
		tr.Overview(cmd.Root(), strings.Clone)
	}

	if missing.Len() > 0 {
		t.Errorf("write the French of these texts into a file of internal/locale/french/help, after the tab; "+
			"long lines are wrapped when they are shown:\n%s", &missing)
	}

	for _, english := range slices.Sorted(maps.Keys(locale.FrenchHelp())) {
		if !used[english] {
			t.Errorf("no help has the text %q: remove its French", english)
		}
	}
}

func TestHelpFitsTheTerminal(t *testing.T) {
	for _, cmd := range allCommands(rootCommand(cli.Streams{}, newHost(nil))) {
		for line := range strings.SplitSeq(help.In(diag.English).Page(cmd)+help.In(diag.French).Page(cmd), "\n") {
			if utf8.RuneCountInString(line) > help.Width {
				t.Errorf("%s: too wide: %s", cmd.CommandPath(), line)
			}
		}
	}
}

// The overview leaves a row for the prompt.
func TestOverviewFitsOneScreen(t *testing.T) {
	for _, lang := range []diag.Language{diag.English, diag.French} {
		text := help.In(lang).Overview(rootCommand(cli.Streams{}, newHost(nil)), strings.Clone)
		isTooWide := func(line string) bool { return utf8.RuneCountInString(line) > 80 }

		if strings.Count(text, "\n") > 23 || slices.ContainsFunc(strings.Split(text, "\n"), isTooWide) {
			t.Errorf("it does not fit 80x24:\n%s", text)
		}
	}
}

func TestHelpNeedsNoCheckout(t *testing.T) {
	for _, cmd := range allCommands(rootCommand(cli.Streams{}, newHost(nil))) {
		if strings.Contains(cmd.Long+cmd.Example, "samples/") {
			t.Errorf("%s names the folder samples, which users do not have", cmd.CommandPath())
		}
	}
}
