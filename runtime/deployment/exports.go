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

// ReadTemplate reads the application of a folder as it runs in an environment; "" is this host.
func ReadTemplate(dir, name string) (*template.Template, error) {
	t, err := template.Read(dir)
	if err != nil {
		return nil, err
	}
	return inEnvironment(t, dir, name)
}

// inEnvironment returns a template with the changes of an environment. They are read from the folder of the template,
// not from the record of a deployment, so that the way back restores them.
func inEnvironment(t *template.Template, dir, name string) (*template.Template, error) {
	changes, err := environment.ReadChanges(dir, name)
	if err == nil && changes.Rollout.Name != "" {
		err = severeIn(t, dir, changes.Rollout.Name)
	}

	if err != nil {
		return nil, err
	}

	for v := range changes.Variables {
		if c := t.App.Graph.Component(v.Component); v.Component != "" && (c == nil || t.App.Graph.IsMachine(c)) {
			return nil, i18n.Errorf("%s: %s names no component with a recipe", config.VariablesFile(name), v.Key())
		}
	}

	t = t.WithVariables(changes.Variables)

	if name == "" {
		return t, nil
	}

	with := *t
	with.App, with.Notes, err = external.Apply(changes.WithRollout(t.App), changes.Exports, changes.Bindings)
	if err != nil {
		return nil, i18n.Errorf("the environment %s %w", name, err)
	}

	return &with, nil
}

// severeIn returns the severe findings of a file in the folder that a template was read from; nil if it has none.
func severeIn(t *template.Template, dir, file string) error {
	findings := slices.Clone(t.Findings)
	if _, err := os.Stat(filepath.Join(t.Dir, file)); err != nil { // the copy of a build project has only the model
		_, findings = check.Dir(os.DirFS(dir), load.Options{})
	}
	return properties.Err(slices.DeleteFunc(findings, func(p diag.Problem) bool { return p.Place.File != file }))
}
