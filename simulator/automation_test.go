package simulator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// A day of the sample: Tomcats are added while the load is high, and removed afterwards. The first two stay.
func TestElasticDay(t *testing.T) {
	r := Run(twoRuleLamp(t), Options{Seed: 1, Scenario: story(t, `
		accept rules
		deploy all
		settle
		load /front/haproxy sessions 50
		run 1h
		expect /app3 gone
		load /front/haproxy sessions 550 shared by Tomcat over 10m
		run 1h
		expect /app3/tomcat/guestbook started
		expect /app4 gone       # 550 sessions for three are below 200 for each
		load /front/haproxy sessions 5
		run 1h
		expect /app3 gone
		expect /app2/tomcat started
	`)})

	if !r.OK() {
		t.Errorf("%v %v %v", r.Failed, r.Broken, r.Unmet)
	}
}

// A load needs a probe that measures it.
func TestLoadWithoutProbe(t *testing.T) {
	app := twoRuleLamp(t)
	for _, tt := range []struct{ line, want string }{
		{"load /nowhere sessions 5", "there is no such instance"},
		{"load /front/haproxy sessions 5 shared by tomcat", "there is no component tomcat; did you mean Tomcat?"},
		{
			"load /front/haproxy sessions 5\nload /front/haproxy sessions 5 shared by Queue",
			"there is no component Queue",
		},
		{"load @Queue sessions 5", "there is no component Queue"},
		{
			"load /back/mysql sessions 5",
			"MySQL has no probes; for a rate of requests, use roboconf what-if --rate N, " +
				"or else add a probe in probes/MySQL.measures",
		},
		{"load /front/haproxy requests 5", "no probe of HAProxy measures requests; they measure sessions"},
	} {
		r := Run(app, Options{Scenario: story(t, tt.line)})
		if got := strings.Join(r.Failed, "; "); !strings.HasSuffix(got, ": "+tt.want) {
			t.Errorf("%s: got %q, want %q", tt.line, got, tt.want)
		}
	}
}

// ruled is what the manager of a world did by itself.
type ruled struct {
	fsm.StateMachine
	w     *World
	at    map[string][]time.Duration // when each rule ran
	limit int                        // machines of rules at a time
	again map[string]bool            // ids of runs, to find one that is done twice
	twice []string
}

func (r *ruled) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	effects := r.StateMachine.Step(now, ev)
	for _, e := range effects {
		if e, ran := e.(manager.RuleRan); ran && !e.Observed {
			if r.again[e.ID] {
				r.twice = append(r.twice, e.ID)
			}
			r.again[e.ID] = true
			r.at[e.Rule] = append(r.at[e.Rule], r.w.now)
		}
	}

	count := 0
	for _, i := range r.w.manager.Instances(r.w.app) {
		if i.Data[manager.ByRule] != "" {
			count++
		}
	}

	r.limit = max(r.limit, count)
	return effects
}

// AU-22, AU-30: with any load and faults, and a manager that is killed repeatedly, no rule runs before the end of its
// sleep period, rules create no more machines than they may, and no run happens twice or is forgotten.
func TestRulesKeepTheirLimits(t *testing.T) {
	app := twoRuleLamp(t)
	periods := map[string]time.Duration{}
	for _, s := range app.Scripts {
		if f := rule.Parse(s.Name, s.Text); f.Rule.SleepPeriod > 0 {
			periods[f.Rule.Name.Text] = time.Duration(f.Rule.SleepPeriod) * time.Second
		}
	}

	if len(periods) != 2 {
		t.Fatalf("the rules have the sleep periods %v", periods)
	}

	runs := 0
	seeds := seed.Sample([]uint64{0, 1, 2, 3}, 4)
	for _, seed := range seeds {
		w := New(app, Options{Seed: seed})
		u := &undying{deaths: 0.04}
		u.install(w)

		r := &ruled{StateMachine: u, w: w, at: map[string][]time.Duration{}, again: map[string]bool{}}
		w.clients[0].stateMachine = r
		w.Do(manager.SetRule{Do: manager.Accept})
		w.Do(manager.SetLimits{Limited: true, Machines: 2})
		w.Do(manager.DeployAndStart{})

		c := newRNG(seed, "loads", "")
		for range 25 {
			load := scenario.Load{
				Of:     "/front/haproxy",
				Name:   "sessions",
				Value:  float64(c.intN(1000)),
				Shared: "Tomcat",
			}

			if err := w.Load(load); err != nil {
				t.Fatal(err)
			}

			w.Run(w.Now() + time.Duration(1+c.intN(20))*time.Minute)
		}

		u.deaths = 0
		w.Run(w.Now() + time.Hour)
		if r.limit > 2 || len(r.twice) > 0 || u.lives < 5 {
			t.Errorf("seed %d: %d machines, run twice: %v, %d managers", seed, r.limit, r.twice, u.lives)
		}

		for name, at := range r.at {
			runs += len(at)
			for i := 1; i < len(at); i++ {
				if at[i]-at[i-1] < periods[name] {
					t.Errorf("seed %d: %s runs at %s and at %s", seed, name, at[i-1], at[i])
				}
			}
		}

		if a := w.Automation(); len(a.Runs) > 0 {
			t.Errorf("seed %d: %+v has not ended", seed, a.Runs)
		}
	}

	if runs < 50*len(seeds)/4 {
		t.Errorf("only %d runs of rules", runs)
	}
}

