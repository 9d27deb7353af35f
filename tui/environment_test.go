package tui_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
)

// push starts the application in the environment staging.
func push(t *testing.T, w, h int) *labour {
	t.Helper()
	return sitInLab(t, w, h).pushes()
}

func (p *labour) pushes() *labour {
	p.offersStaging()
	p.Keys("ctrl+k", "3", "enter")
	p.See("●10/10")
	return p
}

// offersStaging lets Promote list the environment staging, then the lab.
func (p *labour) offersStaging() {
	steps := []string{"+ create everything  new"}
	p.foresees = func(context.Context, string) (live.Preflight, error) {
		return live.Preflight{Destinations: []live.Destination{
			{Lab: "staging", Environment: "staging", Title: "staging: 10.0.0.11", Steps: tui.PlanLines(steps...)},
			{Lab: "bench", Title: "Containers of this host", Steps: tui.PlanLines(steps...)},
		}}, nil
	}
}

// countApps sets the number of application servers, like another program.
func (p *labour) countApps(from, to string) {
	p.write(instances, strings.Replace(p.read(instances), "count: "+from, "count: "+to, 1))
}

// In an environment, a plan that stops something needs the name of the environment, also after Enter in the Promote
// pane.
func TestEnvironmentWantsItsName(t *testing.T) {
	p := push(t, 80, 24)
	p.countApps("2", "3")
	p.Keys("f5", "f5", "y")
	p.See("●13/13")
	p.countApps("3", "2")

	for _, keys := range [][]string{{"f5", "f5"}, {"enter"}} {
		p.Keys("ctrl+k", "3")
		p.Keys(keys...)
		p.See("undeploy /app3", "type staging")
		p.Keys("y", "enter")
		p.See("undeploy /app3", "type staging")
		p.Keys("esc")
		p.Miss("type staging")
		p.See("●13/13")
	}

	p.Keys("f5", "f5")
	p.Type("staging")
	p.Keys("enter")
	p.hear()
	p.See("●10/10")
}

// Messages, questions and the first line call an environment by its name.
func TestEnvironmentHasItsName(t *testing.T) {
	p := push(t, 80, 24)
	p.See(" STAGING  ●10/10")
	p.Keys("ctrl+q")
	p.See("Leave staging?", "; ^K 3 opens them again")
	p.Keys("esc", "shift+f5")
	p.See("Close staging?")
	p.Keys("x")
	p.Type("staging\n")
	p.See("staging is undeployed; ^K 3 runs it again")
	p.Keys("f5", "l")
	p.See(" LAB live reload  ●10/10")
}

// The commands that do the same name the environment: without it, roboconf why answers from a simulation.
func TestCommandsOfAnEnvironment(t *testing.T) {
	p := push(t, 80, 24)
	p.choose("/back/mysql")
	p.Type("tstaging\n")
	p.Keys("w", "esc", "o", "esc", "esc", "shift+f5")
	p.Type("xstaging\n")

	script := p.copied("a")
	for _, command := range []string{
		"deploy -e staging DIR", "do -C DIR@staging stop /back/mysql",
		"why DIR@staging /back/mysql", "logs -C DIR@staging /back/mysql", "down DIR@staging",
	} {
		if !strings.Contains(script, "\nroboconf "+command+"\n") {
			t.Errorf("%q is missing in\n%s", command, script)
		}
	}
}

// The Promote pane shows the state of what Enter opened, and the progress only of a plan that the user accepted.
func TestPromoteFollowsTheEnvironment(t *testing.T) {
	p := push(t, 80, 24)
	p.Keys("r")
	p.See("Nothing to do: the deployment is up to date.")
	p.countApps("2", "3")
	p.Keys("ctrl+k", "3", "r", "enter")
	p.See("add instance /app3", "●13/13", "Done: everything is started")

	for cause, heading := range map[barrier.Cause]string{
		barrier.Updating:     "In progress",
		barrier.UpdateFailed: "Failed: ",
	} {
		p.lab.Alter = func(v *live.View) { v.Barrier = barrier.ResultFor(cause, "/front/haproxy") }
		p.hear()
		p.See("●13/13", heading)
	}

	p.lab.Alter = nil
	p.hear()
	p.countApps("3", "2")
	p.Keys("ctrl+k", "3", "r", "enter", "esc")
	p.See("Plan: 2 steps", "undeploy /app3", "Enter: deploy")
}

// A deployment can end while the user is asked about it. Then the answer changes nothing.
func TestAnswerAfterTheEnd(t *testing.T) {
	for _, tt := range []struct {
		keys   []string
		answer string
	}{
		{[]string{"shift+f5"}, "c"},
		{[]string{"shift+f5"}, "x"},
		{[]string{"shift+f5", "x"}, "staging\n"},
		{[]string{"ctrl+q"}, "k"},
		{[]string{"u"}, "staging\n"},
		{[]string{"!", "k"}, "staging\n"},
		{[]string{"f5"}, "e"},
		{[]string{"f5", "f5"}, "y"},
	} {
		p := push(t, 80, 24)
		p.choose("/back/mysql")
		p.countApps("2", "3")

		lab := p.lab
		done := len(p.lab.Done)
		p.Keys(tt.keys...)
		p.Send(tui.LabUpdate{Lab: lab, Over: true})
		p.Type(tt.answer)
		if lab.Left != "" || len(lab.Done) > done || p.lab != lab {
			t.Errorf("%v: the lab was %q, and got %q", tt.keys, lab.Left, lab.Done[done:])
		}
	}
}

