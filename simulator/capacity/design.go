// Package capacity predicts the rate of requests that a design can serve.
//
// A load test gives the CPU time that one request costs each service. By the utilisation law, a resource is exhausted
// at the rate at which the requests cost all of its CPU time. The resource with the lowest such rate is the bottleneck.
package capacity

import (
	"io/fs"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator/weak"
)

// Design holds the facts about an application that decide its capacity, in the lab or in one environment.
type Design struct {
	Application string
	Environment string // "" for the lab
	Services    []Service
	Machines    map[string]Machine // by path
	// SharedHost means that all machines are containers of one host, and compete for its cores.
	SharedHost bool
}

// Machine is the CPU that a machine may use.
type Machine struct {
	Cores float64 // 0 if the files do not say
	// Limited means that Cores is the CPU limit of a container, and not the size of a virtual machine.
	Limited bool
	// Host is the name of the computer that the machine shares with some others. It is "" if SharedHost is set.
	Host string
}

// Service is a program that runs all the time.
type Service struct {
	Name     string
	Replicas []services.Copy
	Sharing  Sharing
	// Calls are the services that its requests reach, directly or not.
	Calls []string
	// Background means that no request waits for the service, as for the worker of a queue.
	Background bool
	// Parallel means that the program is known to use all cores that it gets.
	Parallel bool
	// Balanceable means that the service is Unshared, but that a load balancer could divide its work among replicas.
	Balanceable bool
	// OneAddress means that its callers reach it through a load balancer on their own machines.
	OneAddress bool
	// Elects means that the service only holds the quorum of a cluster, and gets no requests.
	Elects bool
	// External means that the service runs outside of the application.
	External bool
	// Fingerprint identifies the code and the settings of the service. DesignOf leaves it empty; see package stored.
	Fingerprint string
}

// Sharing says how the replicas of a service divide its work.
type Sharing string

// The kinds of sharing.
const (
	Shared   Sharing = "shared"   // each replica gets an equal part
	Unshared Sharing = "unshared" // callers use one replica, because no load balancer is in front
	Standby  Sharing = "standby"  // one replica does the work, as in a database or a quorum
)

// DesignOf returns the design of a subject, which was read from the given files.
func DesignOf(files fs.FS, r *load.Result, s *weak.Subject) (*Design, error) {
	d := &Design{Application: s.App.Descriptor.Name, Environment: s.Environment}
	if err := d.readMachines(files, r, s); err != nil {
		return nil, err
	}

	calls := callsOf(s.Services)
	requested := requestedServices(s.Services, calls)
	roles := s.Services.Roles(s.App)
	balancers := balancersOf(s.Services, roles, weak.Balancers(files, r))

	for k, service := range s.Services.Services {
		if service.Job || service.Tool || service.Host != "" { // an application uses the CPU of its server
			continue
		}

		isWorker := roles[k] == services.RoleWorker && !requested[service.Name]
		sharing := sharingOf(s.App, s.Services, service, isWorker || isBackend(s.Services, service, balancers))

		d.Services = append(d.Services, Service{
			Name:        service.Name,
			Replicas:    service.Copies,
			Sharing:     sharing,
			Calls:       reachable(calls, service.Name),
			Background:  isWorker,
			Parallel:    service.Kind == services.SQL || roles[k] == services.RoleBalancer,
			Balanceable: sharing == Unshared && !balancers[service.Name] && !s.HasData(&service),
			OneAddress:  hasOneAddress(s.App, s.Services, service),
			Elects:      service.Elects,
			External:    service.External,
		})
	}

	return d, nil
}

// callsOf returns the services that each service calls directly. An application also calls its server, and the reverse.
func callsOf(m *services.Map) map[string][]string {
	calls := map[string][]string{}
	for _, d := range slices.Concat(m.Dependencies, m.Guessed) {
		if !m.Named(d.To).Job {
			calls[d.From] = append(calls[d.From], d.To)
		}
	}

	for _, s := range m.Services {
		if s.Host != "" {
			calls[s.Name] = append(calls[s.Name], s.Host)
			calls[s.Host] = append(calls[s.Host], s.Name)
		}
	}

	return calls
}

// reachable returns the other services that calls lead to from one service, nearest first.
func reachable(calls map[string][]string, from string) []string {
	found := []string{from}
	seen := map[string]bool{from: true}
	for next := 0; next < len(found); next++ {
		for _, to := range calls[found[next]] {
			if !seen[to] {
				seen[to] = true
				found = append(found, to)
			}
		}
	}

	return found[1:]
}

// requestedServices returns the entry points, and the services that they call.
func requestedServices(m *services.Map, calls map[string][]string) map[string]bool {
	requested := map[string]bool{}
	for _, s := range m.Services {
		if !s.Entry {
			continue
		}

		requested[s.Name] = true
		for _, name := range reachable(calls, s.Name) {
			requested[name] = true
		}
	}

	return requested
}

// balancersOf returns the services that are load balancers: by their role, or because their component is one of those
// whose templates make them one.
func balancersOf(m *services.Map, roles []services.Role, components []string) map[string]bool {
	balancers := map[string]bool{}
	for k, s := range m.Services {
		balancers[s.Name] = roles[k] == services.RoleBalancer || slices.Contains(components, s.Component)
	}

	return balancers
}

// isBackend reports whether one of the balancers sends requests to all replicas of a service.
func isBackend(m *services.Map, s services.Service, balancers map[string]bool) bool {
	return slices.ContainsFunc(m.Dependencies, func(d services.Dependency) bool {
		return d.To == s.Name && d.From != s.Name && balancers[d.From] && d.Spread != services.ToFirst
	})
}

// sharingOf returns how the replicas of a service divide its work, also if it has only one so far. isFed means that a
// queue or a load balancer gives them their work.
func sharingOf(app *model.Application, m *services.Map, s services.Service, isFed bool) Sharing {
	switch {
	case s.Cluster != nil, exportsVariable(app, s, model.PrimaryCheck):
		return Standby
	case isFed, hasOneAddress(app, m, s):
		return Shared
	case s.Kind != "":
		return Standby
	}

	return Unshared
}

// hasOneAddress reports whether a service exports load_balancing, and all callers of its replicas make use of that.
func hasOneAddress(app *model.Application, m *services.Map, s services.Service) bool {
	picksOneReplica := func(d services.Dependency) bool {
		return d.To == s.Name && d.From != s.Name && d.Spread != services.ToAll && !m.Named(d.From).Job
	}

	return exportsVariable(app, s, model.LoadBalancing) &&
		(len(s.Copies) == 1 || !slices.ContainsFunc(m.Dependencies, picksOneReplica))
}

// exportsVariable reports whether the first replica of a service, or one of its parts, gives a variable a value.
func exportsVariable(app *model.Application, s services.Service, name string) bool {
	hasValue := func(v model.Variable) bool {
		_, local := model.SplitName(v.Name)
		return local == name && v.Value.Text != ""
	}

	return slices.ContainsFunc(pathsOf(s.Copies[0]), func(path string) bool {
		i := model.Find(app.Instances, path)
		return i != nil && slices.ContainsFunc(model.EffectiveExports(app.Graph, path, i, ""), hasValue)
	})
}

// pathsOf returns the paths of a replica and of its parts.
func pathsOf(replica services.Copy) []string { return append([]string{replica.Path}, replica.Parts...) }
