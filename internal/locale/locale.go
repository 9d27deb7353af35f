// Package locale renders texts in the user's language.
package locale

import (
	"embed"
	"io/fs"
	"iter"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
)

// In renders a text in a language. If there are arguments, the text is a format; see i18n.Textf.
func In(lang diag.Language, text i18n.Text, args ...any) string {
	text = i18n.Textf(text, args...)
	if lang == diag.French {
		return contractArticles(text.Translate(toFrench))
	}
	return text.String()
}

// contractArticles contracts "de le labo" and "à le labo", as French requires. They arise because "le labo" can take
// the place of the name of an environment.
func contractArticles(french string) string {
	return strings.ReplaceAll(strings.ReplaceAll(french, " de le labo", " du labo"), " à le labo", " au labo")
}

// Count renders one or many, depending on n, which is the first argument of both formats. French also uses the singular
// for 0.
func Count(lang diag.Language, n int, one, many i18n.Text, args ...any) string {
	if n == 0 && lang == diag.French {
		many = one
	}
	return In(lang, i18n.Plural(n, one, many, args...))
}

// Lower changes the first letter of a rendered text to lower case, for use inside a sentence.
func Lower(s string) string {
	if s == "" {
		return s
	}
	first, size := utf8.DecodeRuneInString(s)
	return string(unicode.ToLower(first)) + s[size:]
}

// toFrench translates a format, and keeps the white space around it. A format without words needs no entry in the
// catalogue, and only gets French punctuation.
func toFrench(format string, args []string) string {
	useDecimalCommas(format, args)

	key := strings.TrimSpace(format)
	french, found := frenchTexts()[key]
	switch {
	case key == i18n.BilingualFormat:
		return "%[2]s"
	case found:
		return strings.Replace(format, key, choosePlurals(french, args), 1)
	case hasWords(key):
		return format
	}

	return frenchPunctuation.Replace(format)
}

var (
	frenchPunctuation  = strings.NewReplacer(": ", " : ", "; ", " ; ", ":\n", " :\n")
	verbPattern        = regexp.MustCompile(`%[-+#.0-9]*(\[\d+\])?[a-zA-Z]`)
	durationPattern    = regexp.MustCompile(`^(\d+[hm])*\d+\.\d+m?s$`)
	pluralFormsPattern = regexp.MustCompile(`\{([^{|}]*)\|([^{|}]*)\}`)
)

// useDecimalCommas replaces, in place, the decimal point of the arguments that are measurements: numbers printed with
// %f, and durations such as 2.5s. Versions, addresses and quoted input keep theirs.
func useDecimalCommas(format string, args []string) {
	for i, arg := range args {
		if !strings.Contains(arg, ".") {
			continue
		}

		if durationPattern.MatchString(arg) || slices.Contains(i18n.FloatArguments(format), i) {
			args[i] = strings.Replace(arg, ".", ",", 1)
		}
	}
}

func hasWords(format string) bool {
	if _, rest, hasContext := strings.Cut(format, "]]"); hasContext {
		format = rest
	}
	return strings.ContainsFunc(verbPattern.ReplaceAllString(format, ""), unicode.IsLetter)
}

// choosePlurals resolves each {one|many} in a format, by the last number before it, or else by the first argument.
// French uses the singular for 0 and 1.
func choosePlurals(format string, args []string) string {
	for len(args) > 0 && strings.Contains(format, "|") {
		at := pluralFormsPattern.FindStringSubmatchIndex(format)
		if at == nil {
			break
		}

		number := args[0]
		for _, i := range i18n.Arguments(format[:at[0]]) {
			if i < len(args) && args[i] != "" && strings.Trim(args[i], "0123456789") == "" {
				number = args[i]
			}
		}

		form := format[at[4]:at[5]]
		if number == "0" || number == "1" {
			form = format[at[2]:at[3]]
		}

		format = format[:at[0]] + form + format[at[1]:]
	}

	return format
}

//go:embed french/*.txt french/help/*.txt french/files/*.txt
var frenchFiles embed.FS

var frenchTexts = sync.OnceValue(func() map[string]string {
	texts := map[string]string{}
	for english, french := range frenchEntries() {
		texts[english] = french
	}
	return texts
})

func frenchEntries() iter.Seq2[string, string] { return readCatalogue("french/*.txt") }

// readCatalogue yields the entries of the catalogue files that match a pattern. An entry is a line with the English
// format, followed by a line with a tab and its translation. In both, ¶ stands for a line break. Other lines are
// comments.
func readCatalogue(files string) iter.Seq2[string, string] {
	return func(yield func(english, french string) bool) {
		names, _ := fs.Glob(frenchFiles, files) // The files are embedded.
		for _, name := range names {
			text, _ := frenchFiles.ReadFile(name)
			english := ""
			for line := range strings.SplitSeq(string(text), "\n") {
				line = strings.ReplaceAll(line, "¶", "\n")
				if french, ok := strings.CutPrefix(line, "\t"); ok && !yield(english, french) {
					return
				}
				english = line
			}
		}
	}
}