// watched returns machines of as many kinds as there are rules. Each kind has a probe, and a rule for its event.
func watched(machines, rules int) *model.Application {
	app := &model.Application{
		Descriptor: model.Descriptor{Name: "fleet"},
		Scripts:    []model.Script{{Name: "commands/note.commands", Text: "write $(UUID) into %TMP%/note\n"}},
	}

	var kinds []*model.Component
	for i := range rules {
		kinds = append(kinds, &model.Component{
			Name:      fmt.Sprintf("VM%d", i),
			Installer: model.Ref{Name: model.MachineInstaller},
		})

		app.Scripts = append(app.Scripts,
			model.Script{
				Name: fmt.Sprintf("probes/VM%d.measures", i),
				Text: fmt.Sprintf("[EVENT rest high-%d]\nCheck http://localhost/load THAT value > 80\n", i),
			},
			model.Script{
				Name: fmt.Sprintf("rules.autonomic/r%d.drl", i),
				Text: fmt.Sprintf("rule \"r%d\"\nsleep period is 600s\nwhen\nhigh-%[1]d\nthen\nnote\nend\n", i),
			},
		)
	}

	app.Graph = model.NewGraph(kinds, nil)

	for i := range machines {
		app.Instances = append(app.Instances, &model.Instance{
			Name:      fmt.Sprintf("vm%d", i),
			Component: kinds[i%rules].Name,
		})
	}

	return app
}

// A day of machines with probes and a hundred rules, in virtual time. In its last hour, every probe raises its event
// and every rule runs.
func BenchmarkDay(b *testing.B) {
	for _, machines := range []int{100, 1000, 10_000} {
		b.Run(fmt.Sprint(machines), func(b *testing.B) {
			app := watched(machines, 100)
			for b.Loop() {
				w := New(app, Options{Heartbeat: 2 * time.Minute})
				w.Do(manager.SetRule{Do: manager.Accept})
				w.Do(manager.DeployAndStart{})
				w.Settle(time.Hour)

				for _, load := range []scenario.Load{
					{Name: "value", Value: 50},
					{Name: "value", Value: 82.5, Over: 12 * time.Hour},
				} {
					for _, kind := range app.Graph.Components() {
						load.Of = "@" + kind.Name
						if err := w.Load(load); err != nil {
							b.Fatal(err)
						}
					}
					w.Run(w.Now() + 12*time.Hour)
				}

				if slices.ContainsFunc(w.Automation().Rules,
					func(r manager.RuleStatus) bool { return r.Last.IsZero() }) {
					b.Fatal("a rule did not run")
				}
			}
		})
	}
}

// A changed threshold counts at once, under a load that was set before.
func TestChangedProbeUnderALoad(t *testing.T) {
	app := twoRuleLamp(t)
	w := New(app, Options{Seed: 1})
	w.Tell(story(t, `
		accept rules
		deploy all
		settle
		load /front/haproxy sessions 150
		run 10m
	`))

	if w.lookupInstance("/app3") != nil {
		t.Fatal("150 sessions are not many, but a machine was added")
	}

	scripts := slices.Clone(app.Scripts)
	for i := range scripts {
		scripts[i].Text = strings.Replace(scripts[i].Text, "many = 200", "many = 100", 1)
	}

	w.Do(manager.SetScripts{Scripts: scripts})
	w.Run(w.Now() + 10*time.Minute)
	if w.lookupInstance("/app3") == nil {
		t.Error("the old threshold still counts")
	}
}

