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

// DurationFlag defines a flag that takes a duration in the syntax of model files, such as 90s or 1d12h.
func DurationFlag(cmd *cobra.Command, to *time.Duration, name string, value time.Duration, usage string) {
	*to = value
	cmd.Flags().Var((*durationValue)(to), name, usage)
}

// durationValue is the pflag.Value of a flag that DurationFlag defines.
type durationValue time.Duration

// Type returns the name of the value in the help.
func (v *durationValue) Type() string { return "duration" }

// Set parses a duration such as 90s or 1d12h.
func (v *durationValue) Set(text string) error {
	d, err := scalar.Duration(text)
	*v = durationValue(d)
	return err
}

// String formats the duration. It returns "0" for zero, because pflag then leaves the default out of the help.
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

// FormatFlag defines --format, whose default is "text". It sets PreRunE to reject a value that is not in formats.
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

// JSONUsage describes the flag --json.
const JSONUsage = "print JSON"

// JSONFlag defines --json for a command that prints only text or JSON.
func JSONFlag(cmd *cobra.Command, to *bool) { cmd.Flags().BoolVar(to, "json", false, JSONUsage) }

// subcommandSynonyms maps the subcommands of similar tools to our subcommand that does the same.
var subcommandSynonyms = map[string]string{
	"delete": "remove", "add": "set", "create": "set", "get": "show",
}

// UnknownSubcommand returns the error for an argument of a command that only has subcommands, with a suggestion if
// possible. It returns nil if there are no arguments.
func UnknownSubcommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}

	var names []string
	for _, sub := range cmd.Commands() {
		names = append(names, sub.Name())
	}

	for _, name := range append([]string{subcommandSynonyms[args[0]]}, near.Names(args[0], names)...) {
		if slices.Contains(names, name) {
			return i18n.Errorf("unknown command %q; did you mean %s %s?", args[0], cmd.CommandPath(), name)
		}
	}

	return i18n.Errorf("unknown command %q; use one of %s", args[0], strings.Join(names, ", "))
}

// AtOnceHelp is the help text of --at-once, for both real and simulated rollouts.
const AtOnceHelp = `stop all that changes, then upgrade and start it; ignores "at least" and stages`
