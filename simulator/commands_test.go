package simulator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
)

// waitingLamp returns the started sample with more scripts, in which a command of a user waits for 15 minutes.
func waitingLamp(t *testing.T, scripts ...string) *World {
	t.Helper()
	w := lampWith(t, append(scripts,
		"commands/long.commands", "wait 15m\n", "commands/pause.commands", "wait 3m\n",
		"commands/note.commands", "append noted into output/log\n",
	)...)
	play(t, w, "execute long")
	return w
}

// wantTold checks how many entries of the trace begin with a text.
func wantTold(t *testing.T, w *World, prefix string, want int) {
	t.Helper()
	if got := told(w, prefix); len(got) != want {
		t.Errorf("%d times %q, want %d; rules and commands: %q", len(got), prefix, want,
			slices.Concat(told(w, "command"), told(w, "alarm")))
	}
}

const (
	healFile = "rules.autonomic/heal.drl"
	repaired = "command @repair, run by rule heal, has begun"
)

// A command that waits holds neither a repair nor scaling, also if it belongs to another rule that scales.
func TestWaitingHoldsNoRepairOrScaling(t *testing.T) {
	w := waitingLamp(t, healFile, drl("heal", "@machine-dead-for(30s)", "@repair"),
		"rules.autonomic/slow.drl", "rule \"slow\"\nsleep period is 1s\nwhen\nasked\nthen\nslow\nend\n",
		"commands/slow.commands", "create VM as slow\nwait 1h\n",
		"rules.autonomic/again.drl", drl("again", "down", "again"),
		"commands/again.commands", "deploy and start all $(EVENT_INSTANCE)\n",
	)

	play(t, w, `
		raise asked at /front
		crash /app2
		run 3m
		expect /app2/tomcat started
		load /front/haproxy sessions 500 shared by Tomcat
		run 3m
		expect /app3/tomcat started
		stop /app1/tomcat
		run 1m
		raise down at /app1/tomcat
		run 1m
		expect /app1/tomcat started
	`)

	wantTold(t, w, "command long", 0)
	wantTold(t, w, "alarm", 0)
}

// RUL-30: a run that waited checks its event and its rule again.
func TestQueuedRunChecksAgain(t *testing.T) {
	const silent, sick = "partition /app1\nrun 90s\n", "load /back/mysql errors 1\nrun 90s\n"
	for _, tt := range []struct{ name, when, then, story, skipped string }{
		{"it lasts", "@problem", "note", silent, ""},
		{"the machine is back", "@problem", "note", silent + "heal", "its event @problem has ended"},
		{"frozen", "@problem", "note", silent + "freeze rules", "all rules are frozen"},
		{"thawed", "@problem", "note", silent + "freeze rules\nrun 1m\nthaw rules", ""},
		{"observing", "@problem", "note", silent + "observe rules heal", "its rule only observes"},
		{"a probe goes on", "sick", "note", sick, ""},
		{"a probe has ended", "sick", "note", sick + "load /back/mysql errors 0", "its event sick has ended"},
		{"its instance is stopped", "sick", "note", sick + "stop /back/mysql", "its event sick has ended"},
		{"no change", "changed", "note", sick, ""},
		{"a change back", "changed", "note", sick + "load /back/mysql errors 0", "its event changed has ended"},
		{"by hand", "asked", "note", "raise asked at /front", "its event asked has ended"},
		{"a repair that lasts", "@machine-dead-for(30s)", "pause; @repair", silent, ""},
		{
			"a repair, back", "@machine-dead-for(30s)", "pause; @repair", silent + "heal",
			"its event @machine-dead-for(30s) has ended",
		},
		{
			"a repair, held", "@machine-dead-for(30s)", "pause; @repair", silent + "hold rules",
			"a plan is being applied",
		},
		{
			"a repair, an outage", "@machine-dead-for(30s)", "pause; @repair", silent + "partition /app2",
			"2 of 4 machines do not answer",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const check = "]\nCheck http://h THAT errors > 0\n"
			w := waitingLamp(t, "probes/MySQL.measures", "[EVENT rest sick"+check+"[EVENT rest changed on change"+check,
				healFile,
				fmt.Sprintf("rule \"heal\"\nsleep period is 3600s\nwhen\n%s\nthen\n%s\nend\n", tt.when, tt.then))
			play(t, w, tt.story+"\nrun 16m")

			result := "command " + strings.TrimPrefix(tt.then, "pause; ") + ", run by rule heal, "
			ran := result + "done"
			if strings.HasSuffix(tt.then, "@repair") {
				ran = repaired
			}

			if tt.skipped == "" {
				wantTold(t, w, ran, 1)
				return
			}

			wantTold(t, w, ran, 0)
			wantTold(t, w, result+"skipped: "+tt.skipped, 1)
		})
	}
}

