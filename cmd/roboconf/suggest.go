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
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/near"
)

// commandSynonyms lists the commands of similar tools that have no single safe meaning here, together with our commands
// that come closest. "..." stands for the arguments that the user has typed. See also shortcuts.
var commandSynonyms = []struct{ words, commands string }{
	{"create generate scaffold", "init, new NAME"},
	{"convert import", "init"},
	{"verify vet", "check"},
	{"format", "fmt"},
	{"load loadtest stress bench benchmark", "load-test ..."},
	{"capacity", "load-test, what-if --rate N"},
	{"dry-run preview", "plan"},
	{"install local serve", "up"},
	{"promote release ship publish upgrade update", "deploy"},
	{"reload recreate", "restart ..."},
	{"halt kill pause suspend", "stop ..."},
	{"unpause resume", "start ..."},
	{"undeploy uninstall remove delete rm teardown", "down, destroy -e ENVIRONMENT"},
	{"revert undo", "rollback ..."},
	{"get show health app accessory machine machines", "status"},
	{"wait", "status --wait 60s"},
	{"attach events", "logs -f ..."},
	{"psql dbshell pg postgres mysql redis redis-cli", "exec SERVICE, db import FILE"},
	{"copy scp sftp", "cp SERVICE:PATH LOCAL, volume export SERVICE FOLDER FILE"},
	{"tunnel proxy", "forward SERVICE"},
	{"domains certs ssl", "env add NAME --on ssh --domain DOMAIN"},
	{"accept", "do accept rules"},
	{"observe", "do observe rules"},
	{"freeze", "do freeze rules"},
	{"thaw", "do thaw rules"},
	{"catalog catalogue package pkg", "packages"},
	{"cost costs price prices pricing", "what-if --all, compare ..."},
	{"prune gc", "clean"},
	{"environment cloud destination server", "env add NAME --on ssh, env list"},
	{"auth", "login ADDRESS -e ENVIRONMENT"},
	{"tutorial tutoriel docs", "help tutorial"},
	{"aide", "help"},
	{"edit ui tui", "."},
	{"web", "open"},
}

// flagSynonyms maps the flags of similar tools to our flags that do the same, with the best match first.
var flagSynonyms = map[string][]string{
	"environment": {"env"}, "target": {"env"}, "destination": {"env"}, "d": {"env"}, "remote": {"env"},
	"project": {"dir"}, "project-name": {"dir"}, "p": {"dir"}, "output": {"format", "json"}, "o": {"format", "json"},
	"force": {"yes", "confirm"}, "f": {"yes"}, "auto-approve": {"yes", "confirm"}, "yes": {"confirm"}, "y": {"confirm"},
}

// flagsOfOtherCommands lists the flags of similar tools for which we have a command instead.
var flagsOfOtherCommands = []struct{ commands, flags, instead string }{
	{"roboconf, up, down", "f file", "init -f FILE"},
	{"up", "e env at to", "deploy ENVIRONMENT"},
	{"build, pull", "e env at to d", "plan ENVIRONMENT"},
	{"config", "services", "status"},
	{"load-test", "e env at to", "what-if --rate N -e ENVIRONMENT"},
	{"logs", "r roles ps dyno", "logs SERVICE"},
}

// unknownCommandError returns the error for arguments that begin with neither a folder nor a command.
func unknownCommandError(root *cobra.Command, args []string) error {
	if strings.ContainsAny(args[0], `/\.`) {
		return i18n.Errorf("open %s: no such folder or command; %s", args[0], commandAdvice(root, args))
	}

	return i18n.Errorf("unknown command %q; %s", args[0], commandAdvice(root, args))
}

// commandAdvice returns a text that suggests the commands that the user may have meant by an unknown word and the
// arguments that follow it.
func commandAdvice(root *cobra.Command, args []string) i18n.Text {
	word := strings.ToLower(args[0])

	similar := root.SuggestionsFor(word)
	if found, length := findShortcut([]string{word}); length > 0 {
		similar = []string{found.means}
	}

	for _, usual := range commandSynonyms {
		if slices.Contains(strings.Fields(usual.words), word) {
			similar = strings.Split(usual.commands, ", ")
		}
	}

	if len(similar) == 0 {
		return "see roboconf help"
	}

	for k, line := range similar {
		similar[k] = strings.TrimSpace(strings.Replace(line, "...", shellword.Join(args[1:]...), 1))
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
		return usageError{unknownCommandError(root, args)}
	}

	if len(args) > 1 {
		return i18n.Errorf("the command comes first; to use another folder, add -C %s", shellword.File(args[0]))
	}

	return nil
}

// flagError adds advice to an error in the flags of a command.
func flagError(cmd *cobra.Command, err error) error {
	seeHelp := i18n.Textf("see %s --help", cmd.CommandPath())

	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok && errors.Is(err, strconv.ErrRange) {
		return i18n.Errorf("--%s %s: the number is out of range; %s", invalid.GetFlag().Name, invalid.GetValue(),
			seeHelp)
	}

	missing, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return i18n.Errorf("%s; %s", cli.FlagMistake(err), seeHelp)
	}

	if before := cmd.Flags().Args(); len(before) > 0 && !cmd.HasParent() {
		if _, err := os.Stat(before[0]); err != nil {
			return unknownCommandError(cmd, before)
		}
	}

	if advice := flagAdvice(cmd, missing.GetSpecifiedName()); advice != "" {
		return i18n.Errorf("%s; %s", cli.FlagMistake(err), advice)
	}

	return i18n.Errorf("%s; %s", cli.FlagMistake(err), seeHelp)
}

// flagAdvice returns what the user can do instead of an unknown flag, or "" if nothing fits.
func flagAdvice(cmd *cobra.Command, typed string) i18n.Text {
	for _, other := range flagsOfOtherCommands {
		isForCommand := slices.Contains(strings.Split(other.commands, ", "), commandName(cmd))
		if isForCommand && slices.Contains(strings.Fields(other.flags), typed) {
			return i18n.Textf("did you mean roboconf %s?", other.instead)
		}
	}

	if name := similarFlag(cmd, typed); name != "" {
		return i18n.Textf("did you mean --%s?", name)
	}

	switch {
	case cmd.HasParent() && cmd.HasSubCommands() && typed != "json":
		return i18n.Textf("first choose a command: %s", strings.Join(subcommandLines(cmd), ", "))
	case cmd.HasSubCommands():
	case typed == "n" || typed == "dry-run":
		return "this command has no dry run, so nothing was done"
	case typed == "json":
		return "this command has no JSON output"
	}

	return ""
}

// subcommandLines returns the words that begin each visible subcommand, such as "backup now".
func subcommandLines(cmd *cobra.Command) (lines []string) {
	for _, sub := range cmd.Commands() {
		if !sub.Hidden {
			lines = append(lines, commandName(sub))
		}
	}

	return lines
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
