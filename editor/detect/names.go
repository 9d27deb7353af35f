package detect

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Reads records variables that a library reads for the program, although the code does not name them.
func (p *Project) Reads(names ...string) {
	p.implicitVariables = append(p.implicitVariables, names...)
	p.words = nil
}

// upperCaseWords returns the set of upper-case words in the code.
func (p *Project) upperCaseWords() map[string]bool {
	if p.words == nil {
		isSeparator := func(r rune) bool { return r != '_' && !unicode.IsUpper(r) }

		p.words = map[string]bool{}
		for _, file := range p.codeFiles() {
			text, _ := p.readText(file) // the build may not need it
			for word := range strings.FieldsFuncSeq(text, isSeparator) {
				p.words[word] = true
			}
		}

		for _, name := range p.implicitVariables {
			p.words[name] = true
		}
	}

	return p.words
}

// mentionsName reports whether the code contains an upper-case name as a whole word.
func (p *Project) mentionsName(name string) bool { return p.upperCaseWords()[name] }

// namesMatching returns the upper-case words in the code that match a pattern, sorted.
func (p *Project) namesMatching(pattern *regexp.Regexp) (names []string) {
	for name := range p.upperCaseWords() {
		if pattern.MatchString(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// variableReadPrefix matches what precedes the name of a variable that is read: a call, environ[, env. or ${.
var variableReadPrefix = regexp.MustCompile(`(?i)((\(|env(iron)?\[)\s*["']|env\.|\$\{)$`)

// readsVariable reports whether the code reads a variable from its environment in one of the usual ways.
func (p *Project) readsVariable(name string) bool {
	const maxPrefixLength = 40 // the longest match of variableReadPrefix

	if slices.Contains(p.implicitVariables, name) {
		return true
	}
	if !p.mentionsName(name) {
		return false
	}

	return slices.ContainsFunc(p.codeFiles(), func(file string) bool {
		text, _ := p.readText(file) // the build may not need it
		parts := strings.Split(text, name)
		for n, after := range parts[1:] {
			isWholeWord := after == "" || !singleWord.MatchString(after[:1])
			beginsMessage := !p.EarlierModel && strings.HasPrefix(after, " ") && strings.TrimRight(parts[n], `"'`) != parts[n]
			if isWholeWord && !beginsMessage && variableReadPrefix.MatchString(parts[n][max(0, len(parts[n])-maxPrefixLength):]) {
				return true
			}
		}

		return false
	})
}
