package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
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
	for _, cmd := range rootCommand(cli.Streams{}, newHost(nil)).Commands() {
		if !cmd.Hidden && cmd.GroupID == "" &&
			!slices.Contains([]string{"lsp", "version", "help", "completion"}, cmd.Name()) {
			t.Errorf("%s is in no group", cmd.Name())
		}
	}
}

func TestCommandsThatTakeServicesCompleteThem(t *testing.T) {
	for _, cmd := range allCommands(rootCommand(cli.Streams{}, newHost(nil))) {
		takesServices := strings.Contains(cmd.Use, "SERVICE") && cmd.Name() != "init" // init takes names of packages
		if takesServices && cmd.ValidArgsFunction == nil {
			t.Errorf("%s does not complete the names of services", cmd.CommandPath())
		}
	}
}

// Mistakes in the arguments are told before anything is looked for.
func TestWrongArgumentsOfCloudCommands(t *testing.T) {
	for _, tt := range []struct{ args, want string }{
		{"orphans --format xml", "unknown format"},
		{"drift --format xml", "unknown format"},
		{"doctor shop", "roboconf doctor shop -e NAME"},
	} {
		var said strings.Builder
		code := run(strings.Fields(tt.args), cli.Streams{In: strings.NewReader(""), Out: &said, Err: &said})
		if code != 2 || !strings.Contains(said.String(), tt.want) {
			t.Errorf("%s: %d %s", tt.args, code, said.String())
		}
	}
}
