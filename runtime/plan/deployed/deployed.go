// Package deployed connects the snapshots of package api to the planner, because neither imports the other.
package deployed

import (
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/plan"
)

// Have converts the snapshot of a deployed application to the input of the planner.
func Have(app api.App) plan.Have {
	return plan.Have{
		Descriptor: model.Descriptor{
			Name:          app.Name,
			Description:   app.Description,
			ExportsPrefix: app.ExportsPrefix,
			Exports:       app.Exports,
		},
		Template:  app.Template,
		Graph:     app.Graph,
		Instances: app.Instances,
		Statuses:  app.Statuses,
		Recipes:   app.Recipes,
		Scripts:   app.Automation.Scripts,
	}
}

// IsBehind reports whether the instances and types of the deployment differ from the model in text, which need not be
// saved. It ignores the files of recipes.
func IsBehind(app api.App, text *model.Application) bool {
	if app.Graph == nil {
		return false
	}
	text = plan.RevisionsOf(app.Instances).Apply(withImagesOf(app.Instances, text))
	return plan.Differs(plan.Want{App: text, Recipes: app.Recipes, Template: app.Template}, Have(app))
}
