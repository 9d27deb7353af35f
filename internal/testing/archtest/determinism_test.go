package archtest

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// deterministic packages always give the same result for the same input: the state machines, the simulator, the model.
// The reason is reported with each violation.
var deterministic = []string{
	"course/class",
	"internal/config",
	"internal/codec/phrase",
	"internal/config/profiletext",
	"model",
	"model/bind",
	"model/check",
	"model/command",
	"model/cron",
	"model/decl",
	"model/diag",
	"model/external",
	"model/image",
	"model/job",
	"model/load",
	"model/measure",
	"model/near",
	"model/page",
	"model/packages",
	"model/probe",
	"model/properties",
	"model/recipe",
	"model/rollout",
	"model/rule",
	"model/debian", "model/scalar",
	"model/services",
	"model/source",
	"model/syntax",
	"model/textfile",
	"model/tint",
	"runtime/agent",
	"runtime/bus/memory",
	"runtime/explain",
	"runtime/fault",
	"runtime/fsm",
	"runtime/lifecycle",
	"runtime/manager",
	"runtime/manager/automation",
	"runtime/manager/codec",
	"runtime/manager/rollout",
	"runtime/plan/deployed",
	"runtime/status",
	"runtime/operation",
	"runtime/barrier",
	"runtime/replicas",
	"runtime/manager/reaction",
	"runtime/manager/schedule",
	"runtime/message",
	"runtime/plan",
	"runtime/plan/search", "runtime/api/visit",
	"runtime/platform/reach",
	"runtime/probe",
	"runtime/target/userdata",
	"simulator",
	"simulator/calibrate",
	"simulator/capacity",
	"simulator/compare",
	"simulator/explore",
	"simulator/fault",
	"simulator/profile",
	"simulator/property",
	"simulator/rehearsal",
	"simulator/scenario",
	"simulator/timetable",
	"simulator/trace", "simulator/trace/recorded",
	"simulator/visitor",
	"simulator/failover",
	"simulator/weak",
	"simulator/whatif",
}

// shells are the packages that execute effects: they may use clocks, goroutines and files. Each folder includes its
// subfolders.
var shells = []string{
	"course/class/student", "course/class/trainer",
	"runtime/agentd",
	"runtime/api",
	"runtime/broker",
	"runtime/build",
	"runtime/bus",
	"runtime/changes",
	"runtime/deployment",
	"runtime/environment",
	"runtime/eventloop",
	"runtime/managerd",
	"runtime/patch",
	"runtime/platform",
	"runtime/platform/join",
	"runtime/platform/price",
	"runtime/plugin",
	"runtime/probe/handler",
	"runtime/target",
	"runtime/sources",
	"simulator/calibrate/history",
	"simulator/capacity/stored",
	"simulator/compare/designs",
	"simulator/player",
	"simulator/simulatortest",
}

func isShell(name string) bool {
	return slices.ContainsFunc(shells, func(s string) bool { return name == s || strings.HasPrefix(name, s+"/") })
}

// forbidden calls, with what to do instead.
var forbidden = map[string]string{
	"time.Now": "time is handed in", "time.Since": "time is handed in", "time.Until": "time is handed in",
	"time.Sleep": "ask for a Wait", "time.After": "ask for a Wait", "time.AfterFunc": "ask for a Wait",
	"time.NewTimer": "ask for a Wait", "time.NewTicker": "ask for a Wait", "time.Tick": "ask for a Wait",
	"os.Getenv": "settings are handed in", "os.Hostname": "identities are handed in",
}

// seeded makers of chance; everything else in math/rand draws from the global source.
var seeded = []string{"New", "NewPCG", "NewChaCha8", "NewSource", "NewZipf"}

// A range over a map is fine where its order cannot show: what it collects is sorted after it, or it only fills or
// empties other maps. Elsewhere the line, or the one above, says why in a comment with the word "order".
const orderWord = "order"

// The state machines are deterministic, because they use no clock, no random numbers, no goroutines and no map order.
func TestStateMachinesAreDeterministic(t *testing.T) {
	exports := exportsOf(t, "./course/class", "./model/...", "./runtime/...", "./simulator/...")
	for _, p := range ours(t) {
		if slices.Contains(deterministic, p.Name) {
			inspect(t, p, exports)
		}
	}
}

func TestEveryPackageIsDeterministicOrAShell(t *testing.T) {
	for _, p := range ours(t) {
		below := strings.HasPrefix(p.Name, "model") ||
			strings.HasPrefix(p.Name, "runtime/") || strings.HasPrefix(p.Name, "simulator")
		if below && !strings.HasSuffix(p.Name, "test") && !isShell(p.Name) && !slices.Contains(deterministic, p.Name) {
			t.Errorf("%s: is it a state machine? Put it into the list of deterministic packages, or correct the expectation here",
				p.Name)
		}
	}
}

func inspect(t *testing.T, p pkg, exports types.Importer) {
	t.Helper()

	fset := token.NewFileSet()
	var files []*ast.File
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}

	info := &types.Info{
		Types: map[ast.Expr]types.TypeAndValue{},
		Uses:  map[*ast.Ident]types.Object{},
		Defs:  map[*ast.Ident]types.Object{},
	}

	if _, err := (&types.Config{Importer: exports}).Check(module+"/"+p.Name, fset, files, info); err != nil {
		t.Fatalf("%s: %v", p.Name, err)
	}

	for _, f := range files {
		said := orderLines(fset, f)
		sorted := sortedAfter(f)
		ast.Inspect(f, func(n ast.Node) bool {
			if n == nil {
				return true
			}

			at := fset.Position(n.Pos())
			if reason := unsteady(n, info, said[at.Line] || sorted[n]); reason != "" {
				t.Errorf("%s/%s:%d: %s", p.Name, filepath.Base(at.Filename), at.Line, reason)
			}

			return true
		})
	}
}

