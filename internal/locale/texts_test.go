//go:build !race

// This test asks the go command for compiled packages. Under the race detector, it would compile them once more with
// other flags, and it has no goroutines to check.

package locale

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/constant"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/simulator/scenario"
)

const i18nPackage = "github.com/roboconf/workbench/internal/i18n"

// Every constant of type Text has its French, no French is left over, and no code looks into a Text.
func TestEveryTextHasItsFrench(t *testing.T) {
	used := constantTexts(t)
	checkScreens(t, used)
	for _, format := range slices.Concat(operation.Table().Formats(),
		fault.Table().Formats(), scenario.Formats(), i18n.Formats()) {
		used[format.Pack()] = "a table of phrases"
	}

	var missing strings.Builder
	for _, text := range slices.Sorted(maps.Keys(used)) {
		if _, ok := frenchTexts()[text]; !ok && hasWords(text) {
			fmt.Fprintf(&missing, "# %s\n%s\n\t\n", used[text], strings.ReplaceAll(text, "\n", "¶"))
		}
	}

	if missing.Len() > 0 {
		t.Errorf("write the French of these texts into a file of internal/locale/french, after the tab:\n%s", &missing)
	}

	for text := range readCatalogue("french/older.txt") {
		if place := used[text]; place != "" {
			t.Errorf("%s has the text %q again: move its French out of french/older.txt", place, text)
		}
		used[text] = "an earlier release"
	}

	for text := range frenchTexts() {
		if used[text] == "" && runtime.GOOS == "linux" { // some texts are only in the program for Linux
			t.Errorf("no program has the text %q: remove its French, or move it to french/help if it is help", text)
		}
	}
}

// constantTexts returns the constants of type Text in the module, with a place where each stands. It reports misuse.
func constantTexts(t *testing.T) map[string]string {
	t.Helper()

	packages, exports := importers(t)

	found := map[string]string{}
	files := token.NewFileSet()
	load := func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) }
	checker := types.Config{Importer: importer.ForCompiler(files, "gc", load)}
	for _, p := range packages {
		var parsed []*ast.File
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			parsed = append(parsed, f)
		}

		known := typed{}
		if _, err := checker.Check(p.ImportPath, files, parsed, &types.Info{Types: known}); err != nil {
			t.Fatal(err)
		}

		for _, f := range parsed {
			ast.Inspect(f, func(n ast.Node) bool {
				if e, ok := n.(ast.Expr); ok && known.constant(e) != "" {
					found[strings.TrimSpace(known.constant(e))] = files.Position(e.Pos()).String()
					return false // of a text in several parts, the whole counts
				}

				if problem := known.misuse(n); problem != "" && p.ImportPath != i18nPackage {
					t.Errorf("%s: %s", files.Position(n.Pos()), problem)
				}

				return true
			})
		}
	}

	return found
}

// typed has the types of the expressions of a package.
type typed map[ast.Expr]types.TypeAndValue

func isText(t types.Type) bool {
	named, ok := types.Unalias(t).(*types.Named)
	return ok && named.Obj().Name() == "Text" && named.Obj().Pkg().Path() == i18nPackage
}

// constant returns the value of a constant Text; "" for anything else.
func (k typed) constant(e ast.Expr) string {
	if k[e].Value == nil || !isText(k[e].Type) {
		return ""
	}
	return constant.StringVal(k[e].Value)
}

// misuse says why the code treats a Text as a string; "" if it does not.
func (k typed) misuse(n ast.Node) string {
	const (
		joins   = "a Text cannot be added or sliced; use i18n.Textf or i18n.Join"
		decides = "this decides by wording; give the value a kind"
	)

	switch n := n.(type) {
	case *ast.AssignStmt:
		if n.Tok == token.ADD_ASSIGN && isText(k[n.Lhs[0]].Type) {
			return joins
		}
	case *ast.SliceExpr:
		if isText(k[n].Type) {
			return joins
		}
	case *ast.SwitchStmt:
		if isText(k[n.Tag].Type) {
			return decides
		}
	case *ast.BinaryExpr:
		if isText(k[n].Type) {
			return joins
		}
		if k.constant(n.X)+k.constant(n.Y) != "" {
			return decides
		}
	case *ast.CallExpr:
		return k.misusedCall(n)
	}

	return ""
}

func (k typed) misusedCall(call *ast.CallExpr) string {
	if to := k[call.Fun]; to.IsType() {
		if k[call].Value == nil && isText(to.Type) != isText(k[call.Args[0]].Type) && !types.IsInterface(to.Type) {
			return "a Text cannot be converted; use its method String, or i18n.Raw"
		}
		return ""
	}

	// go vet checks only formats that are strings.
	f, ok := k[call.Fun].Type.(*types.Signature)
	if !ok || !f.Variadic() || call.Ellipsis.IsValid() {
		return ""
	}

	at := f.Params().Len() - 2
	if at < 0 || at >= len(call.Args) || f.Params().At(at+1).Type().String() != "[]any" {
		return ""
	}

	format := k.constant(call.Args[at])
	given := len(call.Args) - at - 1
	wanted := slices.Max(append(i18n.Arguments(format), -1)) + 1
	plural := at > 0 && isText(f.Params().At(at-1).Type()) // its number is an argument too
	if format != "" && wanted != given && (!plural || wanted != given+1) {
		return fmt.Sprintf("the format takes %d arguments, not %d", wanted, given)
	}

	return ""
}

type listed struct {
	ImportPath, Dir, Export string
	GoFiles, Deps           []string
}

// importers returns the packages that import i18n, directly or not, and the export data of all packages.
func importers(t *testing.T) ([]listed, map[string]string) {
	t.Helper()

	cmd := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles,Deps", "./...")
	cmd.Dir = "../.."

	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}

	var packages []listed
	exports := map[string]string{}
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p listed
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return packages, exports
		} else if err != nil {
			t.Fatal(err)
		}

		exports[p.ImportPath] = p.Export

		if slices.Contains(append(p.Deps, p.ImportPath), i18nPackage) && !strings.HasSuffix(p.ImportPath, "test") {
			packages = append(packages, p)
		}
	}
}
