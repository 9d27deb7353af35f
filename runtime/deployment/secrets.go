package deployment

import (
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/deployment/secrets"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// storedSecrets returns the places of the stored secrets that the deployment needs. Simulated recipes need none.
func (f *Record) storedSecrets(app *model.Application) []model.SecretUse {
	if f.Recipes != Run {
		return nil
	}
	return secrets.Stored(app)
}

// secretUsesAnywhere returns the uses of secrets in the values of the application in a folder, on this host and in all
// its environments, each once. They share one permission.
func secretUsesAnywhere(t *template.Template, dir string) (uses []trust.Use) {
	for _, name := range append([]string{""}, environment.List(dir)...) {
		there, err := inEnvironment(t, dir, name)
		if err != nil { // its plan reports that
			continue
		}
		for _, u := range secrets.Uses(secrets.Stored(there.App)) {
			if !slices.Contains(uses, u) {
				uses = append(uses, u)
			}
		}
	}
	return uses
}

// Generated returns the generated secrets of the deployment. They are outside of its folder, under a name with what
// identifies volumes, because kept data need their passwords.
func (f Record) Generated() *secrets.Generated {
	dir := filepath.Join(filepath.Dir(f.OnHost().Root), "generated")
	return secrets.NewGenerated(dir, func(app string) string { return readableName(app, f.Domain, app) })
}

func (s *Running) secrets() secrets.Resolver {
	return secrets.NewResolver(s.Source, s.opt.Trust, s.opt.Secret)
}
