package recipe

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/roboconf/workbench/model/source"
)

// maxParsedSize is the maximum size of a script that is parsed. Larger ones, which contain data, are only searched.
const maxParsedSize = 1 << 20

// readShell parses a script. If it has syntax errors, it is searched for names.
func readShell(text string) *Script {
	if len(text) > maxParsedSize {
		return searchForUses(text)
	}

	file := parseShell(text)
	if file == nil {
		return searchForUses(text)
	}

	r := shellReader{text: text, computedNames: make(map[string][]Use), indirect: make(map[string]bool)}
	syntax.Walk(file, r.visitNode)
	return r.result()
}

// searchForUses returns the variables that a text uses, without parsing it. Comments and escaped dollar signs are
// ignored.
func searchForUses(text string) *Script {
	uses := slices.DeleteFunc(slices.Collect(scanDollarNames(text)), func(u Use) bool {
		line := text[strings.LastIndexByte(text[:u.Span.Start], '\n')+1 : u.Span.Start]
		return strings.HasPrefix(strings.TrimLeft(line, " \t"), "#") ||
			strings.HasSuffix(strings.TrimRight(line, "${"), `\`)
	})
	return &Script{Uses: uses, Guessed: true}
}

// parseShell tries Bash, which accepts most other shells, then POSIX. It returns nil if both fail.
func parseShell(text string) (file *syntax.File) {
	for _, lang := range []syntax.LangVariant{syntax.LangBash, syntax.LangPOSIX} {
		if f, err := syntax.NewParser(syntax.Variant(lang)).Parse(strings.NewReader(text), ""); err == nil {
			return f
		}
	}
	return nil
}

// shellReader collects names from a syntax tree.
type shellReader struct {
	text string
	uses []Use
	sets []string
	// computedNames holds the names that the script computes, by the variable that stores them. indirect holds the
	// variables whose value is used as a name.
	computedNames map[string][]Use
	indirect      map[string]bool
	// positionsUnreliable is true if positions in the syntax tree differ from positions in the text.
	positionsUnreliable bool
}

// result returns the collected uses and assignments. If the positions are unreliable, it searches the text instead.
func (r *shellReader) result() *Script {
	for name := range r.indirect { // any order: the uses are sorted below
		r.uses = append(r.uses, r.computedNames[name]...)
	}

	if r.positionsUnreliable {
		return searchForUses(r.text)
	}

	sortUses(r.uses)
	slices.Sort(r.sets)
	return &Script{Uses: slices.Compact(r.uses), Sets: slices.Compact(r.sets)}
}

// visitNode is the callback for syntax.Walk. It records the variables that a node uses or sets.
func (r *shellReader) visitNode(n syntax.Node) bool {
	switch n := n.(type) {
	case *syntax.ParamExp:
		r.visitExpansion(n)
	case *syntax.Assign:
		r.visitAssignment(n)
	case *syntax.WordIter:
		r.recordSet(n.Name)
	case *syntax.CallExpr:
		r.visitCall(n)
	case *syntax.ArithmExp:
		r.visitArithmetic(n.X)
	case *syntax.ArithmCmd:
		r.visitArithmetic(n.X)
	case *syntax.CStyleLoop:
		r.visitArithmetic(n.Init)
		r.visitArithmetic(n.Cond)
		r.visitArithmetic(n.Post)
	case *syntax.LetClause:
		for _, x := range n.Exprs {
			r.visitArithmetic(x)
		}
	case *syntax.UnaryTest:
		r.visitTest(n)
	}

	return true
}

// recordUse records a literal that is the name of a variable.
func (r *shellReader) recordUse(l *syntax.Lit) {
	if l == nil || !isName(l.Value) {
		return
	}
	r.uses = append(r.uses, Use{l.Value, r.spanOf(l)})
}

// spanOf returns the span of a literal. The end from the parser may be after a carriage return.
func (r *shellReader) spanOf(l *syntax.Lit) source.Span {
	start := int(l.ValuePos.Offset())
	s := source.Span{Start: start, End: start + len(l.Value)}
	if s.Of(r.text) != l.Value {
		r.positionsUnreliable = true
	}

	return s
}

func (r *shellReader) recordSet(l *syntax.Lit) {
	if l != nil && isName(l.Value) {
		r.sets = append(r.sets, l.Value)
	}
}

func (r *shellReader) visitExpansion(n *syntax.ParamExp) {
	if n.Names != 0 {
		return // ${!Tomcat_*}: the start of several names
	}

	r.recordUse(n.Param)

	if n.Excl && n.Param != nil {
		r.indirect[n.Param.Value] = true
	}
}

// visitAssignment records that a variable is set. If the value is a computed name, it may be used later.
func (r *shellReader) visitAssignment(n *syntax.Assign) {
	if n.Name == nil {
		return
	}
	if n.Naked {
		return // export NAME does not change its value
	}

	if !readsItself(n) {
		r.recordSet(n.Name)
	}

	if n.Value != nil {
		if u, ok := r.parseComputedName(n.Value.Parts); ok {
			r.computedNames[n.Name.Value] = append(r.computedNames[n.Name.Value], u)
		}
	}
}

// readsItself reports whether the new value of a variable depends on the old one: x=${x:-default}. The variable is then
// also used.
func readsItself(n *syntax.Assign) (itself bool) {
	if n.Append {
		return true
	}
	if n.Value == nil {
		return false
	}

	syntax.Walk(n.Value, func(inside syntax.Node) bool {
		if p, ok := inside.(*syntax.ParamExp); ok && p.Param != nil && p.Param.Value == n.Name.Value {
			itself = true
		}
		return !itself
	})

	return itself
}

// parseComputedName parses a word that computes a name, such as Tomcat_${i}_ip.
func (r *shellReader) parseComputedName(parts []syntax.WordPart) (Use, bool) {
	if len(parts) == 1 {
		if q, ok := parts[0].(*syntax.DblQuoted); ok {
			return r.parseComputedName(q.Parts)
		}
	}

	if len(parts) != 3 {
		return Use{}, false
	}

	first, isText := parts[0].(*syntax.Lit)
	last, endsSo := parts[2].(*syntax.Lit)
	if !isText || !endsSo || !isName(first.Value) || !isName("_"+last.Value) {
		return Use{}, false
	}

	switch parts[1].(type) {
	case *syntax.ParamExp, *syntax.ArithmExp, *syntax.CmdSubst:
		s := source.Span{Start: r.spanOf(first).Start, End: r.spanOf(last).End}
		return Use{first.Value + "*" + last.Value, s}, true
	}

	return Use{}, false
}

// visitCall handles commands that set variables, or that use names as arguments.
func (r *shellReader) visitCall(n *syntax.CallExpr) {
	if len(n.Args) == 0 {
		return
	}

	switch n.Args[0].Lit() {
	case "read", "mapfile", "readarray", "unset":
		for _, w := range n.Args[1:] {
			r.recordSetWord(w)
		}
	case "getopts":
		if len(n.Args) > 2 {
			r.recordSetWord(n.Args[2])
		}
	case "printenv":
		for _, w := range n.Args[1:] {
			r.recordUseWord(w)
		}
	case "eval":
		for _, w := range n.Args[1:] {
			r.visitEvaluated(w)
		}
	case "printf":
		if len(n.Args) > 2 && n.Args[1].Lit() == "-v" {
			r.recordSetWord(n.Args[2])
		}
	}
}

func (r *shellReader) recordSetWord(w *syntax.Word) {
	if name := w.Lit(); isName(name) {
		r.sets = append(r.sets, name)
	}
}

// recordUseWord records a word that is the name of a variable.
func (r *shellReader) recordUseWord(w *syntax.Word) {
	if len(w.Parts) == 1 {
		if l, ok := w.Parts[0].(*syntax.Lit); ok {
			r.recordUse(l)
			return
		}
	}

	if u, ok := r.parseComputedName(w.Parts); ok {
		r.uses = append(r.uses, u)
	}
}

// visitEvaluated handles text that is evaluated as a script, such as \$Tomcat_${i}_ip.
func (r *shellReader) visitEvaluated(w *syntax.Word) {
	s := source.Span{Start: int(w.Pos().Offset()), End: int(w.End().Offset())}
	text := s.Of(r.text)
	for _, start := range []string{`\$`, `\${`} {
		for at := 0; ; {
			n := strings.Index(text[at:], start)
			if n < 0 {
				break
			}

			at += n + len(start)
			first := wordEnd(text, at)
			if first == at || first >= len(text) || text[first] != '$' {
				continue
			}

			open := first + 1
			if open < len(text) && text[open] == '{' {
				open++
			}

			if u, ok := nameAroundExpansion(text, first, open, wordEnd(text, open)); ok {
				u.Span = u.Span.Shift(s.Start)
				r.uses = append(r.uses, u)
			}
		}
	}
}

// visitArithmetic handles expressions in which names have no dollar sign.
func (r *shellReader) visitArithmetic(x syntax.ArithmExpr) {
	if x == nil {
		return
	}

	syntax.Walk(x, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.BinaryArithm:
			if w, ok := n.X.(*syntax.Word); ok && n.Op == syntax.Assgn {
				r.recordSetWord(w)
				r.visitArithmetic(n.Y)
				return false
			}
		case *syntax.Word:
			if l, ok := singleLiteral(n); ok {
				r.recordUse(l)
			}
		case *syntax.ParamExp, *syntax.CmdSubst:
			return false // the caller visits them
		}

		return true
	})
}

func singleLiteral(w *syntax.Word) (*syntax.Lit, bool) {
	if len(w.Parts) != 1 {
		return nil, false
	}
	l, ok := w.Parts[0].(*syntax.Lit)
	return l, ok
}

// visitTest handles [[ -v NAME ]].
func (r *shellReader) visitTest(n *syntax.UnaryTest) {
	if w, ok := n.X.(*syntax.Word); ok && n.Op == syntax.TsVarSet {
		r.recordUseWord(w)
	}
}

// isName reports whether a text can be the name of a variable.
func isName(s string) bool { return s != "" && wordEnd(s, 0) == len(s) && !isDigit(s[0]) }
