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

const modulePrefix = "github.com/roboconf/workbench/"

// publicPackages lists the packages that programs outside of the module may use, as patterns for the go command.
// docs/compatibility.md names them.
var publicPackages = []string{
	"model/...",
	"simulator", "simulator/fault", "simulator/profile", "simulator/property", "simulator/scenario", "simulator/trace",
	"editor/compose", "editor/lsp",
	"runtime/broker", "runtime/bus", "runtime/lifecycle", "runtime/message", "runtime/plugin", "runtime/target",
}

// aliasPackage is a package that is not public, but keeps aliases of types that public packages mention.
const aliasPackage = modulePrefix + "runtime/manager"

func main() {
	dir := "."
	if len(os.Args) > 1 {
		dir = os.Args[1]
	}

	packages, err := loadPackages(dir, publicPackages)
	if err != nil {
		fmt.Fprintln(os.Stderr, "goapi:", err)
		os.Exit(2)
	}

	for _, line := range listExports(packages) {
		fmt.Println(line)
	}
}

// loadPackages returns the types of the packages that match the patterns, as the go command compiles them in dir.
func loadPackages(dir string, patterns []string) ([]*types.Package, error) {
	args := []string{"list", "-export", "-deps", "-json=ImportPath,Export,DepOnly"}
	for _, pattern := range patterns {
		args = append(args, modulePrefix+pattern)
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

		if !p.DepOnly || p.ImportPath == aliasPackage {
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
	lines    []string
	isPublic map[*types.Package]bool
	// referenced contains the types from other packages of the module that the public packages mention. They are listed
	// too, because a program that uses a public package uses them.
	referenced map[*types.TypeName]bool
	// pending contains the referenced types that are not listed yet.
	pending []*types.TypeName
}

// listExports returns the sorted lines for the packages, and for the types of other packages that they mention.
func listExports(packages []*types.Package) []string {
	l := &listing{isPublic: map[*types.Package]bool{}, referenced: map[*types.TypeName]bool{}}
	for _, p := range packages {
		l.isPublic[p] = p.Path() != aliasPackage
	}

	for _, p := range packages {
		for _, name := range p.Scope().Names() {
			if l.isPublic[p] && token.IsExported(name) {
				l.addObject(p.Scope().Lookup(name))
			}
		}
	}

	for len(l.pending) > 0 {
		t := l.pending[0]
		l.pending = l.pending[1:]
		l.addObject(t)
		l.addValuesOf(t)
	}

	for _, p := range packages {
		if !l.isPublic[p] {
			l.addAliases(p)
		}
	}

	slices.Sort(l.lines)
	return l.lines
}

// addAliases lists the aliases that a package has for listed types.
func (l *listing) addAliases(p *types.Package) {
	for _, name := range p.Scope().Names() {
		o, ok := p.Scope().Lookup(name).(*types.TypeName)
		if !ok || !o.Exported() || !o.IsAlias() {
			continue
		}

		if named, ok := types.Unalias(o.Type()).(*types.Named); ok &&
			(l.referenced[named.Obj()] || l.isPublic[named.Obj().Pkg()]) {
			l.addType(o)
		}
	}
}

func (l *listing) addLine(in *types.Package, format string, args ...any) {
	l.lines = append(l.lines, shortPath(in.Path())+" "+fmt.Sprintf(format, args...))
}

func (l *listing) addObject(o types.Object) {
	switch o := o.(type) {
	case *types.Const:
		l.addLine(o.Pkg(), "const %s %s", o.Name(), l.formatType(o.Type()))
	case *types.Var:
		l.addLine(o.Pkg(), "var %s %s", o.Name(), l.formatType(o.Type()))
	case *types.Func:
		l.addLine(o.Pkg(), "func %s%s", o.Name(), l.formatSignature(o))
	case *types.TypeName:
		l.addType(o)
	}
}

// addValuesOf lists what a program needs to create values of a referenced type. These are its constants and, for an
// interface that only its own package can implement, the types that implement it.
func (l *listing) addValuesOf(t *types.TypeName) {
	scope := t.Pkg().Scope()
	for _, name := range scope.Names() {
		switch o := scope.Lookup(name).(type) {
		case *types.Const:
			if o.Exported() && types.Identical(o.Type(), t.Type()) {
				l.addObject(o)
			}
		case *types.TypeName:
			if i, ok := t.Type().Underlying().(*types.Interface); ok && o.Exported() &&
				isSealed(i) && !types.IsInterface(o.Type()) && types.Implements(o.Type(), i) {
				l.markReferenced(o)
			}
		}
	}
}

// addType lists what a program can use of a type: its kind, and its exported fields and methods.
func (l *listing) addType(o *types.TypeName) {
	p := o.Pkg()
	name := o.Name()

	if o.IsAlias() {
		l.addLine(p, "type %s = %s", name, l.formatType(types.Unalias(o.Type())))
		return
	}

	named := o.Type().(*types.Named)
	name += l.formatTypeParams(named)

	methods := types.NewMethodSet(types.NewPointer(named))
	switch u := named.Underlying().(type) {
	case *types.Struct:
		l.addLine(p, "type %s struct", name)
		for f := range u.Fields() {
			if f.Exported() {
				l.addLine(p, "field %s.%s %s", o.Name(), f.Name(), l.formatType(f.Type()))
			}
		}
	case *types.Interface:
		methods = types.NewMethodSet(named)
		l.addLine(p, "type %s interface { %s }", name, methodNames(u))
	default:
		l.addLine(p, "type %s %s", name, l.formatType(u))
	}

	for m := range methods.Methods() {
		if m.Obj().Exported() {
			l.addLine(p, "method %s.%s%s", o.Name(), m.Obj().Name(), l.formatSignature(m.Obj().(*types.Func)))
		}
	}
}

// methodNames returns the method names for the line of an interface. They are part of that line, because an additional
// method breaks the types that implement the interface in other programs.
func methodNames(i *types.Interface) string {
	if isSealed(i) {
		return "unexported"
	}

	var names []string
	for m := range i.Methods() {
		names = append(names, m.Name())
	}

	return strings.Join(names, "; ")
}

// isSealed reports whether only the package of an interface can implement it.
func isSealed(i *types.Interface) bool {
	for m := range i.Methods() {
		if !m.Exported() {
			return true
		}
	}
	return false
}

func (l *listing) formatTypeParams(t *types.Named) string {
	if t.TypeParams().Len() == 0 {
		return ""
	}

	var all []string
	for p := range t.TypeParams().TypeParams() {
		all = append(all, p.Obj().Name()+" "+l.formatType(p.Constraint()))
	}

	return "[" + strings.Join(all, ", ") + "]"
}

// formatSignature formats the signature of a function without the names of its parameters, because they may change.
func (l *listing) formatSignature(f *types.Func) string {
	unnamed := func(t *types.Tuple) *types.Tuple {
		var vars []*types.Var
		for v := range t.Variables() {
			vars = append(vars, types.NewParam(token.NoPos, nil, "", v.Type()))
		}
		return types.NewTuple(vars...)
	}

	s := f.Signature()
	return strings.TrimPrefix(l.formatType(types.NewSignatureType(nil, nil,
		nil, unnamed(s.Params()), unnamed(s.Results()), s.Variadic())), "func")
}

// formatType formats a type, and records the types of this module that it mentions.
func (l *listing) formatType(t types.Type) string {
	l.recordMentionedTypes(t)
	return types.TypeString(t, func(p *types.Package) string { return shortPath(p.Path()) })
}

// recordMentionedTypes calls markReferenced for each named type that occurs in t.
func (l *listing) recordMentionedTypes(t types.Type) {
	switch t := t.(type) {
	case *types.Alias:
		l.recordMentionedTypes(types.Unalias(t))

	case *types.Named:
		l.markReferenced(t.Obj())
		for a := range t.TypeArgs().Types() {
			l.recordMentionedTypes(a)
		}

	case interface{ Elem() types.Type }: // pointer, slice, array, channel, map
		l.recordMentionedTypes(t.Elem())
		if m, ok := t.(*types.Map); ok {
			l.recordMentionedTypes(m.Key())
		}

	case *types.Signature:
		l.recordMentionedTypes(t.Params())
		l.recordMentionedTypes(t.Results())

	case *types.Tuple:
		for v := range t.Variables() {
			l.recordMentionedTypes(v.Type())
		}

	case *types.Struct:
		for f := range t.Fields() {
			l.recordMentionedTypes(f.Type())
		}
	}
}

// markReferenced queues a type for listing, if it is an exported type of this module outside of the public packages.
func (l *listing) markReferenced(t *types.TypeName) {
	if p := t.Pkg(); p != nil && t.Exported() &&
		strings.HasPrefix(p.Path(), modulePrefix) && !l.isPublic[p] && !l.referenced[t] {
		l.referenced[t] = true
		l.pending = append(l.pending, t)
	}
}

// shortPath returns the path of a package relative to the module, or the full path of a package outside of it.
func shortPath(path string) string { return strings.TrimPrefix(path, modulePrefix) }
