package recipe

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// scanDollarNames yields $name, ${name}, and names that contain an expansion: Tomcat_${i}_ip.
func scanDollarNames(text string) iter.Seq[Use] {
	return func(yield func(Use) bool) {
		for at := 0; ; {
			n := strings.IndexByte(text[at:], '$')
			if n < 0 {
				return
			}

			dollar := at + n
			at = dollar + 1

			start := at
			if start < len(text) && text[start] == '{' {
				start++
				for start < len(text) && (text[start] == '!' || text[start] == '#') {
					start++
				}
			}

			end := wordEnd(text, start)
			if end == start || isDigit(text[start]) {
				continue
			}
			if !yield(Use{text[start:end], source.Span{Start: start, End: end}}) {
				return
			}

			if u, ok := nameAroundExpansion(text, dollar, start, end); ok && !yield(u) {
				return
			}

			at = end
		}
	}
}

// nameAroundExpansion returns a name with an expansion in its middle, if the text before and after the expansion
// belongs to the same word.
func nameAroundExpansion(text string, dollar, start, end int) (Use, bool) {
	first := dollar
	for first > 0 && isWordByte(text[first-1]) {
		first--
	}

	after := end
	if text[start-1] != '$' {
		if after >= len(text) || text[after] != '}' {
			return Use{}, false
		}
		after++
	} else if after < len(text) && isWordByte(text[after]) {
		return Use{}, false
	}

	last := wordEnd(text, after)
	if first == dollar || text[dollar-1] != '_' || last == after || text[after] != '_' || isDigit(text[first]) {
		return Use{}, false
	}

	return Use{text[first:dollar] + "*" + text[after:last], source.Span{Start: first, End: last}}, true
}

// envAccessPrefixes holds, for each other language, the texts that precede the name when a program reads an environment
// variable.
var envAccessPrefixes = map[Language][]string{
	Python: {"environ[", "environ.get(", "getenv(", "environ.pop(", "environ.setdefault("},
	Perl:   {"$ENV{", "getenv("},
	Ruby:   {"ENV[", "ENV.fetch(", "ENV.key?(", "ENV.dig("},
}

// scanEnvironment finds the names that are read from the environment.
func scanEnvironment(lang Language, text string) (uses []Use) {
	for _, access := range envAccessPrefixes[lang] {
		for at := 0; ; {
			n := strings.Index(text[at:], access)
			if n < 0 {
				break
			}

			at += n + len(access)
			start := at
			for start < len(text) && (text[start] == ' ' || text[start] == '"' || text[start] == '\'') {
				start++
			}

			quoted := start > at && text[start-1] != ' '
			if end := wordEnd(text, start); end > start && (quoted || lang == Perl) {
				uses = append(uses, Use{text[start:end], source.Span{Start: start, End: end}})
			}
		}
	}

	sortUses(uses)
	return uses
}

func sortUses(uses []Use) {
	slices.SortFunc(uses, func(a, b Use) int {
		return cmp.Or(cmp.Compare(a.Span.Start, b.Span.Start),
			cmp.Compare(a.Span.End, b.Span.End), strings.Compare(a.Name, b.Name))
	})
}

func wordEnd(text string, at int) int {
	for at < len(text) && isWordByte(text[at]) {
		at++
	}
	return at
}

func isWordByte(c byte) bool {
	return c == '_' || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || isDigit(c)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
