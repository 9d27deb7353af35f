// Package replicas folds the imports from the replicas of a service into one import.
//
// The folded import has the address of a load balancer in place of the address of a replica. None of its values depends
// on which replicas exist, so an importer is not restarted when they come and go (ADR 0061).
package replicas

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sort"
	"strconv"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// maxWeight limits the weight of a replica, so that sums of weights cannot overflow.
const maxWeight = 1_000_000

// Replica is one exporter of a service.
type Replica struct {
	App, Path    string
	Host         string
	Port         uint16
	Weight       int
	PrimaryCheck string
	Balancing    model.Balancing
}

// Address returns the host and the port of the replica.
func (r Replica) Address() string { return net.JoinHostPort(r.Host, strconv.Itoa(int(r.Port))) }

// ID identifies the exporter among those of all applications.
func (r Replica) ID() string { return r.App + ":" + r.Path }

// Service holds the imports of one prefix that differ only in their addresses.
type Service struct {
	Prefix string
	// Key identifies the service among those of one importer. It depends on the values, but not on the replicas. A
	// service that is imported under several prefixes has one key.
	Key string
	// Replicas are the exporters that may get calls, sorted by ID. There is at least one.
	Replicas []Replica

	app       string
	templates []template // the values of one replica, without its address
	digest    string     // of app and templates
}

// Find returns the services whose replicas an instance imports, sorted by prefix and then by their values.
func Find(v *agent.View) (services []Service) {
	for _, imports := range v.Imports {
		if MayFold(v.Component, v.Exports, imports.Prefix) {
			services = append(services, groupImports(imports)...)
		}
	}

	shareKeys(services)

	return services
}

// MayFold reports whether the imports of a prefix may be folded for an instance with a component and its exports. The
// members of a cluster import their own kind, and need the address of each peer.
func MayFold(component string, exports []model.Variable, prefix string) bool {
	exportsSame := func(e model.Variable) bool {
		exported, local := model.SplitName(e.Name)
		return exported == prefix && local == model.LoadBalancing && model.Balancing(e.Value.Text).IsValid()
	}

	return model.MayBalance(prefix) && prefix != component && !slices.ContainsFunc(exports, exportsSame)
}

// groupImports returns the services among the imports of one prefix.
func groupImports(imports agent.Imports) (services []Service) {
	for _, imp := range imports.From {
		replica, isReplica := Parse(imp)
		if !isReplica {
			continue
		}

		found := newService(imp, replica)
		at := slices.IndexFunc(services, func(s Service) bool { return s.digest == found.digest })
		if at < 0 {
			services = append(services, found)
		} else {
			services[at].Replicas = append(services[at].Replicas, replica)
		}
	}

	for _, s := range services {
		sort.Slice(s.Replicas, func(a, b int) bool { return s.Replicas[a].ID() < s.Replicas[b].ID() })
	}

	sort.Slice(services, func(a, b int) bool { return services[a].digest < services[b].digest })

	return services
}

// newService returns the service of which an import is the only replica so far.
func newService(imp agent.Import, replica Replica) Service {
	s := Service{Prefix: imp.Prefix, Replicas: []Replica{replica}, app: imp.App}
	s.templates = templatesOf(imp.Vars, replica)

	sum := sha256.New()
	fmt.Fprintf(sum, "%q %t", s.app, replica.PrimaryCheck != "")
	for _, t := range s.templates {
		fmt.Fprintf(sum, " %q %t %q", t.local, t.value.Set, Comparable(t.value.Text))
	}

	s.digest = hex.EncodeToString(sum.Sum(nil)[:6])
	s.Key = s.Prefix + "-" + s.digest

	return s
}

// Comparable returns the service with the function Comparable applied to each value.
func (s Service) Comparable() Service {
	s.templates = slices.Clone(s.templates)
	for k := range s.templates {
		s.templates[k].value.Text = Comparable(s.templates[k].value.Text)
	}

	return s
}

