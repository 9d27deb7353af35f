package plan_test

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// Unstarted finds the instances that need a request to start, also during a transition and after a failure.
func TestUnstarted(t *testing.T) {
	failed := &lifecycle.Failure{Operation: "start", Message: "exit code 1", Tries: 5}
	tried := &lifecycle.Failure{Operation: "start", Message: "exit code 1", Tries: 1, Next: time.Unix(9, 0)}
	for _, test := range []struct {
		state   lifecycle.State
		failure *lifecycle.Failure
		want    string
	}{
		{lifecycle.DeployedStarted, nil, ""},
		{lifecycle.Starting, nil, ""},
		{lifecycle.Deploying, nil, ""},
		{lifecycle.NotDeployed, nil, "it is not deployed"},
		{lifecycle.DeployedStopped, nil, "it is stopped"},
		{lifecycle.DeployedStopped, failed, "it is stopped after a failure (start: exit code 1, tried 5 times)"},
		{lifecycle.DeployedStopped, tried, ""},
		{lifecycle.Stopping, nil, "it is stopping: it starts after that"},
		{lifecycle.Undeploying, nil, "it is undeploying: it starts after that"},
		{lifecycle.Unresolved, nil, ""},
		{lifecycle.Unresolved, failed, "its start failed (start: exit code 1, tried 5 times)"},
		{lifecycle.Unresolved, tried, ""},
		{lifecycle.Problem, nil, "its agent does not answer"},
	} {
		if got := plan.StartReason(manager.Status{
			State:   test.state,
			Failure: test.failure,
		}); got.String() != test.want {
			t.Errorf("%s with %v: %q, want %q", test.state, test.failure, got, test.want)
		}
	}
}

// An instance that is not started is started, also when it was replaced after a failure, unless another step does it.
func TestResume(t *testing.T) {
	failed := &lifecycle.Failure{Operation: "create machine", Message: "port 80 of this host is in use"}
	old := lamp()
	now := lamp()

	statuses := []manager.Status{
		{Path: "/db-vm", State: lifecycle.DeployedStarted},
		{Path: "/db-vm/mysql", State: lifecycle.DeployedStopped},
		{Path: "/tc-vm-1", State: lifecycle.DeployedStarted},
		{Path: "/tc-vm-1/tomcat", State: lifecycle.DeployedStarted},
		{Path: "/lb-vm", State: lifecycle.NotDeployed, Failure: failed},
		{Path: "/lb-vm/apache", State: lifecycle.NotDeployed},
	}

	now.Instances[1].Children[0].Data = map[string]string{"replaced": "yes"}
	now.Instances[2].Data = map[string]string{"docker.ports": "0:80"}

	want := `
1           undeploy /tc-vm-1/tomcat         the data replaced is set
2  after 1  remove instance /tc-vm-1/tomcat  the data replaced is set
3           remove instance /lb-vm           the data docker.ports is set
4  after 2  add instance /tc-vm-1/tomcat     the data replaced is set
5  after 4  start /tc-vm-1/tomcat            it was started before
6  after 3  add instance /lb-vm              the data docker.ports is set
7           start /db-vm/mysql               it is stopped
8  after 6  start /lb-vm                     it is not deployed after a failure (create machine: port 80 of this host is in use)
9  after 6  start /lb-vm/apache              it is not deployed`

	p := plan.Make(plan.Want{App: now, Resume: true}, plan.Have{
		Graph:     old.Graph,
		Instances: old.Instances,
		Statuses:  statuses,
	})

	if got := p.String(); words(got) != words(strings.TrimPrefix(want, "\n")) || p.Unchanged != 2 {
		t.Errorf("%d instances stay; the plan is\n%s", p.Unchanged, got)
	}
}

func TestRenamingAKeyOfAMachineChangesNothing(t *testing.T) {
	old := lamp()
	now := lamp()
	have := plan.Have{Graph: old.Graph, Instances: old.Instances}
	old.Instances[2].Data = map[string]string{"docker.ports": "0:80", "docker.volumes": "a:/a", "k": "v"}
	now.Instances[2].Data = map[string]string{"machine.ports": "0:80", "machine.volumes": "a:/a", "k": "v"}

	if p := plan.Make(plan.Want{App: now}, have); len(p.Steps) > 0 {
		t.Errorf("the plan is\n%s", p)
	}

	versions := manager.NewVersions(old.Graph, nil)
	if versions.Of("/lb-vm", model.FinderOf(old.Instances)) != versions.Of("/lb-vm", model.FinderOf(now.Instances)) {
		t.Error("the instance has another version")
	}

	now.Instances[2].Data["machine.ports"] = "0:81"

	if p := plan.Make(plan.Want{App: now}, have); !strings.Contains(p.String(), "the data machine.ports changed") {
		t.Errorf("the plan is\n%s", p)
	}
}
