package tui_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// failsToStart stops the database, and lets its next start fail.
func (p *labour) failsToStart() {
	p.t.Helper()
	p.lab.Do(manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped})
	if err := p.lab.Break(fault.Fail{Path: "/back/mysql", Op: lifecycle.Start, Times: 100}); err != nil {
		p.t.Fatal(err)
	}
	p.hear()
}

// A plan counts as applied once everything is started. Until then the status line says what is known.
func TestAcceptedPlanIsNotAppliedYet(t *testing.T) {
	for _, fails := range []bool{false, true} {
		p := sitInLab(t, 80, 24)
		p.slow = true
		p.Keys("f5", "l")
		p.See("requested 1 step; 0 of 10 started")

		if fails {
			if err := p.lab.Session.Break(fault.Fail{
				Path:  "/back/mysql",
				Op:    lifecycle.Start,
				Times: 100,
			}); err != nil {
				t.Fatal(err)
			}
			p.Keys("down") // clears the message
		}

		p.lab.Do(manager.DeployAndStart{})
		p.hear()

		if fails {
			p.See("start of /back/mysql failed: ")
			p.Miss("applied")
		} else {
			p.See("applied 1 step")
		}
	}
}

// The status line reports when an operation fails or is refused, but not a failure from before.
func TestFailedOperationIsReported(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.Keys("f5", "l")
	p.failsToStart()
	p.choose("/back/mysql")
	p.Keys("s")
	p.See("start of /back/mysql failed: ")
	p.choose("/front/haproxy")
	p.Keys("t")
	p.Miss("start of /back/mysql failed: ")
	p.Keys("f5")
	p.See("nothing to apply; 6 of 10 started")
	if err := p.lab.Break(fault.Heal{}); err != nil {
		t.Fatal(err)
	}

	p.lab.Do(manager.DeployAndStart{})
	p.hear()
	p.See("everything is as the text says")
	p.command(">", "ask the manager")
	p.Type("start /nowhere")
	p.Keys("enter")
	if lines := strings.Split(p.Screen(), "\n"); !strings.Contains(lines[23], "refused: ") {
		t.Errorf("the status line does not report the refusal:\n%s", p.Screen())
	}
}

// The same holds for the plan of a simulation, and in French.
func TestFailedPlanOfASimulation(t *testing.T) {
	p := sit(t, "lamp", 80, 24, inFrench)
	p.write(".roboconf/profile", "/app3/tomcat start 1s fails 100% exit 3\n")
	p.Keys("f5")
	p.WaitRest()
	p.write(instances, strings.Replace(p.read(instances), "count: 2", "count: 3", 1))
	p.Keys("f5")
	p.See("demande envoyée", " sur 13")
	p.WaitRest()
	p.See("échec de start sur /app3/tomcat : ")
}

// A lab runs the saved files. The user is told about the saving before it, and with the plan.
func TestSavingForALabIsTold(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.Type("# one\n")
	p.Keys("f5")
	p.See("Choosing a lab saves your unsaved text.")
	p.Keys("l")
	if !strings.Contains(p.read(mainGraph), "# one") {
		t.Error("the lab runs without the unsaved text")
	}

	p.goTo(mainGraph, "# one")
	p.Type("# two ")
	p.Keys("f5")
	p.See("saved 1 file; nothing to apply")
	p.Keys("shift+f2") // without live reload
	p.countApps("2", "3")
	p.Keys("f5")
	p.Miss("Saved, even")
	p.Keys("esc")
	p.Type("# three ")
	p.Keys("f5")
	p.See("Saved, even if you cancel: " + mainGraph)
}
