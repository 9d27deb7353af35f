package managerd

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model"
)

func TestInstancesOfAnImageAreReplicas(t *testing.T) {
	graph := model.NewGraph([]*model.Component{{Name: "Worker"}, {Name: "Database"}}, nil)

	app := App{Graph: graph.WithPolicies(map[string]model.Policy{"Worker": {Image: true}})}
	for _, name := range []string{"a", "b"} {
		children := []*model.Instance{{Name: "worker", Component: "Worker"}, {Name: "db", Component: "Database"}}
		app.Instances = append(app.Instances, &model.Instance{Name: name, Children: children})
	}

	forOthers := &model.Instance{Name: "c", Component: "Worker"}
	forOthers.Overrides = []model.Override{{Name: model.ForProperty, Value: "Database"}}
	app.Instances = append(app.Instances, forOthers)

	if got := replicasOf(app, "/b/worker"); !slices.Equal(got, []string{"/a/worker", "/b/worker"}) {
		t.Errorf("the replicas of the worker are %q", got)
	}

	if got := replicasOf(app, "/b/db"); got != nil {
		t.Errorf("the replicas of the database are %q", got)
	}
}

func TestMembersOfAClusterShareItsSecrets(t *testing.T) {
	app := App{Graph: model.NewGraph([]*model.Component{
		{Name: "Etcd"},
		{Name: "Binding"},
		{Name: "SharedBinding", Extends: model.Ref{Name: "Binding"}, Exports: []model.Variable{{Name: model.PrimaryCheck}}},
	}, nil)}

	for _, machine := range []struct{ name, binding string }{{"a", "Binding"}, {"b", "SharedBinding"}, {"c", "SharedBinding"}} {
		app.Instances = append(app.Instances, &model.Instance{Name: machine.name, Children: []*model.Instance{
			{Name: "etcd", Component: "Etcd"},
			{Name: "shop", Component: machine.binding},
			{Name: "blog", Component: machine.binding},
		}})
	}

	for ref, want := range map[model.SecretRef][]string{
		{Path: "/b/etcd", Name: model.ClusterSecret}: {"/a/etcd", "/b/etcd", "/c/etcd"},
		{Path: "/b/etcd", Name: "password"}:          nil,
		{Path: "/c/shop", Name: "password"}:          {"/a/shop", "/b/shop", "/c/shop"}, // a is about to join
		{Path: "/a/shop", Name: "password"}:          nil,
	} {
		if got := membersOf(app, ref); !slices.Equal(got, want) {
			t.Errorf("%s is shared by %q, want %q", ref, got, want)
		}
	}
}
