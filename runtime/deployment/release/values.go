package release

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// ChangedValues returns the exports and variables that differ for the instances and components that both versions
// have. It leaves out the values of secrets.
func ChangedValues(old, next *template.Template) []api.ValueChange {
	found := valueChanges{index: map[[4]string]int{}}
	before := maps.Collect(model.Walk(old.App.Instances))
	used := map[string]bool{}
	for path, i := range model.Walk(next.App.Instances) {
		if was := before[path]; was != nil && was.Component == i.Component {
			used[i.Component] = true
			found.addDifferences(path, exportsOf(old, path, was), exportsOf(next, path, i))
		}
	}

	for _, component := range slices.Sorted(maps.Keys(used)) {
		found.addDifferences(component, variablesOf(old, component), variablesOf(next, component))
	}

	return found.list
}

// variableValue is the value of an export or of an environment variable.
type variableValue struct {
	text   string
	secret bool // The variable is declared as a secret.
}

// exportsOf returns the exports of an instance, by name. An export that it has under several prefixes counts once.
func exportsOf(t *template.Template, path string, i *model.Instance) map[string]variableValue {
	all := map[string]variableValue{}
	for _, v := range model.EffectiveExports(t.App.Graph, path, i, "") {
		if v.Value.Set {
			all[v.Name] = variableValue{v.Value.Text, v.RandomSecret()}
		}
	}

	maps.DeleteFunc(all, func(name string, v variableValue) bool {
		prefix, local := model.SplitName(name)
		own, ok := all[i.Component+"."+local]
		return prefix != i.Component && ok && own == v
	})

	return all
}

// variablesOf returns the environment variables and the image name of a component, by name.
func variablesOf(t *template.Template, component string) map[string]variableValue {
	all := map[string]variableValue{}
	if spec := t.Images[component]; spec != nil {
		for key, text := range spec.Values {
			if name, ok := strings.CutPrefix(key, image.KeyEnv); ok || key == image.KeyImage {
				all[name] = variableValue{text: text}
			}
		}
	}

	for name, text := range t.App.Graph.Policy(component).Variables.Values() {
		all[strings.TrimPrefix(strings.TrimPrefix(name, model.EnvInterpolated),
			model.EnvEncoded)] = variableValue{text: text}
	}

	return all
}

// valueChanges collects changed values. A change that is the same for several owners is listed once.
type valueChanges struct {
	list  []api.ValueChange
	index map[[4]string]int
}

// addDifferences adds the values that differ between old and next. owner is an instance or a component.
func (f *valueChanges) addDifferences(owner string, old, next map[string]variableValue) {
	both := maps.Clone(old)
	maps.Copy(both, next)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		was, had := old[name]
		is, ok := next[name]
		c := api.ValueChange{Name: name, Change: api.ChangeContent, Old: was.text, New: is.text}
		switch {
		case !had:
			c.Change = api.ChangeAdded
		case !ok:
			c.Change = api.ChangeRemoved
		case was.text == is.text:
			continue
		}

		c.Secret = was.isSecret(name) || is.isSecret(name)
		if c.Secret {
			c.Old = ""
			c.New = ""
		}

		key := [4]string{name, string(c.Change), c.Old, c.New}
		if _, known := f.index[key]; !known {
			f.index[key] = len(f.list)
			f.list = append(f.list, c)
		}

		f.list[f.index[key]].Of = append(f.list[f.index[key]].Of, owner)
	}
}

// IsSecret reports whether an export is a secret, or looks like one.
func IsSecret(v model.Variable) bool {
	return variableValue{v.Value.Text, v.RandomSecret()}.isSecret(v.Name)
}

func (v variableValue) isSecret(name string) bool {
	name = strings.NewReplacer(".", "_", "-", "_").Replace(name)
	hasAccount := strings.Contains(v.text, ":") && strings.Contains(v.text, "@") // also USER:PASSWORD@tcp(HOST)
	return v.secret || hasAccount || model.HasSecretRef(v.text) || secret.IsLikely(name, v.text)
}

// Rebuilt returns the components that are built from source, and have another image in the next version.
func Rebuilt(old, next *template.Template) []string {
	return slices.DeleteFunc(next.UsedImages(), func(c string) bool {
		was := old.Lock.Components[c].Properties
		is := next.Lock.Components[c].Properties
		return next.Images[c].Values[image.KeyBuild] == "" ||
			(was[model.DockerImageID] == is[model.DockerImageID] && was[model.DockerImage] == is[model.DockerImage])
	})
}

// Pair returns the two releases that a query compares. from is the zero value if no earlier release is kept. to is the
// zero value if the query is about a plan.
func (list List) Pair(q api.DiffQuery) (from, to Release, err error) {
	for _, number := range []int{q.From, q.Release} {
		if _, kept := list.find(number); number != 0 && !kept {
			return from, to, list.noReleaseError(number)
		}
	}

	to, _ = list.find(q.Release)
	if q.Release == 0 && q.Digest == "" {
		to = list.Current()
	}

	for _, r := range list {
		if r.Number == q.From || (q.From == 0 && (q.Digest != "" || r.Number < to.Number)) {
			from = r
		}
	}

	return from, to, nil
}
