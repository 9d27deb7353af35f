// Command goapi lists the exported names of the packages that are offered as a library.
//
//	go run ./internal/testing/goapi [DIR]
//
// DIR is a checkout of the module, by default the current folder. Each line has a package and one name with its type: a
// constant, a variable, a function, a type, a field or a method. If a line of an earlier version is missing, the
// programs that use that name break.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
)

const module = "github.com/roboconf/workbench/"

// publicPackages lists the packages that programs outside of the module may use, as patterns for the go command.
// docs/compatibility.md names them.
var offered = []string{
	"model/...",
	"simulator", "simulator/fault", "simulator/profile", "simulator/property", "simulator/scenario", "simulator/trace",
	"editor/compose", "editor/lsp",
	"runtime/broker", "runtime/bus", "runtime/lifecycle", "runtime/message", "runtime/plugin", "runtime/target",
}

// aliasPackage is a package that is not public, but keeps aliases of types that public packages mention.
const aliasing = module + "runtime/manager"

func main() {
	dir := "."
	if len(os.Args) > 1 {
		dir = os.Args[1]
	}

	packages, err := load(dir, offered)
	if err != nil {
		fmt.Fprintln(os.Stderr, "goapi:", err)
		os.Exit(2)
	}

	for _, line := range exports(packages) {
		fmt.Println(line)
	}
}

// loadPackages returns the types of the packages that match the patterns, as the go command compiles them in dir.
func load(dir string, patterns []string) ([]*types.Package, error) {
	args := []string{"list", "-export", "-deps", "-json=ImportPath,Export,DepOnly"}
	for _, pattern := range patterns {
		args = append(args, module+pattern)
	}

	cmd := exec.Command("go", args...)
	cmd.Dir = dir

	out, err := cmd.Output()
	if err != nil {
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
			return nil, fmt.Errorf("go list: %s", exit.Stderr)
		}
		return nil, err
	}

	files := map[string]string{}
	var matched []string
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct {
			ImportPath, Export string
			DepOnly            bool
		}

		if err := d.Decode(&p); err == io.EOF {
			break
		} else if err != nil {
			return nil, err
		}

		files[p.ImportPath] = p.Export

		if !p.DepOnly || p.ImportPath == aliasing {
			matched = append(matched, p.ImportPath)
		}
	}

	from := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(files[path])
	})
	var packages []*types.Package
	slices.Sort(matched)
	for _, path := range matched {
		p, err := from.Import(path)
		if err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}

	return packages, nil
}

// listing collects the output lines for a set of packages.
type listing struct {
	lines []string
	whole map[*types.Package]bool
	// referenced contains the types from other packages of the module that the public packages mention. They are listed
	// too, because a program that uses a public package uses them.
	used map[*types.TypeName]bool
	// pending contains the referenced types that are not listed yet.
	next []*types.TypeName
}

// listExports returns the sorted lines for the packages, and for the types of other packages that they mention.
func exports(packages []*types.Package) []string {
	l := &listing{whole: map[*types.Package]bool{}, used: map[*types.TypeName]bool{}}
	for _, p := range packages {
		l.whole[p] = p.Path() != aliasing
	}

	for _, p := range packages {
		for _, name := range p.Scope().Names() {
			if l.whole[p] && token.IsExported(name) {
				l.object(p.Scope().Lookup(name))
			}
		}
	}

	for len(l.next) > 0 {
		t := l.next[0]
		l.next = l.next[1:]
		l.object(t)
		l.valuesOf(t)
	}

	for _, p := range packages {
		if !l.whole[p] {
			l.aliases(p)
		}
	}

	slices.Sort(l.lines)
	return l.lines
}

// addAliases lists the aliases that a package has for listed types.
func (l *listing) aliases(p *types.Package) {
	for _, name := range p.Scope().Names() {
		o, ok := p.Scope().Lookup(name).(*types.TypeName)
		if !ok || !o.Exported() || !o.IsAlias() {
			continue
		}

		if named, ok := types.Unalias(o.Type()).(*types.Named); ok &&
			(l.used[named.Obj()] || l.whole[named.Obj().Pkg()]) {
			l.typeName(o)
		}
	}
}

func (l *listing) add(in *types.Package, format string, args ...any) {
	l.lines = append(l.lines, short(in.Path())+" "+fmt.Sprintf(format, args...))
}

func (l *listing) object(o types.Object) {
	switch o := o.(type) {
	case *types.Const:
		l.add(o.Pkg(), "const %s %s", o.Name(), l.text(o.Type()))
	case *types.Var:
		l.add(o.Pkg(), "var %s %s", o.Name(), l.text(o.Type()))
	case *types.Func:
		l.add(o.Pkg(), "func %s%s", o.Name(), l.signature(o))
	case *types.TypeName:
		l.typeName(o)
	}
}

