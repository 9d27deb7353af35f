package deployment

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
)

// deployScriptNotes warns about deploy scripts that read a value which a restart changes, because a restart does not
// run them.
func deployScriptNotes(t *template.Template, p plan.Plan) (notes []planline.Line) {
	seen := map[plan.Variable]bool{}
	for _, step := range p.Steps {
		for _, v := range step.Changed {
			if seen[v] {
				continue
			}

			seen[v] = true

			if file := deployScriptReading(t, v); file != "" {
				notes = append(notes, planline.Warningf(
					"%s reads %s, but a restart runs only stop and start: the start recipe must apply the new value",
					file, v.Name))
			}
		}
	}

	return notes
}

// recipeOf returns the recipe of a component, which is the first recipe with files along its chain of inheritance
// (PL-10). It returns the zero value if there is none.
func recipeOf(t *template.Template, component string) template.Recipe {
	g := t.App.Graph
	for _, c := range g.Supers(g.Component(component)) {
		if at := slices.IndexFunc(t.Recipes, func(r template.Recipe) bool {
			return r.Component == c.Name &&
				len(r.Files) > 0
		}); at >= 0 {
			return t.Recipes[at]
		}
	}

	return template.Recipe{}
}

// deployScriptReading returns the file of a component's deploy script if that script reads the variable, and ""
// otherwise.
func deployScriptReading(t *template.Template, v plan.Variable) string {
	r := recipeOf(t, v.Component)
	var names []string
	for _, f := range r.Files {
		names = append(names, f.Name)
	}

	file := recipe.Choose(names, lifecycle.Deploy.String()).File
	if file == "" || file == recipe.Choose(names, lifecycle.Start.String()).File {
		return ""
	}

	file = r.Sources[slices.Index(names, file)]
	// An unreadable script gets no note.
	text, _ := os.ReadFile(filepath.Join(t.Dir, filepath.FromSlash(file)))
	_, local := model.SplitName(v.Name)
	reads := func(u recipe.Use) bool { return u.Name == recipe.Mangle(local) || u.Name == recipe.Mangle(v.Name) }
	if slices.ContainsFunc(recipe.Read(recipe.LanguageOf(file, string(text)), string(text)).Uses, reads) {
		return file
	}

	return ""
}
