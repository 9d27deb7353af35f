package deployment

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/model"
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
	if with.App, with.Notes, err = WithChanges(t.App, changes); err != nil {
		return nil, fmt.Errorf("the environment %s %w", name, err)
	}
	return &with, nil
}

// WithChanges returns an application as it runs in an environment, and notes for plans.
func WithChanges(app *model.Application, c environment.Changes) (with *model.Application, notes []string, err error) {
	with, unknown := app.WithValues(c.Exports)
	if len(unknown) > 0 {
		return nil, nil, fmt.Errorf("sets %s, which no instance exports; roboconf check suggests names", strings.Join(unknown, ", "))
	}
	if with, notes, err = external.Bind(with, c.Bindings); err != nil {
		return nil, nil, fmt.Errorf("cannot %w", err)
	}
	return with, notes, nil
}
