package up

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/api/visit"
)

func TestReportsNameServices(t *testing.T) {
	st := api.Status{Instances: []api.Instance{
		{Path: "/back", Machine: true},
		{Path: "/back/main", Component: "Db", ServiceName: "db", Replica: "/back/main"},
	}}

	lines := linesWithServiceNames(st, []planline.Line{planline.Notef("%s has written %s", "/back", "/var/rows")})
	if got := lines[0].Text.String(); got != "db has written /var/rows" {
		t.Errorf("the line is %q", got)
	}

	waiting := api.Waiting{Machines: []api.WaitingMachine{{Path: "/back"}}}
	if got := waitingWithServiceNames(st, waiting).Machines[0].Path; got != "db" {
		t.Errorf("the container is called %q", got)
	}

	rehearsal := &api.Rehearsal{Visitor: &visit.Result{Component: "Db"}}
	if got := rehearsalWithServiceName(st, rehearsal).Visitor.Component; got != "db" || rehearsal.Visitor.Component != "Db" {
		t.Errorf("the cause is called %q, and %q in the original", got, rehearsal.Visitor.Component)
	}
}
