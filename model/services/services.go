// Package services folds the instances of an application into the services that its user thinks of.
package services

import (
	"slices"

	"github.com/roboconf/workbench/model"
)

// Service is a program with all its replicas.
type Service struct {
	Name      string // unique in its application
	Component string
	Copies    []Copy
	// Entry is true if requests from outside the application arrive at this service.
	Entry bool
	// Job is true if the service runs to completion.
	Job bool
	// External is true if the service exists elsewhere. Its replicas are stand-ins.
	External bool
	// Tool is true for a tool of developers, such as a mail catcher, on which no request of a user depends.
	Tool bool
	// Listens is true if the service exports a port, or is a known server.
	Listens bool
	// Kind is "" unless the service is a known server.
	Kind Kind
	// Host is the name of the service on which it runs, such as a server with several applications. It is "" if there
	// is none.
	Host string
	// Missing are the prefixes of its mandatory imports that no instance exports to it.
	Missing []string
	// Cluster is the cluster that its replicas, or instances on them, are members of. It is nil if there is none.
	Cluster *Cluster
	// Elects is true if the service is the quorum that the failover of another service needs.
	Elects bool
}

// Copy is one replica of a service.
type Copy struct {
	Path    string
	Machine string   // the path of the machine that it runs on
	Parts   []string // the paths of the instances on it, such as bindings
}

// Dependency means that a service imports from another.
type Dependency struct {
	From, To string // names of services
	Prefixes []string
	Optional bool // all those imports are optional
	Spread   Spread
}

// Map holds the services of an application in the order of their declaration. It is immutable.
type Map struct {
	Services     []Service
	Dependencies []Dependency
	// Guessed are the dependencies without an import, where From mentions the host of To in its environment, its
	// command or its configuration, or is a proxy that To asks for requests.
	Guessed  []Dependency
	Idle     []string // the paths of the machines with nothing on them
	Clusters []*Cluster
	byPath   map[string]int
	byName   map[string]int
}

// Of returns the services of an application. A service consists of the instances of a component that run directly on
// machines, with everything on them. Instances are not replicas of each other if they host different things, serve
// different consumers, or differ in both name and values. Applications that share a server are services of their own.
func Of(app *model.Application) *Map {
	m := &Map{byPath: map[string]int{}}
	g := groupInstances(app, m)
	m.attachClusters(app)
	m.assignNames(app.Graph)
	for k, host := range g.hosts {
		if host >= 0 {
			m.Services[k].Host = m.Services[host].Name
		}
	}

	m.classifyServices(app)
	m.findDependencies(app.Graph, g.members)
	m.findSpreads(app)
	m.guessDependencies(app.Traits)

	return m
}

// Named returns the service with a name, or nil if there is none.
func (m *Map) Named(name string) *Service {
	if k, ok := m.byName[name]; ok {
		return &m.Services[k]
	}

	// A map that Of has not made has no index.
	if k := slices.IndexFunc(m.Services, func(s Service) bool { return s.Name == name }); k >= 0 {
		return &m.Services[k]
	}

	return nil
}

// BalancersOf returns the names of the load balancers that forward requests to a service.
func (m *Map) BalancersOf(name string) (balancers []string) {
	for _, d := range m.Dependencies {
		if d.To == name && d.isBackend() {
			balancers = append(balancers, d.From)
		}
	}

	return balancers
}

// At returns the service of which the instance at path is a replica or a part, or nil for a machine.
func (m *Map) At(path string) *Service {
	if k, ok := m.byPath[path]; ok {
		return &m.Services[k]
	}
	return nil
}

// NamesAt returns the names under which users know the instance at a path: its service, or the services on a machine.
// An empty machine keeps its path.
func (m *Map) NamesAt(path string) (names []string) {
	if service := m.At(path); service != nil {
		return []string{service.Name}
	}

	for _, service := range m.Services {
		if slices.ContainsFunc(service.Copies, func(c Copy) bool { return c.Machine == path }) {
			names = append(names, service.Name)
		}
	}

	if names == nil {
		return []string{path}
	}

	return names
}
