package main

import (
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/help"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
)

// All commands share one grammar: roboconf COMMAND [ARGUMENTS] [-e ENVIRONMENT] [-C DIR]. The common flags may also
// precede the command. flags.go adds them, and environment.go has the default of -e.

// helpGroups are the sections of "help --all", in the order in which users need them. Other commands are listed last.
var helpGroups = []struct{ title, commands string }{
	{"Develop:", "init new up down build pull add packages check fmt explain"},
	{"Design and simulate:", "graph inspect sim test what-if load-test compare calibrate"},
	{"Deploy:", "env plan diff deploy push releases rollback destroy"},
	{"Inspect:", "status logs why open port rules drift"},
	{"Operate:", "restart stop start scale maintenance exec run cron cp shell forward config secret db backup volume image bind"},
	{"Manage access:", "trust login logout token"},
	{"Troubleshoot and repair:", "doctor do fault orphans clean give-up dead-letters manage"},
	{"Learn and teach:", "learn class kit"},
}

// aliases maps commands at any level to the other name under which they are commonly known. A word with several
// meanings is not an alias, and is only listed in commandSynonyms.
var aliases = map[string]string{
	"rollback": "back", "check": "validate", "sim": "simulate", "status": "ps", "releases": "history",
	"forward": "port-forward", "list": "ls", "remove": "rm",
}

// disableCommandSorting makes the help list commands in the order in which they were added. Cobra has one global
// setting for this.
var disableCommandSorting = sync.OnceFunc(func() { cobra.EnableCommandSorting = false })

// addInGroups adds the commands to the root, in the order of the help.
func addInGroups(root *cobra.Command, commands []*cobra.Command) {
	for _, g := range helpGroups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title})
		for name := range strings.FieldsSeq(g.commands) {
			if at := slices.IndexFunc(commands, func(c *cobra.Command) bool { return c.Name() == name }); at >= 0 {
				commands[at].GroupID = g.title
				root.AddCommand(commands[at])
			}
		}
	}

	for _, cmd := range commands {
		if cmd.GroupID == "" {
			root.AddCommand(cmd)
		}
	}
}

// applyGrammar adds the aliases, the common flags and the argument errors that all commands share to a command and all
// of its subcommands.
func applyGrammar(cmd *cobra.Command, s cli.Streams, h *reach.Host) {
	for _, sub := range cmd.Commands() {
		applyGrammar(sub, s, h)
	}

	if !cmd.HasParent() {
		addFolderAsArgument(cmd)
		return
	}

	if alias := aliases[cmd.Name()]; alias != "" && !cmd.HasAlias(alias) {
		cmd.Aliases = append(cmd.Aliases, alias)
	}
	cmd.SuggestFor = cmd.Aliases

	if !cmd.Runnable() { // cobra would answer any argument with the help and exit code 0
		cmd.Args = cli.UnknownSubcommand
		cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
		return
	}

	resolveModelOfSite(cmd)
	addCommonFlags(cmd)
	addForeignFlags(cmd)
	addEnvironmentDefault(cmd, s, h)
	explainArgumentErrors(cmd, s)
}

// resolveModelOfSite wraps RunE, so that --site may name a project in place of the folder of its model.
func resolveModelOfSite(cmd *cobra.Command) {
	site := reach.SiteFlag(cmd)
	run := cmd.RunE
	if site == nil || run == nil {
		return
	}

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := site.Value.Set(appdir.ModelOf(site.Value.String())); err != nil {
			return err
		}

		return run(cmd, args)
	}
}

// explainArgumentErrors wraps the validation of the arguments, so that its errors show the usage of the command.
func explainArgumentErrors(cmd *cobra.Command, s cli.Streams) {
	validate := cmd.Args

	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if err := cli.CheckArguments(cmd, validate, args); err != nil {
			return usageError{i18n.Errorf("%w; usage: %s", err, help.In(s.Language()).Usage(cmd))}
		}

		if err := cli.CheckExclusiveFlags(cmd); err != nil {
			return usageError{err}
		}

		return nil
	}
}
