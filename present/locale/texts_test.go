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
	"slices"
	"strings"
	"testing"
)

const thisPackage = "github.com/roboconf/workbench/internal/i18n"

// Every constant of type Text has its French, and no French is left over.
func TestEveryTextHasItsFrench(t *testing.T) {
	used := constantTexts(t)
	var missing strings.Builder
	for _, text := range slices.Sorted(maps.Keys(used)) {
		if _, ok := frenchTexts()[text]; !ok && strings.Trim(verb.ReplaceAllString(text, ""), " ") != "" {
			fmt.Fprintf(&missing, "# %s\n%s\n\t\n", used[text], text)
		}
	}
	if missing.Len() > 0 {
		t.Errorf("write the French of these texts into french.txt, after the tab:\n%s", &missing)
	}
	for text := range frenchTexts() {
		if used[text] == "" {
			t.Errorf("no program has the text %q: remove it from french.txt", text)
		}
	}
}

// constantTexts returns the constants of type Text in the module, with a place where each stands.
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
		info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
		if _, err := checker.Check(p.ImportPath, files, parsed, info); err != nil {
			t.Fatal(err)
		}
		for _, f := range parsed {
			ast.Inspect(f, func(n ast.Node) bool {
				e, ok := n.(ast.Expr)
				if !ok || info.Types[e].Value == nil || info.Types[e].Type.String() != thisPackage+".Text" {
					return true
				}
				found[constant.StringVal(info.Types[e].Value)] = files.Position(e.Pos()).String()
				return false // of a text in several parts, the whole counts
			})
		}
	}
	return found
}

type listed struct {
	ImportPath, Dir, Export string
	GoFiles, Deps           []string
}

// importers returns the packages that import this one, directly or not, and the export data of all packages.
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
		if slices.Contains(p.Deps, thisPackage) {
			packages = append(packages, p)
		}
	}
}
