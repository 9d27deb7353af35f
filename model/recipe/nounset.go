package recipe

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Required returns the uses of variables at which a shell script exits with an error if the variable is not set. These
// are the uses without a default after set -u (POSIX, Shell Command Language, 2.15: set). Uses in branches, loops and
// subshells are left out, because they may not run, or may exit only the subshell.
func Required(text string) []Use {
	if len(text) > maxParsedSize {
		return nil
	}

	file := parseShell(text)
	if file == nil {
		return nil
	}

	r := requiredReader{shellReader: shellReader{text: text}, functions: map[string]*syntax.Stmt{}}
	if first, _, _ := strings.Cut(text, "\n"); strings.HasPrefix(first, "#!") {
		r.applyOptions(strings.Fields(first))
	}

	syntax.Walk(file, r.visit)
	return r.uses
}

// requiredReader follows the commands of a script that always run.
type requiredReader struct {
	shellReader
	nounset bool
	// functions holds the functions that were declared and not yet called.
	functions map[string]*syntax.Stmt
}

// visit is the callback for syntax.Walk. It descends only into the parts of the script that always run.
func (r *requiredReader) visit(n syntax.Node) bool {
	switch n := n.(type) {
	case *syntax.FuncDecl:
		if n.Name != nil {
			r.functions[n.Name.Value] = n.Body
		}
		return false
	case *syntax.Stmt:
		return !n.Background
	case *syntax.IfClause:
		r.visitCondition(n, n.Cond)
	case *syntax.WhileClause:
		r.visitCondition(n, n.Cond)
	case *syntax.CaseClause:
		syntax.Walk(n.Word, r.visit)
	case *syntax.BinaryCmd:
		if n.Op == syntax.AndStmt || n.Op == syntax.OrStmt {
			r.visitCondition(n, []*syntax.Stmt{n.X})
		}
	case *syntax.ParamExp:
		if r.nounset && n.Exp == nil && n.Names == 0 && n.Index == nil {
			r.recordUse(n.Param)
		}
	case *syntax.CallExpr:
		r.visitCommand(n)
	case *syntax.ForClause, *syntax.Subshell, *syntax.CmdSubst, *syntax.ProcSubst, *syntax.BinaryTest:
	default:
		return true
	}

	return false
}

// visitCondition visits the part of a compound command that always runs. The rest may switch the option off.
func (r *requiredReader) visitCondition(whole syntax.Node, always []*syntax.Stmt) {
	for _, s := range always {
		syntax.Walk(s, r.visit)
	}

	syntax.Walk(whole, func(n syntax.Node) bool {
		if call, ok := n.(*syntax.CallExpr); ok && r.nounset && len(call.Args) > 0 && call.Args[0].Lit() == "set" {
			r.applyOptions(literals(call.Args))
		}
		return true
	})
}

// visitCommand visits a simple command. It tracks the options of set, and visits the body of a function at its first
// call.
func (r *requiredReader) visitCommand(n *syntax.CallExpr) {
	for _, a := range n.Assigns {
		syntax.Walk(a, r.visit)
	}

	for _, w := range n.Args {
		syntax.Walk(w, r.visit)
	}

	words := literals(n.Args)
	switch {
	case len(words) == 0:
	case words[0] == "set":
		r.applyOptions(words)
	case r.functions[words[0]] != nil:
		body := r.functions[words[0]]
		delete(r.functions, words[0])
		syntax.Walk(body, r.visit)
	}
}

func literals(words []*syntax.Word) (texts []string) {
	for _, w := range words {
		texts = append(texts, w.Lit())
	}
	return texts
}

// applyOptions updates nounset from the arguments of set, or of the interpreter in the first line.
func (r *requiredReader) applyOptions(words []string) {
	if end := slices.Index(words, "--"); end >= 0 {
		words = words[:end]
	}

	for i, word := range words {
		if len(word) < 2 || (word[0] != '-' && word[0] != '+') || word[1] == '-' {
			continue
		}

		if strings.Contains(word, "u") ||
			(strings.HasSuffix(word, "o") && i+1 < len(words) && words[i+1] == "nounset") {
			r.nounset = word[0] == '-'
		}
	}
}
