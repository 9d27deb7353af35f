// Package help writes the help of commands in the language of the user.
//
// Commands describe themselves in plain English strings. Each whole string is a key of internal/locale/french/help. In
// an example, only the comments are translated. In a usage line, only the words in capitals are.
package help

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// Translator translates an English text of the help into another language.
type Translator func(english string) string

// In returns the translator for a language. A text that the catalogue lacks stays English.
func In(lang diag.Language) Translator {
	if lang != diag.French {
		return func(english string) string { return english }
	}
	return func(english string) string { return cmp.Or(locale.FrenchHelp()[english], english) }
}

// Page returns the help of a command. Only the command lines of examples can be wider than Width.
func (tr Translator) Page(cmd *cobra.Command) string {
	cmd.InitDefaultHelpFlag()
	parts := []string{reflow(tr(strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short))))}
	section := func(title, body string) {
		if body != "" {
			parts = append(parts, tr(title)+"\n"+body)
		}
	}

	usage := wrap("  ", 6, tr.Usage(cmd)+" "+tr("[flags]"))
	if cmd.HasAvailableSubCommands() {
		usage += "  " + cmd.CommandPath() + " " + tr("[command]") + "\n"
	}

	section("Usage:", usage)

	if len(cmd.Aliases) > 0 {
		section("Aliases:", wrap("  ", 2, cmd.NameAndAliases()))
	}

	section("Examples:", tr.formatExamples(cmd.Example))
	others := "Available Commands:"
	for _, group := range cmd.Groups() {
		section(group.Title, tr.formatCommands(cmd, group.ID))
		others = "Additional Commands:"
	}

	section(others, tr.formatCommands(cmd, ""))
	section("Flags:", tr.formatFlags(cmd.LocalFlags()))
	section("Global Flags:", tr.formatFlags(cmd.InheritedFlags()))

	if cmd.HasAvailableSubCommands() {
		more := tr(`Use "%s [command] --help" for more information about a command.`)
		parts = append(parts, wrap("", 0, fmt.Sprintf(more, cmd.CommandPath())))
	}

	return strings.Join(parts, "\n")
}

var placeholderPattern = regexp.MustCompile(`[A-Z]{2,}`)

// Usage returns the usage line of a command, with translated placeholders for its arguments.
func (tr Translator) Usage(cmd *cobra.Command) string {
	return strings.TrimSuffix(cmd.CommandPath(), cmd.Name()) + placeholderPattern.ReplaceAllStringFunc(cmd.Use, tr)
}

// formatExamples translates the comments of examples. A comment that does not fit beside its command is placed above
// it.
func (tr Translator) formatExamples(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		command, comment, found := strings.Cut(strings.TrimSuffix(line, "\n"), " # ")
		if !found {
			b.WriteString(command + "\n")
		} else if both := command + " # " + tr(comment); textWidth(both) <= Width {
			b.WriteString(both + "\n")
		} else {
			b.WriteString("  # " + tr(comment) + "\n" + strings.TrimRight(command, " ") + "\n")
		}
	}

	return b.String()
}

// formatCommands lists the visible subcommands of a group with their short descriptions.
func (tr Translator) formatCommands(parent *cobra.Command, group string) string {
	var b strings.Builder
	for _, cmd := range parent.Commands() {
		if !cmd.Hidden && cmd.GroupID == group {
			b.WriteString(formatRow("  "+cmd.Name(), cmd.NamePadding()+3, tr(cmd.Short)))
		}
	}
	return b.String()
}

// formatFlags lists the visible flags with their descriptions, the usual ones first.
func (tr Translator) formatFlags(set *pflag.FlagSet) string {
	var flags []*pflag.Flag
	set.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			flags = append(flags, f)
		}
	})

	slices.SortStableFunc(flags, func(a, b *pflag.Flag) int { return flagRank(a) - flagRank(b) })

	var rows [][2]string
	for _, f := range flags {
		rows = append(rows, [2]string{tr.flagName(f), tr.flagUsage(f) + tr.flagDefault(f)})
	}

	return formatTable(rows)
}

var (
	// usualFlags are the flags without a letter that users need most often.
	usualFlags = []string{"profile", "since", "secret", "fix", "console"}
	// commonFlags are the flags that most commands have, in the order of the overview.
	commonFlags = []string{"env", "dir", "yes", "dry-run", "json"}
)

// flagRank orders the flags of a command: its own usual flags, then the common flags, the rare ones, and --help.
func flagRank(f *pflag.Flag) int {
	switch common := slices.Index(commonFlags, f.Name); {
	case f.Name == "help":
		return len(commonFlags) + 1
	case common >= 0:
		return common
	case (f.Shorthand != "" && f.Name != "verbose") || slices.Contains(usualFlags, f.Name):
		return -1
	}

	return len(commonFlags)
}

// valueNames replaces those type names of pflag that mean nothing to users.
var valueNames = map[string]string{"stringArray": "strings", "uint": "int", "uint16": "int", "float": "number"}

// flagName returns the first column for a flag: its short and long name, and the kind of its value.
func (tr Translator) flagName(f *pflag.Flag) string {
	name := "      --" + f.Name
	if f.Shorthand != "" {
		name = "  -" + f.Shorthand + ", --" + f.Name
	}

	value, _ := pflag.UnquoteUsage(f)
	value = cmp.Or(valueNames[value], value)
	switch {
	case value == "":
		return name
	case f.NoOptDefVal != "":
		return name + "[=" + tr(value) + "]"
	}

	return name + " " + tr(value)
}

func (tr Translator) flagUsage(f *pflag.Flag) string {
	if f.Name == "help" { // cobra words it differently for each command
		return tr("show this help")
	}
	return strings.ReplaceAll(tr(f.Usage), "`", "")
}

// flagDefault returns the remark about the default value that follows the description of a flag.
func (tr Translator) flagDefault(f *pflag.Flag) string {
	value := f.DefValue
	if slices.Contains([]string{"", "0", "0s", "false", "[]"}, value) {
		return ""
	}

	if f.Value.Type() == "string" {
		value = strconv.Quote(value)
	}

	return " " + fmt.Sprintf(tr("(default %s)"), value)
}

// Completions translates, in place, the descriptions of a command, its flags and its subcommands that cobra passes to a
// shell for completion.
func (tr Translator) Completions(cmd *cobra.Command) {
	cmd.Short = tr(cmd.Short)
	cmd.InitDefaultHelpFlag()
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { f.Usage = tr.flagUsage(f) })

	for _, sub := range cmd.Commands() {
		tr.Completions(sub)
	}
}
