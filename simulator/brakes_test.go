package simulator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

const workerProbes = `
[EVENT rest busy]
Check http://localhost THAT jobs > 80
[EVENT rest idle]
Check http://localhost THAT jobs < 20
[EVENT rest sick]
Check http://localhost THAT status != 200
[EVENT rest sick]
Check http://localhost THAT errors > 0
`

// workerFarm returns machines /w1, /w2… with a worker each, which have just started, and an accepted rule r. More
// scripts are pairs of a name and a text. Its manager is killed now and then.
func workerFarm(t *testing.T, count int, attributes, when, then string, scripts ...string) *World {
	t.Helper()

	app := &model.Application{
		Descriptor: model.Descriptor{Name: "farm"},
		Graph:      fsmtest.Graph("VM target", "Worker < VM", "Tool < VM Worker"),
	}

	for n := range count {
		vm := fmt.Sprint("/w", n+1)
		app.Instances = append(app.Instances, fsmtest.Tree(vm+" VM", vm+"/worker Worker")...)
	}

	for pair := range slices.Chunk(append(scripts,
		"probes/Worker.measures", workerProbes,
		"rules.autonomic/r.drl", fmt.Sprintf("rule \"r\"\n%s\nwhen\n%s\nthen\n%s\nend\n", attributes, when, then),
		"commands/grow.commands", "define m = w$(SMART_INDEX)\nreplicate /w1 as $(m)\ndeploy and start all /$(m)\n",
		"commands/shrink.commands", "define m = w$(EXISTING_INDEX MAX > 1)\nundeploy all /$(m)\ndelete /$(m)\n",
		"commands/note.commands", "append $(EVENT_INSTANCE) $(EVENT_VALUE) into output/log\n",
		"commands/pause.commands", "wait 50s\n",
	), 2) {
		app.Scripts = append(app.Scripts, model.Script{Name: pair[0], Text: pair[1]})
	}

	w := New(app, Options{Seed: 1})
	play(t, w, "deploy all\nsettle\naccept rules")
	(&undying{deaths: 0.01}).install(w)

	return w
}

// playRuns plays steps that are separated by "; ", and checks how often the rule has run by then. "w1 jobs 5" is short
// for a load of that worker.
func playRuns(t *testing.T, w *World, steps string, want int) {
	t.Helper()

	lines := strings.Split(steps, "; ")
	for k, line := range lines {
		if vm, rest, _ := strings.Cut(line, " "); len(vm) == 2 && vm[0] == 'w' {
			lines[k] = "load /" + vm + "/worker " + rest
		}
	}

	play(t, w, strings.Join(lines, "\n"))
	if got := told(w, "rule r runs"); len(got) != want {
		t.Fatalf("%s: %d runs, want %d: %q\n%+v", steps, len(got), want, got, w.Automation().Rules)
	}
}

func wantHold(t *testing.T, w *World, text string) {
	t.Helper()
	rules := w.Automation().Rules
	if got := rules[len(rules)-1].Hold; !strings.Contains(got, text) {
		t.Errorf("the rule is held by %q, want %q", got, text)
	}
}

// reportFilter changes or drops the reports that a manager gets.
type reportFilter struct {
	fsm.StateMachine
	keep func(*message.ProbeReport) bool
}

func (f reportFilter) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	if d, ok := ev.(fsm.Delivered); ok {
		if r, ok := d.Msg.Body.(*message.ProbeReport); ok && !f.keep(r) {
			return nil
		}
	}
	return f.StateMachine.Step(now, ev)
}

// withEarlierAgents runs a test with today's agents, and with agents that send no reports.
func withEarlierAgents(t *testing.T, test func(t *testing.T, agents func(*World) *World)) {
	for name, reports := range map[string]bool{"reports": true, "no reports": false} {
		t.Run(name, func(t *testing.T) {
			test(t, func(w *World) *World {
				w.clients[0].stateMachine = reportFilter{
					w.clients[0].stateMachine,
					func(*message.ProbeReport) bool { return reports },
				}
				return w
			})
		})
	}
}

