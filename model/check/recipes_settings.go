package check

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// checkRecipeSettings reads the recipe.properties in dir, and returns the findings about its bytes, its policy, its
// service and image keys, and its variables. If a super component has the same recipe, only the variables are checked.
// It returns nil if the file is missing or cannot be read.
func (r *recipeChecker) checkRecipeSettings(c *model.Component, dir string) (found []diag.Problem) {
	if !slices.Contains(r.files[dir], load.RecipeFile) {
		return nil
	}

	f := r.open(dir, load.RecipeFile)
	if f.err != nil {
		return nil // the file was just deleted: the next load reports it
	}

	if r.isReportedOnSuper(c, dir) {
		return r.checkServiceVariables(c, dir, f)
	}

	_, found = load.CheckPolicy(f.name, f.parsedProperties())
	for i := range found {
		found[i].On = c.Name
	}

	return slices.Concat(found, r.checkRecipeFileBytes(f), r.checkServiceKeys(c, dir, f), r.checkImageKeys(c, dir, f),
		r.checkServiceVariables(c, dir, f))
}
