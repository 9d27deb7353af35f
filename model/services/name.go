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
func trimReplicaSuffix(name string) string {
	const number = "0123456789-_ "
	return cmp.Or(strings.TrimRight(strings.TrimSuffix(strings.TrimRight(name, number), "-surge"), number), name)
}

// normalizeName returns a name in lower case and without separators.
func normalizeName(name string) string {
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
	if name := nameOfCluster(g, s); name != "" {
		return name
	}

	own := path.Base(s.Copies[0].Path)
	whole := normalizeName(s.Component)

	family := ""
	if c := g.Component(s.Component); c != nil {
		family = normalizeName(c.Extends.Name)
	}

	for _, name := range []string{own, trimReplicaSuffix(own)} {
		l := normalizeName(name)
		if whole == l || whole == family+l || (g.Policy(s.Component).Image && strings.Contains(whole, l)) {
			return name
		}
	}

	return cmp.Or(strings.ToLower(s.Component), own)
}

// nameOfCluster returns the name of the program that a cluster runs, or "" if the usual name does that. That is the
// known server that its component extends, or the member that runs on a helper without a process. It only reads the
// graph, because a manager must find the same name, and does not know the cluster keys of recipes.
func nameOfCluster(g *model.Graph, s *Service) string {
	c := g.Component(s.Component)
	if c == nil {
		return ""
	}

	declaresChildWith := func(variable string) int {
		return slices.IndexFunc(c.Children, func(child model.Ref) bool { return g.ExportsVariable(child.Name, variable) })
	}

	parts := s.Copies[0].Parts
	if at := declaresChildWith(model.ClusterSecret); at >= 0 && len(parts) == 1 && !g.Policy(c.Name).Service() {
		member, component := path.Base(parts[0]), c.Children[at].Name
		if strings.HasSuffix(normalizeName(component), normalizeName(member)) {
			return member
		}

		return strings.ToLower(component)
	}

	extendsKnownServer := KindOf(c.Name, "") == "" && KindOf(c.Extends.Name, "") != ""
	if extendsKnownServer && declaresChildWith(model.PrimaryCheck) >= 0 {
		return strings.ToLower(c.Extends.Name)
	}

	return ""
}

// fallbackNames generate names that distinguish services with the same usual name, the best first. The last one gives
// unique names.
var fallbackNames = []func(s *Service) string{
	func(s *Service) string { return strings.ToLower(s.Component) },
	func(s *Service) string { return trimReplicaSuffix(path.Base(s.Copies[0].Path)) },
	func(s *Service) string {
		return trimReplicaSuffix(path.Base(cmp.Or(s.Copies[0].Machine, s.Copies[0].Path)))
	},
	func(s *Service) string { return path.Base(cmp.Or(s.Copies[0].Machine, s.Copies[0].Path)) },
	func(s *Service) string { return s.Copies[0].Path },
}

// assignNames gives each service a unique name.
func (m *Map) assignNames(g *model.Graph) {
	servicesByName := map[string][]*Service{}
	var ambiguous []string
	for k := range m.Services {
		s := &m.Services[k]
		s.Name = usualName(g, s)
		servicesByName[s.Name] = append(servicesByName[s.Name], s)
		if len(servicesByName[s.Name]) == 2 {
			ambiguous = append(ambiguous, s.Name)
		}
	}

	for _, name := range ambiguous {
		group := servicesByName[name]
		delete(servicesByName, name)
		for _, other := range fallbackNames {
			used := map[string]bool{}
			if !slices.ContainsFunc(group, func(s *Service) bool {
				s.Name = other(s)
				taken := used[s.Name] || servicesByName[s.Name] != nil
				used[s.Name] = true
				return taken
			}) {
				break
			}
		}

		for _, s := range group {
			servicesByName[s.Name] = []*Service{s}
		}
	}

	m.byName = make(map[string]int, len(m.Services))
	for k, s := range slices.Backward(m.Services) {
		m.byName[s.Name] = k
	}
}
