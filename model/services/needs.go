package services

import "slices"

// backendPrefix is what a load balancer imports from the services that it sends requests to.
const backendPrefix = "http-backend"

// WithNeeds returns the names of some services and of all services that they need, in the order of their declaration.
// A service needs the services that it imports from, and the load balancers that give it an address. The other backends
// of such a balancer are not needed.
func (m *Map) WithNeeds(names ...string) []string {
	needed := map[string]bool{}
	for _, name := range names {
		m.addWithImports(needed, name, true)
	}

	var balancers []string
	for _, d := range m.Dependencies {
		if needed[d.To] && d.isBackend() {
			balancers = append(balancers, d.From)
		}
	}

	for _, name := range balancers {
		m.addWithImports(needed, name, false)
	}

	return m.namesIn(needed)
}

// Imported returns the names of the other services that a service imports from, directly or indirectly.
func (m *Map) Imported(name string) []string {
	imported := map[string]bool{}
	m.addWithImports(imported, name, true)
	delete(imported, name)

	return m.namesIn(imported)
}

// namesIn returns the names in a set, in the order in which their services are declared.
func (m *Map) namesIn(set map[string]bool) (list []string) {
	for _, s := range m.Services {
		if set[s.Name] {
			list = append(list, s.Name)
		}
	}

	return list
}

// addWithImports adds a service to a set, with all services that it imports from directly or indirectly. It only
// follows the imports from the service's own backends if withBackends is true.
func (m *Map) addWithImports(set map[string]bool, name string, withBackends bool) {
	if set[name] {
		return
	}

	set[name] = true
	for _, d := range m.Dependencies {
		if d.From == name && (withBackends || !d.isBackend()) {
			m.addWithImports(set, d.To, true)
		}
	}
}

// isBackend reports whether From is a load balancer that sends requests to To.
func (d Dependency) isBackend() bool { return slices.Contains(d.Prefixes, backendPrefix) }
