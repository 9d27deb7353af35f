package operate

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
)

// flagsAfterProgram are the flags of exec and shell that have always been accepted after the name of the program.
var flagsAfterProgram = []string{"--at", "--to", "--site", "--lang"}

// SeparateProgram prepares a command line of exec, shell or run for cobra, and returns any other unchanged. It inserts
// "--" before the first flag that belongs to the program, as in "exec web ls -l".
func SeparateProgram(root *cobra.Command, args []string) []string {
	cmd, _, err := root.Find(args)
	if err == nil && cmd.Parent() == root && cmd.Name() == "run" {
		return separateRunCommand(cmd, args)
	}
	if err != nil || cmd.Parent() != root || (cmd.Name() != "exec" && cmd.Name() != "shell") {
		return args
	}

	var words []string // the arguments that are not flags
	for k := slices.Index(args, cmd.Name()) + 1; k < len(args) && args[k] != "--"; k++ {
		name, _, _ := strings.Cut(args[k], "=")

		switch {
		case !strings.HasPrefix(args[k], "-") || args[k] == "-":
			words = append(words, args[k])
		case includesProgram(words) && !slices.Contains(flagsAfterProgram, name):
			return slices.Insert(slices.Clone(args), k, "--")
		case isFollowedByValue(cmd, args[k]):
			k++
		}
	}

	return args
}

// includesProgram reports whether the arguments go beyond the application and the service.
func includesProgram(words []string) bool {
	return len(words) > 2 || (len(words) == 2 && !appdir.IsApplication(appdir.ModelOf(words[0])))
}

// isFollowedByValue reports whether the next argument is the value of a flag such as --user or -itu.
func isFollowedByValue(cmd *cobra.Command, arg string) bool {
	needsValue := func(flag *pflag.Flag) bool { return flag != nil && flag.NoOptDefVal == "" }

	if name, isLong := strings.CutPrefix(arg, "--"); isLong {
		return needsValue(cmd.Flag(name))
	}

	for k := 1; k < len(arg) && arg[k] != '='; k++ {
		if needsValue(cmd.Flags().ShorthandLookup(arg[k : k+1])) {
			return k == len(arg)-1 // otherwise the rest of the argument is the value
		}
	}

	return false
}
