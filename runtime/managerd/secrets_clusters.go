package managerd

import (
	"slices"

	"github.com/roboconf/workbench/model"
)

// membersOf returns the instances that must have the same value for a generated secret, or nil if it is no secret of a
// cluster. Those are model.ClusterSecret, and the passwords of a binding that each member has. The binding of a single server
// counts too, because that server is about to join the cluster.
func membersOf(app App, ref model.SecretRef) (members []string) {
	g := app.Graph
	own := model.Find(app.Instances, ref.Path)
	if own == nil || (ref.Name != model.ClusterSecret && !g.ExportsVariable(own.Component, model.PrimaryCheck)) {
		return nil
	}

	family := g.Supers(g.Component(own.Component))
	for path, i := range model.Walk(app.Instances) {
		isSameKind := i.Component == own.Component
		if ref.Name != model.ClusterSecret {
			isSameKind = i.Name == own.Name && slices.Contains(family, g.Component(i.Component))
		}

		if isSameKind && slices.Equal(model.Consumers(g, i), model.Consumers(g, own)) {
			members = append(members, path)
		}
	}

	return members
}

// clusterValue returns the secret of the first member, because another member may have stored a value from before
// that one was changed. It also stores a value for the member that asks, which may be the first one later.
func (s *secretServer) clusterValue(app string, ref model.SecretRef, members []string) (string, error) {
	first := model.SecretRef{Path: members[0], Name: ref.Name}

	value, err := s.m.cfg.GeneratedSecret(app, first, members...)
	if err != nil {
		return "", err
	}

	if _, err := s.m.cfg.GeneratedSecret(app, ref, first.Path); err != nil {
		return "", err
	}

	return value, nil
}
