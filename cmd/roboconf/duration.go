package main

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/model/scalar"
)

// durationFlag defines a flag that takes a duration in the form of files, such as 90s or 1d12h.
func durationFlag(cmd *cobra.Command, to *time.Duration, name string, value time.Duration, usage string) {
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
