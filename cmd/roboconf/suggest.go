package main

import (
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/near"
)

// commandSynonyms lists the commands of similar tools, together with our commands that do the same.
var commandSynonyms = []struct{ words, commands string }{
	{"create generate scaffold", "new"},
	{"convert import", "init"},
	{"lint verify vet", "check"},
	{"format", "fmt"},
	{"dry-run preview", "sim, plan"},
	{"apply install launch", "up, deploy"},
	{"promote release ship publish upgrade update", "deploy"},
	{"reload", "restart"},
	{"watch dev", "up --watch"},
	{"halt", "stop, down"},
	{"undeploy uninstall remove delete rm teardown", "down, destroy"},
	{"kill", "down, fault kill"},
	{"revert undo", "back"},
	{"ls list get show info top", "status"},
	{"describe", "why, inspect"},
	{"ssh attach sh", "shell"},
	{"bash psql dbshell", "exec"},
	{"tunnel proxy", "forward"},
	{"tail events", "logs"},
	{"versions", "history"},
	{"accept", "do accept rules"},
	{"observe", "do observe rules"},
	{"freeze", "do freeze rules"},
	{"thaw", "do thaw rules"},
	{"build", "image build"},
	{"catalog catalogue package pkg", "packages"},
	{"prune gc", "clean"},
	{"environment environments cloud destination", "env add, env list"},
	{"tutorial tutoriel", "help tutorial"},
	{"aide", "help"},
	{"edit ui tui", "DIR"},
	{"web dashboard browse", "open"},
}

// flagSynonyms maps the flags of similar tools to our flags that do the same, with the best match first.
var flagSynonyms = map[string][]string{
	"environment": {"env"}, "target": {"env"}, "app": {"dir"}, "output": {"format", "json"},
	"detach": {"until"}, "tail": {"follow"},
	"force": {"yes", "confirm"}, "auto-approve": {"yes", "confirm"}, "yes": {"confirm"}, "y": {"confirm"},
}

// unknownCommandError returns the error for an argument that is neither a folder nor a command.
func unknownCommandError(root *cobra.Command, word string) error {
	return i18n.Errorf("open %s: no such folder or command; %s", word, commandAdvice(root, word))
}

// commandAdvice returns a text that suggests the commands that the user may have meant by an unknown word.
func commandAdvice(root *cobra.Command, word string) i18n.Text {
	similar := root.SuggestionsFor(word)
	for _, usual := range commandSynonyms {
		if slices.Contains(strings.Fields(usual.words), strings.ToLower(word)) {
			similar = strings.Split(usual.commands, ", ")
		}
	}

	if len(similar) == 0 {
		return "see roboconf help"
	}

	return i18n.Textf("did you mean roboconf %s?", i18n.Join(" or roboconf ", i18n.RawAll(similar)...))
}

// checkRootArguments accepts at most one argument, which must be a folder. A first argument that does not exist is
// reported as an unknown command.
func checkRootArguments(root *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}

	if _, err := os.Stat(args[0]); err != nil {
		return unknownCommandError(root, args[0])
	}

	if len(args) > 1 {
		return i18n.Errorf("the workbench opens one folder; for a command, put it first: roboconf COMMAND %s", args[0])
	}

	return nil
}

// flagError adds advice to an error in the flags of a command.
func flagError(cmd *cobra.Command, err error) error {
	advice := i18n.Textf("see %s --help", cmd.CommandPath())

	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok && errors.Is(err, strconv.ErrRange) {
		return i18n.Errorf("--%s %s: the number is out of range; %s", invalid.GetFlag().Name, invalid.GetValue(),
			advice)
	}

	missing, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return i18n.Errorf("%s; %s", cli.FlagMistake(err), advice)
	}

	if before := cmd.Flags().Args(); len(before) > 0 && !cmd.HasParent() {
		if err := checkRootArguments(cmd, before[:1]); err != nil {
			return err
		}
	}

	typed := missing.GetSpecifiedName()
	if cmd.Name() == "up" && slices.Contains([]string{"e", "env", "at", "to"}, typed) {
		advice = "up runs on this host; for an environment, use roboconf push -e ENVIRONMENT"
	} else if name := similarFlag(cmd, typed); name != "" {
		advice = i18n.Textf("did you mean --%s?", name)
	}

	return i18n.Errorf("%s; %s", cli.FlagMistake(err), advice)
}

// similarFlag returns the flag of a command that the user may have meant by an unknown flag, or "" if there is none.
func similarFlag(cmd *cobra.Command, typed string) string {
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})

	similar := flagSynonyms[typed]
	if len(typed) > 3 {
		similar = slices.Concat(similar, near.Names(typed, names))
	}

	for _, name := range similar {
		if slices.Contains(names, name) {
			return name
		}
	}

	return ""
}
