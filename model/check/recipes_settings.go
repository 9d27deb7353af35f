package check

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// settings checks recipe.properties.
func (r *recipes) settings(c *model.Component, dir string) (found []diag.Problem) {
	if !slices.Contains(r.files[dir], load.RecipeFile) {
		return nil
	}

	f := r.open(dir, load.RecipeFile)
	if f.err != nil {
		return nil // the file was just deleted: the next load reports it
	}

	if r.toldAbove(c, dir) {
		return r.serviceVariables(c, dir, f)
	}

	_, found = load.CheckPolicy(f.name, f.keys())
	for i := range found {
		found[i].On = c.Name
	}

	return slices.Concat(found, r.texts(f), r.serviceKeys(c, dir, f), r.imageKeys(c, dir, f),
		r.serviceVariables(c, dir, f))
}