const sleepsBriefly = "sleep period is 30s\n"

// RUL-25: instances that do not serve count for no limit, and may go themselves.
func TestRemovalKeepsHealthyInstances(t *testing.T) {
	const low = "; run 5m; load @Worker jobs 5; run 15m"
	for _, fault := range []string{"crash /w1", "partition /w1", "stop /w1/worker", "w1 errors 1"} {
		w := workerFarm(t, 3, sleepsBriefly+"at least 1 Worker", "idle", "shrink",
			"rules.autonomic/heal.drl", drl("heal", "sick", "@repair"))
		playRuns(t, w, "observe rules heal; "+fault+low+"; expect /w2/worker started", 1)
		wantHold(t, w, "keeps at least 1 Worker: without /w2, 0 would serve")
	}
	w := workerFarm(t, 2, sleepsBriefly, "idle", "shrink")
	playRuns(t, w, "crash /w1"+low, 0)
	wantHold(t, w, "that serves")
	playRuns(t, workerFarm(t, 2, "at least 1 Worker", "idle", "shrink"), "crash /w2"+low+"; expect /w2 gone", 1)

	w = workerFarm(t, 2, "at least 1 Worker", "off", "off", "commands/off.commands",
		"change status of /w2/worker to deployed stopped\nstop all /w1\n")
	playRuns(t, w, "raise off at /w1; run 5m; expect /w2/worker stopped; expect /w1/worker started", 1)
}

// RUL-26: one idle instance does not speak for all, unless it is the one that goes.
func TestRemovalNeedsLowLoadOfAll(t *testing.T) {
	withEarlierAgents(t, func(t *testing.T, agents func(*World) *World) {
		const uneven = "w1 jobs 5; w2 jobs 75; run 20m"
		w := agents(workerFarm(t, 2, sleepsBriefly, "idle", "shrink"))
		playRuns(t, w, uneven, 0)
		wantHold(t, w, "/w2/worker does not report idle")
		playRuns(t, w, "w2 jobs 5; run 1m", 1)

		w = agents(workerFarm(t, 2, "", "idle", "shrink"))
		playRuns(t, w, uneven+"; w2 jobs 5; run 9m", 0)
		playRuns(t, w, "run 2m", 1)

		w = agents(workerFarm(t, 2, sleepsBriefly, "idle", "leave",
			"commands/leave.commands", "undeploy all $(EVENT_SCOPE)\ndelete $(EVENT_SCOPE)\n"))
		playRuns(t, w, uneven+"; expect /w1 gone", 1)

		w = agents(workerFarm(t, 2, "", "all idle", "note"))
		playRuns(t, w, uneven+"; run 5s", 0)
		playRuns(t, w, "w2 jobs 5; run 1m", 3)
	})
}

// RUL-27: conditions are about serving instances, and are raised once in a round of checks.
func TestConditionsOverInstances(t *testing.T) {
	for _, tt := range []struct{ when, before, want string }{
		{"mean jobs of Worker >= 50", "w3 jobs 50", "/worker 50"},
		{"mean jobs of Worker > 50", "w3 jobs 50", ""},
		{"max jobs of Worker > 80", "w3 jobs 50", "/w2/worker 90"},
		{"min jobs of Worker <= 10", "w3 jobs 50", "/w1/worker 10"},
		{"min jobs of Worker > 10", "w3 jobs 50", ""},
		{"mean jobs of Worker > 40", "run 1s", "/worker 50"},
		{"mean jobs of Worker < 60", "run 1s", ""}, // the third has no value
		{"mean jobs of Worker < 60", "w3 jobs 999; run 1m; partition /w3; run 5m", "/worker 50"},
		{"mean jobs of Tool < 60", "w3 jobs 50", ""},
	} {
		w := workerFarm(t, 3, "", tt.when, "note")
		steps := "freeze rules; " + tt.before + "; run 3s; w1 jobs 10; run 3s; w2 jobs 90; run 45s; thaw rules; run 1m"
		playRuns(t, w, steps, min(len(tt.want), 3))
		for _, got := range told(w, "append") {
			if !strings.HasSuffix(got, tt.want) {
				t.Errorf("%s: %q, want %q", tt.when, got, tt.want)
			}
		}
	}
}

