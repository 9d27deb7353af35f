package balancing

import (
	"slices"

	"github.com/roboconf/workbench/runtime/plugin/balancer"
	"github.com/roboconf/workbench/runtime/replicas"
)

// maxWithdrawn limits the former members that a pool remembers.
const maxWithdrawn = 32

// nextMembers returns the members of a pool, given the services that its instance imports now. Members that are no longer
// imported stay as withdrawn ones, because a primary only hands over after its drain.
func (e entry) nextMembers(services []replicas.Service) []balancer.Member {
	var members []balancer.Member
	for _, r := range e.findReplicas(services) {
		members = append(members, balancer.Member{
			ID:           r.ID(),
			Address:      r.Address(),
			Weight:       r.Weight,
			PrimaryCheck: r.PrimaryCheck,
		})
	}

	limit := len(members) + maxWithdrawn
	for _, former := range e.Members {
		isReplaced := slices.ContainsFunc(members, func(m balancer.Member) bool {
			return !m.Withdrawn && (m.ID == former.ID || m.Address == former.Address)
		})
		if !isReplaced && len(members) < limit {
			former.Withdrawn = true
			members = append(members, former)
		}
	}

	return members
}

// findReplicas returns the replicas of the service of a pool. After a release has changed the values of all replicas, no
// service has the key of the pool any more. The pool then follows its former members, because its instance keeps the
// address until it is restarted.
func (e entry) findReplicas(services []replicas.Service) (found []replicas.Replica) {
	if at := slices.IndexFunc(services, func(s replicas.Service) bool { return s.Key == e.Key }); at >= 0 {
		return services[at].Replicas
	}

	for _, s := range services {
		for _, r := range s.Replicas {
			wasMember := slices.ContainsFunc(e.Members, func(m balancer.Member) bool { return m.ID == r.ID() })
			if s.Prefix == e.Name && wasMember {
				found = append(found, r)
			}
		}
	}

	return found
}
