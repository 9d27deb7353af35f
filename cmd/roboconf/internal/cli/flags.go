package cli

import (
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/scalar"
)

// DurationFlag defines a flag that takes a duration in the form of files, such as 90s or 1d12h.
func DurationFlag(cmd *cobra.Command, to *time.Duration, name string, value time.Duration, usage string) {
	*to = value
	cmd.Flags().Var((*durationValue)(to), name, usage)
}

// durationValue implements pflag.Value.
type durationValue time.Duration

func (v *durationValue) Type() string { return "duration" }

func (v *durationValue) Set(text string) error {
	d, err := scalar.Duration(text)
	*v = durationValue(d)
	return err
}

// String returns "0" for zero, because pflag then leaves the default out of the help.
func (v *durationValue) String() string {
	if *v == 0 {
		return "0"
	}
	return time.Duration(*v).String()
}

// CompleteWords lets the shell complete the values of a flag.
func CompleteWords(cmd *cobra.Command, flag string, words ...string) {
	err := cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp))
	if err != nil {
		panic(err) // the flag was just defined
	}
}

// FormatFlag defines --format, whose default is text. The command does not run with a value that is not in formats.
func FormatFlag(cmd *cobra.Command, to *string, usage string, formats ...string) {
	cmd.Flags().StringVar(to, "format", "text", usage)
	CompleteWords(cmd, "format", formats...)

	cmd.PreRunE = func(*cobra.Command, []string) error {
		if !slices.Contains(formats, *to) {
			return i18n.Errorf("unknown format %q: use one of %s", *to, strings.Join(formats, ", "))
		}
		return nil
	}
}

// usualSubcommands are words of similar tools, with our subcommand that does the same.
var usualSubcommands = map[string]string{
	"delete": "remove", "add": "set", "create": "set", "get": "show",
}

// UnknownSubcommand returns an error for the arguments of a command that only has subcommands.
func UnknownSubcommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}

	var names []string
	for _, sub := range cmd.Commands() {
		names = append(names, sub.Name())
	}

	for _, name := range append([]string{usualSubcommands[args[0]]}, near.Names(args[0], names)...) {
		if slices.Contains(names, name) {
			return i18n.Errorf("unknown command %q; did you mean %s %s?", args[0], cmd.CommandPath(), name)
		}
	}

	return i18n.Errorf("unknown command %q; use one of %s", args[0], strings.Join(names, ", "))
}

// AtOnceHelp describes --at-once, of real and of simulated rollouts.
const AtOnceHelp = `stop all that changes, then upgrade and start it; ignores "at least" and stages`
