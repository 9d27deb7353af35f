package dockersyntax

import (
	"cmp"

	"github.com/moby/buildkit/frontend/dockerfile/parser"
	"github.com/moby/buildkit/frontend/dockerfile/shell"
)

// MaxValue limits the result of Expand, because each line of a Dockerfile can double a value.
const MaxValue = 4096

// Lookup returns the value of an ARG or ENV, and whether it has one.
type Lookup func(name string) (string, bool)

// Expand replaces the variables in an argument of the instruction, and removes its quotes and escapes, as BuildKit
// does. A variable without a value is empty, or has its default.
//
// exact is false if such a variable was used, because the base image may set it. It is also false for a malformed
// word or a result longer than MaxValue; the word is then returned as it is.
func (i Instruction) Expand(word string, lookup Lookup) (value string, exact bool) {
	lexer := shell.NewLex(cmp.Or(i.Escape, parser.DefaultEscapeToken))
	value, unset, err := lexer.ProcessWord(sanitizeText(word), lexerEnv(lookup))
	if err != nil || len(value) > MaxValue {
		return word, false
	}

	return value, len(unset) == 0
}

// lexerEnv adapts a Lookup to the interface that BuildKit's lexer expects.
type lexerEnv Lookup

func (v lexerEnv) Get(name string) (string, bool) { return v(name) }

// Keys returns no names, because BuildKit only uses them for suggestions.
func (lexerEnv) Keys() []string { return nil }
