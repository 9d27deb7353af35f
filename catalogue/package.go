package catalogue

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/textfile"
)

// testsDir is the folder of a package with the files for roboconf packages test.
const testsDir = "tests/"

// Package is a package that was read and found safe to copy into an application.
type Package struct {
	packages.Manifest
	// Source and Commit are the values that the lock file records for the package.
	Source, Commit string
	// Sum is the checksum of all files, and installedSum that of InstalledFiles.
	Sum, installedSum string
	// Files holds the regular files of the package. Hidden files are left out.
	Files fstest.MapFS
}

// Locked returns the line of the package in the lock file.
func (p *Package) Locked() packages.Locked {
	return packages.Locked{Name: p.Name, Version: p.Version, Source: p.Source, Commit: p.Commit, Sum: p.installedSum}
}

// HasContentOf reports whether the package has the checksum in a line of the lock file. Earlier versions installed the
// tests too, so that checksum is accepted as well.
func (p *Package) HasContentOf(l packages.Locked) bool {
	return l.Sum == p.installedSum || l.Sum == p.Sum
}

// InstalledFiles returns the files that are copied into an application, which are all but the tests.
func (p *Package) InstalledFiles() fstest.MapFS {
	files := maps.Clone(p.Files)
	maps.DeleteFunc(files, func(name string, _ *fstest.MapFile) bool { return strings.HasPrefix(name, testsDir) })
	return files
}

// Text returns the text of a file of the package, or "" if the file does not exist.
func (p *Package) Text(name string) string {
	text, _, _ := textfile.Read(p.Files, name) // a missing file has no text
	return text
}

// Read reads the package at the root of fsys. It executes nothing from the package, and rejects any content that could
// access the user's host.
func Read(fsys fs.FS) (*Package, error) {
	if _, err := fs.Lstat(fsys, packages.ManifestFile); errors.Is(err, fs.ErrNotExist) {
		return nil, i18n.Errorf("it has no file %s, so it is not a package", packages.ManifestFile)
	}

	files, err := readFiles(fsys)
	if err != nil {
		return nil, err
	}

	p := &Package{Files: files}
	manifest, problems := packages.ReadManifest(packages.ManifestFile, p.Text(packages.ManifestFile))
	if err := properties.Err(problems); err != nil {
		return nil, err
	}

	p.Manifest = manifest

	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := p.checkFile(name); err != nil {
			return nil, err
		}
	}

	p.Sum, err = packages.Sum(files, ".")
	if err != nil {
		return nil, err
	}

	p.installedSum, err = packages.Sum(p.InstalledFiles(), ".")
	return p, err
}

// readFiles copies the files of a package into memory. It rejects symbolic links, invalid names, hidden files in
// recipes and oversized packages, and skips other hidden files.
func readFiles(fsys fs.FS) (fstest.MapFS, error) {
	files := fstest.MapFS{}
	left := int64(recipe.MaxBytes)
	err := fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}

		switch hidden := textfile.IsHidden(d.Name()); {
		case hidden && strings.Count(name, "/") >= 2 &&
			strings.HasPrefix(name, "graph/") && !textfile.IsStray(d.Name()):
			return i18n.Errorf("%s is hidden, and packages have no hidden files: let a script create it", name)
		case hidden && d.IsDir():
			return fs.SkipDir
		case hidden, d.IsDir():
			return nil
		case d.Type()&fs.ModeSymlink != 0:
			return linkError(name)
		case !d.Type().IsRegular():
			return i18n.Errorf("%s is not a regular file", name)
		case !recipe.ValidName(name):
			return nameError(name)
		}

		info, err := d.Info()
		if err != nil {
			return err
		}

		left -= info.Size()
		if left < 0 || len(files) == recipe.MaxFiles {
			return errTooLarge
		}

		f := &fstest.MapFile{Mode: 0o644}
		f.Data, err = fs.ReadFile(fsys, name)
		if info.Mode()&0o111 != 0 || strings.HasPrefix(string(f.Data[:min(2, len(f.Data))]), "#!") {
			f.Mode = 0o755 // embedded files have no modes
		}

		files[name] = f
		return err
	})

	return files, err
}

