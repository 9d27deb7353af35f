// Package english finds English phrases in what a French user reads.
package english

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
)

// Find returns the English phrases of a screen or an output, without duplicates.
//
// It ignores paths, flags, identifiers, commands, code in quotes, the statements of models and scenarios, and a single
// word that may be a name. It also ignores the texts in foreign, and each phrase that is part of one. Use foreign for
// text that is legitimately English, such as the output of another program or what the user typed.
func Find(t testing.TB, shown string, foreign ...string) (phrases []string) {
	t.Helper()

	v := loadVocabulary(t)
	shown = escapePattern.ReplaceAllString(shown, "")
	for _, text := range foreign {
		shown = regexp.MustCompile(`(^|\PL)`+regexp.QuoteMeta(text)+`($|\PL)`).ReplaceAllString(shown, "${1}_$2")
	}

	for _, cell := range cellBorderPattern.Split(shown, -1) {
		cell = strings.TrimSpace(cell)
		isPart := func(text string) bool { return strings.Contains(text, strings.Trim(cell, "…")) }
		if v.isEnglish(cell) && !slices.ContainsFunc(foreign, isPart) && !slices.Contains(phrases, cell) {
			phrases = append(phrases, cell)
		}
	}

	return phrases
}

// Check fails the test if Find finds something.
func Check(t testing.TB, shown string, foreign ...string) {
	t.Helper()
	if phrases := Find(t, shown, foreign...); len(phrases) > 0 {
		t.Errorf("English for a French user:\n\t%s\nin:\n%s", strings.Join(phrases, "\n\t"), shown)
	}
}

var (
	escapePattern     = regexp.MustCompile(`\x1b\[[0-9;?]*[a-zA-Z]`)
	cellBorderPattern = regexp.MustCompile(`[\n\t\x{2500}-\x{259f}·]|  +`)
	codePattern       = regexp.MustCompile(strings.Join([]string{
		"`[^`\n]*`", `«[^»]*»`, `"[^" ]*"`,
		`\broboconf (do|fault|what-if|exec)\b[^,;]*`,
		`\b(roboconf|docker|git|apt|systemctl)( [a-z-]+){1,2}`,
		`(^| )--?[a-z][a-z-]*( [a-z]+)?`,
		`\binstance of\b`, `\bexpect /\S+ [a-z ]+`,
		`\b(at (least|most) \d\S* [A-Z]|((surge|roll) \S+|[A-Z]\w*) by \d)\S*`, // lines of a rollout file
		`\b(never (old|new)|canary|watch) [A-Z]\w* (with|at|for)[^#]*`,
		// a line of a command file
		`^\+?(wait until|if exists|deploy and start all|(undeploy|delete) all|create \w+ as) [^#]*`,
		`^(\d+ )?[\w.-]+: [^#]*\S;( *#|$)`,             // a property of a model
		`^(\d+ )?((at|after) \d\S*[smh]|expect) [^#]*`, // a line of a scenario
	}, "|"))
	participlePattern = regexp.MustCompile(`^[a-z]{3,}(ed|ing|ly)$`)
)

// isEnglish reports whether a piece of a screen contains English words or a known English label.
func (v vocabulary) isEnglish(cell string) bool {
	if v.labels[strings.TrimSuffix(cell, ":")] {
		return true
	}

	before := ""
	for _, written := range splitWords(codePattern.ReplaceAllString(cell, " _ ")) {
		word := strings.ToLower(written)
		switch {
		case v.frenchPairs[[2]string{before, word}] || (keywords[word] && !v.english[before]):
		case englishOnlyWords[word] && (len(word) > 2 || len(cell) > 2),
			participlePattern.MatchString(written) && !v.french[word]:
			return true
		case v.english[word] && (v.english[before] || before == "a"):
			return true
		case v.english[word] && isNumber(before) && word == written && strings.HasSuffix(word, "s"):
			return true
		}

		before = word
	}

	return false
}

func isNumber(word string) bool { return word != "" && strings.Trim(word, "0123456789") == "" }

// splitWords returns the words and numbers of a text. An empty string stands for punctuation, a path or an identifier.
func splitWords(text string) (found []string) {
	for field := range strings.FieldsSeq(text) {
		word := strings.TrimRight(strings.TrimLeft(field, `("`), `.,;:!?)"`)
		if !isNumber(word) && strings.ContainsFunc(word, func(r rune) bool { return !unicode.IsLetter(r) }) {
			word = ""
		}
		if !strings.HasPrefix(field, word) {
			found = append(found, "")
		}

		found = append(found, word)
		if !strings.HasSuffix(field, word) {
			found = append(found, "")
		}
	}

	return found
}
