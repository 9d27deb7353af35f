package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

// All commands share one grammar: roboconf COMMAND [APPLICATION] [ARGUMENTS] [--at ENVIRONMENT]. The application is
// the first argument or the value of --site, by default the current folder. --at and --to are the same flag.

// helpGroups are the sections of the help, in the order in which users need them. Other commands are listed last.
var helpGroups = []struct{ title, commands string }{
	{"Write an application:", "init new add packages check fmt explain inspect graph learn"},
	{"Simulate it:", "sim test what-if calibrate"},
	{"Run it on this host:", "up down bind image volume"},
	{"Run it in an environment, on hosts or in a cloud:", "env push plan diff back destroy secret trust login logout"},
	{"Look at what runs, here or with --at ENVIRONMENT:", "status open why logs history rules shell drift"},
	{"Operate and repair it:", "do run fault doctor orphans clean dead-letters manage token"},
}

// keepOrder makes the help list commands as they were added. Cobra has one setting for all commands.
var keepOrder = sync.OnceFunc(func() { cobra.EnableCommandSorting = false })

// addInGroups adds the commands to the root, in the order of the help.
func addInGroups(root *cobra.Command, commands []*cobra.Command) {
	for _, g := range helpGroups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title})
		for name := range strings.FieldsSeq(g.commands) {
			cmd := commands[slices.IndexFunc(commands, func(c *cobra.Command) bool { return c.Name() == name })]
			cmd.GroupID = g.title
			root.AddCommand(cmd)
		}
	}
	for _, cmd := range commands {
		if cmd.GroupID == "" {
			root.AddCommand(cmd)
		}
	}
}

// applyGrammar gives a command and those below it the flags and the errors that all commands share.
func applyGrammar(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		applyGrammar(sub)
	}
	if !cmd.HasParent() {
		return
	}
	aliasEnvironmentFlag(cmd)
	if !cmd.Runnable() { // it would answer any word with its help and exit code 0
		cmd.Args = func(cmd *cobra.Command, args []string) error { return unknownSubcommand(cmd, args) }
		cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
		return
	}
	if site, run := siteFlag(cmd), cmd.RunE; site != nil && run != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			return errors.Join(site.Value.Set(modelOf(site.Value.String())), run(cmd, args))
		}
	}
	if validate := cmd.Args; validate != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if err := validate(cmd, args); err != nil {
				return fmt.Errorf("%w; usage: %s %s", err, cmd.Parent().CommandPath(), cmd.Use)
			}
			return nil
		}
	}
}

// aliasEnvironmentFlag lets a command with one of --at and --to take the other one too.
func aliasEnvironmentFlag(cmd *cobra.Command) {
	name, alias := "at", "to"
	if cmd.Flags().Lookup(name) == nil {
		name, alias = alias, name
	}
	flag := cmd.Flags().Lookup(name)
	if flag == nil {
		return
	}
	flag.Usage += " (also --" + alias + ")"
	cmd.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, typed string) pflag.NormalizedName {
		if typed == alias {
			typed = name
		}
		return pflag.NormalizedName(typed)
	})
}

// siteIsArgument is the annotation of commands whose flag --site stands for their first argument.
const siteIsArgument = "site is argument"

// siteFlag returns the flag from which a command reads its application; nil if that is its first argument.
func siteFlag(cmd *cobra.Command) *pflag.Flag {
	if cmd.Annotations[siteIsArgument] != "" {
		return nil
	}
	return cmd.Flags().Lookup("site")
}

// acceptSite adds --site to commands whose first argument is the application.
func acceptSite(commands ...*cobra.Command) {
	for _, cmd := range commands {
		prependApplication(cmd, nil)
	}
}

// prependApplication makes the application the first argument of a command, if --site names it. In a command with other
// arguments, named reports whether they begin with the application; otherwise the current folder is put there.
func prependApplication(cmd *cobra.Command, named func(args []string) bool) {
	cmd.Annotations = map[string]string{siteIsArgument: "true"}
	application, run := cmd.Flags().String("site", "", "the application, in place of the first argument"), cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		given := len(args) > 0 && (named == nil || named(args))
		switch {
		case given && isEnvironment(cmd, args[0]):
			return fmt.Errorf("%s is an environment of this application: write --at %s", args[0], shellword.Join(args[0]))
		case *application != "" && given:
			return fmt.Errorf("the application is named twice, as %s and by --site; leave one out", args[0])
		case *application != "":
			args = append([]string{*application}, args...)
		case !given && named != nil:
			args = append([]string{currentFolder()}, args...)
		}
		if len(args) > 0 {
			args[0] = modelOf(args[0])
		}
		return run(cmd, args)
	}
}

// isEnvironment reports whether the argument for the application is an environment of the current one instead.
func isEnvironment(cmd *cobra.Command, arg string) bool {
	return cmd.Flags().Lookup("at") != nil && slices.Contains(environment.List(currentFolder()), arg) &&
		!namesApplication(arg)
}

// acceptApplication lets a command that has --site, and an instance as its first argument, begin with the application.
func acceptApplication(cmd *cobra.Command) {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || siteFlag(cmd).Changed || cmd.ValidateArgs(args[1:]) != nil ||
			!namesApplication(args[0]) && !namesByLogin(cmd, args[0]) {
			return run(cmd, args)
		}
		return errors.Join(cmd.Flags().Set("site", modelOf(args[0])), run(cmd, args[1:]))
	}
}

// namesApplication reports whether an argument is the folder of an application or the name of a deployed one.
func namesApplication(arg string) bool {
	name, _ := deployment.SplitReference(arg)
	if isApplication(name) || isApplication(name+"/src/main/model") {
		return true
	}
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return false
	}
	all, _ := hostAt(root).List() // the command reports damaged ones
	return slices.ContainsFunc(all, func(f deployment.Record) bool { return f.Name == name || f.Domain == name })
}

// formatFlag defines --format, whose default is text. The command does not run with a value that is not in formats.
func formatFlag(cmd *cobra.Command, to *string, usage string, formats ...string) {
	cmd.Flags().StringVar(to, "format", "text", usage)
	completeWords(cmd, "format", formats...)
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if !slices.Contains(formats, *to) {
			return fmt.Errorf("unknown format %q: use one of %s", *to, strings.Join(formats, ", "))
		}
		return nil
	}
}
