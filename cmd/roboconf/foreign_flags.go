package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
)

// foreignFlag is a flag of a similar tool that our commands accept, although the help does not show it.
type foreignFlag struct {
	commands        string // separated by commas; "" for every command that has the flag that it means
	except          string // the commands that do not get it
	name, shorthand string
	means           string // our flag; "" if it asks for what we always do
}

// foreignFlags are added in this order, and a name or a letter that is already in use is left out.
var foreignFlags = []foreignFlag{
	{commands: "init", name: "file", shorthand: "f", means: "from"},
	{commands: "down, destroy", name: "remove-orphans"},
	{commands: "status", name: "include-stopped", shorthand: "a"},
	{commands: "logs", name: "lines", means: "tail"},
	{commands: "logs", name: "num", means: "tail"},
	{commands: "logs", name: "no-tail"},
	{commands: "exec", name: "reuse"},
	{except: "exec, shell, run", name: "destination", shorthand: "d", means: "env"}, // in those, Docker's -d detaches
	{name: "app", shorthand: "a", means: "site"},
	{name: "project-directory", means: "dir"},
}

// addForeignFlags adds the hidden flags of similar tools to a command.
func addForeignFlags(cmd *cobra.Command) {
	for _, f := range foreignFlags {
		isAmong := func(commands string) bool { return slices.Contains(strings.Split(commands, ", "), commandName(cmd)) }
		applies := (f.commands == "" || isAmong(f.commands)) && !isAmong(f.except)
		if !applies || cmd.Flag(f.name) != nil {
			continue
		}

		spelling := cli.Spelling{Name: f.name, Shorthand: f.shorthand, Hidden: true}
		if f.means == "" {
			cli.AddFlagFunc(cmd, spelling, "bool", func(string) error { return nil })
		} else if ours := cmd.Flag(f.means); ours != nil {
			cli.AddSpelling(cmd, ours, spelling)
		}
	}
}
