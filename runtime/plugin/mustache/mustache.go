// Package mustache renders the templates of recipes.
//
// The language is Mustache without lambdas. Nothing is escaped, because the result is a script (PL-45).
// docs/adr/0011-mustache.md explains why the project has its own implementation.
package mustache

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// These limits stop a template that would never finish, for instance because it includes itself.
const (
	maxDepth  = 100      // for nested sections, and for nested partials
	maxOutput = 16 << 20 // bytes
	maxSteps  = 10e6     // because nested sections can multiply
)

// Tree maps names to values, which are strings, integers, booleans, Trees and lists of Trees.
type Tree = map[string]any

// Partial returns the text of a partial by its name.
type Partial func(name string) (text string, err error)

// ErrNoPartial is the error for a partial when Render was called with a nil Partial.
var ErrNoPartial = i18n.Errorf("partials are not supported here")

// Render renders a template. An unknown name is rendered as an empty text. Render returns an error with a line number
// for a tag or section that is not closed, for a missing partial, and for a partial that includes itself endlessly.
func Render(text string, data Tree, partial Partial) (string, error) {
	return Language{}.Render(text, data, partial)
}

// Render renders a template with the extensions of the language.
func (l Language) Render(text string, data Tree, partial Partial) (string, error) {
	if partial == nil {
		partial = func(string) (string, error) { return "", ErrNoPartial }
	}

	nodes, err := l.parse(text)
	if err != nil {
		return "", err
	}

	r := renderer{Language: l, partial: partial, parsed: map[string][]node{}, scopes: []any{data}}
	if err := r.renderNodes(nodes); err != nil {
		return "", err
	}

	return r.out.String(), nil
}

type nodeKind uint8

const (
	literalNode nodeKind = iota
	variableNode
	sectionNode
	invertedNode
	partialNode
	blockNode
)

// node is a part of a template.
type node struct {
	kind nodeKind
	// text is the text of a literal, or the indentation of a partial that is on a line of its own.
	text     string
	name     string
	line     int
	children []node

	argument  string // the argument of a block
	otherwise []node // the nodes after {{else}}
	hasElse   bool   // {{else}} was found
	unescaped bool   // the variable is not escaped
}

// renderer holds the state of one call of Render.
type renderer struct {
	Language
	partial Partial
	parsed  map[string][]node // parsed partials by indentation and name
	scopes  []any             // the values of the open sections, the innermost last
	depth   int
	steps   int
	out     strings.Builder
}

// renderNodes renders nodes in order. It returns an error when maxSteps or maxOutput is exceeded.
func (r *renderer) renderNodes(nodes []node) error {
	for i := range nodes {
		if err := r.renderNode(&nodes[i]); err != nil {
			return err
		}

		r.steps++
		if r.steps > maxSteps {
			return errorAt(nodes[i].line, "more than %d steps", int(maxSteps))
		}

		if r.out.Len() > maxOutput {
			return errorAt(nodes[i].line, "the result is larger than %d bytes", maxOutput)
		}
	}

	return nil
}

// renderNode appends the output of one node of a template, including its children, to r.out. It escapes variables with
// r.Escape, unless that is nil or the tag is unescaped.
func (r *renderer) renderNode(n *node) error {
	switch n.kind {
	case literalNode:
		r.out.WriteString(n.text)
	case variableNode:
		text := formatValue(r.lookup(n.name))
		if r.Escape != nil && !n.unescaped {
			text = r.Escape(text)
		}
		r.out.WriteString(text)
	case invertedNode:
		if isEmpty(r.lookup(n.name)) {
			return r.renderNodes(n.children)
		}
		return r.renderNodes(n.otherwise)
	case sectionNode:
		return r.renderSection(n)
	case partialNode:
		return r.renderPartial(n)
	case blockNode:
		if err := r.Blocks[n.name](Section{n.argument, r, n}); err != nil {
			return errorAt(n.line, "%s: %w", n.name, err)
		}
	}

	return nil
}

