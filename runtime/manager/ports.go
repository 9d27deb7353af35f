package manager

import (
	"slices"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// drawPorts assigns a value to every random variable of the given instances (MOD-120 to MOD-123). Fixed values from
// files are reserved first, so that they are kept where possible.
func (a *app) drawPorts(list []int32, forbidden []int) error {
	var withRandom []int32
	for _, i := range list {
		if a.hasRandomPort(i) {
			withRandom = append(withRandom, i)
		}
	}

	if len(withRandom) == 0 {
		return nil
	}

	used := map[int32]map[int]bool{} // by machine
	for _, i := range withRandom {
		hostIdx := a.nodes[i].host
		if used[hostIdx] == nil {
			used[hostIdx] = a.usedPorts(hostIdx, withRandom, forbidden)
		}
	}

	for _, i := range withRandom {
		a.reserveFixedPorts(i, used[a.nodes[i].host])
	}

	for _, i := range withRandom {
		if err := a.drawMissingPorts(i, used[a.nodes[i].host]); err != nil {
			return err
		}
	}

	return nil
}

func (a *app) hasRandomPort(i int32) bool {
	exports := a.graph.Exports(a.graph.Component(a.nodes[i].decl.Component))
	return slices.ContainsFunc(exports, model.Variable.RandomPort)
}

// usedPorts returns the forbidden ports, and the ports of the random variables of all instances on a machine that are
// not in except.
func (a *app) usedPorts(hostIdx int32, except []int32, forbidden []int) map[int]bool {
	used := map[int]bool{}
	for _, port := range forbidden {
		used[port] = true
	}

	for _, i := range a.agentScope(hostIdx) {
		if slices.Contains(except, i) {
			continue
		}

		for _, name := range a.randomPortNames(i) {
			if port, err := strconv.Atoi(overrideValue(a.nodes[i].decl, name)); err == nil {
				used[port] = true
			}
		}
	}

	return used
}

// randomPortNames returns the local names of the random variables of an instance, sorted and without duplicates.
func (a *app) randomPortNames(i int32) []string {
	var list []string
	for _, v := range a.graph.Exports(a.graph.Component(a.nodes[i].decl.Component)) {
		if v.RandomPort() {
			list = append(list, localName(v.Name))
		}
	}

	slices.Sort(list)
	return slices.Compact(list)
}

// localName returns the name of a variable without its prefix.
func localName(full string) string {
	_, name := model.SplitName(full)
	return name
}

// overrideValue returns the value that a declaration gives to a local name, or "" if it gives none.
func overrideValue(d *model.Instance, name string) string {
	value := ""
	for _, o := range d.Overrides {
		if o.Name == name || (localName(o.Name) == name && value == "") {
			value = o.Value
		}
	}
	return value
}

// reserveFixedPorts reserves the fixed ports of an instance. A port that another instance of the machine already uses
// is removed, so that a new port is drawn (MOD-122).
func (a *app) reserveFixedPorts(i int32, used map[int]bool) {
	n := &a.nodes[i]
	for _, name := range a.randomPortNames(i) {
		value := overrideValue(n.decl, name)
		port, err := strconv.Atoi(value)
		isTaken := err == nil && used[port]
		kept := (value != "" && !isTaken) || slices.Contains(n.drawnPorts, name)
		if kept && err == nil {
			used[port] = true
		} else if value != "" && !kept {
			a.setPort(n, name, "")
		}
	}
}

// drawMissingPorts assigns ports to the random variables of an instance that have no value.
func (a *app) drawMissingPorts(i int32, used map[int]bool) error {
	n := &a.nodes[i]
	for _, name := range model.Unset(a.graph, n.decl) {
		port, ok := model.FreePort(used)
		if !ok {
			return i18n.Errorf("draw %s of %s: no port is left from %d to %d on its machine; "+
				"remove an instance there, or give it a value",
				name, n.path, model.FirstPort, model.EndPort-1)
		}

		used[port] = true
		a.setPort(n, name, strconv.Itoa(port))
		n.drawnPorts = append(slices.Clip(n.drawnPorts), name)
	}

	return nil
}

// setPort sets the value of a local name in a declaration, or removes it when value is "".
func (a *app) setPort(n *node, name, value string) {
	d := *n.decl
	d.Overrides = slices.DeleteFunc(slices.Clone(d.Overrides), func(o model.Override) bool {
		return localName(o.Name) == name
	})
	if value != "" {
		d.Overrides = append(d.Overrides, model.Override{Name: name, Value: value})
	}

	n.decl = &d
	a.instances = nil
}
