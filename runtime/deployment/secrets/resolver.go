// Package secrets gives applications the secrets that their values refer to.
package secrets

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/managerd/template"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
)

// Stored returns the uses of ${secret:NAME} in the values of an application, without generated and sealed secrets.
func Stored(app *model.Application) []model.SecretUse {
	all := model.SecretUses(app.Graph, app.Instances)
	return slices.DeleteFunc(all, func(u model.SecretUse) bool { return u.Ref.Generated() || u.Ref.Sealed })
}

// useOf returns what the user must allow for ${secret:NAME} in a value.
func useOf(u model.SecretUse) trust.Use {
	_, local := model.SplitName(u.Variable)
	what := platform.DescribeUse(secret.Reference{Kind: secret.Kept, Name: u.Ref.Name})
	return trust.Use{What: what, Line: local + " = " + u.Ref.String(), Where: u.Path}
}

// Uses returns one permission to ask for each secret of each instance, except for granted secrets. It names the
// variable whose whole value is the secret, if there is one, instead of a URL that contains the secret.
func Uses(places []model.SecretUse, granted ...string) (uses []trust.Use) {
	type key struct{ path, name string }
	chosen := map[key]int{}
	for _, u := range places {
		if slices.Contains(granted, u.Ref.Name) {
			continue
		}

		k := key{u.Path, u.Ref.Name}
		if at, seen := chosen[k]; !seen {
			chosen[k], uses = len(uses), append(uses, useOf(u))
		} else if u.Whole {
			uses[at] = useOf(u)
		}
	}

	return uses
}

// Needed returns the names of the secrets that the machines of an application need, sorted.
func Needed(p platform.Provider, t *template.Template, inValues []model.SecretUse) []string {
	names := map[string]bool{}
	for _, u := range inValues {
		names[u.Ref.Name] = true
	}

	for _, env := range t.Lock.Variables {
		for _, r := range secret.References(string(env)) {
			names[r.Name] = true // the key of a sealed value
		}
	}

	for m := range platform.Machines(t.App) {
		for _, value := range m.Properties {
			for _, r := range secret.References(value) {
				if r.Kind == secret.Sealed && r.Stored() {
					names[r.Name] = true
				}
			}
		}

		m.Properties = template.InheritedTarget(t.App.Graph, t.Targets, m.Component).Properties()

		for _, value := range p.Properties(m, nil) {
			for _, r := range secret.References(value) {
				if r.Stored() {
					names[r.Name] = true
				}
			}
		}
	}

	return slices.Sorted(maps.Keys(names))
}

// Resolver gives the application in one folder the secrets that the user has stored.
//
// Invariant: a secret that only the model names is returned only if it is granted, or allowed for that folder. Each
// call reads the permissions again, because an operation or a command can add an instance without a plan.
type Resolver struct {
	source string
	trust  trust.Store
	lookup func(name string) (string, error)

	Granted     []string // the names that need no permission, because they were set for the application
	Environment string   // for the commands that errors suggest
}

// NewResolver returns the resolver for the folder of an application. lookup is nil if there is no store of secrets.
func NewResolver(source string, trusted trust.Store, lookup func(name string) (string, error)) Resolver {
	return Resolver{source: source, trust: trusted, lookup: lookup}
}

// Value returns the value of a secret reference that is used in the given places. The secret must be granted, or at
// least one of these uses must be allowed.
func (r Resolver) Value(places []model.SecretUse) (string, error) {
	if ref := places[0].Ref; ref.Sealed { // A sealed reference contains its value, so it needs no permission.
		value, _, err := secret.Resolve(ref.String(), r.lookup)
		return value, err
	}

	uses := make([]trust.Use, len(places))
	for n, u := range places {
		uses[n] = useOf(u)
	}

	switch missing, err := r.trust.Missing(r.source, uses); {
	case err != nil:
		return "", err
	case len(missing) == len(uses) && !slices.Contains(r.Granted, places[0].Ref.Name):
		return "", &trust.Needed{Folder: r.source, Uses: Uses(places)}
	case r.lookup == nil:
		return "", i18n.Errorf("there is no store of secrets")
	}

	return r.lookup(places[0].Ref.Name)
}

// Allowed returns the elements of uses that the user has allowed.
func (r Resolver) Allowed(uses []trust.Use) ([]trust.Use, error) {
	missing, err := r.trust.Missing(r.source, uses)
	return slices.DeleteFunc(slices.Clone(uses), func(u trust.Use) bool { return slices.Contains(missing, u) }), err
}

// Check returns an error that lists the secrets among names that the user must set before machines can be created.
func (r Resolver) Check(names []string) error {
	var missing []string
	for _, name := range names {
		if r.lookup == nil {
			return i18n.Errorf("its machines need secrets, and there is no store of them")
		}

		if _, err := r.lookup(name); errors.Is(err, secret.ErrNone) {
			missing = append(missing, name)
		} else if err != nil {
			return err
		}
	}

	if len(missing) > 0 {
		command := "\n  roboconf secret set "
		if r.Environment != "" {
			command += shellword.Join("-e", r.Environment) + " "
		}
		return api.ErrSecrets.With("names", strings.Join(missing, ",")).Errorf(
			"its machines need secrets that are not kept here; give them first:%s",
			command+strings.Join(missing, command))
	}

	return nil
}

// Export returns the values of secrets for a backup, by name. It includes the allowed secrets in places, and the
// secrets that the trusted settings refer to.
func (r Resolver) Export(places []model.SecretUse, settings []string) (map[string][]byte, error) {
	if r.lookup == nil {
		return nil, nil
	}

	names := map[string]bool{}
	for _, u := range places {
		if missing, err := r.trust.Missing(r.source, []trust.Use{useOf(u)}); err == nil && len(missing) == 0 {
			names[u.Ref.Name] = true
		}
	}

	for _, name := range secret.NamesIn(settings...) {
		names[name] = true
	}

	values := map[string][]byte{}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		switch value, err := r.lookup(name); {
		case err == nil:
			values[name] = []byte(value)
		case !errors.Is(err, secret.ErrNone):
			return nil, err
		}
	}

	return values, nil
}
