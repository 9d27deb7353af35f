// Package catalogue fetches packages from the program, a folder or a git tag.
package catalogue

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/packages"
)

//go:embed packages
var embedded embed.FS

// defaultProviders are the built-in packages that are chosen for a facet when several packages provide it.
var defaultProviders = []string{"postgresql", "redis", "haproxy"}

// Builtin returns the packages that are embedded in the roboconf binary, sorted by name. Callers must not change them.
var Builtin = sync.OnceValue(func() (list []*Package) {
	entries, _ := embedded.ReadDir("packages") // the folder is embedded, so reading it cannot fail
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}

		fsys, _ := fs.Sub(embedded, "packages/"+e.Name()) // the name is valid
		p, err := Read(fsys)
		if err != nil {
			panic(fmt.Sprintf("the built-in package %s: %v", e.Name(), err)) // a test reads them all
		}

		p.Source = packages.Builtin
		list = append(list, p)
	}

	return list
})

// Find returns the built-in package with the given name, or nil if there is none.
func Find(name string) *Package {
	if at := slices.IndexFunc(Builtin(), func(p *Package) bool { return p.Name == name }); at >= 0 {
		return Builtin()[at]
	}
	return nil
}

// Providers returns the built-in packages whose bindings have the given facet. The default provider comes first.
func Providers(facet string) (list []*Package) {
	for _, p := range Builtin() {
		switch {
		case !slices.Contains(p.Provides(), facet):
		case slices.Contains(defaultProviders, p.Name):
			list = slices.Insert(list, 0, p)
		default:
			list = append(list, p)
		}
	}

	return list
}

// Fetch reads the package that ref names from its source. A relative path in ref is resolved against dir.
func Fetch(ctx context.Context, ref Ref, dir string) (p *Package, err error) {
	switch ref.Kind {
	case FromProgram:
		return fetchBuiltin(ref)
	case FromFolder:
		p, err = fetchFolder(ref, dir)
	case FromGit:
		p, err = fetchGit(ctx, ref, dir)
	}

	if err != nil {
		return nil, i18n.Errorf("the package at %s: %w", ref, err)
	}

	p.Source = ref.String()
	return p, nil
}

// fetchBuiltin returns the built-in package that ref names, provided that it satisfies the requested version. The error
// for an unknown name suggests similar names.
func fetchBuiltin(ref Ref) (*Package, error) {
	p := Find(ref.Location)
	if p == nil {
		var names []string
		for _, p := range Builtin() {
			names = append(names, p.Name)
		}

		alike := near.Names(ref.Location, names)
		if len(alike) == 0 && !slices.Contains(packages.ServiceFacets, ref.Location) {
			alike = near.Names(ref.Location, packages.ServiceFacets)
		}

		if len(alike) > 0 {
			return nil, i18n.Errorf("the program has no package %s; did you mean %s?", ref.Location,
				i18n.Join(" or ", i18n.RawAll(alike)...))
		}

		return nil, i18n.Errorf("the program has no package %s; it has %s. For a folder, write ./%[1]s",
			ref.Location, strings.Join(names, ", "))
	}

	if v, err := packages.ParseVersion(ref.Tag); ref.Tag != "" && (err != nil || !p.Version.Satisfies(v)) {
		return nil, i18n.Errorf("the program has %s %s, not %s", p.Name, p.Version, ref.Tag)
	}

	return p, nil
}

func fetchFolder(ref Ref, dir string) (*Package, error) {
	folder := filepath.FromSlash(ref.Location)
	if !filepath.IsAbs(folder) {
		folder = filepath.Join(dir, folder)
	}

	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return nil, i18n.Errorf("there is no folder %s", folder)
	}

	return Read(os.DirFS(folder))
}
