package explore

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/samples/samplestest"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// lamp returns the sample with other scripts: pairs of an old and a new text.
func lamp(t *testing.T, changes ...string) *model.Application {
	t.Helper()

	app := load.Dir(samplestest.TwoRuleLamp(t), load.Options{}, nil).App
	replace := strings.NewReplacer(changes...)
	found := 0
	for i, s := range app.Scripts {
		app.Scripts[i].Text = replace.Replace(s.Text)
		if app.Scripts[i].Text != s.Text {
			found++
		}
	}

	if found != len(changes)/2 {
		t.Fatalf("%d files changed", found)
	}

	return app
}

// The sample comes to rest under every load.
func TestLampIsSteady(t *testing.T) {
	r := flapping(lamp(t))
	if r.Finding(Flapping) != nil || len(r.Never)+len(r.Failed) > 0 || r.Directed < 20 {
		t.Errorf("%d runs: %v, never %v", r.Directed, r.Finding(Flapping), r.Never)
	}
}

// A command that cannot do its work is reported.
func TestFailures(t *testing.T) {
	r := flapping(lamp(t, "replicate /app1",
		"wait until /app1/tomcat is deployed and stopped for at most 1m\nreplicate /app1"))
	if len(r.Failed) != 1 || !strings.Contains(r.Failed[0].String(), "/app1/tomcat is still started after 1m0s") {
		t.Errorf("%q", r.Failed)
	}
}

// Two thresholds that are too close make the rules undo each other's work. Another threshold ends it, and the found
// case is a test of that.
func TestCloseThresholds(t *testing.T) {
	app := lamp(t, "few = 20", "few = 170")
	r := flapping(app)
	if r.Finding(Flapping) == nil {
		t.Fatalf("nothing found in %d runs", r.Directed)
	}

	if got := strings.Join(r.Finding(Flapping).Unrest.By, " "); got != "add-app remove-app" ||
		len(r.Finding(Flapping).Steps) != 1 {
		t.Errorf("%v", r.Finding(Flapping))
	}

	var remedies []string
	for _, m := range r.Finding(Flapping).Remedies {
		remedies = append(remedies, m.File+": "+m.Text.String())
	}

	if got := strings.Join(remedies, "; "); got != "probes/HAProxy.measures: sessions < 120 for idle" {
		t.Errorf("remedies: %s", got)
	}

	story := r.Finding(Flapping).Story
	if again := simulator.Run(app, simulator.Options{Scenario: story}); again.OK() {
		t.Error("the scenario does not show it")
	}

	if mended := simulator.Run(lamp(t, "few = 20", "few = 120"), simulator.Options{Scenario: story}); !mended.OK() {
		t.Errorf("with the remedy: %v", mended.Failed)
	}
}

// withRule returns the sample with another rule.
func withRule(t *testing.T, when, then string) *model.Application {
	app := lamp(t)
	app.Scripts = append(app.Scripts,
		model.Script{
			Name: "rules.autonomic/own.drl",
			Text: "rule \"own\"\nsleep period is 600s\nwhen\n" + when + "\nthen\n" + then + "\nend\n",
		},
		model.Script{
			Name: "commands/again.commands",
			Text: "stop all $(EVENT_INSTANCE)\ndeploy and start all $(EVENT_INSTANCE)\n",
		},
	)

	return app
}

// A rule adds machines as long as one is dead, and another one removes them under low load. Neither the crash nor the
// load does that alone.
func TestCrashUnderLoad(t *testing.T) {
	r := flapping(withRule(t, "@machine-dead", "add-app"))
	const want = "[own remove-app] [load /front/haproxy sessions 5 crash /app1]"
	if r.Finding(Flapping) == nil || fmt.Sprint(r.Finding(Flapping).Unrest.By, r.Finding(Flapping).Steps) != want {
		t.Errorf("found %v", r.Finding(Flapping))
	}
}

// The search has a push under load, as a scenario that can be saved.
func TestPushUnderLoad(t *testing.T) {
	app := lamp(t)

	s := newSubject(app, Options{})
	all := s.directedStories()
	i := slices.IndexFunc(all, func(st story) bool {
		return strings.Contains(fmt.Sprint(st.steps()), "shared by GuestBook run 1m0s push GuestBook")
	})
	if i < 0 {
		t.Fatalf("no push in %v", all)
	}

	text := ""
	for _, step := range slices.Concat(s.opening, all[i].steps()) {
		text += step.String() + "\n"
	}

	story, err := scenario.Parse("", text+"settle\nexpect start /app3/tomcat/guestbook 1\nexpect /app4 gone\n")
	if err != nil {
		t.Fatal(err)
	}

	if r := simulator.Run(app, simulator.Options{Scenario: story, Heartbeat: time.Minute}); !r.OK() {
		t.Error(r.Failed, r.Broken, r.Unmet)
	}
}

// A rule that starts a broken instance again never ends. @repair does, and the found case is a test of that.
func TestLoopOfRepairs(t *testing.T) {
	app := withRule(t, "@start-failed", "again")
	c := flapping(app).Finding(Flapping)
	if c == nil || c.Unrest.Restarted == 0 ||
		fmt.Sprint(c.Unrest.By, c.Remedies) != "[own] [{rules.autonomic/own.drl @repair as its only command}]" {
		t.Fatalf("found %#v", c)
	}

	o := simulator.Options{Scenario: c.Story, Heartbeat: time.Minute}
	if again := simulator.Run(app, o); len(again.Failed) == 0 {
		t.Error("the scenario does not show it")
	}

	if mended := simulator.Run(withRule(t, "@start-failed", "@repair"), o); len(mended.Failed) > 0 {
		t.Errorf("with the remedy: %v", mended.Failed)
	}
}

// Rules that run again before their commands have had an effect do too much, in turn. A longer sleep period ends it.
func TestShortSleepPeriods(t *testing.T) {
	app := lamp(t, "few = 20", "few = 130", "is 120s", "is 10s", "is 180s", "is 10s")
	s := newSubject(app, Options{})

	st := storyOf(episodeOf(
		scenario.Break{Fault: fault.Delay{Machine: "/front", By: 30 * time.Second}}, // its events are late
		scenario.Load{Of: "/front/haproxy", Name: "sessions", Value: 500, Shared: "Tomcat"},
	))

	f := s.confirm(Flapping, st)
	if f == nil {
		t.Fatal("the rules come to rest")
	}

	want := Remedy{"rules.autonomic/add-app.drl", i18n.Raw("sleep period is 60s")}
	if got := s.findRemedies(st, f.Unrest); !slices.Contains(got, want) {
		t.Errorf("remedies: %v", got)
	}
}

// R7: no remedy switches a rule off, or only makes the flapping slower.
func TestNoFalseRemedy(t *testing.T) {
	if f := flapping(appOf(site, elastic, files{proxyProbes: thresholds(0, 1)})).Finding(Flapping); f == nil ||
		f.Remedies != nil {
		t.Errorf("%+v", f)
	}
}

func flapping(app *model.Application) Report { return Search(app, Options{Kinds: []Kind{Flapping}}) }
