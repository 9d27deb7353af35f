package refactor

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// resourceDir returns the recipe folder of a component: its own folder, or else the folder of the nearest extended
// component (MOD-55). If there is none, it returns the path for a new folder.
func resourceDir(r *load.Result, t *model.Component) (dir string, exists bool) {
	for _, super := range r.App.Graph.Supers(t) {
		if _, ok := r.Resources[super.Name]; ok {
			return projectPath(r, "graph", super.Name), true
		}
	}
	return projectPath(r, "graph", t.Name), false
}

// missingRecipeFiles returns the missing files of the recipe of a component, with the variables that they will get.
func (cache *fixCache) missingRecipeFiles(r *load.Result, t *model.Component) (files []source.File) {
	dir, there := resourceDir(r, t)
	inside := r.Resources[path.Base(dir)]

	s := recipeSketch(r.App.Graph, t)
	if r.Installers[strings.ToLower(s.Installer)] == "" {
		s.Installer = intendedInstaller(r.App.Graph, t)
	}

	for _, f := range recipe.Skeleton(s) {
		if there && hasEquivalentFile(inside, f.Name) {
			continue
		}

		f.Name = path.Join(dir, f.Name)
		if !cache.exists(r, f.Name) {
			files = append(files, f)
		}
	}

	return files
}

// intendedInstaller returns the installer of a component in lower case, or the built-in installer of which it is a
// misspelling.
func intendedInstaller(g *model.Graph, t *model.Component) string {
	name := strings.ToLower(g.Installer(t))
	if alike := near.Names(name, builtinInstallers); len(alike) > 0 && !slices.Contains(builtinInstallers, name) {
		return cmp.Or(check.UsualInstaller(name), alike[0])
	}
	return cmp.Or(check.UsualInstaller(name), name)
}

// hasEquivalentFile reports whether the existing files of a recipe include a file with the same purpose.
func hasEquivalentFile(existing []string, file string) bool {
	name := path.Base(file)
	switch {
	case name == load.RecipeFile:
		return slices.Contains(existing, name) || slices.ContainsFunc(existing, recipe.IsScript)
	case path.Ext(name) == ".pp":
		return len(recipe.Modules(existing)) > 0 &&
			slices.ContainsFunc(existing, func(f string) bool { return path.Ext(f) == ".pp" })
	case name == targetFile:
		return slices.ContainsFunc(existing, isTargetDefinition)
	case name == recipe.Instructions:
		return slices.Contains(existing, name)
	}

	return true // a note is not needed beside other files
}

const targetFile = "target.properties"

func isTargetDefinition(file string) bool {
	return !strings.Contains(file, "/") && strings.EqualFold(path.Ext(file), ".properties")
}

// recipeSketch returns the data to generate a recipe for a component.
func recipeSketch(g *model.Graph, t *model.Component) recipe.Sketch {
	s := recipe.Sketch{Component: t.Name, Installer: g.Installer(t)}
	for _, v := range g.Exports(t) {
		_, local := model.SplitName(v.Name)
		s.Exports = append(s.Exports, local)
	}

	for _, i := range g.Imports(t) {
		if !slices.Contains(s.Imports, i.Prefix) {
			s.Imports = append(s.Imports, i.Prefix)
		}
	}

	slices.Sort(s.Exports)
	s.Exports = slices.Compact(s.Exports)
	return s
}

// exportedLocalNames returns the local names that a type exports under its own name.
func exportedLocalNames(g *model.Graph, prefix string) (list []string) {
	for _, v := range exportsOf(g, prefix) {
		_, local := model.SplitName(v.Name)
		list = append(list, local)
	}
	return list
}

// exportsOf returns the variables that a type exports under its own name.
func exportsOf(g *model.Graph, prefix string) (list []model.Variable) {
	var exports []model.Variable
	if t := g.Component(prefix); t != nil {
		exports = g.Exports(t)
	} else if f := g.Facet(prefix); f != nil {
		exports = g.FacetExports(f)
	}

	for _, v := range exports {
		if p, _ := model.SplitName(v.Name); p == prefix {
			list = append(list, v)
		}
	}

	return list
}
