package promote

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// shown returns the text of the pane, without its layout.
func shown(p *Pane, t *theme.Theme) string {
	g := cell.New(80, 30)
	p.Draw(g, pane.Frame{Theme: t})
	return strings.Join(strings.Fields(g.Plain()), " ")
}

// While a plan is executed, a machine says what it waits for. Then the address follows.
func TestWaitingAndAddress(t *testing.T) {
	now := time.Now()
	p := New()
	p.Update(Opened{})
	p.Update(Doing{planline.Additionf("create machine /vm (VM)").With("new").At("/vm")})

	show := func(state lifecycle.State, progress *api.Progress) string {
		outlook := api.Outlook{Endpoints: []string{"http://203.0.113.7/"}, Billed: true, Progress: progress}
		p.Update(pane.Running{View: &live.View{
			Time: now, Statuses: []manager.Status{{Path: "/vm", Machine: true, State: state}},
			Machines: map[string]live.Machine{"/vm": {Outlook: outlook}},
		}})
		return shown(p, theme.Plain().WithLanguage(diag.French))
	}

	const want = "en attente de cloud-init : /vm 2m5s dernière sortie de la console de /vm : | Address: none " +
		"1 machine est en marche et facturée : /vm"

	silent := api.Progress{
		Activity: "waiting for cloud-init",
		Since:    now.Add(-125e9),
		Console:  []string{"Address: none"},
	}

	if text := show(lifecycle.Deploying, &silent); !strings.Contains(text, want) || strings.Contains(text, "http") {
		t.Error(text)
	}

	if text := show(lifecycle.DeployedStarted, nil); !strings.Contains(text, "Adresse : http://203.0.113.7/") {
		t.Error(text)
	}
}

// A plan begins with what users notice, also in French. Faults are shown on request.
func TestEffectsComeFirst(t *testing.T) {
	r := api.Rehearsal{
		Lasts: 25e9, Back: 12e9, Outages: []api.Outage{{Path: "/a/b", Lasts: 5e9}},
		Losses: []api.Loss{{Number: 1, Path: "/c"}},
		Unsafe: []api.UnsafeStep{{Number: 2, Fault: api.AgentFault, Other: []string{"/a/b"}}},
	}

	bill := price.Bill{Month: 73, Currency: "EUR", Date: "2026-12-01", Unknown: 1, Lines: []price.Line{
		{What: "machine t3.small", Count: 4},
		{What: price.Describe(target.Part{Kind: "volume", Name: "gp3", GB: 8}), Count: 4},
		{What: price.Describe(target.Part{Kind: "address", Name: "public"}), Count: 4},
		{What: "address", Count: 1, Unknown: true},
	}}

	step := planline.Line{Kind: planline.Step, Text: i18n.Join("  ", "3", i18n.Textf("after %s and %d", "1", 2),
		"[[step]]change graph", "new")}
	steps := append([]planline.Line{planline.Notef(bill.Until(time.Hour)), step},
		planline.Notes(bill.Details())...)
	p := New()
	dest := live.Destination{Steps: steps, Rehearsal: present.Rehearsal(r), Faults: present.Faults(r)}
	p.Update(Opened{Planned: true, Destination: dest})

	const first = "stops for about 5s: /a/b ! step 1 may permanently delete the data of /c takes about 25s"
	text := shown(p, theme.Plain())
	if at := strings.Index(text, first); at < 0 ||
		at > strings.Index(text, "costs") || strings.Contains(text, "killed") {
		t.Error(text)
	}

	pane.Press(p.Actions(), "f")
	if text := shown(p, theme.Plain()); !strings.Contains(text, "if an agent is killed at step 2, check /a/b") {
		t.Error(text)
	}

	english := regexp.MustCompile(`\b(the|of|for|and|after|costs|GB|address|faults|times|is)\b`)
	if text := shown(p, theme.Plain().WithLanguage(diag.French)); english.MatchString(text) {
		t.Error(text)
	}
}

func TestRecipesThatEndedAreNotAwaited(t *testing.T) {
	p := New()
	p.Update(Opened{})

	facts := map[string]live.Machine{
		"/vm": {Outlook: api.Outlook{Progress: &api.Progress{Activity: "running recipes"}}},
	}
	for _, state := range []lifecycle.State{lifecycle.Starting, lifecycle.DeployedStarted} {
		p.Update(pane.Running{View: &live.View{Machines: facts, Statuses: []manager.Status{
			{Path: "/vm", Machine: true, State: lifecycle.DeployedStarted},
			{Path: "/vm/queue", State: state},
			{Path: "/vm2/web", State: lifecycle.Starting},
		}}})

		if text := shown(p, theme.Plain()); strings.Contains(text, "running recipes") != state.Transitive() {
			t.Errorf("%s: %s", state, text)
		}
	}
}

func TestClosedDestinationKeepsTheEndOfItsRollout(t *testing.T) {
	r := manager.RolloutStatus{ID: 2, State: manager.RolloutRunning, Steps: 4}.Completed()
	p := New()
	dest := live.Destination{Environment: "staging", Deployed: "all started", Rollout: r}
	p.Update(DestinationsListed{Preflight: live.Preflight{Destinations: []live.Destination{dest}}})

	before := shown(p, theme.Plain())
	p.Update(Opened{Destination: dest})
	r.State = manager.RolloutDone
	p.Update(pane.Running{View: &live.View{Rollout: r}})
	p.Update(Closed{})
	if after := shown(p, theme.Plain()); !strings.Contains(before, "rolling") || strings.Contains(after, "rolling") {
		t.Errorf("%s\n%s", before, after)
	}
}
