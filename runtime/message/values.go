package message

import (
	"strconv"

	"github.com/roboconf/workbench/model"
)

// Values are the variables that the model gives to the recipes of an instance, without addresses (LC-63).
type Values struct {
	Own     []model.Variable
	Machine []model.Variable // the variables of the parent, if that is a machine
}

// ValuesOf returns the values of the instance at path, which must not be a root instance. find is used to look up the
// instance and its ancestors.
func ValuesOf(g *model.Graph, path string, find model.Finder) Values {
	v := Values{Own: model.ResolvedExports(g, path, find(path), "", find)}
	parent := find(model.Parent(path))
	if c := g.Component(parent.Component); c != nil && g.IsMachine(c) {
		v.Machine = model.ResolvedExports(g, model.Parent(path), parent, "", find)
	}

	return v
}

// Digest returns a string that changes whenever a recipe would get different values. Addresses are not included.
func (v Values) Digest() string {
	var pairs [][2]string
	for level, vars := range [][]model.Variable{v.Own, v.Machine} {
		for _, x := range model.WithAddress(vars, "-") {
			pairs = append(pairs, [2]string{
				strconv.Itoa(level) + x.Name,
				strconv.FormatBool(x.Value.Set) + x.Value.Text,
			})
		}
	}

	return Digest(pairs)
}
