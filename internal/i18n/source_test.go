package i18n

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"
)

// spoken are the parts of the source whose sentences reach the screen: the terminal, what cmd hands to it, what a run tells.
var spoken = []string{
	"tui",
	"cmd/roboconf/labs.go",
	"cmd/roboconf/platforms.go",
	"cmd/roboconf/preflight.go",
	"cmd/roboconf/internal/doctor",
	"samples/samples.go",
	"editor/workspace",
	"runtime/deployment/expenses.go",
	"runtime/deployment/expiry.go",
	"runtime/platform/check.go",
	"runtime/platform/cloud/check.go",
	"runtime/platform/cloud/expenses.go",
	"runtime/platform/cloud/lease.go",
	"runtime/platform/container/check.go",
	"runtime/platform/process/check.go",
	"runtime/platform/price/price.go",
	"runtime/platform/reach/reach.go",
	"runtime/target/agents.go",
	"runtime/explain/summary_words.go",
	"runtime/explain/unavailable.go",
	"runtime/explain/words.go",
	"runtime/manager/machines.go",
	"runtime/manager/messages.go",
	"runtime/lifecycle/lifecycle.go",
	"runtime/message/why.go",
	"server/console",
	"simulator/machine.go",
	"simulator/client.go",
	"simulator/link.go",
	"simulator/recipe.go",
}

// mute are folders below them that say nothing on the screen.
var mute = []string{"tui/tuitest", "diagram/export", "internal/cell"}

// sentence is a text for users, as the source has it: what stands between constants is %s.
type sentence struct{ text, where string }

// collector finds the sentences of the source.
type collector struct {
	files  *token.FileSet
	name   string   // of the file
	before string   // of the sentences of a function
	behind ast.Expr // a text that is set behind another
	found  []sentence
}

