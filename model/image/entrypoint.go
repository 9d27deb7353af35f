package image

import (
	"slices"
	"unicode"

	"github.com/roboconf/workbench/model"
)

// EntrypointLength returns how many arguments of the component's program are its entry point. isSet is false if the
// recipe keeps the entry point of the image.
func (s *Spec) EntrypointLength() (length int, isSet bool) {
	if run := s.Values["run"]; run != "" && run != model.RunImage { // The recipe has its own program.
		return 0, true
	}

	value, isSet := s.Values[KeyEntrypoint]
	words, isArray := Array(value)
	switch {
	case !isArray:
		return countWords(value), isSet
	case slices.Equal(words, []string{""}):
		return 0, true
	}

	return len(words), true
}

// countWords returns the number of words in a command line, with the quotes and backslashes of a shell.
func countWords(line string) (count int) {
	var quote rune
	var inWord, isEscaped bool
	for _, r := range line {
		switch {
		case isEscaped:
			isEscaped = false
		case r == '\\' && quote != '\'':
			isEscaped = true
		case r == quote:
			quote = 0
		case quote != 0:
		case r == '"' || r == '\'':
			quote = r
		case unicode.IsSpace(r):
			inWord = false
			continue
		}

		if !inWord {
			inWord = true
			count++
		}
	}

	return count
}
