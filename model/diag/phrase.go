package diag

import (
	"fmt"
	"slices"
	"strings"
)

// Phrase is a short text of a finding, such as the title of a fix, with its arguments. The zero Phrase is empty.
type Phrase struct {
	// Text is the English text; each %s in it is replaced by one of Args. It is also the key of the translations.
	Text string
	Args []string
}

// Say returns a phrase. The text must be a constant, so that a test can compare all phrases with the translations.
func Say(text string, args ...string) Phrase { return Phrase{Text: text, Args: args} }

// In returns the phrase in a language, or in English if there is no translation.
func (p Phrase) In(lang Language) string {
	text := p.Text
	if lang == French {
		if said, ok := frenchPhrases[text]; ok {
			text = said
		}
	}

	if len(p.Args) == 0 {
		return strings.ReplaceAll(text, "%%", "%")
	}

	args := make([]any, len(p.Args))
	for i, a := range p.Args {
		args[i] = a
	}

	return fmt.Sprintf(text, args...)
}

// String returns the phrase in English.
func (p Phrase) String() string { return p.In(English) }

// DidYouMean returns a question that offers up to three names which a misspelt name may stand for (DIA-45).
func DidYouMean(names []string) Phrase {
	switch len(names) {
	case 1:
		return Say("did you mean %s?", names...)
	case 2:
		return Say("did you mean %s or %s?", names...)
	}
	return Say("did you mean %s, %s or %s?", names[:3]...)
}

// maxListed is the number of names that listValidNames lists.
const maxListed = 20

// listValidNames returns a phrase that lists the names that are valid in place of an unknown one.
func listValidNames(known []string) Phrase {
	var names []string
	for _, name := range known {
		if name == "" || slices.Contains(names, name) {
			continue
		}

		if len(names) == maxListed {
			names = append(names, "…")
			break
		}

		names = append(names, name)
	}

	if len(names) == 0 {
		return Say("named here")
	}

	return Say("known names: %s", strings.Join(names, ", "))
}

// Suggestion returns DidYouMean for the similar names if there are any. Otherwise it returns a phrase that lists the
// known names.
func Suggestion(similar, known []string) Phrase {
	if len(similar) > 0 {
		return DidYouMean(similar)
	}
	return listValidNames(known)
}