// unsteady says why a node may not give the same answer twice.
func unsteady(n ast.Node, info *types.Info, excused bool) string {
	switch n := n.(type) {
	case *ast.GoStmt:
		return "a goroutine: the order of events would not be ours"

	case *ast.SelectStmt:
		return "a select chooses by chance"

	case *ast.RangeStmt:
		if _, isMap := info.TypeOf(n.X).Underlying().(*types.Map); isMap && !excused && !fillsMaps(n.Body, info) {
			return `a range over a map: sort the keys first, or say in a comment why the order cannot show`
		}

	case *ast.SelectorExpr:
		object, ok := info.Uses[n.Sel].(*types.Func)
		if !ok || object.Pkg() == nil || object.Signature().Recv() != nil {
			return ""
		}

		from := object.Pkg().Path()
		name := object.Name()
		if advice := forbidden[from+"."+name]; advice != "" {
			return from + "." + name + ": " + advice
		}

		if from == module+"/internal/retry" {
			return "retry." + name + ": ask for a Wait"
		}

		if from == "crypto/rand" || (strings.HasPrefix(from, "math/rand") && !slices.Contains(seeded, name)) {
			return from + "." + name + " draws from a global source: use the one that is handed down"
		}
	}

	return ""
}

// sortedAfter are the loops after which, in the same block, something is sorted.
func sortedAfter(f *ast.File) map[ast.Node]bool {
	found := map[ast.Node]bool{}
	ast.Inspect(f, func(n ast.Node) bool {
		block, ok := n.(*ast.BlockStmt)
		if !ok {
			return true
		}

		for i, s := range block.List {
			if _, isRange := s.(*ast.RangeStmt); isRange {
				found[s] = slices.ContainsFunc(block.List[i+1:], sorts)
			}
		}

		return true
	})

	return found
}

func sorts(s ast.Stmt) (found bool) {
	ast.Inspect(s, func(n ast.Node) bool {
		if sel, ok := n.(*ast.SelectorExpr); ok {
			on, _ := sel.X.(*ast.Ident)
			found = found || (on != nil && (on.Name == "slices" || on.Name == "sort" || on.Name == "diag") &&
				strings.HasPrefix(sel.Sel.Name, "Sort"))
		}
		return true
	})

	return found
}

// fillsMaps reports whether a body does nothing but put constants and single values into maps, or take them out.
func fillsMaps(body ast.Stmt, info *types.Info) bool {
	switch s := body.(type) {
	case *ast.BlockStmt:
		return !slices.ContainsFunc(s.List, func(s ast.Stmt) bool { return !fillsMaps(s, info) })
	case *ast.IfStmt:
		return fillsMaps(s.Body, info) && (s.Else == nil || fillsMaps(s.Else, info))
	case *ast.RangeStmt:
		return fillsMaps(s.Body, info)
	case *ast.BranchStmt:
		return s.Tok == token.CONTINUE
	case *ast.IncDecStmt:
		return true
	case *ast.ExprStmt:
		call, ok := s.X.(*ast.CallExpr)
		return ok && isBuiltin(call.Fun, info, "delete")
	case *ast.AssignStmt:
		return s.Tok == token.DEFINE || setsMaps(s, info)
	}

	return false
}

// setsMaps reports whether an assignment sets entries of maps, or constants; appending to an entry would keep an order.
func setsMaps(s *ast.AssignStmt, info *types.Info) bool {
	for i, to := range s.Lhs {
		value := s.Rhs[min(i, len(s.Rhs)-1)]
		if info.Types[value].Value != nil {
			continue
		}

		entry, ok := to.(*ast.IndexExpr)
		if !ok {
			return false
		}

		if _, isMap := info.TypeOf(entry.X).Underlying().(*types.Map); !isMap {
			return false
		}

		if call, ok := value.(*ast.CallExpr); ok && isBuiltin(call.Fun, info, "append") {
			return false
		}
	}

	return true
}

func isBuiltin(e ast.Expr, info *types.Info, name string) bool {
	ident, ok := e.(*ast.Ident)
	if !ok {
		return false
	}

	builtin, ok := info.Uses[ident].(*types.Builtin)
	return ok && builtin.Name() == name
}

// orderLines are the lines that a comment with the word "order" covers: its own and the one below.
func orderLines(fset *token.FileSet, f *ast.File) map[int]bool {
	lines := map[int]bool{}
	for _, group := range f.Comments {
		if strings.Contains(group.Text(), orderWord) {
			first := fset.Position(group.Pos()).Line
			last := fset.Position(group.End()).Line
			for l := first; l <= last+1; l++ {
				lines[l] = true
			}
		}
	}

	return lines
}

// exportsOf lets the type checker read the packages that the go command built.
func exportsOf(t *testing.T, patterns ...string) types.Importer {
	t.Helper()

	all, err := goList(append([]string{"-export", "-deps"}, patterns...)...)
	if err != nil {
		t.Fatal(err)
	}

	files := map[string]string{}
	for _, p := range all {
		files[p.ImportPath] = p.Export
	}

	return importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(files[path])
	})
}
