package tui_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// A user looks at a past state of a run: all panes show it and the run is paused. One key returns to the present.
func TestPastStory(t *testing.T) {
	t.Parallel()

	for _, size := range seed.Sample(sizes, 3) {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			p := sit(t, "lamp", size[0], size[1])
			p.write(".roboconf/profile", slowDatabase)
			p.Keys("f5")

			p.Wait("the guest book waits", func(string) bool {
				return p.state("/app1/tomcat/guestbook") == lifecycle.Unresolved &&
					p.state("/app1/tomcat") == lifecycle.DeployedStarted
			})

			p.WaitRest()
			p.See("●10/10")
			p.goesBack()
			p.comparesMoments()
			p.returns()
			p.changesThePast()
			p.asksWhatIf()
		})
	}
}

// goesBack shows the time at which the first guest book started to wait for the database.
func (p *driver) goesBack() {
	p.Keys("ctrl+k", "l", "/", "ctrl+u")
	p.Type("app1/tomcat/guestbook state:unresolved")
	p.Keys("enter", "home", "enter")
	p.See("PAST", "Esc: now")
	p.Miss("●10/10")
	p.Keys("esc") // the first Esc removes the filter, and the time stays
	p.See("PAST", "◇")
	p.frame("past-1-" + p.String())
	p.Keys("ctrl+k", "i")
	p.See("unresolved")
	p.Keys("ctrl+k", "n")
	p.See("missing: it cannot")
	p.Keys("w")
	p.See("Why is /app1/tomcat/guestbook in this state?", "/back/mysql could provide MySQL")
	p.Keys("esc")

	frame := p.Screen()
	p.WaitRest()
	if p.Screen() != frame {
		p.t.Errorf("the past moves\n%s", p.Screen())
	}
}

func (p *driver) comparesMoments() {
	p.Keys("ctrl+k", "h", "c")
	p.See("to now", "instances differ", "◇ unresolved ▸ ● started", "has MySQL from /back/mysql")
	p.frame("past-2-" + p.String())
	p.Keys("esc")
}

// changesThePast stops the balancer before the database was started. A new run continues from there, and the old one
// is kept.
func (p *driver) changesThePast() {
	p.Keys("ctrl+k", "l", "/", "ctrl+u")
	p.Type("app1/tomcat/guestbook state:unresolved")
	p.Keys("enter", "home", "enter", "esc")
	p.choose("/front/haproxy")
	p.Keys("t")
	p.See("Continue from", "stop /front/haproxy", "is kept")
	p.frame("past-3-" + p.String())
	p.Keys("enter")
	p.Miss("PAST")
	p.WaitRest()
	p.See("●9/10")
	if p.state("/front/haproxy") != lifecycle.DeployedStopped ||
		p.state("/app1/tomcat/guestbook") != lifecycle.DeployedStarted {
		p.t.Errorf("the balancer is %v\n%s", p.state("/front/haproxy"), p.Screen())
	}

	p.Keys("ctrl+k", "h", "r")
	p.See("Runs of this simulation", "from the beginning", "10 of 10 started", "stop /front/haproxy")
	p.frame("past-4-" + p.String())
	p.Keys("enter")
	p.See("●10/10", "from the beginning")
	p.Keys("shift+f5")
	p.See("●9/10", "that run has ended")
}

// asksWhatIf tries changes in a simulation. The run changes only when the user applies one.
func (p *driver) asksWhatIf() {
	entries := p.entries().Len()
	p.choose("/back/mysql")
	p.Keys("ctrl+k", "v")
	p.See("What if?", "Machine /back is killed", "/back/mysql is stopped")
	p.frame("whatif-1-" + p.String())
	p.Keys("k")
	p.See("What if? Machine /back is killed", "Started now: 9 of 10. Afterwards: 5 of 10",
		"is lost: its machine /back does not answer", "MySQL disappeared")
	p.frame("whatif-2-" + p.String())
	p.Keys("enter")
	p.Keys("ctrl+k", "v", "s")
	p.See("ten times slower", "is away for")
	p.frame("whatif-3-" + p.String())
	p.Keys("n")
	if p.entries().Len() != entries {
		p.t.Errorf("something happened to the run: %d entries, then %d", entries, p.entries().Len())
	}

	p.Keys("ctrl+k", "v", "t", "d")
	p.WaitRest()
	p.See("◇2")
	p.choose("/app1/tomcat/guestbook")
	p.Keys("w")
	p.See("The smallest fix", "start /back/mysql", "In a simulation")
	p.frame("whatif-5-" + p.String())
	p.Keys("d")
	p.WaitRest()
	p.See("●9/10")
	p.choose("/app2")
	p.Keys("ctrl+k", "v", "a")
	p.See("app3", "is new")
	p.frame("whatif-4-" + p.String())
	p.Keys("d")
	p.WaitRest()
	if text := p.text(instances); !strings.Contains(text, "app3") && !strings.Contains(text, "count: 3") {
		p.t.Errorf("a copy for real is not in the text:\n%s", text)
	}
}

func (p *driver) returns() {
	p.Keys("ctrl+k", "l")
	moment := func() string { return strings.Fields(p.Screen()[strings.Index(p.Screen(), "PAST"):])[1] }

	before := moment()
	p.Keys("down", "down", "down", "up")
	if moment() == before {
		p.t.Errorf("the choice of the timeline does not lead to other moments\n%s", p.Screen())
	}

	p.Keys("esc")
	p.See("back in the present", "●10/10")
	p.Miss("PAST")
}
