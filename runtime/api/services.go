package api

import (
	"path"
	"slices"
	"strings"
)

// Service is a program with all its replicas.
type Service struct {
	Name     string
	Replicas []Replica
}

// Replica is one running copy of a service.
type Replica struct {
	Instance
	// Host is the machine that the replica runs on.
	Host Instance
	// Parts are the instances that run on the replica, such as the bindings of a database.
	Parts []Instance
}

// Temporary reports whether a rollout has added the replica, and will remove it again.
func (r Replica) Temporary() bool { return r.Surge || r.Host.Surge }

// Services groups the instances by service, in the order of the instances. Machines without instances are left out.
func (s Status) Services() []Service {
	var list []Service
	serviceIndex := map[string]int{}
	replicaIndex := map[string]int{}
	machines := map[string]Instance{}

	for _, i := range s.Instances { // parents come first
		if i.Machine {
			machines[i.Path] = i
			continue
		}

		host := nearestMachine(machines, i.Path)
		name, replica := i.ServiceName, i.Replica
		if name == "" {
			name, replica = s.olderService(i, host)
		}

		k, known := serviceIndex[name]
		if !known {
			k = len(list)
			serviceIndex[name] = k
			list = append(list, Service{Name: name})
		}

		service := &list[k]
		if n, isPart := replicaIndex[replica]; isPart {
			service.Replicas[n].Parts = append(service.Replicas[n].Parts, i)
			continue
		}

		replicaIndex[replica] = len(service.Replicas)
		service.Replicas = append(service.Replicas, Replica{Instance: i, Host: host})
	}

	return list
}

// nearestMachine returns the innermost of the machines above a path, or the zero Instance.
func nearestMachine(machines map[string]Instance, below string) Instance {
	for p := path.Dir(below); len(p) > 1; p = path.Dir(p) {
		if machine, found := machines[p]; found {
			return machine
		}
	}

	return Instance{}
}

// olderService returns the service and the replica of an instance whose manager is too old to name them. The service is
// named after the component that runs directly on the machine.
func (s Status) olderService(i, host Instance) (name, replica string) {
	top, _, _ := strings.Cut(strings.TrimPrefix(i.Path, host.Path+"/"), "/")
	replica = host.Path + "/" + top

	if k := slices.IndexFunc(s.Instances, func(other Instance) bool { return other.Path == replica }); k >= 0 {
		return strings.ToLower(s.Instances[k].Component), replica
	}

	return strings.ToLower(i.Component), i.Path
}

// ServiceChangesVersion is the first Version whose plans have Services.
const ServiceChangesVersion = 12

// ServiceChange is what a plan does to a service.
type ServiceChange struct {
	Name     string        `json:"name"`
	Job      bool          `json:"job,omitempty"` // the service runs to completion
	Action   ServiceAction `json:"action"`        // create, update, scale, start or remove
	Replicas int           `json:"replicas"`      // the number of replicas after the plan
	Previous int           `json:"previous"`      // the number of replicas before the plan
	// Surge is set if a new replica starts before an old one stops.
	Surge bool `json:"surge,omitempty"`
}

// ServiceAction is the kind of a ServiceChange.
type ServiceAction string

// These are the actions. An update may also change the number of replicas.
const (
	ServiceCreate ServiceAction = "create"
	ServiceUpdate ServiceAction = "update"
	ServiceScale  ServiceAction = "scale"
	ServiceStart  ServiceAction = "start"
	ServiceRemove ServiceAction = "remove"
)
