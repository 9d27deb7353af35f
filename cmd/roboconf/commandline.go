package main

import (
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/operate"
)

// This file prepares the arguments of the program for cobra.

var (
	// flagBeforeValue matches a common flag whose value is the next argument.
	flagBeforeValue = regexp.MustCompile(`^(-[yn]*[eC]|--(env|dir|at|to|site|lang|project-directory))$`)
	// completeFlag matches a common flag that has no value, or that includes it.
	completeFlag = regexp.MustCompile(`^(-[yn]+|-[yn]*[eC].+|--(yes|dry-run|json)|--(env|dir|at|to|site|lang|json)=.*)$`)
)

// prepareArguments returns the arguments in the form that cobra needs. In a request of a shell for completions, the
// word that is being typed stays as it is.
func prepareArguments(root *cobra.Command, args []string) []string {
	if len(args) < 2 || (args[0] != cobra.ShellCompRequestCmd && args[0] != cobra.ShellCompNoDescRequestCmd) {
		return operate.SeparateProgram(root, commandFirst(root, expandShortcut(preferFolderOverCommand(args))))
	}

	last := len(args) - 1
	return slices.Concat(args[:1], commandFirst(root, args[1:last]), args[last:])
}

// commandFirst moves the common flags that precede the words of a command behind them, where cobra expects them.
func commandFirst(root *cobra.Command, args []string) []string {
	var words, flags []string

	cmd := root
	for len(args) > 0 && cmd.HasSubCommands() {
		if n := commonFlagLength(args); n > 0 {
			flags = append(flags, args[:n]...)
			args = args[n:]
			continue
		}

		sub := subcommand(cmd, args[0])
		if sub == nil {
			break
		}

		cmd = sub
		words = append(words, args[0])
		args = args[1:]
	}

	if cmd == root && len(args) > 0 && !isFlag(args[0]) { // the error should be about the unknown command
		words, args = args[:1], args[1:]
	}

	return slices.Concat(words, flags, args)
}

// commonFlagLength returns how many arguments belong to the common flag with which args begins, or 0 if there is none.
func commonFlagLength(args []string) int {
	switch {
	case flagBeforeValue.MatchString(args[0]) && len(args) > 1:
		return 2
	case completeFlag.MatchString(args[0]):
		return 1
	}

	return 0
}

func isFlag(arg string) bool { return len(arg) > 1 && arg[0] == '-' }

// subcommand returns the subcommand with a name or an alias, or nil if there is none.
func subcommand(parent *cobra.Command, word string) *cobra.Command {
	for _, sub := range parent.Commands() {
		if sub.Name() == word || sub.HasAlias(word) {
			return sub
		}
	}

	return nil
}

// laterCommands are the commands and aliases that were added after "roboconf DIR" could open a folder with
// their name.
var laterCommands = []string{
	"class", "config", "exec", "forward", "kit", "deploy", "restart", "stop", "start", "scale", "rollback", "releases",
	"port", "validate", "simulate", "ps", "port-forward", "build", "pull", "cp",
}

// preferFolderOverCommand returns the arguments with "./" before DIR in "roboconf DIR", if DIR is the folder of an
// application and also the name of an alias or of a command that a later version added. The command line thereby keeps
// its meaning.
func preferFolderOverCommand(args []string) []string {
	words := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "--plain" })
	if len(words) == 1 && isLaterWord(words[0]) && appdir.IsApplication(words[0]) {
		args = slices.Clone(args)
		args[slices.Index(args, words[0])] = "./" + words[0]
	}

	return args
}

// isLaterWord reports whether a word is one of laterCommands, or a shortcut.
func isLaterWord(word string) bool {
	_, length := findShortcut([]string{word})
	return length > 0 || slices.Contains(laterCommands, word)
}

// hasJSONFlag reports whether the arguments have --json. It is for mistakes at which the parser stops before that flag.
func hasJSONFlag(args []string) bool {
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}

	return slices.Contains(args, "--json")
}
