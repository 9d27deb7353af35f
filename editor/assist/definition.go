package assist

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/source"
)

// Definition returns the declarations of the name at a place; there may be several.
//
// At the declaration itself it returns related places: for a component its recipes, for the section of a probe the
// rules that wait for its event.
func Definition(snap langquery.Snapshot, file string, at int) []Spot {
	use, ok := nameAt(snap, file, at)
	if !ok {
		return parameterDefinition(snap, file, at)
	}

	var declared, others []Spot
	for _, u := range names.Uses(snap, use.Name) {
		spot := Spot{Dir: u.Dir, Place: u.Place}
		if u.Role == names.Declaration {
			declared = append(declared, spot)
		} else if u.Role == names.Reference {
			others = append(others, spot)
		}
	}

	switch {
	case use.Role == names.Declaration && (use.Name.Kind == names.Event || use.Name.Kind == names.Quantity):
		return others
	case use.Role == names.Declaration && use.Name.Kind == names.Component:
		return append(declared, recipeFiles(snap, use.Name.Text)...)
	case use.Name.Kind == names.Variable:
		return effectiveFirst(snap, use, declared)
	}

	return declared
}

// nameAt returns the name at a place. If the place has no name of its own, it returns a related name: the type for a
// wildcard, and the prefix for a variable about imported instances.
func nameAt(snap langquery.Snapshot, file string, at int) (names.Use, bool) {
	if use, ok := names.At(snap, file, at); ok {
		return use, true
	}

	text, ok := snap.Text(file)
	if !ok || at < 0 || at > len(text) {
		return names.Use{}, false
	}

	f := snap.Result.Files[file]
	if in := f != nil && f.Tree != nil; in {
		star := at
		if star > 0 && text[star-1] == '*' {
			star--
		}

		if before, ok := strings.CutSuffix(text[:star], "."); ok && strings.HasPrefix(text[star:], "*") {
			return names.At(snap, file, len(before))
		}

		return names.Use{}, false
	}

	word := render.Word(text, at, func(c byte) bool {
		return c == '_' || ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
	})
	use, ok := names.At(snap, file, word.Start)

	return use, ok && use.Role == names.Recipe && word.Len() > use.Place.Span.Len()
}

// effectiveFirst puts the declaration with the effective value first. This is the declaration in the type that the
// prefix names, if that type sets a value (MOD-72).
func effectiveFirst(snap langquery.Snapshot, use names.Use, declared []Spot) []Spot {
	prefix, ok := names.At(snap, use.Place.File, use.Place.Span.Start-1)
	if !ok || prefix.Place.Span.End+1 != use.Place.Span.Start {
		return declared
	}

	c := snap.Result.App.Graph.Component(prefix.Name.Text)
	if c == nil {
		return declared
	}

	for _, v := range c.Exports {
		at, own := names.At(snap, c.File, c.Base+v.Span.End)
		if own && at.Name == use.Name && at.Place != use.Place && v.Name == use.Name.Text {
			spot := Spot{Place: at.Place}
			return append([]Spot{spot}, slices.DeleteFunc(declared, func(s Spot) bool { return s == spot })...)
		}
	}

	return declared
}

// maxRecipes limits the number of recipe files in an answer.
const maxRecipes = 20

// recipeFiles returns the scripts, templates, manifests or target definitions of a component.
func recipeFiles(snap langquery.Snapshot, component string) (list []Spot) {
	c := snap.Result.App.Graph.Component(component)
	if c == nil {
		return nil
	}

	for _, super := range snap.Result.App.Graph.Supers(c) {
		files, there := snap.Result.Resources[super.Name]
		if !there {
			continue
		}

		for _, file := range slices.Sorted(slices.Values(files)) {
			if isRecipe(file) && len(list) < maxRecipes {
				list = append(list, Spot{Place: source.Place{File: snap.Result.RecipePath(super.Name, file)}})
			}
		}

		return list
	}

	return nil
}

func isRecipe(file string) bool {
	dir, _, inside := strings.Cut(file, "/")
	switch path.Ext(file) {
	case ".properties":
		return !inside
	case ".pp", ".template":
		return true
	}

	return inside && dir == "scripts"
}

// parameterDefinition returns the place that sets the parameter that a probe uses at an offset (PRB-15).
func parameterDefinition(snap langquery.Snapshot, file string, at int) []Spot {
	const ext = ".measures"
	text, ok := snap.Text(file)
	if !ok || !strings.HasSuffix(file, ext) {
		return nil
	}

	beside := file + ".properties"
	values, ok := snap.Text(beside)
	if !ok {
		return nil
	}

	p, _ := load.ParseProperties(values) // entries before an error are still valid
	for _, m := range probe.Parse(file, text, nil).Mentions {
		if e, known := p.Find(m.Text); known && m.Span.Contains(at) {
			return []Spot{{Place: source.Place{File: beside, Span: e.KeySpan}}}
		}
	}

	return nil
}

// References returns all places where the name at a place occurs, recipes included, sorted by file and place.
func References(snap langquery.Snapshot, file string, at int, declarations bool) []Spot {
	use, ok := nameAt(snap, file, at)
	if !ok {
		use, ok = commandAtFileStart(file, at)
	}

	if !ok {
		return nil
	}

	var list []Spot
	for _, u := range names.Uses(snap, use.Name) {
		if declarations || u.Role != names.Declaration {
			list = append(list, Spot{Dir: u.Dir, Place: u.Place})
		}
	}

	slices.SortFunc(list, func(a, b Spot) int {
		return cmp.Or(strings.Compare(a.Dir, b.Dir), strings.Compare(a.File, b.File), a.Span.Start-b.Span.Start)
	})

	return list
}

// commandAtFileStart returns the command that a command file defines, if the offset is the start of the file, where
// there is no other name.
func commandAtFileStart(file string, at int) (names.Use, bool) {
	called, ok := strings.CutSuffix(path.Base(file), ".commands")
	if !ok || at != 0 {
		return names.Use{}, false
	}
	return names.Use{Name: names.Name{Kind: names.Command, Text: called}, Place: source.Place{File: file}}, true
}

// Highlights returns the occurrences of the name in the same file, including the occurrence at the place.
func Highlights(snap langquery.Snapshot, file string, at int) []names.Use {
	use, ok := names.At(snap, file, at)
	if !ok {
		return nil
	}

	list := slices.DeleteFunc(names.Uses(snap, use.Name), func(u names.Use) bool {
		return u.Dir != "" || u.Place.File != file || u.Place.Span.Len() == 0
	})
	slices.SortFunc(list, func(a, b names.Use) int { return a.Place.Span.Start - b.Place.Span.Start })

	return list
}

// findType returns the component or the facet with a name. Both are nil if there is none.
func findType(snap langquery.Snapshot, name string) (*model.Component, *model.Facet) {
	return snap.Result.App.Graph.Component(name), snap.Result.App.Graph.Facet(name)
}
