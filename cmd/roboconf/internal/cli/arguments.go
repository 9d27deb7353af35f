package cli

import (
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/internal/i18n"
)

// This file gives the errors of cobra and pflag as texts that can be translated. Their English stays.

// ExactArgs is cobra.ExactArgs.
func ExactArgs(n int) cobra.PositionalArgs {
	return worded(cobra.ExactArgs(n), i18n.Textf("accepts %d arg(s), received", n))
}

// MinimumNArgs is cobra.MinimumNArgs.
func MinimumNArgs(n int) cobra.PositionalArgs {
	return worded(cobra.MinimumNArgs(n), i18n.Textf("requires at least %d arg(s), only received", n))
}

// MaximumNArgs is cobra.MaximumNArgs.
func MaximumNArgs(n int) cobra.PositionalArgs {
	return worded(cobra.MaximumNArgs(n), i18n.Textf("accepts at most %d arg(s), received", n))
}

// RangeArgs is cobra.RangeArgs.
func RangeArgs(least, most int) cobra.PositionalArgs {
	return worded(cobra.RangeArgs(least, most), i18n.Textf("accepts between %d and %d arg(s), received", least, most))
}

func worded(validate cobra.PositionalArgs, beforeCount i18n.Text) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if validate(cmd, args) != nil {
			return i18n.Errorf("%s %d", beforeCount, len(args))
		}
		return nil
	}
}

// FlagMistake returns the text of an error of pflag.
func FlagMistake(err error) i18n.Text {
	var text i18n.Text
	if e, is := errors.AsType[*pflag.NotExistError](err); is {
		text = i18n.Textf("unknown flag: --%s", e.GetSpecifiedName())
	} else if e, is := errors.AsType[*pflag.ValueRequiredError](err); is {
		text = i18n.Textf("flag needs an argument: --%s", e.GetSpecifiedName())
	} else if e, is := errors.AsType[*pflag.InvalidValueError](err); is {
		text = i18n.Textf("invalid argument %q for %q flag: %s", e.GetValue(), "--"+e.GetFlag().Name, e.Unwrap())
	}
	return i18n.Merge(err.Error(), text) // flags of one letter have other messages
}
