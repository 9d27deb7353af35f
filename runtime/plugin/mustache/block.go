package mustache

import "strings"

// Language is Mustache with extensions. If Blocks is not nil, even if it is empty, templates can also use {{else}},
// "this", "../" for the enclosing value, and comments that end with --}}.
type Language struct {
	Blocks map[string]Block
	// Escape escapes the value of {{x}}, but not of {{{x}}}. If it is nil, nothing is escaped.
	Escape func(string) string
}

// Block implements a section with an argument, such as {{#each machines}}. It decides how the content is rendered.
type Block func(Section) error

// Section is one occurrence of a block in a template.
type Section struct {
	Argument string
	r        *renderer
	n        *node
}

// Find returns the value that a name has at the position of the section.
func (s Section) Find(name string) any { return s.r.lookup(name) }

// Inside renders the content of the section.
func (s Section) Inside() error { return s.r.renderNodes(s.n.children) }

// Otherwise renders the content after {{else}}.
func (s Section) Otherwise() error { return s.r.renderNodes(s.n.otherwise) }

// With renders the content of the section with value as the innermost value.
func (s Section) With(value any) error { return s.r.renderWith(value, s.n.children) }

// Write adds text without escaping.
func (s Section) Write(text string) { s.r.out.WriteString(text) }

// Empty reports whether a section is skipped for a value.
func Empty(value any) bool { return isEmpty(value) }

// Show returns the text of a value, or "" for trees and lists.
func Show(value any) string { return formatValue(value) }

// isElseTag reports whether a tag is the {{else}} of the current section.
func (p *parser) isElseTag(sign byte, name string) bool {
	top := p.stack[len(p.stack)-1]
	return p.blocks != nil && sign == 0 && name == "else" && len(p.stack) > 1 && !top.hasElse
}

// lookupRelative returns the value of "this", or of a name that begins with "../". Each "../" starts the search one
// enclosing value further out.
func (r *renderer) lookupRelative(name string) any {
	whole := r.scopes
	defer func() { r.scopes = whole }()

	for rest, up := strings.CutPrefix(name, "../"); up; rest, up = strings.CutPrefix(name, "../") {
		name = rest
		r.scopes = r.scopes[:max(1, len(r.scopes)-1)]
	}

	if name == "this" || name == "" {
		name = "."
	}

	return r.lookup(name)
}