// RUL-32: a check that does not hold, or fails, ends the series.
func TestGoodCheckEndsSeries(t *testing.T) {
	for _, tt := range []struct{ when, then, bad, good, short, enough string }{
		{"sick", "@repair", "w1 errors 1", "w1 errors 0", "40s", "60s"},
		{"sick", "@repair", "w1 errors 1; w1 status 0", "w1 errors 0; w1 status 200", "40s", "60s"},
		{"busy", "grow", "w1 jobs 99", "w1 jobs 50", "40s", "60s"},
		{"max jobs of Worker > 80", "grow", "w1 jobs 99", "w1 jobs 50", "40s", "60s"},
		{"idle", "shrink", "w1 jobs 5", "w1 jobs 50", "9m", "11m"},
		{"all idle", "shrink", "w1 jobs 5", "w1 jobs 50", "9m", "11m"},
	} {
		for _, failure := range []string{"", "refused"} {
			w := workerFarm(t, 2, "", tt.when, tt.then)
			w.clients[0].stateMachine = reportFilter{w.clients[0].stateMachine, func(r *message.ProbeReport) bool {
				if r.Value == "50" || (r.Quantity == "errors" && !r.Holds) {
					r.Failure = failure
				}
				return true
			}}

			round := fmt.Sprintf("; %s; run %s; %s; run 20s", tt.bad, tt.short, tt.good)
			playRuns(t, w, "w2 jobs 5; "+tt.good+"; run 365s"+strings.Repeat(round, 3), 0)
			playRuns(t, w, tt.bad+"; run "+tt.enough, 1)
		}
	}
}

// RUL-32: the good checks of another instance, or another check with the same event, end nothing.
func TestOtherChecksKeepSeries(t *testing.T) {
	withEarlierAgents(t, func(t *testing.T, agents func(*World) *World) {
		playRuns(t, agents(workerFarm(t, 2, "", "busy", "grow")),
			"run 6m; w1 jobs 99; w2 jobs 99; run 25s; w2 jobs 50; run 40s", 1)
		playRuns(t, agents(workerFarm(t, 2, "", "sick", "@repair")),
			"run 6m; w1 errors 1; w1 status 200; w2 errors 0; run 65s", 1)
	})
}

// RUL-30: the brakes are checked again when it is the turn of a command.
func TestQueuedCommandMeetsBrakes(t *testing.T) {
	for _, tt := range []struct{ when, then, steps, want string }{
		{"busy", "grow", "w1 jobs 99; run 25s; w1 jobs 50", "its event busy has ended"},
		{"all busy", "grow", "w1 jobs 99; w2 jobs 99; run 25s; w2 jobs 50", "its event all busy has ended"},
		{"idle", "shrink", "w1 jobs 5; run 1s; w2 jobs 5; run 25s; w1 jobs 50", "/w1/worker does not report idle"},
		{"sick", "@repair", "w1 errors 1; run 65s; w2 errors 1", "most instances of Worker are sick"},
	} {
		w := workerFarm(t, 2, sleepsBriefly, tt.when, "pause; "+tt.then)
		playRuns(t, w, "run 6m; "+tt.steps+"; run 3m", 1)
		if got := told(w, "command "+tt.then); len(got) != 1 || !strings.Contains(got[0], "skipped: "+tt.want) {
			t.Errorf("%s: %q", tt.when, got)
		}
	}
}

