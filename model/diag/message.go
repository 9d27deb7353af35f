package diag

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Language is the language of sentences.
type Language uint8

// The languages of the catalogue.
const (
	English Language = iota
	French
)

// ParseLanguage returns the language of a locale ("fr_FR.UTF-8"), or English if it is not supported.
func ParseLanguage(locale string) Language {
	if strings.HasPrefix(strings.ToLower(locale), "fr") {
		return French
	}
	return English
}

// Message returns the sentence of the problem: what is wrong, why it matters, what to do (DIA-50). It does not contain
// the code.
//
// Words in braces in the catalogue are replaced: {VARIABLE} by all details of that kind, {ON} by the name of the type
// or instance, {REASON} by the reason.
func (p Problem) Message(lang Language) string {
	text := sentence(p.Code, lang)
	var b strings.Builder
	for {
		before, kind, after, found := cutPlaceholder(text)
		b.WriteString(before)
		if !found {
			return b.String()
		}
		b.WriteString(p.placeholderValue(kind, lang))
		text = after
	}
}

// cutPlaceholder splits a text around the first word of capitals in braces. Other braces are plain text.
func cutPlaceholder(text string) (before, kind, after string, found bool) {
	for i := 0; i < len(text); i++ {
		if text[i] != '{' {
			continue
		}

		rest := text[i+1:]
		word := strings.TrimLeft(rest, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_")
		if n := len(rest) - len(word); n > 0 && strings.HasPrefix(word, "}") {
			return text[:i], rest[:n], word[1:], true
		}
	}

	return text, "", "", false
}

// placeholderValue returns the text that replaces a placeholder of the given kind in the sentence of the problem.
func (p Problem) placeholderValue(kind string, lang Language) string {
	if kind == "ON" {
		return orUnnamed(p.On, lang)
	}
	if kind == "REASON" {
		return orUnnamed(p.Reason.In(lang), lang)
	}

	var texts []string
	for _, d := range p.Details {
		if string(d.Kind) == kind {
			texts = append(texts, d.Text)
		}
	}

	if len(texts) == 0 && kind == string(KindExpected) {
		return map[Language]string{English: "none", French: "aucun"}[lang]
	}

	return orUnnamed(strings.Join(texts, ", "), lang)
}

func orUnnamed(s string, lang Language) string {
	switch {
	case s != "":
		return s
	case lang == French:
		return "(sans nom)"
	}
	return "(unnamed)"
}

// sentence returns the sentence of a code, or the code itself if it is not known.
func sentence(c Code, lang Language) string {
	switch e := entryByCode[c]; {
	case e == nil:
		return string(c)
	case lang == French:
		return e.fr
	default:
		return e.en
	}
}

// Translatable returns a text for an error or a plan, from a function such as Problem.Message or Phrase.In.
func Translatable(in func(Language) string) i18n.Text {
	return i18n.Bilingual(i18n.Raw(in(English)), i18n.Raw(in(French)))
}
