package routes

import (
	"regexp"
	"slices"
	"strings"
)

// node is a token of JavaScript or JSON, or a pair of brackets with the nodes between them.
type node struct {
	kind     nodeKind
	text     string // without quotes; for a group, its opening bracket
	line     int
	children expression
}

type nodeKind int

const (
	wordNode nodeKind = iota // a name with its dots, a number or an operator
	stringNode
	templateNode
	patternNode // a regular expression
	groupNode
)

// expression is a sequence of nodes.
type expression []node

func (n node) is(word string) bool         { return n.kind == wordNode && n.text == word }
func (n node) isGroup(bracket string) bool { return n.kind == groupNode && n.text == bracket }

var (
	tokenPattern = regexp.MustCompile(`^(?s:\s+|//[^\n]*|/\*.*?\*/|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|` +
		"`(?:[^`\\\\]|\\\\.)*`" + `|[\w$]+(?:\??\.[\w$]+)*|\|\||\?\?|=>|[=!]==?|\.\.\.|.)`)
	patternLiteral = regexp.MustCompile(`^/((?:[^/\\\n\[]|\\.|\[[^\]\n]*\])+)/[a-z]*`)
	escapedChar    = regexp.MustCompile(`\\(.)`)
)

// maxDepth limits the nesting of brackets, and of constants that refer to each other.
const maxDepth = 40

// parseScript returns the nodes of a text. It accepts any text, because it only needs to understand settings.
func parseScript(text string) expression {
	stack := []node{{kind: groupNode}}
	add := func(n node) { stack[len(stack)-1].children = append(stack[len(stack)-1].children, n) }
	closeGroup := func() {
		last := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		add(last)
	}

	previous := "("
	for line := 1; text != ""; {
		token := tokenPattern.FindString(text)
		isComment := strings.HasPrefix(token, "//") || strings.HasPrefix(token, "/*")

		switch pattern := patternLiteral.FindStringSubmatch(text); {
		case isComment || strings.TrimSpace(token) == "":
		case pattern != nil && strings.Contains("(,:=[", previous):
			token = pattern[0]
			add(node{kind: patternNode, text: pattern[1], line: line})
		case len(token) > 1 && token[0] == '`':
			add(node{kind: templateNode, text: token[1 : len(token)-1], line: line})
		case len(token) > 1 && (token[0] == '"' || token[0] == '\''):
			add(node{kind: stringNode, text: escapedChar.ReplaceAllString(token[1:len(token)-1], "$1"), line: line})
		case len(token) == 1 && strings.Contains("([{", token) && len(stack) < maxDepth:
			stack = append(stack, node{kind: groupNode, text: token, line: line})
		case len(token) == 1 && strings.Contains(")]}", token) && len(stack) > 1:
			closeGroup()
		default:
			add(node{text: token, line: line})
		}

		if !isComment && strings.TrimSpace(token) != "" {
			previous = token
		}

		line += strings.Count(token, "\n")
		text = text[len(token):]
	}

	for len(stack) > 1 {
		closeGroup()
	}

	return stack[0].children
}

// split returns the parts of an expression between the given operators.
func (e expression) split(operators ...string) []expression {
	parts := []expression{nil}
	for _, n := range e {
		if slices.ContainsFunc(operators, n.is) {
			parts = append(parts, nil)
		} else {
			parts[len(parts)-1] = append(parts[len(parts)-1], n)
		}
	}

	return parts
}

// walk calls visit with the expression and the index of each node, at any depth.
func (e expression) walk(visit func(e expression, index int)) {
	for index, n := range e {
		visit(e, index)
		n.children.walk(visit)
	}
}

// script evaluates the expressions of one file.
type script struct {
	nodes     expression
	constants map[string]expression
	// variable returns the value that a variable has on a developer's computer, or "".
	variable func(name string) string
	// stepsLeft and depth end the evaluation of constants that refer to each other.
	stepsLeft, depth int
}

func newScript(text string, variable func(name string) string) *script {
	s := &script{nodes: parseScript(text), constants: map[string]expression{}, variable: variable, stepsLeft: 20000}
	s.nodes.walk(func(e expression, index int) {
		isDeclaration := e[index].is("const") || e[index].is("let") || e[index].is("var")
		if !isDeclaration || index+1 == len(e) || e[index+1].kind != wordNode {
			return
		}

		statement := firstStatement(e[index+1:])
		if at := slices.IndexFunc(statement, func(n node) bool { return n.is("=") }); at >= 0 {
			s.constants[statement[0].text] = statement[at+1:]
		}
	})

	return s
}

