package deployment

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// A machine that gets its files is not at rest, however long that takes.
func TestTransferIsProgress(t *testing.T) {
	t.Parallel()
	begun := time.Now()
	r := stillness{since: begun}
	waits := []manager.Status{{Path: "/vm", Machine: true, State: lifecycle.DeployedStarted}, {Path: "/vm/server", State: lifecycle.NotDeployed}}
	now := begun
	for piece := range uint64(10) {
		now = now.Add(reconnectTimeout / 2)
		if !mayProgress(nil, waits, r.duration(now, piece+1)) {
			t.Fatalf("it gives up after %s, while files are transferred", now.Sub(begun))
		}
	}
	if now = now.Add(reconnectTimeout); mayProgress(nil, waits, r.duration(now, 10)) {
		t.Error("it never gives up")
	}
}

// An import that a started instance exports is on its way. Any other one may never come.
func TestImportsOnTheirWay(t *testing.T) {
	t.Parallel()
	g := fsmtest.Graph("VM target", "App < VM imports Db.x", "Db < VM exports x=1")
	list := []manager.Status{
		{Path: "/vm", Component: "VM", Machine: true, State: lifecycle.DeployedStarted},
		{Path: "/vm/app", Component: "App", State: lifecycle.Unresolved},
		{Path: "/vm/db", Component: "Db", State: lifecycle.DeployedStarted},
	}
	for instances, want := range map[int]bool{3: true, 2: false} {
		if got := mayProgress(g, list[:instances], reconnectTimeout/2); got != want || mayProgress(g, list[:instances], reconnectTimeout) {
			t.Errorf("with %d instances: %v", instances, got)
		}
	}
}

// Of two programs that keep failing, one may always be in its next try.
func TestEndlessTriesAreNoProgress(t *testing.T) {
	t.Parallel()
	now := time.Now()
	f := &lifecycle.Failure{Time: now, Next: now, Operation: "start", Tries: 6, Persistent: true}
	again := manager.Status{State: lifecycle.Starting, Failure: f, Crashes: 6}
	requested := manager.Status{State: lifecycle.Starting, Failure: f}
	database := manager.Status{State: lifecycle.DeployedStarted, Since: now}
	if imageMayStart(again, nil) || !imageMayStart(requested, nil) || !imageMayStart(again, []manager.Status{database}) {
		t.Error("only a requested try, or one after the start of another instance, is waited for")
	}
}
