package weak

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/simulator"
)

// Role is the part that a member plays in a cluster with a primary.
type Role string

// The roles. A simulation starts with the first member as the primary; a deployment may have elected another one.
const (
	Primary Role = "primary"
	Standby Role = "standby"
)

// roleAt returns the role of the member at a path or on the machine at that path, with the name of its service. If a
// machine has several members, a primary comes first.
func (s *Subject) roleAt(path string) (role Role, service string) {
	for _, c := range s.Services.Clusters {
		at := slices.IndexFunc(c.Members, func(member string) bool { return model.Within(member, path) })

		switch {
		case at < 0 || !c.HasPrimary() || len(c.Members) == 1:
		case at == 0:
			return Primary, s.Services.At(c.Members[0]).Name
		case role == "":
			role = Standby
			service = s.Services.At(c.Members[0]).Name
		}
	}

	return role, service
}

// clustersOf returns the clusters of the services that a loss affects.
func (s *Subject) clustersOf(l Loss) (list []*services.Cluster) {
	for _, name := range l.Services {
		if c := s.Services.Named(name).Cluster; c != nil {
			list = append(list, c)
		}
	}

	return list
}

// fateInCluster returns what happens to the data of a cluster if some of its members survive a loss. It returns "" if
// none does, if they are no cluster, or if the data do not depend on the other members.
func fateInCluster(l Loss, c *services.Cluster) Fate {
	if c == nil || !c.SharesData() {
		return ""
	}

	survives := func(member string) bool { return !l.includes(member) }

	switch {
	case !slices.ContainsFunc(c.Members, survives):
		return ""
	case c.Replication == model.Asynchronous && !survives(c.Members[0]) && (l.Kind != Process || l.FailsOver):
		return SinceReplication
	case l.Kind == Process:
		return ""
	}

	return OnMembers
}

// hasFailedOver reports whether any cluster has another primary than its first member.
func (s *Subject) hasFailedOver(w *simulator.World) bool {
	return slices.ContainsFunc(w.Clusters(), func(c simulator.ClusterStatus) bool {
		service := s.Services.At(c.Primary)
		return service != nil && service.Cluster != nil && service.Cluster.Members[0] != c.Primary
	})
}

// stalledClusters returns the components of the clusters in which no member serves.
func stalledClusters(w *simulator.World) (components []string) {
	for _, c := range w.Clusters() {
		if len(c.Serving) == 0 {
			components = append(components, c.Component)
		}
	}

	return components
}

// sharedClusters returns the clusters with several members that a loss takes completely.
func (s *Subject) sharedClusters(l Loss) (names []string) {
	for _, name := range l.Services {
		service := s.Services.Named(name)
		if service.Cluster == nil || service.Elects || len(service.Cluster.Members) == 1 {
			continue
		}

		if !slices.ContainsFunc(service.Cluster.Members, func(member string) bool { return !l.includes(member) }) {
			names = append(names, name)
		}
	}

	return names
}
