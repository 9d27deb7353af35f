package report

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/runtime/plugin/mustache"
)

// selector selects the instances that match any of its alternatives.
type selector []alternative

// alternative is a path of type names. If rooted is set, the path must start at a root instance.
type alternative struct {
	rooted bool
	types  []string // the last one is for the instance itself
}

// parseSelector parses a selector. problems lists the alternatives that have an empty element, and therefore match
// nothing.
func parseSelector(text string) (s selector, problems []string) {
	if strings.TrimSpace(text) == "" {
		text = "*"
	}

	for _, part := range strings.Split(text, "|") {
		part = strings.TrimSpace(part)
		names, rooted := strings.CutPrefix(part, "/")
		a := alternative{rooted: rooted, types: strings.Split(names, "/")}
		empty := false
		for k := range a.types {
			a.types[k] = strings.TrimSpace(a.types[k])
			empty = empty || a.types[k] == ""
		}

		if empty {
			problems = append(problems, `"`+part+`"`)
			continue
		}

		s = append(s, a)
	}

	return s, problems
}

func (s selector) match(i mustache.Tree) bool {
	for _, a := range s {
		if a.match(i) {
			return true
		}
	}
	return false
}

// match compares the path from right to left: the instance, then its ancestors.
func (a alternative) match(i mustache.Tree) bool {
	for k := len(a.types) - 1; k >= 0; k-- {
		if i == nil || !hasType(i, a.types[k]) {
			return false
		}
		i, _ = i["parent"].(mustache.Tree)
	}
	return !a.rooted || i == nil
}

// hasType reports whether one of an instance's types matches pattern. The types are its component, the components that
// this extends, and its facets. A star in the pattern matches any characters.
func hasType(i mustache.Tree, pattern string) bool {
	types, _ := i["types"].([]any)
	for _, t := range types {
		if name := mustache.Show(t); name == pattern {
			return true
		} else if is, err := path.Match(patternEscaper.Replace(pattern), name); err == nil && is {
			return true
		}
	}

	return false
}

// patternEscaper escapes all special characters of path.Match except the star.
var patternEscaper = strings.NewReplacer(`\`, `\\`, `?`, `\?`, `[`, `\[`)
