package mustache

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// parser parses a template from left to right.
type parser struct {
	blocks                map[string]Block
	text                  string
	pos                   int
	openDelim, closeDelim string
	stack                 []node // the open sections, the innermost last
	// countedUpTo is the position up to which line breaks have been counted in line.
	countedUpTo int
	line        int
}

// parse parses a template. Errors contain the line.
func (l Language) parse(text string) ([]node, error) {
	p := parser{blocks: l.Blocks, text: text, openDelim: "{{", closeDelim: "}}", stack: []node{{}}, line: 1}
	for p.pos < len(text) {
		n := strings.Index(text[p.pos:], p.openDelim)
		if n < 0 {
			p.addLiteral(text[p.pos:])
			break
		}

		start := p.pos + n
		if err := p.parseTag(start); err != nil {
			return nil, errorAt(p.lineAt(start), "%w", err)
		}
	}

	if top := p.stack[len(p.stack)-1]; len(p.stack) > 1 {
		return nil, errorAt(top.line, "the section %s is not closed", top.name)
	}

	return p.stack[0].children, nil
}

// lineAt returns the line number of a position, starting at 1. Positions must be passed in ascending order.
func (p *parser) lineAt(pos int) int {
	if pos > p.countedUpTo {
		p.line += strings.Count(p.text[p.countedUpTo:pos], "\n")
		p.countedUpTo = pos
	}
	return p.line
}

func (p *parser) addLiteral(text string) {
	if text != "" {
		p.addNode(node{kind: literalNode, text: text})
	}
}

// addNode appends a node to the innermost open section.
func (p *parser) addNode(n node) {
	top := &p.stack[len(p.stack)-1]
	top.children = append(top.children, n)
}

// parseTag parses the tag that begins at start, and adds the text before it as a literal.
func (p *parser) parseTag(start int) error {
	inner := start + len(p.openDelim)
	closeDelim := p.closeDelim

	sign := byte(0)
	if inner < len(p.text) {
		sign = p.text[inner]
	}

	switch sign {
	case '{':
		closeDelim = "}" + closeDelim
	case '=':
		closeDelim = "=" + closeDelim
	case '!':
		if p.blocks != nil && strings.HasPrefix(p.text[inner:], "!--") {
			closeDelim = "--" + closeDelim
		}
	}

	n := 0

	if strings.IndexByte("#^/!>=&{", sign) >= 0 && sign != 0 {
		inner++
	} else {
		sign = 0
	}

	n = strings.Index(p.text[inner:], closeDelim)
	if n < 0 {
		return i18n.Errorf("the tag %s is not closed by %s", p.openDelim, closeDelim)
	}

	name := strings.TrimSpace(p.text[inner : inner+n])
	end := inner + n + len(closeDelim)
	before := start
	after := end
	isElse := p.isElseTag(sign, name)
	alone := (isElse || (strings.IndexByte("#^/!>=", sign) >= 0 && sign != 0)) && p.extendIfStandalone(&before, &after)
	p.addLiteral(p.text[p.pos:before])

	blanks := ""
	if alone {
		blanks = p.text[before:start]
	}

	p.pos = after

	if name == "" && sign != '!' {
		return i18n.Errorf("a tag has no name")
	}

	if isElse {
		top := &p.stack[len(p.stack)-1]
		// The two lists are swapped at the end of the section.
		top.otherwise = top.children
		top.children = nil
		top.hasElse = true
		return nil
	}

	return p.applyTag(sign, name, blanks, p.lineAt(start))
}

// extendIfStandalone checks whether the tag between *before and *after is alone on its line. If so, it moves both
// positions outwards to include the blanks around the tag and the line break, and returns true.
func (p *parser) extendIfStandalone(before, after *int) bool {
	b := *before
	a := *after
	for b > 0 && (p.text[b-1] == ' ' || p.text[b-1] == '\t') {
		b--
	}

	if (b > 0 && p.text[b-1] != '\n') || b < p.pos {
		return false
	}

	for a < len(p.text) && (p.text[a] == ' ' || p.text[a] == '\t') {
		a++
	}

	if strings.HasPrefix(p.text[a:], "\r\n") {
		a++
	}

	if a < len(p.text) && p.text[a] != '\n' {
		return false
	}

	*before = b
	*after = min(a+1, len(p.text))
	return true
}

// applyTag handles a tag according to its sign. It opens or closes a section, adds a node, or changes the delimiters.
func (p *parser) applyTag(sign byte, name, blanks string, line int) error {
	switch sign {
	case '!':

	case '#', '^':
		k := sectionNode
		if sign == '^' {
			k = invertedNode
		}

		argument := ""
		if word, rest, _ := strings.Cut(name, " "); k == sectionNode && p.blocks[word] != nil {
			k = blockNode
			name = word
			argument = strings.TrimSpace(rest)
		}

		if len(p.stack) > maxDepth {
			return i18n.Errorf("more than %d nested sections", maxDepth)
		}

		p.stack = append(p.stack, node{kind: k, name: name, argument: argument, line: line})

	case '/':
		top := p.stack[len(p.stack)-1]
		if len(p.stack) == 1 || top.name != name {
			return p.unexpectedCloseError(name)
		}

		if top.hasElse {
			top.children, top.otherwise = top.otherwise, top.children
		}

		p.stack = p.stack[:len(p.stack)-1]
		p.addNode(top)

	case '>':
		p.addNode(node{kind: partialNode, name: name, text: blanks, line: line})

	case '=':
		words := strings.Fields(name)
		if len(words) != 2 || strings.Contains(name, "=") {
			return i18n.Errorf("new delimiters must be two words without an equals sign")
		}
		p.openDelim = words[0]
		p.closeDelim = words[1]

	default:
		p.addNode(node{kind: variableNode, name: name, line: line, unescaped: sign != 0})
	}

	return nil
}

// unexpectedCloseError returns the error for a closing tag that does not match the innermost open section.
func (p *parser) unexpectedCloseError(name string) error {
	if len(p.stack) == 1 {
		return i18n.Errorf("the section %s is closed but not open", name)
	}
	return i18n.Errorf("the section %s is closed inside of the open section %s", name, p.stack[len(p.stack)-1].name)
}
