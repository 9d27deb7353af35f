package check

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
)

// portNamePattern matches variable names that denote ports, such as port, httpPort and port_admin, but not support or
// transport.
var portNamePattern = regexp.MustCompile(`(?:^|[^A-Za-z])(?i:port)(?:[^a-z]|$)|[a-z0-9]Port(?:[^a-z]|$)`)

// checkSharedPorts reports instances directly on one machine that export the same port, because only one of them can
// listen on it. Instances inside others are ignored: a web application may export the port of its server. There is one
// finding for each port of a machine.
func checkSharedPorts(s *checker) (found []diag.Problem) {
	if len(s.instances) == 0 || s.result.Unsettled || s.canSkipSharedPorts() {
		return nil
	}

	type listener struct {
		instance int
		again    bool
	}

	taken := make(map[machinePort]*listener)
	ports := make(map[*model.Component][]int)
	for k := range s.instances {
		l := &s.instances[k]
		if l.component == nil || l.parent < 0 || s.machineIndex(k) != l.parent {
			continue
		}

		list, known := ports[l.component]
		if !known {
			list = portExportIndexes(s.graph, l.component)
			ports[l.component] = list
		}

		for _, at := range list {
			value := exportValue(s.graph.Exports(l.component), l.Instance, at)
			if !isPortNumber(value) {
				continue
			}

			key := machinePort{l.parent, strings.TrimLeft(strings.TrimSpace(value), "0+")}
			first := taken[key]
			if first == nil {
				first = &listener{instance: k}
				taken[key] = first
				if l.Count < 2 {
					continue
				}
			} else if first.instance == k || first.again {
				continue
			}

			first.again = true
			p := problemOnInstance(diag.XSharedPort, s.instancePath(k), l.Instance, detail(diag.KindValue, value))
			if first.instance != k {
				other := s.instances[first.instance]
				p.Related = relatedPlace(other.Place(other.Header), diag.Say("this one listens on it too"))
			}

			found = append(found, p)
		}
	}

	if m := s.options.Memo; m != nil {
		m.hadSharedPorts = len(found) > 0
	}

	return found
}

// canSkipSharedPorts reports whether the previous check found no shared port, and the ports of no component have
// changed since.
func (s *checker) canSkipSharedPorts() bool {
	return s.canSkipInstanceRule(func(m *Memo) bool { return m.hadSharedPorts }) &&
		!slices.ContainsFunc(s.changes.Components, s.havePortsChanged)
}

// havePortsChanged reports whether the names or values of the ports that a component exports have changed since the
// previous check.
func (s *checker) havePortsChanged(c *model.Component) bool {
	before := s.options.Memo.result.App.Graph
	was := before.Component(c.Name)
	return was == nil || !slices.Equal(portsOf(s.graph, c), portsOf(before, was))
}

// portsOf returns the fixed ports of a component with their default values.
func portsOf(g *model.Graph, c *model.Component) (list []string) {
	exports := g.Exports(c)
	for _, k := range portExportIndexes(g, c) {
		list = append(list, exports[k].Name+"="+exports[k].Value.Text)
	}
	return list
}

// portExportIndexes returns the indexes of the exports of a component that are ports under its own prefix and are not
// random.
func portExportIndexes(g *model.Graph, c *model.Component) (list []int) {
	for k, v := range g.Exports(c) {
		if prefix, local := model.SplitName(v.Name); prefix == c.Name &&
			!v.Random && portNamePattern.MatchString(local) {
			list = append(list, k)
		}
	}
	return list
}

// PortVariable returns the full name of the variable with which an instance exports a port, or "" if there is none.
func PortVariable(g *model.Graph, i *model.Instance, port int) string {
	c := g.Component(i.Component)
	if c == nil {
		return ""
	}

	for _, k := range portExportIndexes(g, c) {
		if n, err := strconv.Atoi(strings.TrimSpace(exportValue(g.Exports(c), i, k))); err == nil && n == port {
			return g.Exports(c)[k].Name
		}
	}

	return ""
}

// exportValue returns the value of an export for an instance: its override, or else the default of the component.
func exportValue(exports []model.Variable, i *model.Instance, at int) string {
	value := exports[at].Value.Text
	full := false
	for _, o := range i.Overrides {
		m := model.Overridden(exports, o.Name)
		if m.Full == at || (!full && m.Full < 0 && slices.Contains(m.Local, at)) {
			value = o.Value
			full = m.Full == at
		}
	}

	return value
}
