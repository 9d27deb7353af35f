package archtest

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
	"testing"
)

// Outside of the platforms, code asks a platform for what it needs to know. Otherwise a new kind of machines would need
// changes in many places.
func TestOnlyPlatformsKnowTheKindsOfMachines(t *testing.T) {
	kinds := []string{`"processes"`, `"containers"`, `"hosts"`, `"cloud"`}
	isKind := func(e ast.Expr) bool {
		literal, ok := e.(*ast.BasicLit)
		return ok && slices.Contains(kinds, literal.Value)
	}

	for name, f := range goFiles(t) {
		registry := name == "cmd/roboconf/platforms.go" || strings.HasSuffix(name, "/reachtest.go") // that of tests
		if registry || strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "runtime/platform/") {
			continue
		}

		ast.Inspect(f, func(n ast.Node) bool {
			asks := false
			switch n := n.(type) {
			case *ast.SelectorExpr:
				of, ok := n.X.(*ast.Ident)
				asks = ok && n.Sel.Name == "Kind" && imports(f, module+"/runtime/platform/"+of.Name)
			case *ast.BinaryExpr:
				asks = (n.Op == token.EQL || n.Op == token.NEQ) && (isKind(n.X) || isKind(n.Y))
			case *ast.CaseClause:
				asks = slices.ContainsFunc(n.List, isKind)
			}

			if asks {
				t.Errorf("%s:%d asks for the kind of machines: ask its platform.Platform", name, line(n.Pos()))
			}

			return true
		})
	}
}

func TestDeploymentImportsNoPlatform(t *testing.T) {
	const adapters = `
		docker/... runtime/target/local runtime/target/ssh runtime/target/cloud runtime/target/ec2
		runtime/target/azure runtime/target/openstack runtime/target/vsphere runtime/platform/process
		runtime/platform/container runtime/platform/ssh runtime/platform/cloud runtime/platform/join`

	reached := closure(ours(t))
	for _, from := range []string{"runtime/deployment", "runtime/platform", "server"} {
		for _, other := range reached[from] {
			if allowed(adapters, other) {
				t.Errorf("%s reaches %s (%s): cmd passes the platforms in", from, other, chain(ours(t), from, other))
			}
		}
	}
}
