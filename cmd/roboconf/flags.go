package main

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
)

// This file gives the five common flags to every command for which they make sense. A command declares the flag on the
// left and reads only that one. The help shows the spelling on the right, and both work.
//
//	--at or --to         -e, --env
//	--site, or [DIR]     -C, --dir
//	--plan or --dry-run  -n, --dry-run
//	--yes or --confirm   -y, --yes
//	--format             --json

// commandsThatLoseData get no -y for their --confirm, because only the name of the environment approves a loss of data.
var commandsThatLoseData = []string{"backup restore", "manage restore", "give-up", "drift"}

// addCommonFlags adds the common spellings of the flags that a command has declared.
func addCommonFlags(cmd *cobra.Command) {
	addEnvironmentSpelling(cmd)
	addFolderSpelling(cmd)
	addDryRunSpelling(cmd)
	addYesSpelling(cmd)
	addJSONSpelling(cmd)
}

// commandName returns the words that name a command, such as "config set".
func commandName(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")
}

// environmentFlag returns the flag from which a command reads its environment, or nil if it has none.
func environmentFlag(cmd *cobra.Command) *pflag.Flag {
	if at := cmd.Flag("at"); at != nil && cli.HasOwnValue(at) {
		return at
	}

	return cmd.Flag("to")
}

// replaceInHelp adds a spelling that takes the place of the declared flag in the help.
func replaceInHelp(cmd *cobra.Command, declared *pflag.Flag, name, shorthand string) {
	cli.AddSpelling(cmd, declared, cli.Spelling{Name: name, Shorthand: shorthand, Usage: declared.Usage})
	declared.Hidden = true
}

// addHiddenSpelling adds a spelling that the help does not show.
func addHiddenSpelling(cmd *cobra.Command, declared *pflag.Flag, name, shorthand string) {
	cli.AddSpelling(cmd, declared, cli.Spelling{Name: name, Shorthand: shorthand, Hidden: true})
}

// addEnvironmentSpelling adds -e and --env, and whichever of --at and --to the command has not declared.
func addEnvironmentSpelling(cmd *cobra.Command) {
	declared := environmentFlag(cmd)
	if declared == nil {
		return
	}

	for _, name := range []string{"at", "to"} {
		if cmd.Flag(name) == nil {
			addHiddenSpelling(cmd, declared, name, "")
		}
	}

	if variables := cmd.Flag("env"); variables != nil {
		variables.Value = variableOrEnvironment{variables.Value, cmd}
		declared.Hidden = true
		return
	}

	replaceInHelp(cmd, declared, "env", "e")
}

// variableOrEnvironment is the value of --env for a command that also sets variables with it, as Docker does. The two
// meanings cannot be confused, because the name of an environment has no "=".
type variableOrEnvironment struct {
	pflag.Value
	cmd *cobra.Command
}

// Set stores NAME=VALUE as a variable, and any other word as the environment.
func (v variableOrEnvironment) Set(word string) error {
	if strings.Contains(word, "=") {
		return v.Value.Set(word)
	}

	return v.cmd.Flags().Set(environmentFlag(v.cmd).Name, word)
}

// addFolderSpelling adds -C and --dir. For a command without --site, they stand for its last argument, DIR.
func addFolderSpelling(cmd *cobra.Command) {
	switch declared := cmd.Flag("site"); {
	case declared != nil:
		replaceInHelp(cmd, declared, "dir", "C")
	case strings.HasSuffix(cmd.Use, " [DIR]"):
		addFolderAsArgument(cmd)
	default:
		return
	}

	_ = cmd.MarkFlagDirname("dir") // the flag was just added
}

