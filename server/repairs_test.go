package server

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/store"
)

func TestHistoryOfRepairs(t *testing.T) {
	t.Parallel()

	change := func(path string, from, to lifecycle.State) store.Record {
		failed := to != lifecycle.DeployedStarted
		return store.Record{Instance: path, From: from.String(), To: to.String(), Failed: failed, Text: "why"}
	}

	request := func(id string) (r store.Record) {
		r.Kind = "operation"
		r.Operation = id
		r.Action.Path = "/vm"
		return r
	}

	fails := change("/vm/db", lifecycle.Starting, lifecycle.DeployedStopped)
	starts := change("/vm/db", lifecycle.Starting, lifecycle.DeployedStarted)
	stays := change("/vm", lifecycle.Undeploying, lifecycle.Undeploying)
	for n, c := range []struct {
		later  []store.Record
		failed bool
	}{
		{[]store.Record{fails}, true},
		{[]store.Record{stays, change("/vm", lifecycle.Problem, lifecycle.DeployedStarted)}, true},
		{[]store.Record{fails, request("2"), starts}, true},
		{[]store.Record{fails, starts}, false},
		{[]store.Record{starts, fails}, false},
		{[]store.Record{change("/vm2", lifecycle.Deploying, lifecycle.NotDeployed)}, false},
	} {
		ended := store.Record{Operation: "1", Text: "done", Run: manager.CommandRun{Command: "@repair"}}
		history := append([]store.Record{request("1"), ended}, c.later...)
		slices.Reverse(history)
		markFailedRepairs(history)
		if r := history[len(c.later)]; r.Failed != c.failed || (r.Text != "done") != c.failed {
			t.Errorf("%d: %s", n, r.Text)
		}
	}
}
