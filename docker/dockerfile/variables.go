package dockerfile

import (
	"cmp"
	"maps"
	"os"
	"strings"

	"github.com/roboconf/workbench/internal/codec/dockersyntax"
)

// unknownValue stands for a value that cannot be computed. Any text with a dollar sign counts as unknown.
const unknownValue = "$"

// expandWord returns an argument of the instruction as the builder sees it. The result keeps a dollar sign if it
// depends on a variable without a value, because the base image or the builder may set that variable.
func (i Instruction) expandWord(word string, values map[string]string) string {
	value, exact := i.Expand(word, func(name string) (string, bool) { return values[name], values[name] != "" })
	if exact {
		return value
	}

	value = expandKnownVariables(strings.Trim(word, `"'`), values)
	if len(value) > dockersyntax.MaxValue || !strings.Contains(value, "$") {
		return unknownValue
	}
	return value
}

// expandKnownVariables replaces the variables that have a value, and keeps the others.
func expandKnownVariables(text string, values map[string]string) string {
	return os.Expand(text, func(name string) string { return cmp.Or(values[name], "${"+name+"}") })
}

// applyArg updates values for an ARG instruction. given contains the arguments of the build, and global contains the
// arguments before the first FROM.
func (i Instruction) applyArg(values, given, global map[string]string) {
	for _, item := range i.Args {
		name, word, hasDefault := strings.Cut(item, "=")
		value, isGiven := given[name]
		switch {
		case isGiven:
			values[name] = value
		case hasDefault:
			values[name] = i.expandWord(word, values)
		default:
			values[name] = global[name]
		}
	}
}

// applyEnv updates values for an ENV instruction. Variables in the instruction expand to the values that they had
// before it.
func (i Instruction) applyEnv(values map[string]string) {
	changed := map[string]string{}
	for _, item := range i.Args {
		name, word, _ := strings.Cut(item, "=")
		changed[name] = i.expandWord(word, values)
	}
	maps.Copy(values, changed)
}

// Arguments returns the names that the ARG instructions declare.
func (f File) Arguments() (names []string) {
	for _, i := range f {
		if i.Keyword != "ARG" {
			continue
		}

		for _, item := range i.Args {
			name, _, _ := strings.Cut(item, "=")
			names = append(names, name)
		}
	}

	return names
}
