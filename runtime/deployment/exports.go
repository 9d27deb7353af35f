package deployment

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// ReadTemplate reads the application of a folder as it runs in an environment; "" is this host.
func ReadTemplate(dir, name string) (*template.Template, error) {
	t, err := template.Read(dir)
	if err != nil {
		return nil, err
	}
	return withExports(t, dir, name)
}

// withExports returns a template with the values that an environment gives to its variables. They are read from the folder of the template, not from
// the record of a deployment, so that the way back restores them.
func withExports(t *template.Template, dir, name string) (*template.Template, error) {
	if name == "" {
		return t, nil
	}
	values, err := environment.Exports(dir, name)
	if err != nil {
		return nil, err
	}
	with := *t
	var unknown []string
	if with.App, unknown = t.App.WithValues(values); len(unknown) > 0 {
		return nil, fmt.Errorf("the environment %s sets %s, which no instance exports; roboconf check suggests names", name, strings.Join(unknown, ", "))
	}
	return &with, nil
}
