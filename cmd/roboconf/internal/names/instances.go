package names

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// replicaNumberPattern matches the number that count and replicate add to the names in a path.
var replicaNumberPattern = regexp.MustCompile(`[-_ ]?\d+(/|$)`)

func withoutReplicaNumbers(path string) string {
	return replicaNumberPattern.ReplaceAllString(path, "$1")
}

// Instances returns the instances that a word stands for, with the best candidate for a session first. The word is a
// path, the last part of a path with or without the numbers of replicas, a component, a service, a replica such as
// web-2, or the name of a service in a Compose file. A machine stands for the innermost instances on it.
func Instances(st api.Status, word string) ([]api.Instance, error) {
	for _, name := range spellings(word) {
		found := instancesByPath(st, name)
		if len(found) == 0 {
			found = instancesByService(st, name)
		}

		if len(found) > 0 {
			slices.SortStableFunc(found, func(a, b api.Instance) int { return sessionRank(st, a) - sessionRank(st, b) })
			return found, nil
		}
	}

	return nil, unknownName(st, word)
}

// instancesByPath returns the instances that have a name in their path or as their component.
func instancesByPath(st api.Status, name string) []api.Instance {
	if name == "" {
		return nil
	}

	exact := func(i api.Instance) bool { return i.Path == name || strings.HasSuffix(i.Path, "/"+name) }
	numbered := func(i api.Instance) bool { return strings.HasSuffix(withoutReplicaNumbers(i.Path), "/"+name) }
	for _, matches := range []func(api.Instance) bool{
		func(i api.Instance) bool { return exact(i) && !isNested(st, i) },
		func(i api.Instance) bool { return numbered(i) && !isNested(st, i) },
		exact, numbered, // a binding ranks after the program whose name it has
		func(i api.Instance) bool { return strings.EqualFold(i.Component, name) },
	} {
		named := filterInstances(st.Instances, matches)

		var found []api.Instance
		for _, i := range filterOrAll(withOtherMembers(st, name, named), func(i api.Instance) bool { return !i.Machine }) {
			found = append(found, innermostInstances(st, i)...)
		}

		if len(found) > 0 { // A service named server ranks before /postgresql/server.
			return filterOrAll(found, func(i api.Instance) bool { return strings.EqualFold(i.ServiceName, name) })
		}
	}

	return nil
}

// withOtherMembers adds the machines of all replicas of a service to the one machine that has the name of that service,
// as the first member of a cluster does. It returns any other instances unchanged.
func withOtherMembers(st api.Status, name string, named []api.Instance) []api.Instance {
	replicas := instancesByService(st, name)
	hostsReplica := func(i api.Instance) bool {
		return i.Machine && slices.ContainsFunc(replicas, func(r api.Instance) bool { return model.Parent(r.Path) == i.Path })
	}
	if len(named) != 1 || !hostsReplica(named[0]) {
		return named
	}

	return filterInstances(st.Instances, hostsReplica)
}

// instancesByService returns the replicas of the service with a name, or the replica with that label.
func instancesByService(st api.Status, name string) []api.Instance {
	var found []api.Instance
	for _, service := range st.Services() {
		for k, replica := range service.Replicas {
			if strings.EqualFold(service.Name, name) || present.NumberedLabel(service, k) == name {
				found = append(found, replica.Instance)
			}
		}
	}

	return found
}

// innermostInstances returns the instances without children on a machine. For any other instance, and for an empty
// machine, it returns the instance itself. Jobs such as a backup count only on a machine that has nothing else.
func innermostInstances(st api.Status, instance api.Instance) []api.Instance {
	below := filterInstances(st.Instances, func(i api.Instance) bool { return isBelow(i, instance) })
	if !instance.Machine || len(below) == 0 {
		return []api.Instance{instance}
	}

	below = filterOrAll(below, func(i api.Instance) bool { return !i.Job })
	return filterInstances(below, func(i api.Instance) bool {
		return !slices.ContainsFunc(below, func(child api.Instance) bool { return isBelow(child, i) })
	})
}

// sessionRank ranks a replica by how likely a session with it is to work and to last. A lower number is better.
func sessionRank(st api.Status, i api.Instance) int {
	switch {
	case i.Unreachable != nil || i.State == lifecycle.NotDeployed:
		return 3
	case i.State != lifecycle.DeployedStarted:
		return 2
	case isTemporary(st, i) || len(i.Draining) > 0:
		return 1
	}

	return 0
}

// CheckReplicas returns an error unless the instances are replicas of one program. Two databases of one server are not.
func CheckReplicas(st api.Status, name string, found []api.Instance) error {
	found = filterOrAll(found, func(i api.Instance) bool { return !isTemporary(st, i) })
	first := found[0]
	if areReplicasOfOneService(found) {
		return nil
	}

	copies := true
	paths := []string{first.Path}
	for _, i := range found[1:] {
		paths = append(paths, i.Path)
		sameName := path.Base(i.Path) == path.Base(first.Path)
		numbered := withoutReplicaNumbers(i.Path) == withoutReplicaNumbers(first.Path)
		copies = copies && i.Component == first.Component && numbered && (sameName || !isNested(st, i))
	}

	if copies {
		return nil
	}

	return i18n.Errorf("%s is ambiguous; use one of: %s", name, strings.Join(paths, ", "))
}

// areReplicasOfOneService reports whether the manager lists all the instances as replicas of the same service.
func areReplicasOfOneService(list []api.Instance) bool {
	return !slices.ContainsFunc(list, func(i api.Instance) bool {
		return i.Replica != i.Path || i.ServiceName != list[0].ServiceName
	})
}

// isTemporary reports whether an instance or its machine is a surge replica of a rollout.
func isTemporary(st api.Status, i api.Instance) bool { return i.Surge || MachineOf(st, i).Surge }

// isNested reports whether an instance is neither a machine nor a direct child of a machine.
func isNested(st api.Status, i api.Instance) bool {
	return !i.Machine && path.Dir(i.Path) != MachineOf(st, i).Path
}

func isBelow(i, parent api.Instance) bool { return strings.HasPrefix(i.Path, parent.Path+"/") }

// MachineOf returns the innermost machine that contains an instance. For a machine, it returns the machine itself.
func MachineOf(st api.Status, instance api.Instance) (machine api.Instance) {
	for _, i := range st.Instances {
		if i.Machine && (i.Path == instance.Path || isBelow(instance, i)) && len(i.Path) > len(machine.Path) {
			machine = i
		}
	}
	return machine
}

func filterInstances(list []api.Instance, keep func(api.Instance) bool) []api.Instance {
	return slices.DeleteFunc(slices.Clone(list), func(i api.Instance) bool { return !keep(i) })
}

// filterOrAll returns the instances that keep accepts, or the whole list if it accepts none.
func filterOrAll(list []api.Instance, keep func(api.Instance) bool) []api.Instance {
	if kept := filterInstances(list, keep); len(kept) > 0 {
		return kept
	}
	return list
}
