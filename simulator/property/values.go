package property

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/message"
)

// Publication checks LC-63 for the variables that an instance publishes under the prefix name. They must be the values
// that its latest start recipe received, at every moment. It returns the violation and true if they are not.
func Publication(i *Instance, name string, vars []model.Variable) (Broken, bool) {
	values := i.publishedValues()
	from := slices.IndexFunc(values, func(v model.Variable) bool { return prefixOf(v.Name) == name })
	if from < 0 { // a machine, or the prefix for other applications
		return Broken{}, false
	}

	to := from
	for to < len(values) && prefixOf(values[to].Name) == name {
		to++
	}

	return checkSameValues(i, "[[instance]]publishes", vars, message.WithWeight(values[from:to], i.Weight))
}

// Recipe checks LC-63 for the variables that the update or stop recipe of an instance receives. It returns the
// violation and true if they differ from the values of its start.
func Recipe(i *Instance, vars []model.Variable) (Broken, bool) {
	if i.StartedWith == nil {
		return Broken{}, false
	}
	return checkSameValues(i, "runs a recipe with", vars, i.StartedWith)
}

// checkSameValues returns a violation of LC-63 and true if got differs from want.
func checkSameValues(i *Instance, verb i18n.Text, got, want []model.Variable) (Broken, bool) {
	if slices.EqualFunc(got, want, func(x, y model.Variable) bool { return x.Name == y.Name && x.Value == y.Value }) {
		return Broken{}, false
	}
	what := i18n.Textf("%s %s, was started with %s", verb, formatImport("", got), formatImport("", want))
	return Violation(i18n.Raw("LC-63"), i.Path, what), true
}

// expectedExports returns what importers should have received from a started instance: the values that it was started
// with, restricted to the prefixes that the graph still has.
func (s *System) expectedExports(i *Instance) []model.Variable {
	declared := model.ResolvedExports(s.Graph, i.Path, i.Declared, i.address(), s.findDeclared)
	if i.publishedValues() == nil {
		return message.WithWeight(declared, i.Weight)
	}
	return slices.DeleteFunc(slices.Clone(message.WithWeight(i.publishedValues(),
		i.Weight)), func(v model.Variable) bool {
		return !slices.ContainsFunc(declared, func(d model.Variable) bool {
			return prefixOf(d.Name) == prefixOf(v.Name)
		})
	})
}

// findDeclared returns the declaration of the instance at path, or nil if there is none.
func (s *System) findDeclared(path string) *model.Instance {
	if i := s.find(path); i != nil {
		return i.Declared
	}
	return nil
}