// When an environment ends, a lab that also runs does not take its place on the screen.
func TestLabDoesNotReplaceAnEnvironment(t *testing.T) {
	p := push(t, 80, 24)
	p.deployed = runningLab(nil)
	p.Send(tui.LabUpdate{Lab: p.lab, Over: true})
	p.See("the connection to staging has ended", "the lab is deployed")
	p.Miss("●10/10")
}

// While an environment is open, what others change is found without a key, and told once.
func TestDriftIsWatched(t *testing.T) {
	p := sitInLab(t, 120, 40)
	p.driftEvery = time.Minute
	p.pushes()
	p.Advance(time.Minute)
	p.lab.Changed = []live.Drift{
		{Path: "/back", What: "size", Want: "t3.large", Has: "t3.nano", Choices: []string{live.Accept}},
	}
	p.Advance(time.Minute)
	p.See("others changed the machine /back", "/back: size is t3.nano, not t3.large")
	p.Keys("down")
	p.Advance(time.Minute)
	p.Miss("others changed the machine")
}

// The file of a deployed environment is renamed or deleted only after a warning. Messages do not promise to open it
// then.
func TestFileOfADeployedEnvironment(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.file = ".roboconf/environments/staging.properties"
	p.write(p.file, "target = paris\n")
	p.write(".roboconf/environments/far.properties", "target = paris\nmanager = ssh://me@far\n")
	p.write(".roboconf/environments/one.properties", "target = paris\none-server = true\n")
	p.pushes()
	p.deployed = func(p *labour) []tui.Deployment { return []tui.Deployment{{Lab: p.environment("staging")}} }
	p.Keys("ctrl+k", "1")
	p.inFiles(p.file)
	p.Keys("left", "d")
	p.See("Delete .roboconf/environments?", "staging is deployed.", "far may be deployed", "destroy it first")
	p.See("one may be deployed")
	p.Keys("esc")
	p.inFiles(p.file)
	p.Type("rother.properties\n")
	p.See("staging is deployed.", "A new name is another environment.")
	p.Keys("enter")
	if !p.exists(p.file) {
		t.Fatal("the default renames")
	}

	p.Type("rother.properties\ny")
	p.Keys("shift+f5", "c")
	p.See("staging runs without its file; ^K 3 says what to do")
	p.Keys("ctrl+k", "u")
	if !p.exists(p.file) {
		t.Errorf("it is not renamed back\n%s", p.Screen())
	}
}

// A destination whose secrets were not read has not failed. Enter shows its plan, and deploys nothing yet.
func TestDestinationThatIsNotChecked(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.foresees = func(context.Context, string) (live.Preflight, error) {
		needs := []api.Requirement{
			{Name: "target", Problem: "not checked, because its secrets are not read here", Unchecked: true},
		}
		d := live.Destination{Lab: "staging", Environment: "staging", Title: "staging: alpha", Needs: needs}
		return live.Preflight{Destinations: []live.Destination{d}}, nil
	}

	p.Keys("ctrl+k", "3")
	p.See("? staging: alpha", "? target: not checked", "Press Enter to check it")
	p.Keys("enter")
	p.See("Do this in staging?")
	if len(p.lab.Done) > 0 {
		t.Errorf("staging got %q", p.lab.Done)
	}
}

// A server costs money, so Enter alone does not create it.
func TestServerIsPreparedAfterAQuestion(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.foresees = func(context.Context, string) (live.Preflight, error) {
		server := live.Destination{Lab: "staging", Environment: "staging", Title: "staging", Unplanned: true}
		return live.Preflight{Destinations: []live.Destination{server}}, nil
	}

	p.opens = &live.UnpreparedError{
		Plan: append(tui.PlanLines("+ create the server"), planline.Notef("24 USD").About(planline.Cost)),
		Open: func(ctx context.Context, progress func(i18n.Text)) (live.Lab, error) {
			p.opens = nil
			return p.environment("staging").Open(ctx, p.dir, progress)
		},
	}

	p.Keys("ctrl+k", "3", "enter")
	p.See("Prepare the server of staging?", "24 USD")
	if text := p.m.View().Content; strings.Index(text, "24 USD") > strings.Index(text, "create the server") {
		t.Errorf("the plan does not begin with its cost:\n%s", text)
	}

	p.Keys("esc")
	if p.opens == nil {
		t.Fatal("the server was prepared without consent")
	}

	p.Keys("enter", "y", "y")
	p.See("●10/10")
}

func TestNameTypedBeforeItsQuestionDoesNothing(t *testing.T) {
	p := push(t, 80, 24)
	p.countApps("2", "1")
	p.Keys("ctrl+k", "3")
	p.TypeAhead("\npractice2\n")
	p.See("undeploy /app2", "type staging")
	p.Keys("esc")
	p.See("●10/10", "Environments")
}
