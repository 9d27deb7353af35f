package fsmtest

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// LC-65: importers stop before their exporters, so that no instance loses an import that it uses. The same holds when
// software or machines are undeployed.
func TestUsersGoDownFirst(t *testing.T) {
	for _, test := range []struct {
		op   manager.Op
		runs string
		end  string
	}{
		{manager.StopAll{}, "stop /lb-vm/apache, stop /tc-vm-1/tomcat, stop /db-vm/mysql", "ST S ST S ST S"},
		{
			manager.UndeployAll{Software: true},
			"stop /lb-vm/apache, undeploy /lb-vm/apache, stop /tc-vm-1/tomcat, undeploy /tc-vm-1/tomcat, " +
				"stop /db-vm/mysql, undeploy /db-vm/mysql", "ST N ST N ST N",
		},
		{manager.UndeployAll{}, "stop /lb-vm/apache, stop /tc-vm-1/tomcat, stop /db-vm/mysql", "N N N N N N"},
		{manager.UndeployAll{Now: true}, "", "N N N N N N"},
	} {
		b := lamp(t)
		from := len(b.Runs)
		do(t, b, test.op)
		want(t, b, test.end)
		runs(t, b, from, test.runs)
	}
}

// Instances in an import cycle stop together, after the instances that import from them.
func TestCircleGoesDownTogether(t *testing.T) {
	b := New(&model.Application{
		Graph: Graph("VM target", "A < VM exports x=1 imports B.x?",
			"B < VM exports x=1 imports A.x? Base.x", "Base < VM exports x=1", "Web < VM imports A.x"),
		Instances: Tree("/base VM", "/base/base Base", "/a VM", "/a/a A", "/b VM", "/b/b B", "/web VM", "/web/web Web"),
	})

	do(t, b, manager.DeployAndStart{})
	want(t, b, "ST ST ST ST ST ST ST ST")
	from := len(b.Runs)
	do(t, b, manager.StopAll{})

	var stops []string
	for _, r := range b.Runs[from:] {
		if strings.HasPrefix(r, "stop ") {
			stops = append(stops, strings.TrimPrefix(r, "stop "))
		}
	}

	if got := strings.Join(stops, " "); got != "/web/web /a/a /b/b /base/base" &&
		got != "/web/web /b/b /a/a /base/base" {
		t.Errorf("they stop in the order %s", got)
	}
}

// An instance that does not stop delays the others for one minute only. A start requested in the meantime counts.
// After a crash of the manager the operation continues.
func TestDescentIsBounded(t *testing.T) {
	b := lamp(t)
	d := newDisk(t, b)
	b.Hold = true
	b.Do(manager.StopAll{})
	b.Settle()
	if got := b.Running(vmLB) + b.Running(vmTC); got != "stop /lb-vm/apache" {
		t.Fatalf("%q runs", got)
	}

	d.rise()
	b.Advance(50 * time.Second)
	if got := b.Running(vmTC); got != "" {
		t.Errorf("%q runs although apache still stops", got)
	}

	b.Do(start(my))
	b.Advance(15 * time.Second)
	if got := b.Running(vmTC); got != "stop /tc-vm-1/tomcat" {
		t.Errorf("after a minute %q runs", got)
	}

	b.End(vmLB, agent.Ended{})
	b.End(vmTC, agent.Ended{})
	b.Advance(2 * time.Minute)
	if got := b.State(my); got != lifecycle.DeployedStarted {
		t.Errorf("mysql, which was asked to start, is %s", got)
	}
}

// LC-82.7: a machine whose software is still stopping stays when the one inside it cannot be terminated.
func TestTerminationFailsDuringAStop(t *testing.T) {
	b := New(&model.Application{
		Graph:     Graph("VM target", "Box < VM target", "Web < VM"),
		Instances: Tree("/vm VM", "/vm/box Box", "/vm/web Web"),
	})

	do(t, b, manager.DeployAndStart{})
	b.Hold = true
	b.Terminate = func(string) string { return "the cloud is closed" }
	do(t, b, undeploy("/vm"))
	b.End("/vm", agent.Ended{})
	b.Advance(10 * time.Minute)
	want(t, b, "ST ST S")
}
