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
