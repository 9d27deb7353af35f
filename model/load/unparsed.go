package load

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// unparsed lists what a file may declare in lines that could not be parsed. Checks must not report it as missing,
// because one mistake must give one finding.
type unparsed struct {
	// types are the types of which a part could not be parsed.
	types map[string]bool
	// words are the words in the lines that could not be parsed.
	words map[string]bool
	// instanceWords are the words in the lines of instances files that could not be parsed.
	loose map[string]bool
}

func (t *unparsed) addGraph(from unparsed) {
	join(&t.types, from.types)
	join(&t.words, from.words)
}

func (t *unparsed) addInstances(from unparsed) { join(&t.loose, from.words) }

func join(set *map[string]bool, more map[string]bool) {
	if *set == nil && len(more) > 0 {
		*set = make(map[string]bool, len(more))
	}
	maps.Copy(*set, more)
}

func put(set *map[string]bool, name string) {
	if *set == nil {
		*set = make(map[string]bool)
	}
	(*set)[name] = true
}

// losesText reports whether a finding with this code means that a part of the text is not in the model.
func tears(p diag.Code) bool {
	switch p {
	case diag.PPropertyEndsWithSemiColon, diag.PImportEndsWithSemiColon, diag.XInstanceInGraphType:
		return false
	}
	return diag.Lookup(p).Level == diag.Severe
}

// unsettles reports whether a finding in an instances file means that the instances, or their parents, are not known.
func unsettles(p diag.Code) bool {
	switch p {
	case diag.PMMissingInstanceName, diag.PMInvalidInstanceName, diag.PMInvalidInstanceCount, diag.PMEmptyPropertyValue,
		diag.POCBracketMissing, diag.POCBracketExtraCharacters, diag.PCCBracketMissing, diag.PCCBracketExtraCharacters,
		diag.PUnrecognizedBlock, diag.PInvalidPropertyOrInstance, diag.XInstanceTooDeep:
		return true
	}
	return false
}

// hasPropertyOutsideBlock reports whether a property of the graph is in no block, because the header with the name of
// its type is missing.
func (u *unit) headless() bool {
	return slices.ContainsFunc(u.problems, func(p diag.Problem) bool {
		return p.Code == diag.PUnrecognizedBlock && strings.Contains(p.Place.Span.Of(u.file.Text), ":")
	})
}

// collectUnparsed records the types and words of a file that could not be parsed.
func (u *unit) tear() {
	for i := range u.pieces {
		p := &u.pieces[i]
		whole := true
		for _, e := range p.chunk.Errors() {
			if tears(e.Code) {
				whole = false
				u.wordsOf(e.Span.Shift(p.base))
			}
		}

		for _, problem := range p.decl.Problems {
			if tears(problem.Code) {
				whole = false
				u.wordsOf(problem.Place.Span.Shift(p.base))
			}
		}

		switch {
		case whole:
		case p.component != nil:
			put(&u.unparsed.types, p.component.Name)
		case p.facet != nil:
			put(&u.unparsed.types, p.facet.Name)
		}
	}
}

// wordsOf adds the words of a line. Names with a dot are also added as their parts, because it is not known which part
// is a name.
func (u *unit) wordsOf(at source.Span) {
	text := u.file.Text
	start := strings.LastIndexByte(text[:min(at.Start, len(text))], '\n') + 1
	end := len(text)
	if n := strings.IndexByte(text[start:], '\n'); n >= 0 {
		end = start + n
	}

	for word := range strings.FieldsFuncSeq(text[start:end], func(c rune) bool { return !isNameRune(c) }) {
		put(&u.unparsed.words, word)
		prefix, local, dotted := strings.Cut(word, ".")
		if dotted {
			put(&u.unparsed.words, prefix)
			put(&u.unparsed.words, local)
		}
	}
}

func isNameRune(c rune) bool {
	return c == '_' || c == '-' || c == '.' || ('0' <= c && c <= '9') ||
		('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
}

// Torn reports whether a part of the type could not be parsed, so its properties are incomplete.
func (r *Result) Torn(typeName string) bool { return r.unparsed.types[typeName] }

// TornTypes reports whether any type could be parsed only in part.
func (r *Result) TornTypes() bool { return len(r.unparsed.types) > 0 }

// UnreadLines reports whether some lines of the graph could not be parsed.
func (r *Result) UnreadLines() bool { return len(r.unparsed.words) > 0 }

// Unread reports whether a name is in a line of the graph that could not be parsed. Its declaration or use there is
// missing.
func (r *Result) Unread(name string) bool { return r.unparsed.words[name] }

// UnreadOfInstances reports whether a name is in a line of an instances file that could not be parsed.
func (r *Result) UnreadOfInstances(name string) bool { return r.unparsed.loose[name] }

// LooseWords reports whether some lines of instances files could not be parsed.
func (r *Result) LooseWords() bool { return len(r.unparsed.loose) > 0 }