// RUL-33: nothing is repaired for a common cause, not even the instance that recovers last.
func TestNoRepairWhileMostAreSick(t *testing.T) {
	withEarlierAgents(t, func(t *testing.T, agents func(*World) *World) {
		w := agents(workerFarm(t, 4, sleepsBriefly, "sick", "@repair"))
		playRuns(t, w, "w1 errors 1; w2 errors 1; w3 errors 1; run 1205s", 0)
		if got := told(w, "alarm: no Worker is repaired"); len(got) != 1 || len(w.Automation().Alarms) != 1 {
			t.Errorf("told %q, shown %q", got, w.Automation().Alarms)
		}

		playRuns(t, w, "w1 errors 0; w2 errors 0; run 40s; w3 errors 0; run 5m", 0)
		if got := w.Automation().Alarms; len(got) > 0 {
			t.Errorf("afterwards: %q", got)
		}

		playRuns(t, w, "w3 errors 1; run 1m", 1)
	})
}

// RUL-33: a single server that hangs has the status 0. It is repaired once it has had its time to start.
func TestHangingServerIsRepaired(t *testing.T) {
	for _, attributes := range []string{"", sleepsBriefly} {
		w := workerFarm(t, 1, attributes, "sick", "@repair")
		playRuns(t, w, "w1 status 0; run 4m", 0)
		wantHold(t, w, "was started a short time ago")

		from := w.Trace().Len()
		playRuns(t, w, "run 170s", 1)
		if got := states(w, from, "/w1/worker"); got != "STOPPING DEPLOYED_STOPPED STARTING DEPLOYED_STARTED" {
			t.Errorf("states: %s", got)
		}

		playRuns(t, w, "w1 status 200; run 5m", 1)
		if hold := w.Automation().Rules[0].Hold; hold != "" {
			t.Errorf("it is well again, but: %s", hold)
		}
	}
}

// RUL-33: the next repair begins when the last instance is started again, or has had its time.
func TestRepairsTakeTurns(t *testing.T) {
	for factor, inTime := range map[string]bool{"x60": true, "x400": false} {
		w := workerFarm(t, 5, "", "sick", "@repair")
		playRuns(t, w, "run 6m; slow /w1/worker "+factor+"; w1 errors 1; run 1s; w2 errors 1; run 65s", 1)
		wantHold(t, w, "the repair of /w1/worker is not finished")
		from := w.Trace().Len()

		waited := time.Duration(0)
		for ; len(told(w, "rule r runs")) < 2 && waited < time.Hour; waited += 20 * time.Second {
			play(t, w, "run 20s")
		}

		started := strings.HasSuffix(states(w, from, "/w1/worker"), "DEPLOYED_STARTED")
		if started != inTime || waited < 5*time.Minute != inTime || waited > 5*time.Minute {
			t.Errorf("%s: the second repair began after %s; the first had ended: %v", factor, waited, started)
		}
	}

	w := workerFarm(t, 5, "", "@machine-dead", "@repair")
	playRuns(t, w, "crash /w1; crash /w2; settle; expect /w1/worker started; expect /w2/worker started", 2)
}

// RUL-34: a repair starts nothing that was stopped or never deployed.
func TestRepairKeepsStates(t *testing.T) {
	const before = "add /w1/on as Tool; add /w1/off as Tool; add /w1/worker/on as Tool; add /w1/worker/off as Tool; " +
		"deploy all; run 1m; add /w1/new as Tool; stop /w1/off; stop /w1/worker/off; run 6m; "
	const after = "; run 12m; expect /w1/on started; expect /w1/worker/on started; expect /w1/off stopped; " +
		"expect /w1/worker/off stopped; expect /w1/new not-deployed"
	for _, tt := range []struct{ when, cause string }{
		{"@machine-dead", "crash /w1"},
		{"@problem", "pause /w1"},
		{"sick", "w1 errors 1; run 65s; w1 errors 0"},
		{"full", "raise full at /w1; raise full at /w1; raise full at /w1"},
	} {
		w := workerFarm(t, 3, "", tt.when, "@repair")
		playRuns(t, w, before+tt.cause+after, 1)
		playRuns(t, w, tt.cause+after, 2)
		if got := slices.Compact(told(w, "command @repair")); len(got) != 1 || !strings.HasSuffix(got[0], "has begun") {
			t.Errorf("%s: %q", tt.when, got)
		}
	}
}

