package load

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// unparsedParts lists what a file may declare in lines that could not be parsed. Checks must not report it as missing,
// because one mistake must give one finding.
type unparsedParts struct {
	// types are the types of which a part could not be parsed.
	types map[string]bool
	// words are the words in the lines that could not be parsed.
	words map[string]bool
	// instanceWords are the words in the lines of instances files that could not be parsed.
	instanceWords map[string]bool
}

func (t *unparsedParts) addGraph(from unparsedParts) {
	addAllToSet(&t.types, from.types)
	addAllToSet(&t.words, from.words)
}

func (t *unparsedParts) addInstances(from unparsedParts) { addAllToSet(&t.instanceWords, from.words) }

func addAllToSet(set *map[string]bool, more map[string]bool) {
	if *set == nil && len(more) > 0 {
		*set = make(map[string]bool, len(more))
	}
	maps.Copy(*set, more)
}

func addToSet(set *map[string]bool, name string) {
	if *set == nil {
		*set = make(map[string]bool)
	}
	(*set)[name] = true
}

// losesText reports whether a finding with this code means that a part of the text is not in the model.
func losesText(p diag.Code) bool {
	switch p {
	case diag.PPropertyEndsWithSemiColon, diag.PImportEndsWithSemiColon, diag.XInstanceInGraphType:
		return false
	}
	return diag.Lookup(p).Level == diag.Severe
}

// makesInstancesUnknown reports whether a finding in an instances file means that the instances, or their parents, are
// not known.
func makesInstancesUnknown(p diag.Code) bool {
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
func (u *fileUnit) hasPropertyOutsideBlock() bool {
	return slices.ContainsFunc(u.problems, func(p diag.Problem) bool {
		return p.Code == diag.PUnrecognizedBlock && strings.Contains(p.Place.Span.Of(u.file.Text), ":")
	})
}

// collectUnparsed records the types and words of a file that could not be parsed.
func (u *fileUnit) collectUnparsed() {
	for i := range u.chunks {
		p := &u.chunks[i]
		whole := true
		for _, e := range p.chunk.Errors() {
			if losesText(e.Code) {
				whole = false
				u.addUnparsedWords(e.Span.Shift(p.base))
			}
		}

		for _, problem := range p.decl.Problems {
			if losesText(problem.Code) {
				whole = false
				u.addUnparsedWords(problem.Place.Span.Shift(p.base))
			}
		}

		switch {
		case whole:
		case p.component != nil:
			addToSet(&u.unparsed.types, p.component.Name)
		case p.facet != nil:
			addToSet(&u.unparsed.types, p.facet.Name)
		}
	}
}

// addUnparsedWords adds the words of a line. Names with a dot are also added as their parts, because it is not known
// which part is a name.
func (u *fileUnit) addUnparsedWords(at source.Span) {
	text := u.file.Text
	start := strings.LastIndexByte(text[:min(at.Start, len(text))], '\n') + 1
	end := len(text)
	if n := strings.IndexByte(text[start:], '\n'); n >= 0 {
		end = start + n
	}

	for word := range strings.FieldsFuncSeq(text[start:end], func(c rune) bool { return !isNameRune(c) }) {
		addToSet(&u.unparsed.words, word)
		prefix, local, dotted := strings.Cut(word, ".")
		if dotted {
			addToSet(&u.unparsed.words, prefix)
			addToSet(&u.unparsed.words, local)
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
func (r *Result) UnreadOfInstances(name string) bool { return r.unparsed.instanceWords[name] }

// LooseWords reports whether some lines of instances files could not be parsed.
func (r *Result) LooseWords() bool { return len(r.unparsed.instanceWords) > 0 }
