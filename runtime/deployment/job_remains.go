package deployment

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// isJobRemains reports whether an instance is a job that has finished, and whose undeployment runs no code. Such an
// instance has no data, because whatever the job wrote is in a database, a volume or the data folder, which all remain.
func isJobRemains(app api.App, path string) bool {
	st, _ := app.Status(path)
	instance := model.Find(app.Instances, path)
	if instance == nil || !st.Job || len(instance.Children) > 0 {
		return false
	}

	ended := st.State == lifecycle.DeployedStarted || st.State == lifecycle.DeployedStopped ||
		manager.IsBroken(st.State, st.Failure)
	return ended && !mayHaveUndeployRecipe(app, instance.Component)
}

// mayHaveUndeployRecipe reports whether undeploying an instance of a component can run code of the user.
func mayHaveUndeployRecipe(app api.App, component string) bool {
	if !strings.EqualFold(app.Graph.Installer(app.Graph.Component(component)), "script") {
		return true
	}

	var files []string
	for _, r := range app.Recipes {
		if r.Component != component {
			continue
		}
		for _, file := range r.Files {
			files = append(files, file.Name)
		}
	}

	return recipe.Choose(files, lifecycle.Undeploy.String()).File != ""
}

// markFailedJobsHarmless clears Destroy in the steps that remove a failed job, so that they need no confirmation.
// Removing a successful job still needs it, because that can stop the instances that import from the job.
func (c *Plan) markFailedJobsHarmless() {
	c.Diff.Steps = slices.Clone(c.Diff.Steps)
	for n, step := range c.Diff.Steps {
		if step.Kind != plan.Undeploy && step.Kind != plan.Remove {
			continue
		}

		st, _ := c.Before.Status(step.Path)
		if st.State != lifecycle.DeployedStarted && isJobRemains(c.Before, step.Path) {
			c.Diff.Steps[n].Destroy = false
		}
	}
}
