package rollout

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// keywordByMistakenStart maps words that users mistakenly write at the start of a line to the right words. The keys are
// in lower case, without - and _.
var keywordByMistakenStart = map[string]string{
	"atleast": "at least", "least": "at least", "min": "at least", "minimum": "at least",
	"atmost": "at most", "most": "at most", "max": "at most", "maximum": "at most",
	"bluegreen": "blue-green", "blue/green": "blue-green", "rolling": "roll",
}

// fixes returns the fix of an invalid line, if a usual slip explains it.
func (p *parser) fixes() []diag.Fix {
	at := p.Place()

	if first := p.Words[0].Text; strings.HasPrefix(first, "//") || strings.HasPrefix(first, "--") || first[0] == ';' {
		at.Span.End = at.Span.Start
		return []diag.Fix{{Title: diag.Say("Make it a comment"), Edits: []source.Edit{{Place: at, With: "# "}}}}
	}

	if len(p.Words) > maxWords || hasDecimalComma(p.Words) {
		return nil
	}

	code, comment, commented := strings.Cut(strings.Join(wordTexts(p.Words), " "), "//")
	tidy := parse(splitWords(withoutNoise(code), 0))
	for _, words := range tidy.candidateLines() {
		if q := parse(splitWords(strings.Join(words, " "), 0)); q.Valid {
			text := q.formatted()
			if commented {
				text += " #" + comment
			}
			return []diag.Fix{{Title: diag.Say(`Write "%s"`, text), Edits: []source.Edit{{Place: at, With: text}}}}
		}
	}

	return nil
}

// withoutNoise removes the punctuation of other languages and the words that prose would add.
func withoutNoise(line string) string {
	words := strings.FieldsFunc(strings.Trim(line, " .,-*"), func(r rune) bool {
		return strings.ContainsRune(" ;:=\"'`[]()", r)
	})
	return strings.Join(slices.DeleteFunc(words, func(w string) bool {
		return w == "of" || w == "instance" || w == "instances"
	}), " ")
}

// candidateLines returns the words of a line, followed by variants that differ at its mistake, the most likely first.
func (p *parser) candidateLines() [][]string {
	words := wordTexts(p.Words)
	list := [][]string{words}
	if p.next == len(words) {
		return list
	}

	replace := func(n int, with ...string) {
		list = append(list, slices.Concat(words[:p.next], with, words[p.next+n:]))
	}
	word := strings.ToLower(words[p.next])
	keywords := p.expected.Keywords

	for n := 1; p.next == 0 && n <= min(2, len(words)); n++ {
		start := strings.NewReplacer("-", "", "_", "").Replace(strings.ToLower(strings.Join(words[:n], "")))
		if known := keywordByMistakenStart[start]; known != "" {
			replace(n, known)
		}
	}

	if similar := near.Names(word, keywords); len(similar) == 1 {
		replace(1, similar[0])
	}

	switch {
	case slices.Equal(keywords, []string{","}):
		stages := strings.NewReplacer(" %",
			"%", ",", "", "then", "", "and", "").Replace(strings.Join(words[p.next:], " "))
		replace(len(words)-p.next, ",", strings.Join(strings.Fields(stages), ","))
	case len(keywords) == 1:
		replace(0, keywords[0])
		replace(1, keywords[0])
	case p.expected.Role == Number && p.Kind.Invariant(): // at least Web 2
		list = append(list, slices.Concat(words[:p.next], words[p.next+1:], words[p.next:p.next+1]))
	}

	return list
}
