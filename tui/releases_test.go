package tui_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
)

var canary = manager.RolloutStatus{ID: 2, State: manager.RolloutRunning, Steps: 4, Stage: "Web at 10%"}.Completed()

// withCanary lets staging run with a rollout at a gate. Promote lists it after a lab that is not deployed.
func withCanary(p *labour) {
	p.opened = func(b *tui.Bench) {
		b.Do(manager.DeployAndStart{})
		b.Done = nil

		b.Alter = func(v *live.View) {
			v.Rollout, v.Gate.Sides = canary, []api.GateSide{
				{Component: "Web", Instances: 2, Figures: api.Figures{Traffic: &api.Traffic{Requests: 90}}},
				{
					Component: "Web",
					Instances: 1,
					New:       true,
					Figures:   api.Figures{Traffic: &api.Traffic{Requests: 10, Errors: 5}},
				},
			}
		}
	}

	p.foresees = func(context.Context, string) (live.Preflight, error) {
		return live.Preflight{Destinations: []live.Destination{
			{Lab: "bench", Title: "Containers of this host", Steps: tui.PlanLines("+ create everything  new")},
			{Lab: "staging", Environment: "staging", Title: "staging", Deployed: "all started", Rollout: canary},
		}}, nil
	}
}

func (p *labour) runningIn(name string, r manager.RolloutStatus) tui.Deployment {
	l := p.environment(name)
	return tui.Deployment{Lab: l, Rollout: r, Attach: func(ctx context.Context) (live.Lab, error) {
		return l.Open(ctx, p.dir, func(i18n.Text) {})
	}}
}

func TestEnterOnlyOpensWhatIsDeployed(t *testing.T) {
	p := sitInLab(t, 80, 24)
	withCanary(p)
	p.Keys("ctrl+k", "3")
	p.See("rollout at a gate", "Press Enter to open")
	p.Keys("enter")
	p.See("STAGING", "2 old Web", "5 (50.0%)", "^K X abort", "are being rolled out")
	p.Miss("Do this")
	if len(p.lab.Done) > 0 {
		t.Errorf("staging got %q", p.lab.Done)
	}
}

func TestWorkbenchReturnsToWhatWasOpen(t *testing.T) {
	before := push(t, 80, 24)
	before.Keys("ctrl+q", "k")
	before.m.Shutdown()
	rollout := canary
	deployed := func(p *labour) []tui.Deployment {
		prod := p.runningIn("prod", canary)
		prod.Lab.Find = func(context.Context, string) (tui.Deployment, bool) {
			return tui.Deployment{Rollout: rollout}, true
		}
		return append(runningLab(nil)(p), prod, p.runningIn("staging", manager.RolloutStatus{}))
	}
	p := sitInLabAt(t, before.dir, 120, 24, func(p *labour) {
		p.session = before.session
		p.deployed = deployed
	})
	p.See("[3 Deploy]", "STAGING", "prod: rollout at a gate")
	rollout.State = manager.RolloutDone
	p.Advance(time.Minute)
	p.Miss("at a gate")

	p = sitInLabAt(t, before.dir, 80, 24, withCanary, func(p *labour) { p.deployed = deployed })
	p.See("PROD", "at a gate", "^K X abort")
}

func TestPlanIsDroppedWhenTheDeploymentChanges(t *testing.T) {
	p := push(t, 80, 24)
	p.countApps("2", "3")
	p.lab.Uses = "! an outdated line"
	p.Keys("r")
	p.See("an outdated line")
	p.lab.Uses = ""
	p.lab.Alter = func(v *live.View) { v.Rollout.ID += 2 }
	p.hear()
	p.Miss("an outdated line")
	p.untouched(func() { p.Keys("enter") })
	p.See("Do this in staging?")
}

func TestReleaseIsReadThenReturnedTo(t *testing.T) {
	p := push(t, 80, 24)
	p.lab.Good = p.ws.Snapshot().Result.App
	p.countApps("2", "3")

	p.lab.Kept = []api.Release{
		{Number: 2, Result: api.ReleaseGood, Origin: api.Origin{Commit: "abcdef0123", Subject: "Greet"}},
		{Number: 3, Result: api.ReleaseGood, Current: true, Changes: []string{"../app.py"}},
	}

	p.Keys("r", "h")
	p.See("abcdef0 Greet", "good, current  app.py", "+line of 0")
	p.untouched(func() { p.Keys("enter", "esc") })
	p.Keys("enter", "h", "b")
	p.See("+line of 3", "select an earlier release")
	p.Keys("down")
	p.See("+line of 2", "its end", "b: return to release 2")
	p.Keys("b")
	p.See("Return staging to release 2?")
	p.Type("staging\n")
	if script := p.copied("a"); !strings.Contains(script, "roboconf rollback DIR@staging 2") {
		t.Errorf("the commands are\n%s", script)
	}
}

