// Command goapi lists the exported names of the packages that are offered as a library.
//
//	go run ./internal/testing/goapi [DIR]
//
// DIR is a checkout of the module, by default the current folder. Each line is a package and one name with its type: a
// constant, a variable, a function, a type, a field or a method. A line of an earlier version that is missing breaks
// the programs that use it.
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

// offered are the packages that programs outside of the module may use, as patterns of the go command.
// docs/compatibility.md names them.
var offered = []string{
	"model/...",
	"simulator", "simulator/fault", "simulator/profile", "simulator/property", "simulator/scenario", "simulator/trace",
	"editor/compose", "editor/lsp",
	"runtime/broker", "runtime/bus", "runtime/lifecycle", "runtime/message", "runtime/plugin", "runtime/target",
}

// aliasing is a package that is not offered, but keeps aliases of types that offered packages mention.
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

// load returns the types of the packages that match the patterns, as the go command compiles them in dir.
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

// listing collects the lines of packages.
type listing struct {
	lines []string
	whole map[*types.Package]bool
	// used are types of other packages of the module that the offered ones mention. They are listed too, because a
	// program that uses an offered package uses them.
	used map[*types.TypeName]bool
	next []*types.TypeName // of used, not listed yet
}

// exports returns the lines of packages, and of the types of other packages that these mention, sorted.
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

// aliases lists the aliases that a package has for listed types.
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

// valuesOf lists what a program needs to make values of a type that is used from elsewhere: its constants, and the
// types that implement it when it is an interface that only its own package can implement.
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

// typeName lists what a program can use of a type: its kind, its exported fields and methods.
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

// methodNames stands on the line of an interface, because one more method breaks the types that a program wrote for it.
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

// isClosed reports whether only the package of an interface can implement it.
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

// signature leaves out the names of parameters, because they may change.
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

// text writes a type, and notes the types of the module in it.
func (l *listing) text(t types.Type) string {
	l.mention(t)
	return types.TypeString(t, func(p *types.Package) string { return short(p.Path()) })
}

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

func (l *listing) use(t *types.TypeName) {
	if p := t.Pkg(); p != nil && t.Exported() && strings.HasPrefix(p.Path(), module) && !l.whole[p] && !l.used[t] {
		l.used[t] = true
		l.next = append(l.next, t)
	}
}

// short is the path of a package below the module, or the whole path of another one.
func short(path string) string { return strings.TrimPrefix(path, module) }