// firstStatement returns the nodes before a semicolon, or before a line that does not continue the previous one.
func firstStatement(e expression) expression {
	isOperator := func(n node) bool { return slices.ContainsFunc([]string{"=", "||", "??", "+", "?", ":"}, n.is) }
	for index, n := range e {
		startsLine := index > 0 && n.line > e[index-1].line && !isOperator(n) && !isOperator(e[index-1])
		if n.is(";") || startsLine {
			return e[:index]
		}
	}

	return e
}

// resolve replaces the name of a constant with its expression.
func (s *script) resolve(e expression) expression {
	for depth := 0; len(e) == 1 && e[0].kind == wordNode && s.constants[e[0].text] != nil && depth < maxDepth; depth++ {
		e = s.constants[e[0].text]
	}
	return e
}

// property is a key of an object with its value.
type property struct {
	key   string
	value expression
	line  int
}

// properties returns the properties of an object, or nil if the expression is something else.
func (s *script) properties(e expression) (all []property) {
	if e = s.resolve(e); len(e) == 0 || !e[0].isGroup("{") {
		return nil
	}

	for _, item := range e[0].children.split(",") {
		switch {
		case len(item) == 1 && item[0].kind == wordNode:
			all = append(all, property{item[0].text, item, item[0].line})
		case len(item) == 2 && item[0].is("...") && s.enter():
			all = append(all, s.properties(item[1:])...)
			s.leave()
		case len(item) > 2 && item[1].is(":") && item[0].isGroup("["):
			all = append(all, property{s.text(item[0].children), item[2:], item[0].line})
		case len(item) > 2 && item[1].is(":"):
			all = append(all, property{item[0].text, item[2:], item[0].line})
		case len(item) > 2 && item[1].isGroup("("): // a method
			all = append(all, property{item[0].text, item[1:], item[0].line})
		}
	}

	return all
}

// enter begins the evaluation of a nested expression, unless a limit is reached. If it returns true, leave must follow.
func (s *script) enter() bool {
	if s.stepsLeft == 0 || s.depth == maxDepth {
		return false
	}

	s.stepsLeft--
	s.depth++

	return true
}

func (s *script) leave() { s.depth-- }

// field returns the value of the first of the keys that an object has, or nil.
func (s *script) field(object expression, keys ...string) expression {
	for _, p := range s.properties(object) {
		if slices.Contains(keys, p.key) {
			return p.value
		}
	}
	return nil
}

// texts returns the values of an array, or else the value of the expression.
func (s *script) texts(e expression) (values []string) {
	if e = s.resolve(e); len(e) == 0 || !e[0].isGroup("[") {
		return []string{s.text(e)}
	}

	for _, item := range e[0].children.split(",") {
		if len(item) > 0 {
			values = append(values, s.text(item))
		}
	}

	return values
}

// unknown stands for the part of a value that only the running program knows.
const unknown = "\x00"

// maxValueSize limits a value, because constants that repeat each other grow exponentially.
const maxValueSize = 500

var (
	interpolation = regexp.MustCompile(`\$\{[^{}]*\}`)
	variableRead  = regexp.MustCompile(`(?i)env\??\.(\w+)$`)
)

// text returns the value that an expression has on a developer's computer.
func (s *script) text(e expression) string {
	if e = s.resolve(e); len(e) == 0 || !s.enter() {
		return unknown
	}
	defer s.leave()

	if branches := e.split("?", ":"); len(branches) > 2 {
		return s.mostLocal(branches[1:])
	}
	if alternatives := e.split("||", "??"); len(alternatives) > 1 {
		return s.mostLocal(alternatives)
	}

	value := ""
	for _, term := range e.split("+") {
		value += s.termText(term)
	}

	if len(value) > maxValueSize {
		return unknown
	}

	return value
}

// mostLocal returns the first value that names this computer, or else the first that is known.
func (s *script) mostLocal(alternatives []expression) string {
	best := unknown
	for _, e := range alternatives {
		value := s.text(e)
		if localAddress.MatchString(value) {
			return value
		}

		if strings.HasPrefix(best, unknown) {
			best = value
		}
	}

	return best
}

// termText returns the value of an expression without operators. Calls of methods, such as trim, are ignored.
func (s *script) termText(e expression) string {
	if len(e) == 0 {
		return unknown
	}

	switch n := e[0]; {
	case n.kind == stringNode || n.kind == patternNode:
		return n.text
	case n.kind == templateNode:
		return interpolation.ReplaceAllStringFunc(n.text, func(code string) string {
			return s.text(parseScript(code[2 : len(code)-1]))
		})
	case n.isGroup("("):
		return s.text(n.children)
	case s.constants[n.text] != nil:
		return s.text(e[:1])
	case strings.Trim(n.text, "0123456789") == "":
		return n.text
	}

	if m := variableRead.FindStringSubmatch(e[0].text); m != nil && s.variable(m[1]) != "" {
		return s.variable(m[1])
	}

	return unknown
}
