package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func allCommands(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, sub := range cmd.Commands() {
		if !sub.Hidden {
			all = append(all, allCommands(sub)...)
		}
	}
	return all
}

func TestEveryCommandIsInAGroupOfTheHelp(t *testing.T) {
	for _, cmd := range rootCommand(streams{}).Commands() {
		if !cmd.Hidden && cmd.GroupID == "" && !slices.Contains([]string{"lsp", "version"}, cmd.Name()) {
			t.Errorf("%s is in no group", cmd.Name())
		}
	}
}

// A command that takes an environment takes it by both flags, and its application by --site.
func TestEnvironmentsAreNamedInOneWay(t *testing.T) {
	n := 0
	for _, cmd := range allCommands(rootCommand(streams{})) {
		if !strings.Contains(cmd.Flags().FlagUsages(), "(also --") {
			continue
		}
		n++
		for _, flag := range []string{"--at", "--to", "--site"} {
			if err := cmd.ParseFlags([]string{flag, "x"}); err != nil {
				t.Errorf("%s: %v", cmd.CommandPath(), err)
			}
		}
	}
	if n < 25 {
		t.Errorf("only %d commands take an environment", n)
	}
}

func TestSuggestedCommandsExist(t *testing.T) {
	for _, usual := range usualWords {
		for line := range strings.SplitSeq(usual.commands, ", ") {
			root := rootCommand(streams{})
			cmd, args, err := root.Find(strings.Fields(line))
			if err != nil || cmd == root && line != "DIR" {
				t.Errorf("roboconf %s is no command: %v", line, err)
			}
			cmd.InitDefaultHelpFlag()
			for _, arg := range args {
				if name, is := strings.CutPrefix(arg, "--"); is && cmd.Flags().Lookup(name) == nil {
					t.Errorf("roboconf %s has no flag %s", line, arg)
				}
			}
			for word := range strings.FieldsSeq(usual.words) {
				if cmd, _, _ := root.Find([]string{word}); cmd != root {
					t.Errorf("%s is a command, and needs no suggestion", word)
				}
			}
		}
	}
}

func TestAdvisedCommands(t *testing.T) {
	t.Chdir(t.TempDir())
	here, there := selectorOf(".", ""), selectorOf("my $(shop)", "prod")
	for got, want := range map[string]string{
		here.apply():                      "roboconf up",
		here.commandWith("logs", "/db"):   "roboconf logs /db",
		there.apply("--apply", "12"):      "roboconf push --to prod --apply 12 'my $(shop)'",
		there.command("down"):             "roboconf down 'my $(shop)' --at prod",
		there.complete("roboconf do x"):   "roboconf do --site 'my $(shop)' --at prod x",
		selectorOf("-x", "").command("a"): "roboconf a ./-x",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