// shareKeys gives one key to the services that are the same under several prefixes, such as sql and postgres. They keep
// only the replicas that they have in common, because equal values do not prove that the others do the same work.
func shareKeys(services []Service) {
	for k := range services {
		later := &services[k]
		at := slices.IndexFunc(services[:k], func(s Service) bool {
			return s.digest == later.digest && len(common(s.Replicas, later.Replicas)) > 0
		})
		if at < 0 {
			continue
		}

		later.Key = services[at].Key
		shared := common(services[at].Replicas, later.Replicas)
		for n := range services[:k+1] {
			if services[n].Key == later.Key {
				services[n].Replicas = shared
			}
		}
	}
}

// common returns the replicas that are in both lists.
func common(a, b []Replica) []Replica {
	return slices.DeleteFunc(slices.Clone(a), func(r Replica) bool { return !slices.Contains(b, r) })
}

// Parse returns the replica that an import describes. It returns false if the import does not ask for load balancing,
// or lacks an address or a port.
func Parse(imp agent.Import) (r Replica, isReplica bool) {
	r = Replica{App: imp.App, Path: imp.Path, Weight: 1}
	for _, v := range imp.Vars {
		switch _, local := model.SplitName(v.Name); local {
		case model.LoadBalancing:
			r.Balancing = model.Balancing(v.Value.Text)
		case model.PrimaryCheck:
			r.PrimaryCheck = v.Value.Text
		case "ip":
			r.Host = v.Value.Text
		case "port":
			if port, err := strconv.ParseUint(v.Value.Text, 10, 16); err == nil {
				r.Port = uint16(port)
			}
		case "weight":
			if weight, err := strconv.Atoi(v.Value.Text); err == nil {
				r.Weight = min(max(weight, 0), maxWeight)
			}
		}
	}

	return r, r.Balancing.IsValid() && r.Host != "" && r.Port != 0
}

// Folded is a service with the address of its load balancer.
type Folded struct {
	Service
	Address netip.AddrPort
}

// Import returns the import that stands for all replicas.
func (f Folded) Import() agent.Import {
	imp := agent.Import{Prefix: f.Prefix, App: f.app, Path: "/" + f.Key}
	for _, t := range f.templates {
		imp.Vars = append(imp.Vars, model.Variable{Name: f.Prefix + "." + t.local, Value: t.fill(f.Address)})
	}

	return imp
}

// Fold returns a recipe in which one import replaces the replicas of each service. These imports follow the other
// imports of their prefix. services must be the result of Find for the view of the recipe. Fold copies whatever it
// changes, because the state machine shares that data.
func Fold(r agent.Run, services []Folded) agent.Run {
	r.View.Imports = slices.Clone(r.View.Imports)
	for k := range r.View.Imports {
		imports := &r.View.Imports[k]

		var folded []agent.Import
		for _, s := range services {
			if s.Prefix == imports.Prefix {
				folded = append(folded, s.Import())
			}
		}

		if folded != nil {
			imports.From = append(slices.DeleteFunc(slices.Clone(imports.From), isReplica), folded...)
		}
	}

	if r.Change != nil {
		r.Change = foldChange(r.Change, services)
	}

	return r
}

func isReplica(imp agent.Import) bool {
	_, is := Parse(imp)
	return is
}

// foldChange returns the change of a folded import for the change of one of its replicas. It returns other changes, and
// the loss of the last replica, as they are.
func foldChange(c *agent.Change, services []Folded) *agent.Change {
	replica, is := Parse(c.Import)
	if !is {
		return c
	}

	digest := newService(c.Import, replica).digest
	for _, s := range services {
		if s.Prefix == c.Prefix && s.digest == digest {
			return &agent.Change{Prefix: c.Prefix, Import: s.Import(), Status: lifecycle.DeployedStarted}
		}
	}

	return c
}
