package services

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
)

// role stands for all members of a service that have the same imports and exports, so that replicas add no work.
type role struct {
	service   int
	component *model.Component
	consumers []string
	members   int
}

// rolesOf groups the members by service, component and consumers, and returns one role for each group, in the order of
// their first members. It skips members of unknown components.
func rolesOf(g *model.Graph, members []member) (roles []*role) {
	type key struct {
		service              int
		component, consumers string
	}

	known := map[key]*role{}
	for _, i := range members {
		c := g.Component(i.Component)
		if c == nil {
			continue
		}

		consumers := model.Consumers(g, i.Instance)
		k := key{i.service, c.Name, strings.Join(consumers, ",")}
		if known[k] == nil {
			known[k] = &role{service: i.service, component: c, consumers: consumers}
			roles = append(roles, known[k])
		}

		known[k].members++
	}

	return roles
}

// findDependencies records the dependencies between services and the missing imports, by the rules of bind.Links.
func (m *Map) findDependencies(g *model.Graph, members []member) {
	roles := rolesOf(g, members)
	exporters := map[string][]*role{}
	for _, r := range roles {
		for _, prefix := range bind.Prefixes(g, r.component) {
			exporters[prefix] = append(exporters[prefix], r)
		}
	}

	index := map[[2]int]int{}
	for _, from := range roles {
		if from.service < 0 {
			continue
		}

		for _, need := range bind.Needs(g, from.component) {
			met := need.Optional
			for _, to := range exporters[need.Prefix] {
				if (to != from || to.members > 1) && g.Admits(to.consumers, from.component.Name) {
					met = true
					m.addDependency(index, from.service, to.service, need)
				}
			}

			if s := &m.Services[from.service]; !met && !slices.Contains(s.Missing, need.Prefix) {
				s.Missing = append(s.Missing, need.Prefix)
			}
		}
	}
}

// addDependency records that the service from imports from the service to. index maps a pair of services to its
// position in m.Dependencies.
func (m *Map) addDependency(index map[[2]int]int, from, to int, need bind.Need) {
	if from == to || to < 0 {
		return
	}

	k, known := index[[2]int{from, to}]
	if !known {
		k = len(m.Dependencies)
		index[[2]int{from, to}] = k
		d := Dependency{From: m.Services[from].Name, To: m.Services[to].Name, Optional: true}
		m.Dependencies = append(m.Dependencies, d)
	}

	d := &m.Dependencies[k]
	d.Optional = d.Optional && need.Optional
	if !slices.Contains(d.Prefixes, need.Prefix) {
		d.Prefixes = append(d.Prefixes, need.Prefix)
	}
}
