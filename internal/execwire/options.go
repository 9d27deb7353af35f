package execwire

import "strings"

// withOptions takes the place of the mode in a command with Options. The options and the real mode follow the path.
// An older helper does not know this mode, so it refuses the request instead of ignoring the options.
const withOptions = "options"

// Options change the context in which a command runs.
type Options struct {
	User      string   // USER[:GROUP], as names or numbers
	Dir       string   // the working directory
	Variables []string // each has the form NAME=VALUE
}

// IsZero reports whether no option is set.
func (o Options) IsZero() bool { return o.User == "" && o.Dir == "" && len(o.Variables) == 0 }

// words returns the options as arguments of the helper.
func (o Options) words() []string {
	words := []string{"user=" + o.User, "dir=" + o.Dir}
	for _, variable := range o.Variables {
		words = append(words, "variable="+variable)
	}

	return words
}

// parseOptions reads the options at the start of the arguments, and returns the remaining arguments.
func parseOptions(args []string) (o Options, rest []string) {
	for k, arg := range args {
		switch key, value, _ := strings.Cut(arg, "="); key {
		case "user":
			o.User = value
		case "dir":
			o.Dir = value
		case "variable":
			o.Variables = append(o.Variables, value)
		default:
			return o, args[k:]
		}
	}

	return o, nil
}