// addValuesOf lists what a program needs to create values of a referenced type. These are its constants and, for an
// interface that only its own package can implement, the types that implement it.
func (l *listing) valuesOf(t *types.TypeName) {
	scope := t.Pkg().Scope()
	for _, name := range scope.Names() {
		switch o := scope.Lookup(name).(type) {
		case *types.Const:
			if o.Exported() && types.Identical(o.Type(), t.Type()) {
				l.object(o)
			}
		case *types.TypeName:
			if i, ok := t.Type().Underlying().(*types.Interface); ok && o.Exported() &&
				isClosed(i) && !types.IsInterface(o.Type()) && types.Implements(o.Type(), i) {
				l.use(o)
			}
		}
	}
}

// addType lists what a program can use of a type: its kind, and its exported fields and methods.
func (l *listing) typeName(o *types.TypeName) {
	p := o.Pkg()
	name := o.Name()

	if o.IsAlias() {
		l.add(p, "type %s = %s", name, l.text(types.Unalias(o.Type())))
		return
	}

	named := o.Type().(*types.Named)
	name += l.parameters(named)

	methods := types.NewMethodSet(types.NewPointer(named))
	switch u := named.Underlying().(type) {
	case *types.Struct:
		l.add(p, "type %s struct", name)
		for f := range u.Fields() {
			if f.Exported() {
				l.add(p, "field %s.%s %s", o.Name(), f.Name(), l.text(f.Type()))
			}
		}
	case *types.Interface:
		methods = types.NewMethodSet(named)
		l.add(p, "type %s interface { %s }", name, methodNames(u))
	default:
		l.add(p, "type %s %s", name, l.text(u))
	}

	for m := range methods.Methods() {
		if m.Obj().Exported() {
			l.add(p, "method %s.%s%s", o.Name(), m.Obj().Name(), l.signature(m.Obj().(*types.Func)))
		}
	}
}

// methodNames returns the method names for the line of an interface. They are part of that line, because an additional
// method breaks the types that implement the interface in other programs.
func methodNames(i *types.Interface) string {
	if isClosed(i) {
		return "unexported"
	}

	var names []string
	for m := range i.Methods() {
		names = append(names, m.Name())
	}

	return strings.Join(names, "; ")
}

// isSealed reports whether only the package of an interface can implement it.
func isClosed(i *types.Interface) bool {
	for m := range i.Methods() {
		if !m.Exported() {
			return true
		}
	}
	return false
}

func (l *listing) parameters(t *types.Named) string {
	if t.TypeParams().Len() == 0 {
		return ""
	}

	var all []string
	for p := range t.TypeParams().TypeParams() {
		all = append(all, p.Obj().Name()+" "+l.text(p.Constraint()))
	}

	return "[" + strings.Join(all, ", ") + "]"
}

// formatSignature formats the signature of a function without the names of its parameters, because they may change.
func (l *listing) signature(f *types.Func) string {
	unnamed := func(t *types.Tuple) *types.Tuple {
		var vars []*types.Var
		for v := range t.Variables() {
			vars = append(vars, types.NewParam(token.NoPos, nil, "", v.Type()))
		}
		return types.NewTuple(vars...)
	}

	s := f.Signature()
	return strings.TrimPrefix(l.text(types.NewSignatureType(nil, nil,
		nil, unnamed(s.Params()), unnamed(s.Results()), s.Variadic())), "func")
}

// formatType formats a type, and records the types of this module that it mentions.
func (l *listing) text(t types.Type) string {
	l.mention(t)
	return types.TypeString(t, func(p *types.Package) string { return short(p.Path()) })
}

// recordMentionedTypes calls markReferenced for each named type that occurs in t.
func (l *listing) mention(t types.Type) {
	switch t := t.(type) {
	case *types.Alias:
		l.mention(types.Unalias(t))

	case *types.Named:
		l.use(t.Obj())
		for a := range t.TypeArgs().Types() {
			l.mention(a)
		}

	case interface{ Elem() types.Type }: // pointer, slice, array, channel, map
		l.mention(t.Elem())
		if m, ok := t.(*types.Map); ok {
			l.mention(m.Key())
		}

	case *types.Signature:
		l.mention(t.Params())
		l.mention(t.Results())

	case *types.Tuple:
		for v := range t.Variables() {
			l.mention(v.Type())
		}

	case *types.Struct:
		for f := range t.Fields() {
			l.mention(f.Type())
		}
	}
}

// markReferenced queues a type for listing, if it is an exported type of this module outside of the public packages.
func (l *listing) use(t *types.TypeName) {
	if p := t.Pkg(); p != nil && t.Exported() && strings.HasPrefix(p.Path(), module) && !l.whole[p] && !l.used[t] {
		l.used[t] = true
		l.next = append(l.next, t)
	}
}

// shortPath returns the path of a package relative to the module, or the full path of a package outside of it.
func short(path string) string { return strings.TrimPrefix(path, module) }