// An event that lasts does not keep a simulation from settling, because its rule changes nothing any more.
func TestSettlesWhileAnEventLasts(t *testing.T) {
	r := Run(twoRuleLamp(t), Options{Seed: 1, Scenario: story(t, `
		accept rules
		deploy all
		settle
		load /front/haproxy sessions 5   # idle, but the first two machines always stay
		settle 2h
	`)})

	if !r.OK() || r.Virtual > time.Hour {
		t.Errorf("settled %v after %v: %v", r.Settled, r.Virtual, r.Failed)
	}
}

// During a push one Tomcat has the load of two. No machine is added for that, but one is for the same load afterwards.
func TestPushIsNoLoad(t *testing.T) {
	play(t, lampWith(t), `
		load /front/haproxy sessions 300 shared by Tomcat
		hold rules
		undeploy /app2
		run 5m
		deploy all /app2
		release rules
		run 10m
		expect /app2/tomcat started
		expect /app3 gone
		undeploy /app2
		run 5m
		expect /app3/tomcat started
	`)
}

// withDefaults are the rules of the sample without their sleep periods.
var withDefaults = []string{
	"rules.autonomic/add-app.drl", drl("add-app", "busy", "add-app"),
	"rules.autonomic/remove-app.drl", drl("remove-app", "idle", "remove-app"),
}

// The event of a probe that runs rarely lasts from one check to the next.
func TestRareProbe(t *testing.T) {
	const check = " every 5m]\nCheck http://localhost:8404/load THAT sessions "
	probes := "[EVENT rest busy" + check + "> 200\n[EVENT rest idle" + check + "< 20\n"
	play(t, lampWith(t, append([]string{"probes/HAProxy.measures", probes}, withDefaults...)...), `
		load /front/haproxy sessions 550 shared by Tomcat
		run 16m
		expect /app3/tomcat started
		load /front/haproxy sessions 5
		run 30m
		expect /app3 gone
	`)
}

// With the defaults, machines are added after 30 s, no more than the load needs, and removed one by one after ten
// minutes of low load.
func TestDefaultsOfGrowthAndShrinking(t *testing.T) {
	w := lampWith(t, withDefaults...)
	play(t, w, `
		run 5m                                  # /front is not new any more
		load /front/haproxy sessions 500
		run 30s                                 # a peak
		load /front/haproxy sessions 100
		run 5m
		expect /app3 gone
		load /front/haproxy sessions 950 shared by Tomcat
		run 40s
		expect /app3 gone
		run 28s
		expect /app3/tomcat started
		expect /app4 gone
		run 1h
		expect /app5/tomcat started
		expect /app6 gone
		load /front/haproxy sessions 5
		run 9m
		load /front/haproxy sessions 500        # a peak: the ten minutes begin again
		run 30s
		load /front/haproxy sessions 5
		run 9m
		expect /app5/tomcat started
		run 5m
		expect /app3 gone
		expect /app2/tomcat started
	`)

	added := told(w, "rule add-app runs")
	removed := told(w, "rule remove-app runs")
	if len(added) != 3 ||
		len(removed) != 3 {
		t.Errorf("%q, %q", added, removed)
	}
}

// The runs of a rule do not pile up behind a command that takes longer than its sleep period.
func TestSlowCommandOfARule(t *testing.T) {
	play(t, lampWith(t,
		"rules.autonomic/add-app.drl", "rule \"add-app\"\nsleep period is 10s\nwhen\nbusy\nthen\nadd-app\nend\n",
		"commands/add-app.commands",
		"wait 5m\ndefine vm = app$(SMART_INDEX)\nreplicate /app1 as $(vm)\ndeploy and start all /$(vm)\n",
	), `
		load /front/haproxy sessions 500 shared by Tomcat
		run 2h
		expect /app3/tomcat started
		expect /app5 gone   # one more may be added while the third one starts
	`)
}