// addFolderAsArgument adds -C and --dir, and wraps RunE so that their value is passed as the last argument.
func addFolderAsArgument(cmd *cobra.Command) {
	dir := cmd.Flags().StringP("dir", "C", "", appdir.FolderUsage)
	validate := cmd.Args
	run := cmd.RunE

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *dir == "" {
			return run(cmd, args)
		}

		all := append(slices.Clone(args), *dir)
		if len(args) > 0 && validate(cmd, all) != nil {
			return appdir.NamedTwiceError(args[len(args)-1])
		}

		return run(cmd, all)
	}
}

// addDryRunSpelling adds -n and --dry-run.
func addDryRunSpelling(cmd *cobra.Command) {
	if declared := cmd.Flag("dry-run"); declared != nil {
		addShorthand(cmd, declared, "n")
	} else if plan := cmd.Flag("plan"); plan != nil {
		replaceInHelp(cmd, plan, "dry-run", "n")
	}
}

// addYesSpelling adds -y and --yes. See reach.EnableConfirmation for what they approve in place of --confirm. A command
// that has nothing to approve accepts them too, so that a script can pass them to every command.
func addYesSpelling(cmd *cobra.Command) {
	switch declared := cmd.Flag("yes"); {
	case declared != nil:
		addShorthand(cmd, declared, "y")

	case slices.Contains(commandsThatLoseData, commandName(cmd)):

	case cmd.Flag("confirm") != nil:
		cmd.Flags().BoolP("yes", "y", false, "do not ask, unless the environment is protected or volumes are deleted")

	case !cmd.Hidden:
		cmd.Flags().BoolP("yes", "y", false, "")
		cmd.Flag("yes").Hidden = true
	}
}

// addShorthand gives a letter to a flag that was declared without one. Package pflag only registers a letter together
// with a new flag, so a hidden spelling carries it.
func addShorthand(cmd *cobra.Command, declared *pflag.Flag, letter string) {
	if declared.Shorthand != "" || cmd.Flags().ShorthandLookup(letter) != nil {
		return
	}

	addHiddenSpelling(cmd, declared, letter, letter)
	cmd.Flag(letter).Shorthand = "" // the parser keeps the letter, and the help shows it beside the declared flag
	declared.Shorthand = letter
}

// addJSONSpelling adds --json to a command whose --format offers JSON. --format stays in the help if it has other uses.
func addJSONSpelling(cmd *cobra.Command) {
	format := cmd.Flag("format")
	if format == nil || cmd.Flag("json") != nil {
		return
	}

	formats := formatsOf(cmd)
	if !slices.Contains(formats, "json") {
		return
	}

	spelling := cli.Spelling{Name: "json", Usage: cli.JSONUsage}
	cli.AddFlagFunc(cmd, spelling, "bool", func(value string) error {
		wanted, err := strconv.ParseBool(value)
		if err != nil || !wanted {
			return err
		}

		return cmd.Flags().Set("format", "json")
	})

	format.Hidden = len(formats) == 2
}

// formatsOf returns the values of --format, which are text and json unless the command completes other ones.
func formatsOf(cmd *cobra.Command) []string {
	complete, found := cmd.GetFlagCompletionFunc("format")
	if !found {
		return []string{"text", "json"}
	}

	formats, _ := complete(cmd, nil, "")
	return formats
}

// wantsJSON reports whether the user has given --json.
func wantsJSON(cmd *cobra.Command) bool {
	json := cmd.Flag("json")
	if json == nil || !json.Changed {
		return false
	}

	if cli.HasOwnValue(json) {
		return json.Value.String() == "true"
	}

	return cmd.Flag("format").Value.String() == "json"
}

// checkEnvironmentName refuses -e NAME=VALUE on a command that sets no variables.
func checkEnvironmentName(cmd *cobra.Command) error {
	declared := environmentFlag(cmd)
	if declared == nil {
		return nil
	}

	name, _, isVariable := strings.Cut(declared.Value.String(), "=")
	if !isVariable {
		return nil
	}

	return i18n.Errorf("-e selects an environment, such as prod; to set a variable, run: roboconf config set %s=VALUE",
		name)
}