var hourlyGrowth = []string{
	"scheduler/j.properties", "job-name = More\ncommand-file-name = grow\ncron = 30 * * * *\ncatch-up = once\n",
}

// RUL-28: low load before an addition does not count. The machine of a job is marked, and is not one of rules.
func TestAdditionRestartsLowLoad(t *testing.T) {
	for _, attributes := range []string{"", sleepsBriefly} {
		w := workerFarm(t, 1, attributes, "low", "shrink", append(hourlyGrowth,
			"probes/Tool.measures", "[EVENT rest low]\nCheck http://localhost THAT n < 1\n",
			"rules.autonomic/grow.drl", "rule \"grow\"\n"+sleepsBriefly+"when\nmore\nthen\ngrow\nend\n")...)
		playRuns(t, w, "add /lb as VM; add /lb/tool as Tool; deploy all; load /lb/tool n 0; run 38m", 0)
		if all := w.manager.Instances(w.app); len(all) != 3 || all[2].Data[manager.ByRule] == "" {
			t.Fatalf("%+v", all)
		}

		playRuns(t, w, "run 4m; expect /w2 gone", 1)
		playRuns(t, w,
			"allow 1 machines of rules; execute grow; raise more at /lb; run 5m; expect /w3/worker started", 1)
	}
}

// A suspended job does not run, does not catch up, and leaves the queue.
func TestSuspendedJobs(t *testing.T) {
	w := workerFarm(t, 1, "", "busy", "note", append(hourlyGrowth, "commands/long.commands", "wait 40m\n")...)
	playRuns(t, w, "execute long; run 35m; suspend jobs More; run 1h; expect /w2 gone", 0)
	if j := w.Automation().Jobs[0]; !j.Suspended || !j.Next.IsZero() {
		t.Errorf("%+v", j)
	}

	playRuns(t, w, "resume jobs; run 30m; expect /w2 gone; run 30m; expect /w2/worker started", 0)
	from := w.Trace().Len()
	w.Do(manager.SetJob{Name: "Less"})
	if got := fmt.Sprint(linesSince(w, from)); !strings.Contains(got, "no such job; it has More") {
		t.Errorf("an unknown job: %s", got)
	}
}

// A rule whose changes would all be skipped tells nobody.
func TestRuleWithoutChangesDoesNotRun(t *testing.T) {
	for _, then := range []string{"shrink; note", "note; shrink", "nested", "off"} {
		w := workerFarm(t, 1, "sleep period is 1h", "idle", then,
			"commands/nested.commands", "execute shrink\nemail ops@example.org with $(EVENT_INFO)\n",
			"commands/off.commands", "if exists /w2 stop all /w2\nappend off into output/log\n")
		playRuns(t, w, "load @Worker jobs 5; run 10m", 0)
		playRuns(t, w, "replicate /w1 as w2; run 1m", 1)
	}
}

// RUL-9: each command gets its own parameters. What a probe says stays text.
func TestParametersOfRules(t *testing.T) {
	w := workerFarm(t, 1, "", "asked", "say with what=2\nsay with what=$(EVENT_SCOPE):$(EVENT_VALUE)",
		"commands/say.commands", "append $(what) into output/log\n")
	w.Do(manager.Raise{Event: "asked", Path: "/w1/worker", Value: "$(EVENT_NAME)"})
	playRuns(t, w, "run 1m", 1)

	want := []string{"append output/log: 2", "append output/log: /w1:$(EVENT_NAME)"}
	if got := slices.Compact(told(w, "append")); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