// RUL-23: whatever the load, the number of Tomcats stays between the limits of the rules.
func TestLimitsOfRules(t *testing.T) {
	const (
		grow   = "define %[1]s = app$(SMART_INDEX)\nreplicate /app1 as $(%[1]s)\ndeploy and start all /$(%[1]s)\n"
		shrink = "define %[1]s = app$(EXISTING_INDEX MAX)\nundeploy all /$(%[1]s)\ndelete /$(%[1]s)\n"
	)

	for name, more := range map[string]string{"one in a run": "", "two in a run": "execute %s-one\n"} {
		t.Run(name, func(t *testing.T) {
			twice := func(text, verb string) string {
				return fmt.Sprintf(text, "vm") + strings.ReplaceAll(more, "%s", verb)
			}
			w := lampWith(t,
				"rules.autonomic/add-app.drl",
				"rule \"add-app\"\nsleep period is 60s\nat most 5 Tomcat\nwhen\nbusy\nthen\nadd-app\nend\n",
				"rules.autonomic/remove-app.drl",
				"rule \"remove-app\"\nsleep period is 60s\nat least 2 Tomcat\nwhen\nidle\nthen\nremove-app\nend\n",
				"commands/add-app.commands", twice(grow, "add"), "commands/add-one.commands", fmt.Sprintf(grow, "vm"),
				"commands/remove-app.commands", twice(shrink, "remove"),
				"commands/remove-one.commands", fmt.Sprintf(shrink, "vm"),
			)

			held := func(rule, want string) {
				t.Helper()
				if all := fmt.Sprintf("%+v", w.Automation().Rules); !strings.Contains(all, want) {
					t.Errorf("%s does not say %q: %s", rule, want, all)
				}
			}

			play(t, w, "load /front/haproxy sessions 50000 shared by Tomcat\nrun 1h\nexpect /app5/tomcat started\nexpect /app6 gone")
			held("add-app", "its limit is reached: at most 5 Tomcat")
			play(t, w, "load /front/haproxy sessions 0 shared by Tomcat\nrun 1h\nexpect /app2/tomcat started\nexpect /app3 gone")
			held("remove-app", "its limit is reached: at least 2 Tomcat")
		})
	}
}

// An event that was deferred during a run is handled when that has ended, without another event.
func TestDeferredUntilARunEnds(t *testing.T) {
	play(t, lampWith(t,
		"rules.autonomic/add-app.drl",
		"rule \"add-app\"\nsleep period is 10s\non-sleep: defer\nwhen\nasked\nthen\nadd-app\nend\n",
		"commands/add-app.commands",
		"wait 5m\ndefine vm = app$(SMART_INDEX)\nreplicate /app1 as $(vm)\ndeploy and start all /$(vm)\n",
	), `
		raise asked at /front
		run 1m
		raise asked at /front
		run 1m
		raise asked at /front
		run 1h
		expect /app4/tomcat started
		expect /app5 gone
	`)
}

// The manager is killed at each of its steps in turn. Each time, the rules add and remove the same machines, once.
func TestKilledAtEveryStepOfRules(t *testing.T) {
	app := twoRuleLamp(t)
	runs := func(killedAt int) (ran string, killed bool) {
		w := New(app, Options{Seed: 1, Heartbeat: time.Minute})
		u := &undying{}
		u.install(w)

		r := &ruled{StateMachine: u, w: w, at: map[string][]time.Duration{}, again: map[string]bool{}}
		w.clients[0].stateMachine = r
		play(t, w, "accept rules\ndeploy all\nsettle")
		u.diesIn = killedAt

		play(t, w, `
			load /front/haproxy sessions 500 shared by Tomcat
			run 5m
			expect /app3/tomcat/guestbook started
			load /front/haproxy sessions 5 shared by Tomcat
			run 5m
			expect /app3 gone
		`)

		return fmt.Sprint(len(r.at["add-app"]), len(r.at["remove-app"]),
			r.limit, r.twice, w.Automation().Runs), u.lives > 0
	}

	step := 1
	for ; ; step++ {
		ran, killed := runs(step)
		if ran != "1 1 1 [] []" {
			t.Errorf("killed at step %d: additions, removals, machines, run twice, not ended: %s", step, ran)
		}

		if !killed {
			break
		}
	}

	if step < 30 {
		t.Errorf("only %d steps", step)
	}

	t.Logf("killed at %d steps", step-1)
}
