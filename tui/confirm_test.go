package tui_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
)

// untouched runs do, and fails if anything reaches the open lab.
func (p *labour) untouched(do func()) {
	p.t.Helper()

	lab := p.lab
	done := len(p.lab.Done)
	do()
	if len(lab.Done) > done || lab.Left != "" {
		p.t.Fatalf("the environment got %q, and was %q\n%s", lab.Done[done:], lab.Left, p.Screen())
	}
}

// Edits reach an environment only through a plan that the user asked for, whatever the setting for the lab says.
func TestEditsStayOutOfAnEnvironment(t *testing.T) {
	p := sitInLab(t, 120, 40)
	p.pushes().untouched(func() {
		p.countApps("2", "3")
		p.goTo(instances, "count: 3")
		p.Keys("end", "left", "backspace", "4", "ctrl+s")
		p.See("saved " + instances)
		p.choose("/back")
		p.Keys("a", "enter", "y", "ctrl+k", "u", "ctrl+k", "s")
		p.See("F5 shows the plan")
		p.Keys("f5", "enter")
		p.See("Do this in staging?", "add instance /app4")
		p.Keys("enter") // the default is no
	})

	p.Keys("f5", "enter", "y")
	p.See("●16/16")
}

// Enter in Promote confirms only a plan that is on the screen and was made from the saved files.
func TestPromoteAsksForAPlanThatWasNotSeen(t *testing.T) {
	for name, before := range map[string]func(p *labour){
		"from another lens": func(p *labour) {
			p.Keys("ctrl+k", "3", "ctrl+k", "1")
			p.command(">", "deploy")
		},
		"with unsaved text": func(p *labour) {
			p.Type("# a comment\n")
			p.Keys("ctrl+k", "3", "enter", "y")
		},
		"another plan, after a simulation": func(p *labour) {
			p.first = "+ create something else  new"
			p.Keys("f5", "s", "ctrl+k", "3", "enter")
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := sitInLab(t, 80, 24)
			p.offersStaging()
			before(p)
			p.See("Do this in staging?")
			if len(p.lab.Done) > 0 {
				t.Errorf("staging got %q", p.lab.Done)
			}
		})
	}
}

// Every key that changes an environment shows what it does and asks. What may stop something needs the name.
func TestOperationsInAnEnvironmentAsk(t *testing.T) {
	const name = "To confirm, type staging"

	operation := func(line string) func(*labour) {
		return func(p *labour) {
			p.command("", "any operation")
			p.Type(line + "\n")
		}
	}

	keys := func(keys ...string) func(*labour) { return func(p *labour) { p.Keys(keys...) } }
	for _, tt := range []struct {
		shown, asks string
		do          func(*labour)
	}{
		{"stop /app1/tomcat", name, keys("t")},
		{"start /app1/tomcat", name, keys("S")},
		{"undeploy /app1/tomcat", name, keys("u")},
		{"deploy all /app1/tomcat", "Yes", keys("d")},
		{"crash /app1", name, keys("!", "k")},
		{"heal /app1", "Yes", keys("!", "h")},
		{"broker stop", name, keys("!", "b", "t")},
		{"crash /app1", name, keys("ctrl+k", "v", "k", "d")},
		{"4 machines will be removed", name, operation("undeploy all")},
		{"remove /app2 later", name, operation("remove /app2 later")},
		{"execute remove-app", name, operation("execute remove-app")},
		{"accept rules", name, operation("accept rules")},
		{"freeze rules", "Yes", operation("freeze rules")},
		{"bind Lamp", name, func(p *labour) {
			p.command("", "bind to other")
			p.Keys("enter")
		}},
	} {
		t.Run(tt.shown, func(t *testing.T) {
			p := sitInLabAt(t, twoRuleLamp(t), 80, 24).pushes()
			p.choose("/app1/tomcat")
			p.untouched(func() {
				tt.do(p)
				p.See("Do this in staging?", tt.shown, tt.asks)
				if tt.asks == name {
					p.Keys("y", "enter", "backspace")
				}
			})

			done := len(p.lab.Done)
			p.Type(map[string]string{name: "staging\n", "Yes": "y"}[tt.asks])
			p.Miss("Do this in staging?")
			if len(p.lab.Done) == done {
				t.Errorf("nothing was done\n%s", p.Screen())
			}
		})
	}
}

