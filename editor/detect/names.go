package detect

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Reads records variables that a library reads for the program, although the code does not name them.
func (p *Project) Reads(names ...string) {
	p.settings = append(p.settings, names...)
	p.words = nil
}

// capitals returns the whole words in capitals that the code has.
func (p *Project) capitals() map[string]bool {
	if p.words == nil {
		p.words = map[string]bool{}
		for _, file := range p.codeFiles() {
			text, _ := p.read(file) // the build may not need it
			for word := range strings.FieldsFuncSeq(text, func(r rune) bool {
				return r != '_' &&
					!unicode.IsUpper(r)
			}) {
				p.words[word] = true
			}
		}

		for _, name := range p.settings {
			p.words[name] = true
		}
	}

	return p.words
}

// mentions reports whether the code has a name in capitals as a whole word.
func (p *Project) mentions(name string) bool { return p.capitals()[name] }

// mentioned returns those of these names that match a pattern, sorted.
func (p *Project) mentioned(pattern *regexp.Regexp) (names []string) {
	for name := range p.capitals() {
		if pattern.MatchString(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// reading matches what stands before the name of a variable that is read: a call, environ[, env. or ${.
var reading = regexp.MustCompile(`(?i)((\(|env(iron)?\[)\s*["']|env\.|\$\{)$`)

// reads reports whether the code reads a variable from its environment in one of the usual ways.
func (p *Project) reads(name string) bool {
	const longest = 40 // of a match of reading
	return slices.Contains(p.settings, name) ||
		(p.mentions(name) && slices.ContainsFunc(p.codeFiles(), func(file string) bool {
			text, _ := p.read(file) // the build may not need it
			parts := strings.Split(text, name)
			for n, after := range parts[1:] {
				whole := after == "" || !word.MatchString(after[:1])
				if whole && reading.MatchString(parts[n][max(0, len(parts[n])-longest):]) {
					return true
				}
			}

			return false
		}))
}
