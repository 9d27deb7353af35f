package archtest

import (
	"go/ast"
	"strings"
	"testing"
)

// All arguments of cmp.Or are evaluated, also after a failure. A rename depends on the step before it, and the step
// after it depends on the rename, so it never belongs there.
func TestNoRenameIsAnArgumentOfOr(t *testing.T) {
	for name, f := range goFiles(t) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}

		ast.Inspect(f, func(n ast.Node) bool {
			call, isCall := n.(*ast.CallExpr)
			if !isCall || selectorName(call) != "Or" {
				return true
			}

			for _, arg := range call.Args {
				if inner, isCall := arg.(*ast.CallExpr); isCall && selectorName(inner) == "Rename" {
					t.Errorf("%s:%d: check the error of each step before the next one; for a folder, use atomicfile.ReplaceDir",
						name, line(inner.Pos()))
				}
			}

			return true
		})
	}
}

// selectorName returns Name for a call of x.Name, and "" for any other call.
func selectorName(call *ast.CallExpr) string {
	if selector, ok := call.Fun.(*ast.SelectorExpr); ok {
		return selector.Sel.Name
	}

	return ""
}
