package present

import (
	"fmt"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

func TestServiceSummarizesItsReplicas(t *testing.T) {
	const started = lifecycle.DeployedStarted
	host := api.Instance{Path: "/web", Machine: true, State: started}
	on := func(i api.Instance, parts ...api.Instance) api.Replica {
		return api.Replica{Instance: i, Host: host, Parts: parts}
	}

	running := on(api.Instance{State: started})
	crashed := on(api.Instance{
		State:   lifecycle.Starting,
		Crashes: 3,
		Failure: &api.Failure{Reason: "exit 1", ExitCode: 1, Retrying: true},
		Cause:   lifecycle.Cause{Output: "KeyError"},
	})
	failedJob := on(api.Instance{
		State:   lifecycle.Unresolved,
		Job:     true,
		Failure: &api.Failure{Reason: "ended with KeyError", ExitCode: 2},
		Cause:   lifecycle.Cause{Output: "KeyError"},
	})

	tests := []struct {
		name     string
		replicas []api.Replica
		want     string // state, ready count, restarts, outcome and cause
	}{
		{"running", []api.Replica{running}, "running 1/1 0 (running) "},
		{"two replicas", []api.Replica{running, running}, "running 2/2 0 (2/2 running) "},
		{"job", []api.Replica{on(api.Instance{State: started, Job: true})}, "finished - 0 (job finished) "},
		{"failed job", []api.Replica{failedJob}, "failed - 0 (exited with code 2) ended with KeyError"},
		{"crash loop", []api.Replica{crashed}, "restarting 0/1 3 (exited with code 1) exit 1: KeyError"},
		{
			"one of two crashes",
			[]api.Replica{running, crashed},
			"degraded 1/2 3 (degraded, 1/2 ready) exit 1: KeyError",
		},
		{
			"recovered",
			[]api.Replica{on(api.Instance{State: started, Crashes: 1, Problem: "crashed: exit 1"})},
			"running 1/1 1 (running) ",
		},
		{
			"failure from an older manager",
			[]api.Replica{on(api.Instance{State: lifecycle.Unresolved, Problem: "start: 1", Condition: "failed"})},
			"failed 0/1 0 (failed) start: 1",
		},
		{"waiting", []api.Replica{on(api.Instance{State: lifecycle.Unresolved})}, "waiting 0/1 0 (waiting) "},
		{"stopped", []api.Replica{on(api.Instance{State: lifecycle.DeployedStopped})}, "stopped 0/1 0 (stopped) "},
		{
			"draining",
			[]api.Replica{on(api.Instance{State: started, Draining: []string{"/lb"}})},
			"stopping 0/1 0 (stopping) ",
		},
		{"no manager", []api.Replica{on(api.Instance{State: started, Unknown: true})}, "unknown - 0 (unknown) "},
		{
			"silent host",
			[]api.Replica{on(api.Instance{State: started, Unreachable: &api.Unreachable{Machine: "/web"}})},
			"unreachable 0/1 0 (unreachable) its host web is not responding",
		},
		{
			"host is being created",
			[]api.Replica{{Host: api.Instance{Machine: true, State: lifecycle.Deploying}}},
			"starting 0/1 0 (starting) ",
		},
		{
			"host cannot be created",
			[]api.Replica{{Host: api.Instance{Machine: true, Problem: "port 80 is in use"}}},
			"failed 0/1 0 (failed) port 80 is in use",
		},
		{
			"a part has failed",
			[]api.Replica{on(running.Instance, api.Instance{Failure: &api.Failure{Reason: "no role", ExitCode: 2}})},
			"failed 0/1 0 (exited with code 2) no role",
		},
		{
			"a backup has failed",
			[]api.Replica{on(running.Instance, api.Instance{
				Path:    "/db/server/backup",
				Job:     true,
				Failure: &api.Failure{Reason: "disk full"},
			})},
			"degraded 1/1 0 (degraded) its job backup has failed: disk full",
		},
		{
			"a part has finished",
			[]api.Replica{on(running.Instance, api.Instance{State: started, Job: true})},
			"running 1/1 0 (running) ",
		},
		{
			"a temporary replica starts",
			[]api.Replica{running, on(api.Instance{State: lifecycle.Starting, Surge: true})},
			"starting 1/1 0 (starting) ",
		},
	}

	for _, test := range tests {
		s := Service(api.Service{Name: "web", Replicas: test.replicas})
		got := fmt.Sprintf("%s %s %d (%s) %s", s.State, s.ReadyCount(), s.Restarts, s.Outcome(), s.Cause)
		if got != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestServiceIsAsOldAsItsYoungestReplica(t *testing.T) {
	first := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	second := first.Add(time.Minute)

	s := Service(api.Service{Replicas: []api.Replica{
		{Instance: api.Instance{State: lifecycle.DeployedStarted, Since: first}},
		{Instance: api.Instance{State: lifecycle.DeployedStarted, Since: second}},
	}})
	if !s.Since.Equal(second) {
		t.Errorf("since %s, want %s", s.Since, second)
	}
}
