package deployment

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/plan"
)

// servicesAt returns the services whose replicas have some paths. The last part of a path names the service.
func servicesAt(paths string) *services.Map {
	m := &services.Map{}
	for replica := range strings.FieldsSeq(paths) {
		name := path.Base(replica)
		if m.Named(name) == nil {
			m.Services = append(m.Services, services.Service{Name: name, Job: name == "migrate"})
		}

		s := m.Named(name)
		s.Copies = append(s.Copies, services.Copy{Path: replica, Machine: path.Dir(replica)})
	}

	return m
}

func TestSummarizeSteps(t *testing.T) {
	step := func(kind plan.Kind, path string) api.Step { return api.Step{Do: kind.String(), Path: path} }

	tests := map[string]struct {
		before, after string
		steps         []api.Step
		want          string
	}{
		"first deployment, in the order of the steps": {
			after: "/w1/web /w2/web /db/db",
			steps: []api.Step{step(plan.Create, ""), step(plan.Start, "/db"), step(plan.Start, "/w1")},
			want:  "create db 0>1, create web 0>2",
		},
		"only the model changes": {
			before: "/web/web", after: "/web/web",
			steps: []api.Step{step(plan.Graph, ""), step(plan.Recipes, "")},
		},
		"a restart leaves the neighbours alone": {
			before: "/vm/web /vm/web2 /vm2/db", after: "/vm/web /vm/web2 /vm2/db",
			steps: []api.Step{step(plan.Restart, "/vm/web")},
			want:  "update web 1>1",
		},
		"a new machine updates all its services": {
			before: "/vm/web /vm/db /vm2/cache", after: "/vm/web /vm/db /vm2/cache",
			steps: []api.Step{step(plan.Undeploy, "/vm"), step(plan.Start, "/vm")},
			want:  "update web 1>1, update db 1>1",
		},
		"a part of a replica changes": {
			before: "/db/db", after: "/db/db",
			steps: []api.Step{step(plan.Add, "/db/db/binding")},
			want:  "update db 1>1",
		},
		"a job runs again": {
			before: "/m/migrate", after: "/m/migrate",
			steps: []api.Step{step(plan.Restart, "/m/migrate")},
			want:  "update migrate 1>1 (job)",
		},
		"a stopped service starts": {
			before: "/web/web", after: "/web/web",
			steps: []api.Step{step(plan.Start, "/web/web")},
			want:  "start web 1>1",
		},
		"a successor is no replica": {
			before: "/web/web", after: "/web/web",
			steps: []api.Step{
				step(plan.Add, "/web-surge"), step(plan.Undeploy, "/web"), step(plan.Start, "/web"),
				step(plan.Undeploy, "/web-surge"), step(plan.Remove, "/web-surge"),
			},
			want: "update web 1>1",
		},
		"neither is one that a failed rollout has left": {
			before: "/web/web /web-surge/web", after: "/web/web",
			steps: []api.Step{step(plan.Undeploy, "/web"), step(plan.Start, "/web"), step(plan.Remove, "/web-surge")},
			want:  "update web 1>1",
		},
		"scale up": {
			before: "/w1/web", after: "/w1/web /w2/web",
			steps: []api.Step{step(plan.Add, "/w2"), step(plan.Start, "/w2")},
			want:  "scale web 1>2",
		},
		"scale down": {
			before: "/w1/web /w2/web", after: "/w1/web",
			steps: []api.Step{step(plan.Undeploy, "/w2"), step(plan.Remove, "/w2")},
			want:  "scale web 2>1",
		},
		"update and scale": {
			before: "/w1/web", after: "/w1/web /w2/web",
			steps: []api.Step{step(plan.Add, "/w2"), step(plan.Restart, "/w1/web")},
			want:  "update web 1>2",
		},
		"move": {
			before: "/a/web", after: "/b/web",
			steps: []api.Step{step(plan.Undeploy, "/a"), step(plan.Add, "/b")},
			want:  "update web 1>1",
		},
		"remove": {
			before: "/web/web /old/old", after: "/web/web",
			steps: []api.Step{step(plan.Undeploy, "/old"), step(plan.Remove, "/old")},
			want:  "remove old 1>0",
		},
	}

	isTemporary := func(machine string) bool { return strings.HasSuffix(machine, "-surge") }

	for name, test := range tests {
		var texts []string
		for _, c := range summarizeSteps(test.steps, servicesAt(test.before), servicesAt(test.after), isTemporary) {
			text := fmt.Sprintf("%s %s %d>%d", c.Action, c.Name, c.Previous, c.Replicas)
			if c.Job {
				text += " (job)"
			}

			texts = append(texts, text)
		}

		if got := strings.Join(texts, ", "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
