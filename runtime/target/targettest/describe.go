package targettest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
)

// testDescription checks that the description is well-formed, and covers all properties of the fixture.
func testDescription(b *bench) {
	d := b.New(b.T).Describe()
	if d.Handler == "" || d.Handler != strings.ToLower(d.Handler) {
		b.Errorf("a handler is called by a word in lower case, not %q", d.Handler)
	}

	seen := map[string]bool{}
	for _, p := range d.Properties {
		if p.Type == "" || p.Help == "" {
			b.Errorf("the property %s lacks its type or its help", p.Key)
		}

		for _, key := range append([]string{p.Key}, p.Aliases...) {
			if seen[key] {
				b.Errorf("the property %s is described twice", key)
			}
			seen[key] = true
		}
	}

	for key := range b.Properties {
		common := key == target.ConnectKey || key == target.AllowKey || strings.HasPrefix(key, "machine.")
		if !common && !slices.ContainsFunc(d.Properties, func(p target.Property) bool { return describesKey(p, key) }) {
			b.Errorf("a machine needs the property %s, which is not described", key)
		}
	}
}

// describesKey reports whether a property, or a family such as env.<NAME>, describes a key.
func describesKey(p target.Property, key string) bool {
	prefix, _, family := strings.Cut(p.Key, "<")
	return p.Key == key || slices.Contains(p.Aliases, key) || (family && strings.HasPrefix(key, prefix))
}

// readerMethods lists the methods of target.Reader that read a key.
var readerMethods = []string{"Text", "Bool", "Int", "Seconds", "List", "OneOf", "Family"}

// testReadsOnlyDescribed checks in the source code that all properties are read with target.Reader, which refuses
// undescribed ones. An index expression on properties would bypass it.
func testReadsOnlyDescribed(b *bench) {
	d := b.New(b.T).Describe()

	files, err := filepath.Glob(filepath.Join(b.Sources, "*.go"))
	if err != nil || len(files) == 0 {
		b.Fatalf("no sources in %q: %v", b.Sources, err)
	}

	set := token.NewFileSet()
	parsed := []*ast.File{}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}

		text, err := os.ReadFile(file)
		if err != nil {
			b.Fatal(err)
		}

		f, err := parser.ParseFile(set, file, text, 0)
		if err != nil {
			b.Fatal(err)
		}

		parsed = append(parsed, f)
	}

	constants := stringConstants(parsed)
	read := 0
	for _, f := range parsed {
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.IndexExpr:
				if strings.EqualFold(lastIdent(n.X), "properties") {
					b.Errorf("%s: a property is read without target.Reader", set.Position(n.Pos()))
				}

			case *ast.CallExpr:
				sel, ok := n.Fun.(*ast.SelectorExpr)
				if !ok || lastIdent(sel.X) == "i18n" || len(n.Args) == 0 ||
					!slices.Contains(readerMethods, sel.Sel.Name) {
					return true
				}

				key, known := stringValue(n.Args[0], constants)
				if !known {
					return true // another method of that name
				}

				read++

				if !slices.ContainsFunc(d.Properties, func(p target.Property) bool { return p.Key == key }) {
					b.Errorf("%s: the property %s is read, not described", set.Position(n.Pos()), key)
				}
			}

			return true
		})
	}

	if read == 0 && len(d.Properties) > 0 {
		b.Errorf("properties are described, yet none is read in %s", b.Sources)
	}
}

// lastIdent returns the last identifier of an expression.
func lastIdent(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// stringConstants returns the string constants of a package.
func stringConstants(files []*ast.File) map[string]string {
	all := map[string]string{}
	for _, f := range files {
		ast.Inspect(f, func(n ast.Node) bool {
			if spec, ok := n.(*ast.ValueSpec); ok {
				for i, name := range spec.Names {
					if i < len(spec.Values) {
						if text, known := stringValue(spec.Values[i], nil); known {
							all[name.Name] = text
						}
					}
				}
			}

			return true
		})
	}

	return all
}

// stringValue returns the value of a string literal or of a known constant.
func stringValue(e ast.Expr, constants map[string]string) (string, bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return text, err == nil && e.Kind == token.STRING
	case *ast.Ident:
		text, known := constants[e.Name]
		return text, known
	}

	return "", false
}

// testInvalidProperties checks that a missing or malformed property is refused by both Check and Converge.
func testInvalidProperties(b *bench) {
	h := b.New(b.T)
	d := h.Describe()
	for _, f := range h.Check(b.Properties) {
		if f.Severe {
			b.Errorf("the properties of the fixture: %+v", f)
		}
	}

	for _, p := range d.Properties {
		bad := maps.Clone(b.Properties)
		key := strings.NewReplacer("<phase>", "creating", "<NAME>", "NAME", "<volume>", "data").Replace(p.Key)
		switch {
		case p.Required:
			delete(bad, key)
			for _, alias := range p.Aliases {
				delete(bad, alias)
			}
		case p.Type == target.TypeBool, p.Type == target.TypeInt, p.Type == target.TypeSeconds:
			bad[key] = "as long as it takes"
		default:
			continue
		}

		if !slices.ContainsFunc(h.Check(bad), func(f target.Finding) bool {
			return f.Key == key &&
				f.Severe && f.Text != ""
		}) {
			b.Errorf("Check does not say that %s = %q is wrong: %+v", key, bad[key], h.Check(bad))
		}

		s := b.spec("/vm", 1)
		s.Properties = bad
		_, err := target.Converge(b.ctx(), h, s, target.Up, b.Options)
		b.assertClass(err, target.Invalid, s.Key.Scope)
	}

	b.assertNothingLeft()
}

// testProbe checks that Probe succeeds and creates nothing.
func testProbe(b *bench) {
	if err := b.New(b.T).Probe(b.ctx(), b.Properties); err != nil {
		b.Errorf("probe: %v", err)
	}
	b.assertNothingLeft()
}