// A remedy and its undo ask too.
func TestRemedyInAnEnvironmentAsks(t *testing.T) {
	p := push(t, 120, 40)
	p.lab.Do(manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped})
	p.hear()
	p.choose("/app1/tomcat/guestbook")

	p.untouched(func() {
		p.Keys("w", "d")
		p.See("Do this in staging?", "start /back/mysql")
	})

	p.Keys("y")
	p.hear()
	p.See("●10/10")

	p.untouched(func() {
		p.Keys("ctrl+k", "u")
		p.See("stop /back/mysql", "type staging")
	})
}

// All ways out of an environment leave it running, unless its name is typed.
func TestEnvironmentIsClosedNotDestroyed(t *testing.T) {
	for _, tt := range []struct {
		keys []string
		then string
	}{
		{[]string{"shift+f5", "enter"}, "staging is deployed"},
		{[]string{"c"}, "staging keeps running"},
		{[]string{"f5", "s"}, " SIM "},
		{[]string{"f5", "l"}, " LAB "},
		{[]string{"down", "enter"}, " LAB "},
		{[]string{"ctrl+q", "t", "enter"}, ""},
	} {
		p := push(t, 80, 24)
		staging := p.lab
		p.See("Containers of this host")
		p.Keys(tt.keys...)
		p.See(tt.then)
		if staging.Left != "left" || p.Ended != (tt.then == "") {
			t.Errorf("%v: staging was %q\n%s", tt.keys, staging.Left, p.Screen())
		}
	}

	for _, keys := range [][]string{{"x"}, {"shift+f5", "x"}} {
		p := push(t, 80, 24)
		p.untouched(func() {
			p.Keys(keys...)
			p.See("Destroy staging?", "4 machines will be removed", "type staging")
			p.Keys("y", "enter", "backspace")
		})

		p.Type("staging\n")
		if p.lab.Left != "taken down" {
			t.Errorf("%v: staging was %q", keys, p.lab.Left)
		}

		p.Miss("is deployed")
	}
}

func TestPromoteRollsBack(t *testing.T) {
	p := push(t, 80, 24)
	p.Keys("b")
	p.See("no earlier successful release")
	p.Keys("esc")
	p.lab.Good = p.ws.Snapshot().Result.App
	p.countApps("2", "3")
	p.Keys("f5", "f5", "y")
	p.See("●13/13")

	p.untouched(func() {
		p.Keys("b")
		p.See("Return staging to its last good version?", "undeploy /app3", "type staging")
	})

	p.Type("staging\n")
	p.hear()
	p.See("●10/10")
	if script := p.copied("a"); !strings.Contains(script, "roboconf rollback DIR@staging") {
		t.Errorf("the commands are\n%s", script)
	}
}

// returnTo starts the workbench on an application that is deployed.
func returnTo(t *testing.T, deployed func(p *labour) []tui.Deployment) *labour {
	return sitInLabAt(t, sit(t, "lamp", 80, 24).dir, 80, 24, func(p *labour) { p.deployed = deployed })
}

// runningLab is a lab in which everything is started, or to which nobody can attach.
func runningLab(refusal error) func(p *labour) []tui.Deployment {
	return func(p *labour) []tui.Deployment {
		return []tui.Deployment{{Lab: p.bench(), Attach: func(ctx context.Context) (live.Lab, error) {
			lab, _ := p.open(ctx, "", func(i18n.Text) {})
			p.lab.Do(manager.DeployAndStart{})
			return lab, refusal
		}}}
	}
}

func TestWorkbenchAttachesToTheLab(t *testing.T) {
	p := returnTo(t, runningLab(nil))
	lab := p.lab
	p.See("[1 Design]", "LAB", "●10/10")
	p.untouched(func() {
		p.Keys("f5", "l")
		p.See("[2 Run]", "everything is as the text says")
	})
	if p.lab != lab {
		t.Error("the lab was opened twice")
	}

	p = returnTo(t, runningLab(nil))
	p.Keys("f5", "s")
	p.See(" SIM ")
	p.Keys("shift+f5")
	p.See("the lab is deployed")

	p = returnTo(t, runningLab(nil))
	p.Keys("ctrl+q")
	if !p.Ended || p.lab.Left != "left" {
		t.Errorf("the lab was %q\n%s", p.lab.Left, p.Screen())
	}
}