var errTooLarge = i18n.Errorf("it has more than %d files or %d MiB", recipe.MaxFiles, recipe.MaxBytes>>20)

func linkError(name string) error {
	return i18n.Errorf("%s is a symbolic link, which could lead out of the package", name)
}

func nameError(name string) error {
	return i18n.Errorf("the path %q leaves the package, or cannot be a name on every system", name)
}

// hostReference matches a placeholder that is resolved on the user's host, such as ${env:NAME}. It does not match shell
// expansions such as ${file:-x}.
var hostReference = regexp.MustCompile(`\$\{(?:exec|file|env|secret|random):[^-=+?][^}\n]*\}?`)

// checkFile returns an error if a file has content that is forbidden in packages. Scripts are not checked, because they
// only run on machines.
func (p *Package) checkFile(name string) error {
	ext := strings.ToLower(path.Ext(name))
	if !slices.Contains([]string{".graph", ".instances", ".properties", ".commands", ".drl", ".measures"}, ext) {
		return nil
	}

	text := p.Text(name)
	if found := hostReference.FindString(text); found != "" {
		return i18n.Errorf("%s has %s, and packages must not use anything of your host", name, found)
	}

	if strings.EqualFold(path.Base(name), "target.properties") {
		return i18n.Errorf("%s is a target, and packages must not choose where machines run", name)
	}

	settings := path.Base(name) == load.RecipeFile || strings.HasPrefix(name, "installers/")
	if settings && !strings.HasPrefix(name, testsDir) {
		if e, ok := properties.Parse(text).Find(load.KeySource); ok {
			return i18n.Errorf("%s has source = %s, a path that leaves the package", name, e.Value)
		}
	}

	switch name {
	case packages.GraphFile:
		return p.checkGraph()
	case packages.ExampleFile:
		return p.checkExample()
	}

	return nil
}

func (p *Package) loadGraph() *load.Result {
	fsys, _ := fs.Sub(p.Files, path.Dir(packages.GraphFile)) // the name is valid
	return load.Graph(fsys, path.Base(packages.GraphFile), load.Options{})
}

// checkGraph returns an error if the graph imports a file from outside the package, or declares a machine type.
func (p *Package) checkGraph() error {
	r := p.loadGraph()
	for _, i := range r.Imports() {
		if !fs.ValidPath(path.Clean(i.Location)) {
			return i18n.Errorf("graph/%s imports %s, a path that leaves the package", i.Place.File, i.Location)
		}
	}

	for c, installer := range r.App.Graph.Installers() {
		if strings.EqualFold(installer, model.MachineInstaller) {
			return i18n.Errorf("its component %s is a machine, and packages must not choose where machines run", c.Name)
		}
	}

	return nil
}

// Provides returns the facets that the bindings of the package have. The most general facet comes first.
func (p *Package) Provides() (facets []string) {
	example := p.Example()
	if example.Binding == "" {
		return nil
	}

	own := p.loadGraph().App.Graph
	components := own.Components()

	all := own.Facets()
	if base := Find("base"); base != nil {
		all = slices.Concat(all, base.loadGraph().App.Graph.Facets())
	}

	g := model.NewGraph(components, all)
	for _, f := range ServiceFacets(g, g.Component(example.Instance(example.Binding).Component)) {
		facets = append(facets, f.Name)
	}

	return facets
}

// ServiceFacets returns the facets of a component that export variables. The most general facet comes first.
func ServiceFacets(g *model.Graph, c *model.Component) []*model.Facet {
	if c == nil {
		return nil
	}

	list := slices.DeleteFunc(g.FacetsOf(c), func(f *model.Facet) bool { return len(f.Exports) == 0 })
	slices.SortStableFunc(list, func(a, b *model.Facet) int { return len(g.SuperFacets(a)) - len(g.SuperFacets(b)) })
	return list
}