// sentences returns those of the whole source, in its order.
func sentences(t *testing.T) []sentence {
	t.Helper()
	const root = "../.."
	c := &collector{files: token.NewFileSet()}
	for _, part := range spoken {
		err := filepath.WalkDir(filepath.Join(root, part), func(name string, d fs.DirEntry, err error) error {
			rel, _ := filepath.Rel(root, name)
			c.name = filepath.ToSlash(rel)
			if err == nil && d.IsDir() && slices.Contains(mute, c.name) {
				return filepath.SkipDir
			}
			if err != nil || d.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(c.files, name, nil, parser.SkipObjectResolution)
			if err == nil {
				c.file(file)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return c.found
}

func (c *collector) file(f *ast.File) {
	for _, d := range f.Decls {
		if g, ok := d.(*ast.GenDecl); ok && g.Tok == token.IMPORT {
			continue
		}
		function := ""
		if fn, ok := d.(*ast.FuncDecl); ok {
			function = fn.Name.Name
		}
		c.before = ""
		if function == "advices" { // an arrow stands before each
			c.before = "→ "
		}
		c.look(d, function)
	}
}

// A text with two words is for users. A single word is when it stands in one of these places.
var (
	// returned are the functions that give words.
	returned = regexp.MustCompile(`^(Title|Note|State|Word|String|rare|tally|.*Title|.*Off)$`)
	// fields are those that hold words.
	fields = []string{"Title", "Off", "Hint", "Detail", "reason", "cure"}
	// texts are fields that hold words in the literals of these types.
	texts = map[string]string{"Text": "Tell Line Entry", "name": "row"}
	// arguments are words at these places, by function.
	arguments = map[string][]int{
		"act": {2, 3}, "wish": {2, 3}, "edit": {2}, "one": {1}, "when": {1}, "Empty": {2, 3}, "Say": {0}, "head": {0}, "fact": {0, 1},
		"work": {0}, "left": {0}, "failed": {0}, "endLab": {0, 2}, "goTo": {0, 2}, "First": {0, 1}, "NewPage": {0}, "NewChoiceOf": {0}, "sound": {0},
		"badge": {1}, "timeFact": {0}, "operationAct": {0},
	}
)

func (c *collector) look(n ast.Node, function string) {
	ast.Inspect(n, func(n ast.Node) bool { return c.node(n, function) })
}

// node looks at one place of the source; false when nothing below it is left to look at.
func (c *collector) node(n ast.Node, function string) bool {
	switch n := n.(type) {
	case *ast.Field: // with its tag
		return false
	case *ast.CaseClause:
		for _, s := range n.Body {
			c.look(s, function)
		}
		return false
	case *ast.ReturnStmt:
		if returned.MatchString(function) {
			c.words(n.Results...)
		}
	case *ast.CompositeLit:
		c.literal(n)
	case *ast.AssignStmt:
		if n.Tok == token.ADD_ASSIGN {
			c.behind = n.Rhs[0]
		}
	case *ast.CallExpr:
		return c.call(n, function)
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			c.add(n, false)
			c.operands(n, function)
		}
		return n.Op != token.ADD && n.Op != token.EQL && n.Op != token.NEQ
	case *ast.BasicLit:
		c.add(n, false)
	}
	return true
}

func (c *collector) literal(lit *ast.CompositeLit) {
	for _, e := range lit.Elts {
		pair, ok := e.(*ast.KeyValueExpr)
		if !ok {
			continue
		}
		if key := nameOf(pair.Key); slices.Contains(fields, key) || slices.Contains(strings.Fields(texts[key]), nameOf(lit.Type)) {
			c.words(pair.Value)
		}
	}
}

func (c *collector) call(call *ast.CallExpr, function string) bool {
	name := nameOf(call.Fun)
	for _, at := range arguments[name] {
		if at < len(call.Args) {
			c.words(call.Args[at])
		}
	}
	if name == "count" && len(call.Args) == 3 { // one, many
		one, _ := textOf(call.Args[1])
		many, _ := textOf(call.Args[2])
		c.note("1 "+one, call)
		c.note("%d "+many, call)
		return false
	}
	if !isFormat(call) {
		return true
	}
	c.add(call, false)
	for _, a := range call.Args[1:] {
		c.look(a, function)
	}
	return false
}

// operands looks into what a glued text is made of, but for its constants.
func (c *collector) operands(e ast.Expr, function string) {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		c.operands(e.X, function)
		c.operands(e.Y, function)
	case *ast.BasicLit:
	default:
		c.look(e, function)
	}
}

// words adds texts that are for users although they may be a single word.
func (c *collector) words(list ...ast.Expr) {
	for _, e := range list {
		c.add(e, true)
	}
}

var (
	verb     = regexp.MustCompile(`%[-+#0-9.*]*[a-zA-Z]|\{[a-z]+\}`)
	twoWords = regexp.MustCompile(`(\pL|§)[,:;.?!]? (\pL|§|\d)`)
)

// add notes the text of an expression. Two blanks stand between two sentences.
func (c *collector) add(e ast.Expr, known bool) {
	text, constant := textOf(e)
	if !constant {
		return
	}
	if e == c.behind && !strings.HasPrefix(text, "  ") || text != "" && strings.ContainsRune(",;:", rune(text[0])) {
		text = "%s" + text
	}
	if strings.TrimRight(text, " ")+" " == text && text[0] != ' ' { // something is set behind it
		text += "%s"
	}
	for part := range strings.SplitSeq(c.before+text, "  ") {
		part = verb.ReplaceAllStringFunc(strings.TrimSpace(part), func(v string) string {
			if v[len(v)-1] == 'd' {
				return "%d"
			}
			return "%s"
		})
		if plain := verb.ReplaceAllString(part, "§"); known || twoWords.MatchString(plain) {
			c.note(part, e)
		}
	}
}

func (c *collector) note(text string, at ast.Node) {
	if strings.IndexFunc(verb.ReplaceAllString(text, ""), unicode.IsLetter) >= 0 {
		place := c.files.Position(at.Pos())
		c.found = append(c.found, sentence{text, c.name + ":" + strconv.Itoa(place.Line)})
	}
}

// textOf returns a text with %s for what is not constant; false when nothing is.
func textOf(e ast.Expr) (string, bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return text, err == nil && e.Kind == token.STRING
	case *ast.ParenExpr:
		return textOf(e.X)
	case *ast.BinaryExpr:
		left, one := textOf(e.X)
		right, other := textOf(e.Y)
		return left + right, e.Op == token.ADD && (one || other)
	case *ast.CallExpr:
		if isFormat(e) {
			return textOf(e.Args[0])
		}
	}
	return "%s", false
}

// isFormat recognises Sprintf and Errorf with a constant format.
func isFormat(call *ast.CallExpr) bool {
	if name := nameOf(call.Fun); name != "Sprintf" && name != "Errorf" || len(call.Args) == 0 {
		return false
	}
	_, constant := textOf(call.Args[0])
	return constant
}

func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.Ident:
		return e.Name
	}
	return ""
}
