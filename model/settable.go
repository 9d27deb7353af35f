package model

import (
	"maps"
	"slices"
)

// Settable returns the names of the exported variables of each instance, parents first: local ones such as
// "/back/mysql.port", then full ones such as "/back/mysql.MySQL.port". See WithValues.
func (a *Application) Settable() (names []string) {
	for path, i := range Walk(a.Instances) {
		for _, name := range a.variableNames(i) {
			names = append(names, path+"."+name)
		}
	}
	return names
}

// variableNames returns the local names of the exports of an instance, then their full names.
func (a *Application) variableNames(i *Instance) []string {
	c := a.Graph.Component(i.Component)
	if c == nil {
		return nil
	}

	var locals, full []string
	for _, v := range a.Graph.Exports(c) {
		if _, local := SplitName(v.Name); !slices.Contains(locals, local) {
			locals = append(locals, local)
		}
		full = append(full, v.Name)
	}

	return append(locals, full...)
}

// WithValues returns a copy of the application with different values of variables, which are keyed by the names that
// Settable returns. These values win over the values of the instances. It also returns the unknown names, sorted. The
// application itself does not change.
func (a *Application) WithValues(values map[string]string) (with *Application, unknown []string) {
	if len(values) == 0 {
		return a, nil
	}

	left := maps.Clone(values)
	var set func(above string, list []*Instance) []*Instance
	set = func(above string, list []*Instance) []*Instance {
		list = slices.Clone(list)
		for n, i := range list {
			own := *i
			path := above + "/" + i.Name
			for _, name := range a.variableNames(i) {
				if value, given := values[path+"."+name]; given {
					others := slices.DeleteFunc(slices.Clone(own.Overrides), func(o Override) bool {
						_, local := SplitName(o.Name)
						return o.Name == name || local == name // a full name would win over the local one (MOD-112)
					})
					own.Overrides = append(others, Override{Name: name, Value: value})
					delete(left, path+"."+name)
				}
			}

			own.Children = set(path, i.Children)
			list[n] = &own
		}

		return list
	}

	changed := *a
	changed.Instances = set("", a.Instances)
	return &changed, slices.Sorted(maps.Keys(left))
}