// renderSection renders the content of a section once for each item of a list, or once for another value. For an empty
// value, it renders the part after {{else}}.
func (r *renderer) renderSection(n *node) error {
	value := r.lookup(n.name)
	if isEmpty(value) {
		return r.renderNodes(n.otherwise)
	}

	switch list := value.(type) {
	case []Tree:
		for _, item := range list {
			if err := r.renderWith(item, n.children); err != nil {
				return err
			}
		}
		return nil
	case []any:
		for _, item := range list {
			if err := r.renderWith(item, n.children); err != nil {
				return err
			}
		}
		return nil
	}

	return r.renderWith(value, n.children)
}

// renderWith renders nodes with value as the innermost scope.
func (r *renderer) renderWith(value any, nodes []node) error {
	r.scopes = append(r.scopes, value)
	err := r.renderNodes(nodes)
	r.scopes = r.scopes[:len(r.scopes)-1]
	return err
}

// renderPartial appends the output of the partial that n names to r.out, indented like its tag. It loads and parses a
// partial only once for each indentation, and fails if partials are nested deeper than maxDepth.
func (r *renderer) renderPartial(n *node) error {
	r.depth++
	if r.depth > maxDepth {
		return errorAt(n.line, "the partial %s includes itself more than %d times", n.name, maxDepth)
	}
	defer func() { r.depth-- }()

	key := n.text + "\x00" + n.name
	nodes, known := r.parsed[key]
	if !known {
		text, err := r.partial(n.name)
		if err == nil {
			nodes, err = r.parse(indent(text, n.text))
		}

		if err != nil {
			return errorAt(n.line, "partial %s: %w", n.name, err)
		}

		r.parsed[key] = nodes
	}

	if err := r.renderNodes(nodes); err != nil {
		return errorAt(n.line, "partial %s: %w", n.name, err)
	}

	return nil
}

// indent indents each line of a partial.
func indent(text, blanks string) string {
	if blanks == "" {
		return text
	}

	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(blanks)
		b.WriteString(line)
	}

	return b.String()
}

// lookup searches for a name from the innermost scope outwards. For a name with dots, it searches for the first part in
// this way, and for the other parts inside the result. A tree that contains the whole name as a key takes precedence.
func (r *renderer) lookup(name string) any {
	if name == "." {
		return r.scopes[len(r.scopes)-1]
	}
	if r.Blocks != nil && (name == "this" || strings.HasPrefix(name, "../")) {
		return r.lookupRelative(name)
	}

	first, rest, dotted := strings.Cut(name, ".")
	for i := len(r.scopes) - 1; i >= 0; i-- {
		t, ok := r.scopes[i].(Tree)
		if !ok {
			continue
		}

		if v, ok := t[name]; ok {
			return v
		}

		if v, ok := t[first]; ok && dotted {
			return lookupIn(v, rest)
		}
	}

	return nil
}

// lookupIn returns the value of a name, which may have dots, inside a tree. It returns nil if there is none.
func lookupIn(value any, name string) any {
	t, ok := value.(Tree)
	if !ok {
		return nil
	}

	if v, ok := t[name]; ok {
		return v
	}

	first, rest, dotted := strings.Cut(name, ".")
	if v, ok := t[first]; ok && dotted {
		return lookupIn(v, rest)
	}

	return nil
}

// isEmpty reports whether a value is missing, false, "" or an empty list, so that an inverted section is rendered. Zero
// is not empty, because it is the index of the first import.
func isEmpty(value any) bool {
	switch v := value.(type) {
	case nil:
		return true
	case bool:
		return !v
	case string:
		return v == ""
	case []Tree:
		return len(v) == 0
	case []any:
		return len(v) == 0
	}

	return false
}

// formatValue returns the text of a value, or "" for trees and lists.
func formatValue(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case int:
		return strconv.Itoa(v)
	case bool:
		return strconv.FormatBool(v)
	}

	return ""
}
