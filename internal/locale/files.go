package locale

import (
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
)

// lineCatalogueFiles matches the catalogues with the French versions of comment lines. The files that the program
// writes or copies are in English in its sources.
const lineCatalogueFiles = "french/files/*.txt"

var frenchLines = sync.OnceValues(func() (patterns, map[string]string) {
	var formats []i18n.Text
	translations := map[string]string{}
	for english, french := range readCatalogue(lineCatalogueFiles) {
		formats = append(formats, i18n.FromKey(english))
		translations[english] = french
	}

	return newPatterns(formats), translations
})

// File translates the comments that this program has put into a generated file or a sample. All lines keep their
// numbers.
func File(lang diag.Language, text string) string { return Additions(lang, "", text) }

// Additions is like File, but only translates the lines that are not in before, an earlier version of the file.
func Additions(lang diag.Language, before, text string) string {
	if lang == diag.English {
		return text
	}

	old := lineSet(before)
	var b strings.Builder
	for line := range strings.Lines(text) {
		if !old[strings.TrimSpace(line)] {
			line = translateLine(line)
		}
		b.WriteString(line)
	}

	return b.String()
}

// LanguageOfFile returns the language that a user's file was translated into, by comparing it with its English
// original.
func LanguageOfFile(userText, original string) diag.Language {
	has := lineSet(userText)
	for line := range lineSet(original) { // any order
		if !has[line] && has[translateLine(line)] {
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

// translateLine translates a whole line, or the comment at its end.
func translateLine(line string) string {
	known, translations := frenchLines()
	whole := strings.TrimSpace(line)
	for _, english := range []string{whole, whole[strings.LastIndex(whole, " # ")+1:]} {
		if text := known.findText(english, i18n.Raw); text != "" {
			french := text.Translate(func(format string, _ []string) string { return translations[format] })
			return strings.Replace(line, english, french, 1)
		}
	}

	return line
}
