package mustache

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// parser parses a template from left to right.
type parser struct {
	blocks     map[string]Block
	text       string
	at         int
	open, shut string
	stack      []node // the open sections, the innermost last
	// countedUpTo is the position up to which line breaks have been counted in line.
	counted int
	line    int
}

// parse parses a template. Errors contain the line.
func (l Language) parse(text string) ([]node, error) {
	p := parser{blocks: l.Blocks, text: text, open: "{{", shut: "}}", stack: []node{{}}, line: 1}
	for p.at < len(text) {
		n := strings.Index(text[p.at:], p.open)
		if n < 0 {
			p.literal(text[p.at:])
			break
		}

		start := p.at + n
		if err := p.tag(start); err != nil {
			return nil, errorAt(p.lineAt(start), "%w", err)
		}
	}

	if top := p.stack[len(p.stack)-1]; len(p.stack) > 1 {
		return nil, errorAt(top.line, "the section %s is not closed", top.name)
	}

	return p.stack[0].inside, nil
}

// lineAt returns the line number of a position, starting at 1. Positions must be passed in ascending order.
func (p *parser) lineAt(place int) int {
	if place > p.counted {
		p.line += strings.Count(p.text[p.counted:place], "\n")
		p.counted = place
	}
	return p.line
}

func (p *parser) literal(text string) {
	if text != "" {
		p.add(node{kind: literal, text: text})
	}
}

// addNode appends a node to the innermost open section.
func (p *parser) add(n node) {
	top := &p.stack[len(p.stack)-1]
	top.inside = append(top.inside, n)
}

// parseTag parses the tag that begins at start, and adds the text before it as a literal.
func (p *parser) tag(start int) error {
	inner := start + len(p.open)
	shut := p.shut

	sign := byte(0)
	if inner < len(p.text) {
		sign = p.text[inner]
	}

	switch sign {
	case '{':
		shut = "}" + shut
	case '=':
		shut = "=" + shut
	case '!':
		if p.blocks != nil && strings.HasPrefix(p.text[inner:], "!--") {
			shut = "--" + shut
		}
	}

	n := 0

	if strings.IndexByte("#^/!>=&{", sign) >= 0 && sign != 0 {
		inner++
	} else {
		sign = 0
	}

	n = strings.Index(p.text[inner:], shut)
	if n < 0 {
		return i18n.Errorf("the tag %s is not closed by %s", p.open, shut)
	}

	name := strings.TrimSpace(p.text[inner : inner+n])
	end := inner + n + len(shut)
	before := start
	after := end
	turns := p.turns(sign, name)
	alone := (turns || (strings.IndexByte("#^/!>=", sign) >= 0 && sign != 0)) && p.alone(&before, &after)
	p.literal(p.text[p.at:before])

	blanks := ""
	if alone {
		blanks = p.text[before:start]
	}

	p.at = after

	if name == "" && sign != '!' {
		return i18n.Errorf("a tag has no name")
	}

	if turns {
		top := &p.stack[len(p.stack)-1]
		// The two lists are swapped at the end of the section.
		top.otherwise = top.inside
		top.inside = nil
		top.turned = true
		return nil
	}

	return p.do(sign, name, blanks, p.lineAt(start))
}

// extendIfStandalone checks whether the tag between *before and *after is alone on its line. If so, it moves both
// positions outwards to include the blanks around the tag and the line break, and returns true.
func (p *parser) alone(before, after *int) bool {
	b := *before
	a := *after
	for b > 0 && (p.text[b-1] == ' ' || p.text[b-1] == '\t') {
		b--
	}

	if (b > 0 && p.text[b-1] != '\n') || b < p.at {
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
func (p *parser) do(sign byte, name, blanks string, line int) error {
	switch sign {
	case '!':

	case '#', '^':
		k := section
		if sign == '^' {
			k = inverted
		}

		argument := ""
		if word, rest, _ := strings.Cut(name, " "); k == section && p.blocks[word] != nil {
			k = block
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
			return p.unexpected(name)
		}

		if top.turned {
			top.inside, top.otherwise = top.otherwise, top.inside
		}

		p.stack = p.stack[:len(p.stack)-1]
		p.add(top)

	case '>':
		p.add(node{kind: include, name: name, text: blanks, line: line})

	case '=':
		words := strings.Fields(name)
		if len(words) != 2 || strings.Contains(name, "=") {
			return i18n.Errorf("new delimiters must be two words without an equals sign")
		}
		p.open = words[0]
		p.shut = words[1]

	default:
		p.add(node{kind: variable, name: name, line: line, bare: sign != 0})
	}

	return nil
}

// unexpectedCloseError returns the error for a closing tag that does not match the innermost open section.
func (p *parser) unexpected(name string) error {
	if len(p.stack) == 1 {
		return i18n.Errorf("the section %s is closed but not open", name)
	}
	return i18n.Errorf("the section %s is closed inside of the open section %s", name, p.stack[len(p.stack)-1].name)
}
