package agent

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

func newBackend(t *testing.T) *carrier {
	m := site(1, "serve", "80")
	m.Root.Children = m.Root.Children[:1]
	m.Root.Children[0].Children = nil

	port := []model.Variable{{Name: "port", Value: model.Text("80")}}
	m.Graph = model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Server"}}},
		{
			Name:      "Server",
			Installer: model.Ref{Name: "script"},
			Exports:   port,
			Facets:    []model.Ref{{Name: BackendPrefix}},
		},
	}, []*model.Facet{{Name: BackendPrefix, Exports: port}}).WithPolicies(m.Graph.Policies())

	return newSite(t, m)
}

func (x *carrier) wantFailingMark(want bool) {
	x.t.Helper()
	got := slices.ContainsFunc(sent[*message.ImportAdd](x), func(m *message.ImportAdd) bool {
		return slices.ContainsFunc(m.Vars, func(v model.Variable) bool { return v.Name == failingVariable })
	})
	if got != want {
		x.t.Fatalf("the exports are marked as failing: %t, want %t", got, want)
	}
}

var answers500 = ServiceChanged{Path: server, State: ServiceUnready, Error: "status 500", Listens: true}

func TestFailingFirstStartIsOnlyPublishedForBalancers(t *testing.T) {
	x := newBackend(t)
	id := x.request(server, lifecycle.DeployedStarted)
	x.finish()
	x.do(answers500)
	x.wantRuns("")
	x.status(server, lifecycle.Starting)
	x.wantOutcome(id, message.Failed)
	x.wantFailingMark(true)
	x.wantExports(1, 0)

	x.ask(&message.ImportRequest{App: "app", Prefix: "Server"})
	x.ask(&message.ImportRequest{App: "app", Prefix: BackendPrefix})
	x.wantFailingMark(true)
	x.wantExports(1, 0)

	x.report(server, ServiceReady)
	x.wantFailingMark(false)
	x.wantExports(2, 0)
}

func TestFailingBackendKeepsItsExportsWhileItListens(t *testing.T) {
	for _, end := range []ServiceState{ServiceUnready, ServiceExited} {
		x := newBackend(t).started(server)
		x.do(answers500)
		if f := x.status(server, lifecycle.Starting).Problem; f.Operation != lifecycle.Unready {
			t.Errorf("the failure is %+v", f)
		}

		x.wantExports(0, 0)
		x.report(server, end)
		x.wantExports(0, 2)
	}
}
