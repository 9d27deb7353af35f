package compare

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
)

// servicePair is the same service in both designs. One side is nil if only the other design has the service.
type servicePair struct{ a, b *services.Service }

// name returns the name of the service in B, or else in A.
func (p servicePair) name() string {
	if p.b == nil {
		return p.a.Name
	}
	return p.b.Name
}

// label is like name, but has both names if they differ.
func (p servicePair) label() i18n.Text {
	if p.a != nil && p.b != nil && p.a.Name != p.b.Name {
		return i18n.Textf("%s (A: %s)", p.b.Name, p.a.Name)
	}
	return i18n.Raw(p.name())
}

// An identity returns a text by which a service is recognised in another design, or "" if it has none.
type identity func(*services.Map, *services.Service) string

// identities are tried in this order. The later ones recognise a service that was renamed, or replaced by another
// implementation, such as a database by a cluster.
var identities = []identity{
	func(_ *services.Map, s *services.Service) string { return s.Name },
	func(_ *services.Map, s *services.Service) string { return s.Component },
	importedPrefixes,
	func(_ *services.Map, s *services.Service) string { return string(s.Kind) },
}

// importedPrefixes returns the prefixes of the variables that other services import from a service.
func importedPrefixes(m *services.Map, s *services.Service) string {
	var prefixes []string
	for _, d := range m.Dependencies {
		if d.To == s.Name && !slices.Contains(m.BalancersOf(s.Name), d.From) { // all backends look alike
			prefixes = append(prefixes, d.Prefixes...)
		}
	}

	slices.Sort(prefixes)
	return strings.Join(slices.Compact(prefixes), " ")
}

// matchServices pairs the services of two designs. The services of A come first, in their order.
func matchServices(a, b *services.Map) (pairs []servicePair) {
	for k := range a.Services {
		pairs = append(pairs, servicePair{a: &a.Services[k]})
	}

	var left []*services.Service // the services of B without a partner
	for k := range b.Services {
		left = append(left, &b.Services[k])
	}

	for _, identify := range identities {
		inA, inB := map[string][]int{}, map[string][]*services.Service{}
		var keys []string
		for k, p := range pairs {
			if p.b == nil {
				key := identify(a, p.a)
				inA[key] = append(inA[key], k)
				keys = append(keys, key)
			}
		}

		for _, s := range left {
			key := identify(b, s)
			inB[key] = append(inB[key], s)
		}

		for _, key := range keys {
			if key != "" && len(inA[key]) == 1 && len(inB[key]) == 1 {
				partner := inB[key][0]
				pairs[inA[key][0]].b = partner
				left = slices.DeleteFunc(left, func(s *services.Service) bool { return s == partner })
			}
		}
	}

	for _, s := range left {
		pairs = append(pairs, servicePair{b: s})
	}

	return pairs
}
