package load

import (
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// Suggest adds to a finding the names that are similar to a misspelt word: as a fix if there is exactly one, otherwise
// as related places (DIA-45, DIA-47). If no name is similar, it lists the known names. If known is nil, it makes no
// suggestions. See Guesses.
func Suggest(p *diag.Problem, word string, known *near.Known, at source.Place) {
	var names, all []string
	if known != nil {
		names = known.Names(word)
		all = known.All()
	}
	addSuggestion(p, word, names, all, at)
}

// addSuggestion adds the similar names to a finding, or else all names. If exactly one name is similar, it also adds a
// fix that uses that name.
func addSuggestion(p *diag.Problem, word string, names, all []string, at source.Place) {
	p.Related = append(p.Related, diag.Related{Place: at, Message: diag.Suggestion(names, all), Exact: true})
	if len(names) == 1 && !at.IsZero() {
		p.Fixes = append(p.Fixes, Replacement(diag.Say("Replace %s by %s", word, names[0]), at, names[0]))
	}
}

// Guesses limits how many misspelt names of one kind are compared with all known names. If thousands of names are
// unknown, a file is missing or a rename is in progress, and the comparisons would delay each keystroke. The zero value
// has all guesses left.
type Guesses struct{ used int }

// maxGuesses is the limit of Guesses. It is more than a user will read.
const maxGuesses = 200

// Among uses up one guess and returns known. If the limit is reached, it returns nil.
func (g *Guesses) Among(known *near.Known) *near.Known {
	g.used++
	if g.used > maxGuesses {
		return nil
	}
	return known
}

// Left reports whether there are guesses left.
func (g *Guesses) Left() bool { return g.used < maxGuesses }

// maxRelatedPlaces is the maximum number of related places of the same kind.
const maxRelatedPlaces = 16

// otherPlaces returns the first places of a list as related places of a finding, leaving out the place of the finding
// itself.
func otherPlaces(all []source.Place, own source.Place, message diag.Phrase) (beside []diag.Related) {
	for _, at := range all {
		if at != own && len(beside) < maxRelatedPlaces {
			beside = append(beside, diag.Related{Place: at, Message: message})
		}

		if len(beside) == maxRelatedPlaces {
			break
		}
	}

	return beside
}

// Replacement returns a fix that replaces a span by a text.
func Replacement(title diag.Phrase, at source.Place, text string) diag.Fix {
	return diag.Fix{Title: title, Edits: []source.Edit{{Place: at, With: text}}}
}
