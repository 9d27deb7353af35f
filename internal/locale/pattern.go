package locale

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// pattern is a format, split at its verbs.
type pattern struct {
	format          i18n.Text
	literals, verbs []string
	literalSize     int // the total length of all literals
}

// patterns is a list that is sorted with the most specific pattern first.
type patterns []pattern

// minLiteralSize is the length of literal text below which a format with arguments would match by chance.
const minLiteralSize = 10

func newPatterns(formats []i18n.Text) (list patterns) {
	for _, format := range formats {
		english := format.Pack()
		p := pattern{
			format:   format,
			literals: verbPattern.Split(english, -1),
			verbs:    verbPattern.FindAllString(english, -1),
		}
		p.literalSize = len(strings.Join(p.literals, ""))
		if (p.literalSize >= minLiteralSize || p.verbs == nil) && !strings.Contains(english, "%[") {
			list = append(list, p)
		}
	}

	slices.SortStableFunc(list, func(a, b pattern) int { return b.literalSize - a.literalSize })
	return list
}

// findText returns the first format that produces a sentence, together with its arguments. It returns "" if there is
// none. convert turns each string argument into a Text.
func (list patterns) findText(sentence string, convert func(arg string) i18n.Text) i18n.Text {
	for _, p := range list {
		found, matches := p.match(sentence)
		if !matches {
			continue
		}

		args := make([]any, len(found))
		for i, arg := range found {
			args[i] = preformatted(arg)
			if strings.ContainsAny(p.verbs[i], "svw") {
				args[i] = convert(arg)
			}
		}

		return i18n.Textf(p.format, args...)
	}

	return ""
}

// match returns the arguments with which the format produces a sentence. Each argument except the last is as short as
// possible.
func (p pattern) match(sentence string) (args []string, matches bool) {
	rest, matches := strings.CutPrefix(sentence, p.literals[0])
	for i := 0; matches && i < len(p.verbs); i++ {
		var arg string
		if i < len(p.verbs)-1 {
			arg, rest, matches = strings.Cut(rest, p.literals[i+1])
		} else {
			arg, matches = strings.CutSuffix(rest, p.literals[i+1])
			rest = ""
		}

		matches = matches && (p.verbs[i] != "%d" || strings.Trim(arg, "-0123456789") == "")
		if matches {
			args = append(args, arg)
		}
	}

	return args, matches && rest == ""
}

// preformatted is an argument that is already formatted, and prints unchanged with any verb.
type preformatted string

func (f preformatted) Format(s fmt.State, _ rune) { fmt.Fprint(s, string(f)) }