// A job that waited does not run if it was suspended or removed meanwhile.
func TestQueuedJobChecksAgain(t *testing.T) {
	const file, job = "scheduler/j.properties", "job-name = j\ncommand-file-name = note\ncron = 5 * * * *\n"
	for text, runs := range map[string]int{job: 1, job + "enabled = false\n": 0, "": 0} {
		w := waitingLamp(t, file, job)
		play(t, w, "run 10m")

		scripts := slices.DeleteFunc(slices.Clone(w.Automation().Scripts), func(s model.Script) bool {
			return s.Name == file
		})
		if text != "" {
			scripts = append(scripts, model.Script{Name: file, Text: text})
		}

		w.Do(manager.SetScripts{Scripts: scripts})
		play(t, w, "run 10m")
		wantTold(t, w, "append", runs)
		wantTold(t, w, "command note, run by schedule j, skipped", 1-runs)
	}
}

// Two rules queue one repair for an instance, however long it waits. Repairs that were skipped raise no alarm.
func TestOnlyRepairsThatRanCount(t *testing.T) {
	w := waitingLamp(t, healFile, drl("heal", "@machine-dead-for(10s)", "pause; @repair"),
		"rules.autonomic/more.drl", drl("more", "@machine-dead-for(20s)", "@repair"))
	for range 6 {
		play(t, w, "partition /app1\nrun 150s")
		if runs := w.Automation().Runs; len(slices.DeleteFunc(runs, func(r manager.CommandStatus) bool {
			return r.Command != "@repair"
		})) != 1 {
			t.Fatalf("%+v", w.Automation().Runs)
		}
		play(t, w, "heal\nrun 2m")
	}

	wantTold(t, w, "command @repair, run by rule heal, skipped", 6)
	play(t, w, "crash /app1\nrun 6m\nexpect /app1/tomcat started")
	wantTold(t, w, repaired, 1)
	wantTold(t, w, "rule more", 0)
	wantTold(t, w, "alarm", 0)
}

// A deferred event does not replace a machine that came back during a push.
func TestDeferredRepairChecksItsCause(t *testing.T) {
	w := lampWith(t, healFile, "rule \"heal\"\non-sleep: defer\nwhen\n@machine-dead-for(10s)\nthen\n@repair\nend\n")
	play(t, w, "hold rules\npartition /app1\nrun 2m\nheal\nrun 2m\nrelease rules\nrun 10m")
	wantTold(t, w, repaired, 0)
}

// A run that has stopped an instance also starts it again.
func TestBegunRunIsFinished(t *testing.T) {
	w := waitingLamp(t, healFile, drl("heal", "asked", "off; pause; on"),
		"commands/off.commands", "stop all /back/mysql\n", "commands/on.commands", "deploy and start all /back/mysql\n")
	play(t, w, "raise asked at /back/mysql\nrun 1m\nexpect /back/mysql stopped")
	play(t, w, "freeze rules\nrun 4m\nexpect /back/mysql started")
}

