package model

import "slices"

// Random ports are in [FirstPort, EndPort) (MOD-121).
const (
	FirstPort = 10000
	EndPort   = 65500
)

// ForbiddenPorts are never used as random ports, unless a preference allows it (MOD-121).
var ForbiddenPorts = []int{35197}

// FreePort returns the lowest random port that is not in use on a machine, or false if there is none (MOD-123).
func FreePort(used map[int]bool) (port int, ok bool) {
	for p := FirstPort; p < EndPort; p++ {
		if !used[p] {
			return p, true
		}
	}
	return 0, false
}

// Unset returns the local names, sorted, of the random ports without a value in the graph and in the instance.
// Each needs a random port (MOD-120).
func Unset(g *Graph, i *Instance) []string {
	exports := g.Exports(g.Component(i.Component))
	var names []string
	for k, v := range exports {
		if !v.RandomPort() || v.Value.Set || overridesExport(exports, i.Overrides, k) {
			continue
		}

		if _, local := SplitName(v.Name); !slices.Contains(names, local) {
			names = append(names, local)
		}
	}

	slices.Sort(names)
	return names
}

// overridesExport reports whether one of the overrides changes the export at k.
func overridesExport(exports []Variable, list []Override, k int) bool {
	return slices.ContainsFunc(list, func(o Override) bool {
		m := Overridden(exports, o.Name)
		return m.Full == k || (m.Full < 0 && slices.Contains(m.Local, k))
	})
}
