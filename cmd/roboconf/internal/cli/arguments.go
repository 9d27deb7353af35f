package cli

import (
	"math"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/internal/i18n"
)

// This file converts the errors of cobra and pflag into texts that can be translated.

// ExactArgs is like cobra.ExactArgs, with an error that can be translated.
func ExactArgs(n int) cobra.PositionalArgs { return RangeArgs(n, n) }

// MinimumNArgs is like cobra.MinimumNArgs, with an error that can be translated.
func MinimumNArgs(n int) cobra.PositionalArgs { return RangeArgs(n, math.MaxInt) }

// MaximumNArgs is like cobra.MaximumNArgs, with an error that can be translated.
func MaximumNArgs(n int) cobra.PositionalArgs { return RangeArgs(0, n) }

// RangeArgs is like cobra.RangeArgs, with an error that can be translated. Both bounds are inclusive. The error does
// not quote an argument, because it may be a secret.
func RangeArgs(minimum, maximum int) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) < minimum:
			return i18n.Errorf("an argument is missing")
		case len(args) > maximum:
			return i18n.Errorf("too many arguments")
		}

		return nil
	}
}

// CheckArguments calls validate, which may be nil. It replaces the errors of cobra's own validators, such as NoArgs, by
// errors that can be translated.
func CheckArguments(cmd *cobra.Command, validate cobra.PositionalArgs, args []string) error {
	if validate == nil {
		return nil
	}

	err := validate(cmd, args)
	if _, worded := err.(i18n.Worded); worded || err == nil {
		return err
	}

	for n := len(args) - 1; n >= 0; n-- {
		if validate(cmd, args[:n]) != nil {
			continue
		}
		if n == 0 && cmd.HasSubCommands() {
			return UnknownSubcommand(cmd, args)
		}
		return i18n.Errorf("unexpected argument %q", args[n])
	}

	return i18n.Errorf("an argument is missing")
}

// exclusiveGroupsAnnotation is the annotation that MarkFlagsMutuallyExclusive sets, in flag_groups.go of cobra.
const exclusiveGroupsAnnotation = "cobra_annotation_mutually_exclusive"

// CheckExclusiveFlags returns an error if flags that exclude each other are set together. Cobra checks this too, but
// later, and with an error that has no type.
func CheckExclusiveFlags(cmd *cobra.Command) (err error) {
	given := map[string]string{}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		for _, group := range f.Annotations[exclusiveGroupsAnnotation] {
			if other := given[group]; other != "" {
				err = i18n.Errorf("--%s and --%s exclude each other: use one of them", other, f.Name)
			}
			given[group] = f.Name
		}
	})

	return err
}

// FlagMistake returns a text that can be translated for an error of pflag.
func FlagMistake(err error) i18n.Text {
	switch e := err.(type) {
	case *pflag.NotExistError:
		return i18n.Textf("unknown flag: %s", flagWithDashes(e.GetSpecifiedName(), e.GetSpecifiedShortnames()))
	case *pflag.ValueRequiredError:
		return i18n.Textf("flag needs an argument: %s",
			flagWithDashes(e.GetSpecifiedName(), e.GetSpecifiedShortnames()))
	case *pflag.InvalidSyntaxError:
		return i18n.Textf("bad flag syntax: %s", e.GetSpecifiedFlag())
	case *pflag.InvalidValueError:
		return i18n.Textf("invalid argument %q for %q flag: %s", e.GetValue(), "--"+e.GetFlag().Name, valueAdvice(e))
	}

	return i18n.FromError(err)
}

// flagWithDashes returns a flag as the user typed it, such as --name or -n. For a short flag, shorthands begins with
// its letter; for a long flag it is empty.
func flagWithDashes(name, shorthands string) string {
	if shorthands == "" {
		return "--" + name
	}
	return "-" + string([]rune(shorthands)[0])
}

// valueAdvice returns a text that says which values a flag accepts. It replaces the errors of strconv and encoding/csv.
func valueAdvice(e *pflag.InvalidValueError) i18n.Text {
	if cause, ok := e.Unwrap().(i18n.Worded); ok {
		return cause.Words()
	}

	switch strings.TrimRight(e.GetFlag().Value.Type(), "0123456789") {
	case "bool":
		return "it takes true or false"
	case "int":
		return "it takes a whole number"
	case "uint":
		return "it takes a whole number, 0 or more"
	case "float":
		return "it takes a number, such as 1.5"
	case "duration": // package scalar is more precise, but only in English
		return i18n.Bilingual(i18n.FromError(e.Unwrap()), "it takes a duration, such as 90s or 1h30m")
	case "stringSlice":
		return "it takes values with commas between them"
	}

	return i18n.FromError(e.Unwrap())
}
