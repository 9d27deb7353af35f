package load

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/source"
)

// installersDir is the folder of external installers, in an application or a package.
const installersDir = "installers"

// Package is a folder of packages/ that has a manifest.
type Package struct {
	packages.Manifest
	// Dir is the folder of the package in the project, including Result.Base.
	Dir string
}

// packageListing is the part of a listing that is about packages.
type packageListing struct {
	dirs []string // sorted
	// folders are the folders directly below graph/ of a package, by name. If several packages have the same folder,
	// the first one wins.
	folders map[string]string
	// files are the files in each of these folders, relative to the folder.
	files map[string][]string
	// installers are the external installers, by name in lower case. An installer of the application wins over an
	// installer of a package.
	installers map[string]string
}

// listPackages finds the packages and installers among all files.
func (f folder) listPackages(all []string) (p packageListing) {
	root := f.path(packages.Dir) + "/"
	own := f.path(installersDir) + "/"
	var inside []string
	for _, name := range all {
		if strings.HasPrefix(name, own) {
			p.addInstaller(name, name[len(own):])
		} else if strings.HasPrefix(name, root) {
			inside = append(inside, name)
			if dir, file := path.Split(name[len(root):]); file == packages.ManifestFile &&
				strings.Count(dir, "/") == 1 {
				p.dirs = append(p.dirs, path.Dir(name))
			}
		}
	}

	if len(p.dirs) == 0 {
		return p
	}

	slices.Sort(p.dirs)
	p.folders = map[string]string{}
	p.files = map[string][]string{}
	for _, name := range inside {
		parts := strings.SplitN(name[len(root):], "/", 4)
		switch dir := root + parts[0]; {
		case !slices.Contains(p.dirs, dir):
		case len(parts) == 3 && parts[1] == installersDir:
			if !strings.HasPrefix(p.installers[strings.ToLower(parts[2])], own) {
				p.addInstaller(name, parts[2])
			}
		case len(parts) == 4 && parts[1] == graphDir:
			folder := path.Join(dir, graphDir, parts[2])
			if first, known := p.folders[parts[2]]; !known || folder < first {
				p.folders[parts[2]] = folder
			}
			p.files[folder] = append(p.files[folder], parts[3])
		}
	}

	return p
}

func (p *packageListing) addInstaller(file, name string) {
	if strings.ContainsAny(name, "./") { // These are settings or other files beside an installer.
		return
	}

	if p.installers == nil {
		p.installers = map[string]string{}
	}

	p.installers[strings.ToLower(name)] = file
}

// PackageOf returns the package that has a file, or nil for a file of the application.
func (r *Result) PackageOf(file string) *Package {
	for i := range r.Packages {
		if dir := r.Packages[i].Dir; strings.HasPrefix(file, dir) && (len(file) == len(dir) || file[len(dir)] == '/') {
			return &r.Packages[i]
		}
	}
	return nil
}

// Editable returns an error for a file or folder of a package, and for the folder of all packages. Editors must not
// change them, because an upgrade replaces them.
func (r *Result) Editable(name string) error {
	p := r.PackageOf(name)
	if len(r.Packages) > 0 && name == path.Dir(r.Packages[0].Dir) {
		p = &r.Packages[0]
	}

	if p == nil {
		return nil
	}

	return fmt.Errorf("only roboconf packages changes the files of the package %s", p.Name)
}

// Package returns the package with a name, or nil if there is none.
func (r *Result) Package(name string) *Package {
	return r.PackageOf(path.Join(r.Base, packages.Dir, name))
}

// readPackages reads the manifests of the packages, and reports the requirements that are not met.
func (l *loader) readPackages() {
	l.Installers = l.listing.packages.installers

	for _, dir := range l.listing.packages.dirs {
		file := path.Join(dir, packages.ManifestFile)
		var m packages.Manifest
		if err := l.readText(file); err != nil {
			l.report(unreadableFileProblem(file, importLine{}, err))
		} else {
			var problems []diag.Problem
			m, problems = packages.ReadManifest(file, l.Files[file].Text)
			l.Problems = append(l.Problems, problems...)
		}

		m.Name = path.Base(dir)
		l.Packages = append(l.Packages, Package{m, dir})
	}

	for _, p := range l.Packages {
		for _, need := range p.Requires {
			if have := l.Package(need.Name); have == nil || !have.Version.Satisfies(need.Minimum) {
				l.missingPackage = l.missingPackage || have == nil

				l.report(diag.Problem{
					Code:  diag.XPackageRequired,
					Place: source.Place{File: path.Join(p.Dir, packages.ManifestFile), Span: need.Span},
					Details: []diag.Detail{
						{Kind: diag.KindName, Text: need.Name},
						{Kind: diag.KindExpected, Text: need.Minimum.String()},
					},
				})
			}
		}
	}
}

// readPackageGraphs adds the graphs of all packages to the graph of the application. A package may have no graph.
func (l *loader) readPackageGraphs(r languageFiles) languageFiles {
	r.hasMissingFile = r.hasMissingFile || l.missingPackage
	for _, p := range l.Packages {
		if l.Has(path.Join(p.Dir, packages.GraphFile)) {
			more := l.readLanguage(graphLanguage,
				path.Join(packages.Dir, p.Name, graphDir), path.Base(packages.GraphFile))
			r.units = append(r.units, more.units...)
			r.hasMissingFile = r.hasMissingFile || more.hasMissingFile
		}
	}

	return r
}
