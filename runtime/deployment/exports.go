package deployment

import (
	"fmt"

	"github.com/roboconf/workbench/model/external"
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

// inEnvironment returns a template with the changes of an environment. They are read from the folder of the template, not
// from the record of a deployment, so that the way back restores them.
func inEnvironment(t *template.Template, dir, name string) (*template.Template, error) {
	if name == "" {
		return t, nil
	}
	changes, err := environment.ReadChanges(dir, name)
	if err != nil {
		return nil, err
	}
	with := *t
	if with.App, with.Notes, err = external.Apply(t.App, changes.Exports, changes.Bindings); err != nil {
		return nil, fmt.Errorf("the environment %s %w", name, err)
	}
	return &with, nil
}
