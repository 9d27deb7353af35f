package services

import (
	"slices"

	"github.com/roboconf/workbench/model"
)

// Cluster consists of all instances of a component whose recipe has cluster keys.
type Cluster struct {
	// Cluster holds the settings, with the values of the first member.
	model.Cluster
	Component string
	// Members are the paths of the instances, in the order of their declaration.
	Members []string
	// Quorum is the cluster that FailoverNeeds names. It is nil if there is none with a quorum.
	Quorum  *Cluster
	BadKeys []model.BadClusterKey
}

// Clusters returns the clusters of an application, in the order of their first members. Stand-ins are no members.
func Clusters(app *model.Application) (clusters []*Cluster) {
	if !HasClusterKeys(app.Traits) {
		return nil
	}

	byComponent := map[string]*Cluster{}
	for path, i := range model.Walk(app.Instances) {
		keys := app.Traits[i.Component].Cluster
		if keys == (model.ClusterKeys{}) || !Callable(app.Graph, i) {
			continue
		}

		c := byComponent[i.Component]
		if c == nil {
			c = &Cluster{Component: i.Component}
			c.Cluster, c.BadKeys = keys.Resolve(app.Graph, path, i, model.FinderOf(app.Instances))
			byComponent[i.Component] = c
			clusters = append(clusters, c)
		}

		c.Members = append(c.Members, path)
	}

	for _, c := range clusters {
		c.Quorum = c.findQuorum(app.Graph, clusters)
	}

	return clusters
}

// attachClusters sets m.Clusters, and Cluster and Elects of the services.
func (m *Map) attachClusters(app *model.Application) {
	m.Clusters = Clusters(app)

	for _, c := range m.Clusters {
		for _, member := range c.Members {
			if s := m.At(member); s != nil && (s.Cluster == nil || c.HasPrimary()) {
				s.Cluster = c
			}
		}
	}

	for _, c := range m.Clusters {
		if c.Quorum == nil {
			continue
		}

		if s := m.At(c.Quorum.Members[0]); s != nil && !s.Cluster.HasPrimary() {
			s.Elects = true
		}
	}
}

// HasClusterKeys reports whether the recipe of any component has cluster keys.
func HasClusterKeys(traits map[string]model.Traits) bool {
	for _, t := range traits { // the order does not change the result
		if t.Cluster != (model.ClusterKeys{}) {
			return true
		}
	}

	return false
}

// findQuorum returns the cluster whose quorum a failover of c needs, or nil. If several components extend the one that
// FailoverNeeds names, it prefers the one that shares a machine with c.
func (c *Cluster) findQuorum(g *model.Graph, clusters []*Cluster) (found *Cluster) {
	isNeeded := func(super *model.Component) bool { return super.Name == c.FailoverNeeds }

	for _, other := range clusters {
		if !other.Majority || !slices.ContainsFunc(g.Supers(g.Component(other.Component)), isNeeded) {
			continue
		}

		if c.sharesMachineWith(other) {
			return other
		}
		if found == nil {
			found = other
		}
	}

	return found
}

func (c *Cluster) sharesMachineWith(other *Cluster) bool {
	return slices.ContainsFunc(c.Members, func(own string) bool {
		return slices.ContainsFunc(other.Members, func(path string) bool { return rootOf(path) == rootOf(own) })
	})
}

// rootOf returns the path of the outermost machine of the instance at a path.
func rootOf(path string) string {
	for model.Parent(path) != "" {
		path = model.Parent(path)
	}

	return path
}
