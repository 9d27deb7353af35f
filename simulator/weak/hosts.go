package weak

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
)

// The keys that say where a machine runs.
const (
	keyHosts    = "embedded.ip"
	keyHost     = "embedded.host"
	keyLabels   = "embedded.labels"
	keyEndpoint = "docker.endpoint"
)

// localEngine is the name of the host of containers whose target names no engine.
const localEngine = "localhost"

// sharedHost is a computer on which several machines run.
type sharedHost struct {
	name     string
	machines []string // their paths, sorted
	guessed  bool     // a deployment may give some of these machines another host
}

// hostRequest lists the SSH hosts that may serve a machine, the preferred one first.
type hostRequest struct {
	machine string
	hosts   []targetkeys.SSHHost
}

// newHostRequest returns the hosts that the keys of its target allow for a machine. The data of the machine count where
// the target names no host for its path.
func newHostRequest(path string, machine *model.Instance, keys map[string]string) hostRequest {
	hosts, _ := targetkeys.ParseHosts(keys[keyHosts]) // roboconf check reports the error
	named := cmp.Or(keys[keyHost+"."+path], machine.Data[keyHost], keys[keyHost])
	labels := targetkeys.Items(cmp.Or(machine.Data[keyLabels], keys[keyLabels]))

	isReserved := func(h targetkeys.SSHHost) bool {
		for key, name := range keys { // the order does not change the result
			if strings.HasPrefix(key, keyHost+".") && h.IsNamed(strings.TrimSpace(name)) {
				return true
			}
		}

		return false
	}

	hosts = slices.DeleteFunc(hosts, func(h targetkeys.SSHHost) bool {
		if named != "" {
			return !h.IsNamed(strings.TrimSpace(named))
		}

		return isReserved(h) || !h.Serves(labels)
	})
	slices.SortStableFunc(hosts, func(a, b targetkeys.SSHHost) int { return len(a.Labels) - len(b.Labels) })

	return hostRequest{machine: path, hosts: hosts}
}

// hostIndex collects the machines of each computer, by its name.
type hostIndex map[string]*sharedHost

func (x hostIndex) add(name, machine string, guessed bool) {
	if x[name] == nil {
		x[name] = &sharedHost{name: name}
	}

	x[name].machines = append(x[name].machines, machine)
	x[name].guessed = x[name].guessed || guessed
}

// place gives each machine an SSH host, as a first deployment does when all hosts are free. Each item of embedded.ip
// serves one machine, so machines share a computer if their items differ only in the port.
func (x hostIndex) place(requests []hostRequest) {
	slices.SortFunc(requests, func(a, b hostRequest) int {
		return cmp.Or(len(a.hosts)-len(b.hosts), strings.Compare(a.machine, b.machine))
	})

	taken := map[string]bool{}
	for _, r := range requests {
		at := slices.IndexFunc(r.hosts, func(h targetkeys.SSHHost) bool { return !taken[h.ID()] })
		if at < 0 {
			continue // the plan reports that
		}

		chosen := r.hosts[at]
		isElsewhere := func(h targetkeys.SSHHost) bool { return !strings.EqualFold(h.Name, chosen.Name) }

		taken[chosen.ID()] = true
		x.add(strings.ToLower(chosen.Name), r.machine, slices.ContainsFunc(r.hosts, isElsewhere))
	}
}

// shared returns the computers with several machines, sorted by name.
func (x hostIndex) shared() (hosts []sharedHost) {
	for _, name := range slices.Sorted(maps.Keys(x)) {
		if h := x[name]; len(h.machines) > 1 {
			slices.Sort(h.machines)
			hosts = append(hosts, *h)
		}
	}

	return hosts
}

// hostLosses returns the losses of the computers that several machines share.
func (s *Subject) hostLosses() (list []Loss) {
	if s.onOneServer {
		return []Loss{{Kind: Server}}
	}

	for _, h := range s.sharedHosts {
		list = append(list, Loss{Kind: Host, Name: h.name, Machines: h.machines})
	}
	for _, n := range s.sharedNodes {
		list = append(list, n.loss())
	}

	return list
}

// isPlacementGuessed reports whether a loss is that of a host whose machines may run elsewhere.
func (s *Subject) isPlacementGuessed(l Loss) bool {
	return l.Kind == Host && slices.ContainsFunc(s.sharedHosts, func(h sharedHost) bool {
		return h.name == l.Name && h.guessed
	})
}
