package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Spelling is another way to write a flag that a command has declared, such as -e and --env for --at.
type Spelling struct {
	Name, Shorthand string
	Usage           string
	Hidden          bool // the help does not show it
}

// AddSpelling adds a flag that sets the declared flag. The command still reads its own flag, and sees it as changed.
func AddSpelling(cmd *cobra.Command, declared *pflag.Flag, spelling Spelling) {
	set := func(value string) error { return cmd.Flags().Set(declared.Name, value) }

	added := AddFlagFunc(cmd, spelling, declared.Value.Type(), set)

	if complete, found := cmd.GetFlagCompletionFunc(declared.Name); found {
		_ = cmd.RegisterFlagCompletionFunc(added.Name, complete) // the flag was just added
	}
}

// AddFlagFunc adds a flag that calls set for each value. kind is the type of the value, and "bool" if there is none.
// The shorthand is left out if the command already uses that letter.
func AddFlagFunc(cmd *cobra.Command, spelling Spelling, kind string, set func(value string) error) *pflag.Flag {
	if cmd.Flags().ShorthandLookup(spelling.Shorthand) != nil {
		spelling.Shorthand = ""
	}

	added := cmd.Flags().VarPF(funcValue{kind, set}, spelling.Name, spelling.Shorthand, spelling.Usage)
	added.Hidden = spelling.Hidden
	if kind == "bool" {
		added.NoOptDefVal = "true"
	}

	return added
}

// HasOwnValue reports whether a flag stores a value. A flag that only sets another flag does not.
func HasOwnValue(f *pflag.Flag) bool {
	_, forwards := f.Value.(funcValue)
	return !forwards
}

// funcValue is the pflag.Value of a flag that AddFlagFunc adds.
type funcValue struct {
	kind string
	set  func(string) error
}

// Type returns the name of the value in the help.
func (v funcValue) Type() string { return v.kind }

// Set passes the value on.
func (v funcValue) Set(value string) error { return v.set(value) }

// String returns "", because the value is stored elsewhere.
func (v funcValue) String() string { return "" }
