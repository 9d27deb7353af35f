package tui

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
)

func catalogueFiles() []string {
	files, _ := filepath.Glob("../internal/locale/french/*.txt")
	return files
}

// frenchFormats has the French of each English format.
var frenchFormats = func() map[string]string {
	all := map[string]string{}
	for _, file := range catalogueFiles() {
		data, _ := os.ReadFile(file) // without it, tests report missing translations
		lines := strings.Split(string(data), "\n")
		for i, line := range lines {
			if french, ok := strings.CutPrefix(line, "\t"); ok {
				all[lines[i-1]] = french
			}
		}
	}

	return all
}()

var formatVerb = regexp.MustCompile(`%[-+#.0-9]*(\[\d+\])?[a-zA-Z]`)

// HasFrench reports whether a text has formats with words, and the catalogue has all of them.
func HasFrench(text i18n.Text) bool {
	var known []bool
	text.Translate(func(format string, _ []string) string {
		if strings.ContainsFunc(formatVerb.ReplaceAllString(format, ""), unicode.IsLetter) {
			known = append(known, frenchFormats[strings.TrimSpace(format)] != "")
		}
		return format
	})

	return len(known) > 0 && !slices.Contains(known, false)
}

// englishPattern matches an English format whose arguments are single words. In a short format they are paths or
// numbers, because it would otherwise match the syntax of files.
type englishPattern struct {
	longest string // of its literal parts
	whole   func() *regexp.Regexp
}

var englishPatterns = sync.OnceValue(func() (all []englishPattern) {
	for english, french := range frenchFormats {
		parts := formatVerb.Split(english, -1)
		longest := slices.MaxFunc(parts, func(a, b string) int { return len(a) - len(b) })
		if strings.Contains(strings.ReplaceAll(french, "{|s}", "s"), strings.Trim(longest, " :;")) {
			continue
		}

		for i, part := range parts {
			parts[i] = regexp.QuoteMeta(part)
		}

		argument := `\S+`
		if len(strings.Fields(strings.Join(parts, " "))) < 4 {
			argument = `\S*[/0-9]\S*`
		}

		compile := func() *regexp.Regexp { return regexp.MustCompile("^" + strings.Join(parts, argument) + "$") }
		all = append(all, englishPattern{longest, sync.OnceValue(compile)})
	}

	return all
})

var checkedTexts sync.Map

// isEnglish reports whether a column of a text is an English sentence of the catalogue.
func isEnglish(text string) bool {
	if english, known := checkedTexts.Load(text); known {
		return english.(bool)
	}

	english := slices.ContainsFunc(strings.Split(text, "  "), func(column string) bool {
		column = strings.TrimSpace(column)
		return column != "" && slices.ContainsFunc(englishPatterns(), func(p englishPattern) bool {
			return strings.Contains(column, p.longest) && p.whole().MatchString(column)
		})
	})

	checkedTexts.Store(text, english)
	return english
}
