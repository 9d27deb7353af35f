package deployment

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/external"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// ReadTemplate reads the application in a folder, with the changes of an environment applied. An empty name stands for
// this host.
func ReadTemplate(dir, environmentName string) (*template.Template, error) {
	t, err := template.Read(dir)
	if err != nil {
		return nil, err
	}
	return applyEnvironment(t, dir, environmentName)
}

// applyEnvironment returns a template with the changes of an environment applied. They are read from the folder of the
// template instead of the record of a deployment, so that a rollback restores them.
func applyEnvironment(t *template.Template, dir, environmentName string) (*template.Template, error) {
	changes, err := environment.ReadChanges(dir, environmentName)
	if err == nil && changes.Rollout.Name != "" {
		err = checkSevereFindings(t, dir, changes.Rollout.Name)
	}

	if err != nil {
		return nil, err
	}

	for v := range changes.Variables {
		if c := t.App.Graph.Component(v.Component); v.Component != "" && (c == nil || t.App.Graph.IsMachine(c)) {
			return nil, i18n.Errorf("%s: %s names no component with a recipe",
				config.VariablesFile(environmentName), v.Key())
		}
	}

	t = t.ForEnvironment(environmentName).WithVariables(changes.Variables)

	if environmentName == "" {
		return t, nil
	}

	with := *t
	with.App, with.Notes, err = external.Apply(changes.WithRollout(t.App), changes.Exports, changes.Bindings)
	if err != nil {
		return nil, i18n.Errorf("the environment %s %w", environmentName, err)
	}

	return &with, nil
}

// checkSevereFindings returns the severe findings of one file as an error, or nil if it has none. dir is the folder
// that the template was read from.
func checkSevereFindings(t *template.Template, dir, file string) error {
	findings := slices.Clone(t.Findings)
	// The copy of a project that is built contains only the model.
	if _, err := os.Stat(filepath.Join(t.Dir, file)); err != nil {
		_, findings = check.Dir(os.DirFS(dir), load.Options{})
	}
	return properties.Err(slices.DeleteFunc(findings, func(p diag.Problem) bool { return p.Place.File != file }))
}
