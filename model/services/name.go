package services

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/model"
)

// trimReplicaSuffix returns a name without the endings that replicas get.
func stem(name string) string {
	const number = "0123456789-_ "
	return cmp.Or(strings.TrimRight(strings.TrimSuffix(strings.TrimRight(name, number), "-surge"), number), name)
}

// normalizeName returns a name in lower case and without separators.
func letters(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

// usualName returns the name of the instances if the component was named after it, as FrontEnd after front-end, or
// ShopWeb, which extends Shop, after web. Otherwise it returns the component in lower case.
func usualName(g *model.Graph, s *Service) string {
	own := path.Base(s.Copies[0].Path)
	whole := letters(s.Component)

	family := ""
	if c := g.Component(s.Component); c != nil {
		family = letters(c.Extends.Name)
	}

	for _, name := range []string{own, stem(own)} {
		l := letters(name)
		if whole == l || whole == family+l || (g.Policy(s.Component).Image && strings.Contains(whole, l)) {
			return name
		}
	}

	return cmp.Or(strings.ToLower(s.Component), own)
}

// fallbackNames generate names that distinguish services with the same usual name, the best first. The last one gives
// unique names.
var otherNames = []func(s *Service) string{
	func(s *Service) string { return strings.ToLower(s.Component) },
	func(s *Service) string { return stem(path.Base(s.Copies[0].Path)) },
	func(s *Service) string { return stem(path.Base(cmp.Or(s.Copies[0].Machine, s.Copies[0].Path))) },
	func(s *Service) string { return path.Base(cmp.Or(s.Copies[0].Machine, s.Copies[0].Path)) },
	func(s *Service) string { return s.Copies[0].Path },
}

// assignNames gives each service a unique name.
func (m *Map) name(g *model.Graph) {
	bearers := map[string][]*Service{}
	var ambiguous []string
	for k := range m.Services {
		s := &m.Services[k]
		s.Name = usualName(g, s)
		bearers[s.Name] = append(bearers[s.Name], s)
		if len(bearers[s.Name]) == 2 {
			ambiguous = append(ambiguous, s.Name)
		}
	}

	for _, name := range ambiguous {
		group := bearers[name]
		delete(bearers, name)
		for _, other := range otherNames {
			used := map[string]bool{}
			if !slices.ContainsFunc(group, func(s *Service) bool {
				s.Name = other(s)
				taken := used[s.Name] || bearers[s.Name] != nil
				used[s.Name] = true
				return taken
			}) {
				break
			}
		}

		for _, s := range group {
			bearers[s.Name] = []*Service{s}
		}
	}
}
