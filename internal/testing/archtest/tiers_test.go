package archtest

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// testFiles returns the tests of this module, with the packages that only tests use.
func testFiles(t *testing.T) map[string]*ast.File {
	t.Helper()
	files := map[string]*ast.File{}
	for name, f := range goFiles(t) {
		if !strings.HasPrefix(name, "tools/") && (strings.HasSuffix(name, "_test.go") || imports(f, "testing")) {
			files[name] = f
		}
	}
	return files
}

func inE2E(name string) bool { return strings.HasPrefix(name, "e2e/") }

var e2eTag = regexp.MustCompile(`^//go:build e2e( && |$)`)

// make test runs the same tests on every machine, so only make e2e may look for engines, brokers or programs.
func TestNeedsStayInE2E(t *testing.T) {
	for name, f := range goFiles(t) {
		tagged := len(f.Comments) > 0 && e2eTag.MatchString(f.Comments[0].List[0].Text)
		switch {
		case inE2E(name) && strings.HasSuffix(name, "_test.go") && !tagged:
			t.Errorf("%s: begin with //go:build e2e, or make test runs it", name)
		case !inE2E(name) && tagged:
			t.Errorf("%s: make e2e runs only the folder e2e", name)
		}

		for _, i := range f.Imports {
			if imported, _ := strconv.Unquote(i.Path.Value); inE2E(short(imported)+"/") && !inE2E(name) {
				t.Errorf("%s imports %s: move the test to the folder e2e", name, short(imported))
			}
		}
	}
}

// A compilation takes minutes when the cache lacks it, inside the time limit of a test.
func TestNoTestBuilds(t *testing.T) {
	for name, f := range testFiles(t) {
		if name == "e2e/cli/openapi_test.go" { // its source comes from a running manager, and needs no SDK
			continue
		}

		ast.Inspect(f, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok {
				i := slices.IndexFunc(call.Args, func(e ast.Expr) bool { return isText(e, "go") })
				if i >= 0 && i+1 < len(call.Args) && isText(call.Args[i+1], "build", "run", "install", "test") {
					t.Errorf("%s:%d: a test builds a program: use e2e.Program", name, line(call.Pos()))
				}
			}
			return true
		})
	}
}

func isText(e ast.Expr, texts ...string) bool {
	literal, ok := e.(*ast.BasicLit)
	return ok && slices.Contains(texts, strings.Trim(literal.Value, `"`))
}

// A seed that changes lets a test fail in a change that has nothing to do with it. make soak draws new ones.
func TestSeedsAreFixed(t *testing.T) {
	for name, f := range testFiles(t) {
		chance := imports(f, "math/rand/v2") || imports(f, "math/rand")
		eachCall(f, func(on, method string, at token.Pos) {
			if chance && on == "rand" && !strings.HasPrefix(method, "New") {
				t.Errorf("%s:%d: rand.%s differs in each run: use internal/testing/seed", name, line(at), method)
			}
		})

		ast.Inspect(f, func(n ast.Node) bool {
			if method, ok := n.(*ast.SelectorExpr); ok && chance && strings.HasPrefix(method.Sel.Name, "Unix") {
				if call, ok := method.X.(*ast.CallExpr); ok {
					if now, ok := call.Fun.(*ast.SelectorExpr); ok && now.Sel.Name == "Now" {
						t.Errorf("%s:%d: a number from the clock differs in each run: use internal/testing/seed",
							name, line(n.Pos()))
					}
				}
			}

			return true
		})
	}
}

// A loop of its own has no limit, or no reason when it fails, or misses a short state.
func TestOneWayToWait(t *testing.T) {
	// These loads have a rate: that of the console, of visitors, and of a download.
	paced := []string{
		"e2e/broker/crowd/readers_test.go", "e2e/saves/visitors_linux_test.go", "e2e/saves/download_linux_test.go",
		"e2e/proxy/load_linux_test.go",
	}

	for name, f := range testFiles(t) {
		if imports(f, "testing/synctest") || path.Dir(name) == "internal/testing/wait" || slices.Contains(paced, name) {
			continue
		}

		eachCall(f, func(on, method string, at token.Pos) {
			if on == "time" && (method == "NewTicker" || method == "Tick") {
				t.Errorf("%s:%d: a test polls: use internal/testing/wait", name, line(at))
			}
		})
	}
}
