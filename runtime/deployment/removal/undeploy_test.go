package removal

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// A silent stop recipe is not killed after seconds in an environment, unless its agent is gone.
func TestGrace(t *testing.T) {
	stopping := manager.Status{Path: "/vm/db", State: lifecycle.Stopping}
	away := stopping
	away.Unreachable = &manager.Unreachable{}
	for name, c := range map[string]struct {
		environment string
		status      manager.Status
		want        time.Duration
	}{
		"lab":         {"", stopping, 10 * time.Second},
		"environment": {"staging", stopping, 5 * time.Minute},
		"unreachable": {"staging", away, 10 * time.Second},
		"started":     {"staging", manager.Status{State: lifecycle.DeployedStarted}, 10 * time.Second},
		"proxy":       {"server", manager.Status{State: lifecycle.DeployedStarted}, time.Minute},
		"machine":     {"staging", manager.Status{Machine: true, State: lifecycle.Undeploying}, 10 * time.Second},
	} {
		u := Undeployment{Environment: c.environment, HasProxy: c.environment == "server"}
		if got := u.graceOf([]manager.Status{c.status}, Grace); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// A child whose last change has not arrived yet is waited for, so down does not take it for a recipe that was killed.
func TestUndeploymentWaitsForChildren(t *testing.T) {
	for _, c := range []struct {
		path    string
		state   lifecycle.State
		pending bool
	}{
		{"/vm/tomcat", lifecycle.DeployedStopped, true},
		{"/vm/tomcat", lifecycle.NotDeployed, false},
		{"/vm/tomcat/app", lifecycle.Undeploying, true},
		{"/vm/tomcat/app", lifecycle.DeployedStopped, false}, // the recipe of its parent has failed
		{"/silent/tomcat/app", lifecycle.Undeploying, false},
	} {
		st := manager.Status{Path: c.path, State: c.state}
		if got := isUndeployPending(api.App{}, []string{"/vm/tomcat"}, st); got != c.pending {
			t.Errorf("%s is %s: pending is %v", c.path, c.state, got)
		}
	}
}

// fakeManager has one started instance on one machine. The stop recipe hangs on request.
type fakeManager struct {
	machine, server lifecycle.State
	hangs           bool
	calls           []string
}

func (m *fakeManager) App(string) (api.App, bool) {
	all := []manager.Status{{Path: "/vm", Machine: true, State: m.machine}, {Path: "/vm/db", State: m.server}}
	return api.App{Statuses: all}, true
}

func (m *fakeManager) Wait(ctx context.Context, name string, condition func(api.App) bool) error {
	if app, _ := m.App(name); !condition(app) {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (m *fakeManager) Do(_ context.Context, _ string, op manager.Op) (string, error) {
	switch op := op.(type) {
	case manager.Cancel:
		m.calls = append(m.calls, "cancel "+op.ID)
	case manager.UndeployAll:
		m.calls = append(m.calls, "undeploy")
		m.server = lifecycle.NotDeployed
		if m.hangs {
			m.server = lifecycle.Stopping
		}
	}

	return "", nil
}

func (m *fakeManager) Shutdown(context.Context, string) error {
	m.calls = append(m.calls, "shutdown")
	m.machine = lifecycle.NotDeployed
	m.server = lifecycle.NotDeployed
	return nil
}

func (*fakeManager) CancelCreations(string) {}

func (m *fakeManager) Delete(context.Context, string) error {
	m.calls = append(m.calls, "delete")
	return nil
}

func noOutput() (<-chan api.LogLine, func()) {
	lines := make(chan api.LogLine)
	return lines, func() { close(lines) }
}

func TestOrderOfAnUndeployment(t *testing.T) {
	connected := func(context.Context) error { return nil }
	for name, c := range map[string]struct {
		connect func(context.Context) error
		hangs   bool
		calls   string
	}{
		"recipes":        {connected, false, "cancel 7, undeploy, shutdown, delete"},
		"simulated":      {nil, false, "shutdown, delete"},
		"a recipe hangs": {connected, true, "cancel 7, undeploy"},
		"no broker":      {func(context.Context) error { return io.EOF }, false, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := &fakeManager{machine: lifecycle.DeployedStarted, server: lifecycle.DeployedStarted, hangs: c.hangs}
			unclean := false
			u := Undeployment{Manager: m, State: NewState(), Connect: c.connect, Output: noOutput}
			u.Progress = func(r api.Report) {
				if r.Unclean != "" {
					unclean = true
				}
			}

			u.State.AddOperation("7")
			done := u.Run(t.Context())
			if strings.Join(m.calls, ", ") != c.calls ||
				done != slices.Contains(m.calls, "delete") || unclean != c.hangs {
				t.Errorf("%s: %q; done: %v, unclean: %v", name, m.calls, done, unclean)
			}
		})
	}
}
