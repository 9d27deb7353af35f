package locale

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// A pattern is a sentence with arguments. In English, %s is any text, %d a number, %v one word and %p a path. The
// translation has the same arguments, in the same order or with their position, as in %[2]s. An argument is copied
// unchanged, because it may be text of the user; %S translates it. {one|many} agrees with the number before it, as in
// "%d fichier{|s}".
type pattern struct {
	english string
	parts   []string // constant, around the gaps
	verbs   []byte   // for each gap: its verb in English
	ours    []bool   // for each gap: a sentence of the program fills it
	pieces  []piece  // of the other language
	length  int      // of the constant parts, blanks and signs included
	letters int      // in the constant parts
}

// piece is a constant text, or an argument of the English sentence.
type piece struct {
	text string
	gap  int // -1: a text
	ours bool
}

func compile(english, other string) pattern {
	p := pattern{english: english}
	rest := english
	for {
		at := strings.IndexByte(rest, '%')
		if at < 0 || at+1 >= len(rest) {
			break
		}
		p.parts = append(p.parts, rest[:at])
		p.verbs = append(p.verbs, rest[at+1])
		rest = rest[at+2:]
	}
	p.parts = append(p.parts, rest)
	for _, part := range p.parts {
		p.length += len(part)
		for _, r := range part {
			if unicode.IsLetter(r) {
				p.letters++
			}
		}
	}
	p.pieces = pieces(other)
	p.ours = make([]bool, len(p.verbs))
	for _, piece := range p.pieces {
		if piece.gap >= 0 && piece.gap < len(p.ours) {
			p.ours[piece.gap] = piece.ours
		}
	}
	return p
}

// pieces parses a translation.
func pieces(text string) []piece {
	var out []piece
	next := 0
	for {
		before, rest, found := strings.Cut(text, "%")
		if before != "" {
			out = append(out, piece{text: before, gap: -1})
		}
		if !found || rest == "" {
			return out
		}
		gap := next
		if rest[0] == '[' && len(rest) > 3 {
			gap, rest = int(rest[1]-'1'), rest[3:]
		}
		out = append(out, piece{gap: gap, ours: rest[0] == 'S'})
		next = gap + 1
		text = rest[1:]
	}
}

// sortPatterns puts patterns with more constant text first, because shorter ones match more sentences.
func sortPatterns(list []pattern) {
	slices.SortFunc(list, func(a, b pattern) int {
		return cmp.Or(cmp.Compare(b.length, a.length), cmp.Compare(len(a.verbs), len(b.verbs)),
			cmp.Compare(a.english, b.english))
	})
}

// say translates a text; fits is false if it does not match. If the arguments can be split in several ways, it
// prefers one in which they can all be translated, and whole is true. A pattern without a word of its own only
// matches in this case.
func (p *pattern) say(b *Book, text string) (said answer, fits, whole bool) {
	if !strings.HasPrefix(text, p.parts[0]) || !strings.HasSuffix(text, p.parts[len(p.parts)-1]) {
		return answer{}, false, false
	}
	p.fit(text[len(p.parts[0]):], make([]string, 0, len(p.verbs)), func(gaps []string) bool {
		if p.takesProse(b, gaps) {
			return false
		}
		filled, known := p.fill(b, gaps)
		if known || !fits && p.letters > 2 {
			said, fits, whole = filled, true, known
		}
		return known
	})
	return said, fits, whole
}

// fewLetters is the size up to which the words of a pattern may occur in any sentence.
const fewLetters = 12

// prose finds the words of an English sentence that names do not have.
var prose = regexp.MustCompile(`(?i)(^| )(the|an?|not?|nor|is|are|was|has|of|its?|and|with) | (is|are|not)$|` +
	`^(it|this|that|there|(no|some|every)thing)$`)

// takesProse reports whether the pattern only matches some words of another sentence, whose rest would stay in English.
// An argument after a colon or in brackets is a sentence of its own, such as the message of another program.
func (p *pattern) takesProse(b *Book, gaps []string) bool {
	for i, text := range gaps {
		before := p.parts[i]
		quoted := strings.HasSuffix(before, ": ") || strings.HasSuffix(before, "(")
		isPath := text[0] == '/' && !strings.ContainsAny(text, ":;")
		if quoted || isPath || before != "" && p.letters > fewLetters {
			continue
		}
		if prose.MatchString(text) && (!p.ours[i] || !b.look(text).known) {
			return true
		}
	}
	return false
}

// fill inserts the arguments into the translation; known reports whether they could be translated.
func (p *pattern) fill(b *Book, gaps []string) (filled answer, known bool) {
	var out strings.Builder
	known = true
	first, mixed, number := true, false, ""
	for _, piece := range p.pieces {
		if piece.gap >= 0 && isNumber(gaps[piece.gap]) {
			number = gaps[piece.gap]
		}
		switch {
		case piece.gap < 0:
			out.WriteString(agreeWith(piece.text, number))
		case piece.ours:
			said := b.look(gaps[piece.gap])
			known, first = known && (said.known || !first), false
			mixed = mixed || said.mixed || !said.known && twoLowerWords.MatchString(said.text)
			out.WriteString(said.text)
		default:
			out.WriteString(gaps[piece.gap])
		}
	}
	return answer{out.String(), true, mixed}, known
}

var (
	plural        = regexp.MustCompile(`\{([^{|}]*)\|([^{|}]*)\}`)
	twoLowerWords = regexp.MustCompile(`(^| )[a-z]+ [a-z]+`)
)

// agree chooses the forms of a text for a number. French uses the singular for 0 and 1.
func agreeWith(text, number string) string {
	if number == "0" || number == "1" {
		return plural.ReplaceAllString(text, "$1")
	}
	return plural.ReplaceAllString(text, "$2")
}

func isNumber(text string) bool { return strings.Trim(text, "0123456789") == "" }

// fit tries all ways to split the text into arguments, shortest first, until yield returns true.
func (p *pattern) fit(text string, gaps []string, yield func([]string) bool) bool {
	gap := len(gaps)
	next := p.parts[gap+1]
	if gap == len(p.verbs)-1 {
		filling, whole := strings.CutSuffix(text, next)
		return whole && p.fills(filling, gap) && yield(append(gaps, filling))
	}
	for at := 0; at < len(text); at++ {
		found := strings.Index(text[at:], next)
		if found < 0 {
			return false
		}
		at += found
		if p.fills(text[:at], gap) && p.fit(text[at+len(next):], append(gaps, text[:at]), yield) {
			return true
		}
	}
	return false
}

// fills reports whether a text can be an argument. An argument before constant text contains no colon, because a
// colon separates sentences.
func (p *pattern) fills(text string, gap int) bool {
	if text == "" || strings.TrimSpace(text) != text {
		return false
	}
	switch p.verbs[gap] {
	case 'd':
		return isNumber(text)
	case 'v':
		return !strings.Contains(text, " ") && !strings.HasSuffix(text, ":")
	case 'p':
		return text[0] == '/' && !strings.Contains(text, ": ")
	}
	return p.ours[gap] || p.parts[gap+1] == "" || !strings.Contains(text, ": ")
}