// RUL-31: a silent machine is replaced after 5 minutes or after the time of the rule, whatever the heartbeat.
func TestDelayOfAReplacement(t *testing.T) {
	for _, heartbeat := range []time.Duration{time.Second, 5 * time.Second, 30 * time.Second} {
		for event, delay := range map[string]time.Duration{
			"@machine-dead": 5 * time.Minute, "@problem": 5 * time.Minute,
			"@machine-dead-for(7s)": 7 * time.Second, "@machine-dead-for(12 min)": 12 * time.Minute,
		} {
			t.Run(fmt.Sprint(event, heartbeat), func(t *testing.T) {
				app := twoRuleLamp(t)
				app.Scripts = []model.Script{{Name: healFile, Text: drl("heal", event, "@repair")}}

				w := New(app, Options{Seed: 1, Heartbeat: heartbeat})
				play(t, w, "deploy all\nsettle\naccept rules")
				play(t, w, strings.Repeat(fmt.Sprintf("pause /back\nrun %s\nheal\nrun 2m\n", delay-time.Second), 4))
				play(t, w, fmt.Sprintf("pause /back\nrun %s", delay))
				wantTold(t, w, "rule heal", 0)
				play(t, w, fmt.Sprintf("run %s", 4*heartbeat))
				wantTold(t, w, repaired, 1)
			})
		}
	}
}

// While the manager hears nothing, a machine may have returned: its silence counts from the next connection.
func TestSilenceCountsWhileConnected(t *testing.T) {
	w := lampWith(t, healFile, drl("heal", "@machine-dead", "@repair"))
	play(t, w, "pause /back\nrun 1m\nbroker stop\nheal /back\nrun 20m\nbroker start\nrun 20m")
	wantTold(t, w, "rule heal", 0)
	play(t, w, "crash /back\nsettle\nexpect /back/mysql started")
}

// CMD-63: a command that may not write a file fails before its first line, also if another command writes it.
func TestForbiddenFileIsRefusedFirst(t *testing.T) {
	for _, line := range []string{
		"append x into /var/log/scale.log", "write x into notes.txt", "write x into %TMP%/../etc/x",
		"execute log with to=/etc/x",
		"write x into output/$(name)",
	} {
		w := lampWith(t, "commands/c.commands", "create VM as first\n"+line+"\n", "commands/log.commands",
			"write x into $(to)\n")
		play(t, w, "execute c with name=../graph/main.graph\nsettle\nexpect /first gone")
		if got := told(w, "command c, run by user, failed: line 2: write "); len(got) != 1 ||
			!strings.HasSuffix(got[0], "output/ only") {
			t.Errorf("%s: %q", line, told(w, "command"))
		}
	}

	w := lampWith(t, "commands/c.commands", "write x into /tmp/x\nif exists /nowhere write x into /etc/x\n")
	play(t, w, "execute c\nsettle")
	wantTold(t, w, "command c, run by user, done; 1 of 2", 1)
}

// CMD-64: a run whose size depends on a parameter ends at the limit of instructions.
func TestRunEndsAtItsLimit(t *testing.T) {
	w := lampWith(t,
		"commands/a.commands", "repeat $(n) times execute b with n=$(n)\n", "commands/b.commands",
		"repeat $(n) times execute c\n",
		"commands/c.commands", strings.Repeat("repeat 100 times if exists /nowhere stop all /nowhere\n", 20),
	)

	play(t, w, "execute a with n=100\nsettle")
	if got := told(w, "command a"); len(got) != 1 ||
		!strings.HasSuffix(got[0], "the run has more than 100000 instructions") {
		t.Errorf("%q", got)
	}
}

// AU-30: the limit of the options holds from the start.
func TestLimitOfTheOptions(t *testing.T) {
	w := New(twoRuleLamp(t), Options{Seed: 1, Limits: manager.SetLimits{Limited: true, Machines: 1}})
	play(t, w, "accept rules\ndeploy all\nsettle\nload /front/haproxy sessions 9000")
	play(t, w, "run 30m\nexpect /app3 started\nexpect /app4 gone")
}
