package deployment

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
)

// What others changed at a machine is accepted, repaired, or ends with a new machine.
func TestResolveDrift(t *testing.T) {
	t.Parallel()

	c, o := inCloud(t)
	close(c.answer)

	s, first := c.begin(t, o)
	s.hasMachine(t)
	scan := func() []api.Drift {
		t.Helper()
		list, err := s.Drifts(soon(t))
		if err != nil {
			t.Fatal(err)
		}
		return list
	}

	resolve := func(d api.Drift, choice string) {
		t.Helper()
		if err := s.ResolveDrift(soon(t), api.DriftRequest{Drift: d, Choice: choice}); err != nil {
			t.Fatal(err)
		}
	}

	c.different = []target.Difference{{What: "size", Want: "t3.large", Has: "t3.nano"}}

	resized := api.Drift{Path: "/vm", What: "size", Want: "t3.large", Has: "t3.nano"}
	if list := scan(); !slices.Equal(list, []api.Drift{resized}) {
		t.Fatalf("others changed %+v", list)
	}

	err := s.ResolveDrift(soon(t), api.DriftRequest{Drift: resized, Choice: api.DriftRepair})
	if err == nil || !strings.Contains(err.Error(), "replace, accept") {
		t.Errorf("a size cannot be repaired: %v", err)
	}

	resolve(resized, api.DriftAccept)
	if list := scan(); len(list) > 0 {
		t.Errorf("accepted, but told again: %+v", list)
	}

	infra := c.Handler.(interface {
		Kill(k target.Key, into target.Phase, reason string) bool
	})
	infra.Kill(first.Key, target.Stopped, "by hand")
	if list := scan(); len(list) != 1 || list[0].Has != "stopped (by hand)" {
		t.Fatalf("a stopped machine: %+v", list)
	}

	resolve(scan()[0], api.DriftRepair)
	if list := scan(); len(list) > 0 {
		t.Errorf("repaired, but %+v", list)
	}

	infra.Kill(first.Key, target.Absent, "")

	list := scan()
	if len(list) != 1 || !slices.Equal(list[0].Choices(), []string{api.DriftReplace}) {
		t.Fatalf("a machine that is gone: %+v", list)
	}

	resolve(list[0], api.DriftReplace)
	if next := c.machine(t, s, 1); next.Key.Gen <= first.Key.Gen {
		t.Errorf("the next machine is %s", next.Key)
	}

	s.hasMachine(t)
	if list := scan(); !slices.Equal(list, []api.Drift{resized}) {
		t.Errorf("what was accepted of the last machine is not accepted of this one: %+v", list)
	}

	if err := s.Down(soon(t), time.Second, func(api.Report) {}); err != nil {
		t.Error(err)
	}
}

// A machine that the manager has given up is still reported, unlike one that a user undeployed.
func TestDriftOfADeadMachine(t *testing.T) {
	t.Parallel()

	list, err := Handle{}.findDrifts(t.Context(), nil, managerd.App{Statuses: []manager.Status{
		{
			Path:    "/dead",
			Machine: true,
			State:   lifecycle.NotDeployed,
			Failure: &lifecycle.Failure{Operation: "heartbeat"},
		},
		{Path: "/undeployed", Machine: true, State: lifecycle.NotDeployed},
	}})

	if err != nil ||
		!slices.Equal(list, []api.Drift{{Path: "/dead", What: "machine", Want: "running", Has: api.Gone}}) {
		t.Errorf("%+v, %v", list, err)
	}
}

func TestDriftStaysAcceptedInItsEarlierWords(t *testing.T) {
	t.Parallel()
	var f Record
	f.Accepted = []api.Drift{{Has: "stopped by hand"}}
	if !f.hasAccepted(api.Drift{Has: "stopped (by hand)"}) || f.hasAccepted(api.Drift{Has: "failed (by hand)"}) {
		t.Error("only the same drift is accepted")
	}
}
