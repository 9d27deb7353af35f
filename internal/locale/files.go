package locale

import (
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
)

// Files that the program writes or copies are English in its sources. french/files has their comments, line by line.
const lineFiles = "french/files/*.txt"

var frenchLines = sync.OnceValues(func() (patterns, map[string]string) {
	var formats []i18n.Text
	translations := map[string]string{}
	for english, french := range entriesOf(lineFiles) {
		formats = append(formats, i18n.FromKey(english))
		translations[english] = french
	}

	return newPatterns(formats), translations
})

// File returns a generated file or one of a sample with our comments in a language. All lines keep their numbers.
func File(lang diag.Language, text string) string { return Additions(lang, "", text) }

// Additions is File for the lines that an earlier version of the file lacks.
func Additions(lang diag.Language, before, text string) string {
	if lang == diag.English {
		return text
	}

	old := lineSet(before)
	var b strings.Builder
	for line := range strings.Lines(text) {
		if !old[strings.TrimSpace(line)] {
			line = frenchLine(line)
		}
		b.WriteString(line)
	}

	return b.String()
}

// LanguageOfFile returns the language in which a user's file was made from an English original.
func LanguageOfFile(own, original string) diag.Language {
	has := lineSet(own)
	for line := range lineSet(original) { // any order
		if !has[line] && has[frenchLine(line)] {
			return diag.French
		}
	}
	return diag.English
}

func lineSet(text string) map[string]bool {
	lines := map[string]bool{}
	for line := range strings.Lines(text) {
		lines[strings.TrimSpace(line)] = true
	}
	return lines
}

// frenchLine translates a whole line, or the comment at its end.
func frenchLine(line string) string {
	known, translations := frenchLines()
	whole := strings.TrimSpace(line)
	for _, english := range []string{whole, whole[strings.LastIndex(whole, " # ")+1:]} {
		if text := known.find(english, i18n.Raw); text != "" {
			french := text.Translate(func(format string, _ []string) string { return translations[format] })
			return strings.Replace(line, english, french, 1)
		}
	}

	return line
}
