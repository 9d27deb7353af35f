package load

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// Import is an import line of a graph or instances file.
type Import struct {
	Location string
	// Place is the place of the location; Target is the file that it names, which may not exist.
	Place  source.Place
	Target string
	// Root is the folder that locations of the language start from (DSL-71).
	Root string
}

// Imports returns the imports of all files that were reached, file by file. Imports without a location are left out.
func (r *Result) Imports() (list []Import) {
	for _, name := range r.Reached {
		u := r.units[name]
		if u == nil {
			continue
		}

		root := path.Join(r.Base, graphDir)
		if strings.HasPrefix(name, path.Join(r.Base, instancesDir)+"/") {
			root = path.Join(r.Base, instancesDir)
		} else if p := r.PackageOf(name); p != nil {
			root = path.Join(p.Dir, graphDir)
		}

		for _, i := range u.imports {
			if i.location != "" {
				list = append(list, Import{i.location, i.place, path.Join(root, i.location), root})
			}
		}
	}

	return list
}

// suggestFile adds the files with similar locations (DIA-45). The importing file itself is not suggested.
func (l *loader) suggestFile(p *diag.Problem, lang language, location string, guesses *Guesses) {
	if p.Place.IsZero() || !guesses.Left() {
		return
	}

	root := l.folder.path(lang.dir) + "/"
	names := guesses.Among(l.importableFiles(lang, root)).Names(location)
	names = slices.DeleteFunc(names, func(name string) bool { return root+name == p.Place.File })
	if len(names) > 0 {
		addSuggestion(p, location, names, nil, p.Place)
	}
}

// importableFiles returns the files of a language as import locations, prepared for comparison with misspelt locations.
func (l *loader) importableFiles(lang language, root string) *near.Known {
	if known := l.locations[lang.dir]; known != nil {
		return known
	}

	var known []string
	for _, name := range l.All {
		if rest, below := strings.CutPrefix(name, root); below && hasExt(name, lang.ext) {
			known = append(known, rest)
		}
	}

	if l.locations == nil {
		l.locations = make(map[string]*near.Known, 2)
	}

	l.locations[lang.dir] = near.Among(known, nil)
	return l.locations[lang.dir]
}