func TestTitleNamesWhatIsNotAttached(t *testing.T) {
	for want, deployed := range map[string]func(p *labour) []tui.Deployment{
		"the lab is deployed": runningLab(errors.New("its manager ended")),
		"staging is deployed": func(p *labour) []tui.Deployment {
			return []tui.Deployment{{Lab: p.environment("staging")}}
		},
	} {
		p := returnTo(t, deployed)
		for _, key := range []string{"2", "l", "g", "R", "n"} {
			p.Keys("ctrl+k", key)
			title, _, _ := strings.Cut(p.Screen(), "\n")
			if !strings.Contains(title, want) || strings.Contains(strings.ToLower(p.Screen()), "nothing is running") {
				t.Errorf("want %q in the title\n%s", want, p.Screen())
			}
		}
	}
}

// What is not known is not shown as new, and Enter asks before it deploys.
func TestPromoteWithoutAnswerOfTheManager(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.foresees = func(context.Context, string) (live.Preflight, error) {
		return live.Preflight{Destinations: []live.Destination{
			{Lab: "staging", Environment: "staging", Title: "staging", Unknown: "its manager did not answer in time"},
		}}, nil
	}

	p.Keys("ctrl+k", "3")
	p.See("? staging", "Cannot tell whether it is deployed", "Press Enter to open")
	p.Keys("enter")
	p.See("Do this in staging?")
}

// A manager is only restarted once its plan is confirmed. The plan then goes to the new manager.
func TestManagerRestartsAfterConfirmation(t *testing.T) {
	p := push(t, 80, 24)
	old := p.lab
	old.Restart = func(ctx context.Context, progress func(i18n.Text)) (live.Lab, error) {
		return p.open(ctx, p.dir, progress)
	}
	p.countApps("2", "3")
	p.Keys("f5", "f5")
	p.See("Do this in staging?")
	p.Keys("enter")
	if p.lab != old || old.Left != "" {
		t.Fatal("the manager was restarted without a confirmation")
	}

	done := len(old.Done)
	p.Keys("f5", "f5", "y")
	if p.lab == old || old.Left != "left" || len(old.Done) != done || len(p.lab.Done) == 0 {
		t.Errorf("the old manager was %q and got %q; the new one got %q", old.Left, old.Done[done:], p.lab.Done)
	}

	p.See("STAGING", "●13/13")
}

func TestDestroyNamesRecipesThatFailed(t *testing.T) {
	p := push(t, 80, 24)
	p.lab.Refuses = live.UncleanError{"/vm/db: undeploy: exit code 4"}
	p.Keys("x")
	p.Type("staging\n")
	p.See("Removed, but not every recipe succeeded", "/vm/db: undeploy: exit code 4")
	p.Keys("esc")
	p.Miss("is deployed")
}

// A plan that restarts the manager may be out of date before or after that. Both show the new plan.
func TestOutdatedRestartShowsTheNewPlan(t *testing.T) {
	for want, before := range map[string]bool{"Nothing was changed": true, "Only the manager was restarted": false} {
		p := push(t, 120, 40)
		p.lab.Restart = func(ctx context.Context, progress func(i18n.Text)) (live.Lab, error) {
			if before {
				return nil, live.ErrOtherPlan
			}

			lab, err := p.open(ctx, p.dir, progress)
			p.lab.Fails = live.ErrOtherPlan
			return lab, err
		}

		p.countApps("2", "3")
		p.Keys("f5", "f5", "y")
		p.See("Do this in staging?", want, "This is the new one.")
		p.Miss("Not done")
	}
}

// The server gets the name of the environment only with the request for which the user typed it.
func TestOnlyTypedNamesAreSent(t *testing.T) {
	p := push(t, 120, 40)
	lab := p.lab
	lab.Names = nil
	lab.Question = &live.Question{Words: "stop all", Name: "staging", Retry: func() { lab.Do(manager.StopAll{}) }}

	p.untouched(func() {
		p.hear()
		p.See("Do this in staging?", "stop all", "To confirm, type staging")
	})

	p.Type("staging\n")
	p.hear()
	p.Miss("To confirm")
	lab.Do(manager.Resync{})
	p.Keys("x")
	p.Type("staging\n")
	if want := []string{"staging", "", "staging"}; !slices.Equal(lab.Names, want) {
		t.Errorf("the server got %q, want %q", lab.Names, want)
	}
}
