package deployment

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
)

// storedSecrets returns the places of ${secret:NAME} in the values of an application.
func storedSecrets(app *model.Application) []model.SecretUse {
	all := model.SecretUses(app.Graph, app.Instances)
	return slices.DeleteFunc(all, func(u model.SecretUse) bool { return u.Ref.Generated() })
}

// storedSecrets returns those that the deployment needs. Simulated recipes need none.
func (f *Record) storedSecrets(app *model.Application) []model.SecretUse {
	if f.Recipes != Run {
		return nil
	}
	return storedSecrets(app)
}

// useOf returns what the user must allow for ${secret:NAME} in a value.
func useOf(u model.SecretUse) trust.Use {
	_, local := model.SplitName(u.Variable)
	what := platform.DescribeUse(secret.Reference{Kind: secret.Kept, Name: u.Ref.Name})
	return trust.Use{What: what, Line: local + " = " + u.Ref.String(), Where: u.Path}
}

// secretUses returns one use for each secret of each instance. It names the variable that is the secret, if there is one,
// and not a URL that contains it.
func secretUses(places []model.SecretUse) (uses []trust.Use) {
	type key struct{ path, name string }
	chosen := map[key]int{}
	for _, u := range places {
		k := key{u.Path, u.Ref.Name}
		if at, seen := chosen[k]; !seen {
			chosen[k], uses = len(uses), append(uses, useOf(u))
		} else if u.Whole {
			uses[at] = useOf(u)
		}
	}
	return uses
}

// secretUsesAnywhere returns the uses of secrets in the values of the application in a folder, on this host and in all
// its environments, each once. They share one permission.
func secretUsesAnywhere(t *template.Template, dir string) (uses []trust.Use) {
	for _, name := range append([]string{""}, environment.List(dir)...) {
		there, err := inEnvironment(t, dir, name)
		if err != nil { // its plan reports that
			continue
		}
		for _, u := range secretUses(storedSecrets(there.App)) {
			if !slices.Contains(uses, u) {
				uses = append(uses, u)
			}
		}
	}
	return uses
}

// allowedSecrets returns those of secretUsesAnywhere that the user has allowed.
func (s *Running) allowedSecrets() ([]trust.Use, error) {
	t, err := template.Read(s.Source)
	if err != nil { // the plan may be that of other files
		return nil, nil
	}
	all := secretUsesAnywhere(t, s.Source)
	missing, err := s.opt.Trust.Missing(s.Source, all)
	return slices.DeleteFunc(all, func(u trust.Use) bool { return slices.Contains(missing, u) }), err
}

// secretValue returns the value of a reference with these places. Like permit, it is the last check of trust, because
// an operation or a command can add an instance without a plan.
func (s *Running) secretValue(places []model.SecretUse) (string, error) {
	ref := places[0].Ref
	if ref.Generated() {
		return s.Current().generate(ref)
	}
	uses := make([]trust.Use, len(places))
	for n, u := range places {
		uses[n] = useOf(u)
	}
	switch missing, err := s.opt.Trust.Missing(s.Source, uses); {
	case err != nil:
		return "", err
	case len(missing) == len(uses):
		return "", &trust.Needed{Folder: s.Source, Uses: secretUses(places)}
	case s.opt.Secret == nil:
		return "", i18n.Errorf("there is no store of secrets")
	}
	return s.opt.Secret(ref.Name)
}

// generatedForm is what is stored of the generated secrets of one application, as one encrypted file.
type generatedForm struct {
	Format  int                   `json:"format"`
	Secrets []api.GeneratedSecret `json:"secrets"`
}

const generatedFormat = 1

// generatedStore returns the store of generated secrets, and the name of those of the application in it. It is outside
// of the folder of the deployment, and the name has what identifies volumes, because kept data need their passwords.
func (f Record) generatedStore() (store secret.Store, name string) {
	dir := filepath.Join(filepath.Dir(f.OnHost().Root), "generated")
	return secret.Store{Dir: dir, Key: dir + ".key"}, readableName(f.Name, f.Domain, f.Name)
}

// Generated returns the secrets that were generated for the application, by path, then name.
func (f Record) Generated() ([]api.GeneratedSecret, error) {
	store, name := f.generatedStore()
	text, err := store.Value(name)
	if errors.Is(err, secret.ErrNone) {
		return []api.GeneratedSecret{}, nil
	}
	var form generatedForm
	if err != nil || json.Unmarshal([]byte(text), &form) != nil || form.Format != generatedFormat {
		return nil, i18n.Errorf("read the generated secrets of %s: %s is damaged or of a newer roboconf, or its key %s is "+
			"not there; restore both, or remove the first to get new passwords", f.Name, filepath.Join(store.Dir, name), store.Key)
	}
	return form.Secrets, nil
}

// generate returns a generated secret. The first call draws it: 26 capital letters and digits, with 130 random bits.
// Only the manager of the deployment calls it, and never twice at a time.
func (f Record) generate(ref model.SecretRef) (string, error) {
	all, err := f.Generated()
	if err != nil {
		return "", err
	}
	at, found := findGenerated(all, ref.Path, ref.Name)
	if found {
		return all[at].Value, nil
	}
	all = slices.Insert(all, at, api.GeneratedSecret{Path: ref.Path, Name: ref.Name, Value: rand.Text()})
	if err := f.keepGenerated(all); err != nil {
		return "", err
	}
	return all[at].Value, nil
}

// findGenerated returns where a secret is in a sorted list, or where it belongs.
func findGenerated(all []api.GeneratedSecret, path, name string) (at int, found bool) {
	return slices.BinarySearchFunc(all, path, func(s api.GeneratedSecret, path string) int {
		return cmp.Or(strings.Compare(s.Path, path), strings.Compare(s.Name, name))
	})
}

// keepGenerated replaces the generated secrets of the application.
func (f Record) keepGenerated(all []api.GeneratedSecret) error {
	text, _ := json.Marshal(generatedForm{generatedFormat, all}) // it has only texts and numbers
	store, name := f.generatedStore()
	return store.Set(name, string(text))
}

// removeGenerated deletes the generated secrets of the application.
func (f Record) removeGenerated() error {
	store, name := f.generatedStore()
	if err := store.Remove(name); !errors.Is(err, secret.ErrNone) {
		return err
	}
	return nil
}