func TestDestroyNamesServerAndVolumes(t *testing.T) {
	p := push(t, 80, 24)
	for want, alter := range map[string]func(*live.View){
		"Its server in the cloud is removed": func(v *live.View) { v.CloudServer = true },
		"The volumes of /back stay": func(v *live.View) {
			v.Machines = map[string]live.Machine{"/back": {Outlook: api.Outlook{KeepsVolume: true}}}
		},
	} {
		p.lab.Alter = alter
		p.Keys("x")
		p.See(want)
		p.Keys("esc")
	}
}

func TestOldErrorGoesWithTheNextAttempt(t *testing.T) {
	p := push(t, 80, 24)
	p.countApps("2", "3")
	p.lab.Refuses = errors.New("the build failed")
	p.Keys("r")
	p.See("the build failed")

	// The look for drift has failed too, and is not tried again.
	during := "the build failed"
	p.lab.Refuses = nil
	p.lab.Planning = func() { during = p.m.View().Content }
	p.Keys("enter")
	if strings.Count(during, "the build failed") > strings.Count(during, "external changes: the build failed") {
		t.Error(during)
	}
}

// After an automatic rollback all services run, which must not be reported as the success of the deployment.
func TestAutomaticRollbackIsReportedAsAFailure(t *testing.T) {
	const cause = "web: No module named 'yaml'"
	p := push(t, 80, 24)
	rollout := manager.RolloutStatus{ID: 1, Release: 1, State: manager.RolloutDone}
	p.lab.Alter = func(v *live.View) { v.Rollout = rollout }
	p.hear()

	p.write(instances, strings.Replace(p.read(instances), "count: 2", "count: 3", 1))
	p.lab.During = func() { rollout = manager.RolloutStatus{ID: 3, Release: 3, State: manager.RolloutDone} }
	p.Keys("r", "enter")
	p.hear()
	p.See("this release was not kept")
	p.Miss("applied")

	p.lab.Kept = []api.Release{
		{Number: 1, Result: api.ReleaseGood},
		{Number: 2, Result: api.ReleaseFailed, Reason: cause},
		{Number: 3, Result: api.ReleaseGood, Returns: 1, Current: true},
	}
	p.Keys("r")
	if n := strings.Count(p.Screen(), "Release 2 failed and was rolled back: "+cause); n != 2 {
		t.Errorf("the cause is not both above the releases and in the status bar:\n%s", p.Screen())
	}

	p.Keys("r")
	if n := strings.Count(p.Screen(), "Release 2 failed"); n != 1 {
		t.Errorf("the status bar repeats the failure:\n%s", p.Screen())
	}
}

// While a rollout waits for a new replica, the Deploy view shows its error, and the logs of the service are its logs.
func TestAReplicaThatDoesNotGetReadyShowsItsError(t *testing.T) {
	const newReplica, cause = "/app2/tomcat", "SEVERE: the port is taken"
	p := push(t, 80, 24)
	p.lab.Log.Add(live.Line{Path: "/app1/tomcat", Text: "SEVERE: an old problem"})
	p.lab.Log.Add(live.Line{Path: newReplica, Text: cause})
	p.lab.Alter = func(v *live.View) {
		v.Rollout = manager.RolloutStatus{ID: 2, State: manager.RolloutRunning, Steps: 2}
		v.Statuses = slices.Clone(v.Statuses)
		at := slices.IndexFunc(v.Statuses, func(s manager.Status) bool { return s.Path == newReplica })
		v.Statuses[at].State = lifecycle.Starting
	}

	p.hear()
	p.See("The last error in the log of " + newReplica + ": " + cause)

	p.Keys("2")
	p.choose("/app1/tomcat")
	p.Keys("left", "o")
	p.See("Logs of "+newReplica, cause)
	p.Miss("an old problem")
}
