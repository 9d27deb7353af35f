package simulator

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/samples/samplestest"
	"github.com/roboconf/workbench/simulator/trace"
)

// twoRuleLamp returns the lamp with the rules add-app and remove-app.
func twoRuleLamp(t testing.TB) *model.Application {
	t.Helper()
	return load.Dir(samplestest.TwoRuleLamp(t), load.Options{}, nil).App
}

// lampWith returns a world of the started sample whose scripts are these pairs of a name and a text. Its rules are
// accepted.
func lampWith(t *testing.T, scripts ...string) *World {
	t.Helper()

	app := twoRuleLamp(t)
	for pair := range slices.Chunk(scripts, 2) {
		app.Scripts = slices.DeleteFunc(app.Scripts, func(s model.Script) bool { return s.Name == pair[0] })
		app.Scripts = append(app.Scripts, model.Script{Name: pair[0], Text: pair[1]})
	}

	w := New(app, Options{Seed: 1})
	play(t, w, "deploy all\nsettle\naccept rules")
	return w
}

// drl returns the text of a rule.
func drl(name, when, then string) string {
	return "rule \"" + name + "\"\nwhen\n" + when + "\nthen\n" + then + "\nend\n"
}

// play plays a scenario whose expectations must be met.
func play(t *testing.T, w *World, text string) {
	t.Helper()
	if r := w.Tell(story(t, text)); len(r.Failed)+len(r.Broken) > 0 {
		t.Fatalf("%v %v\n%s", r.Failed, r.Broken, linesSince(w, max(0, w.Trace().Len()-60)))
	}
}

// told returns the texts of the trace that begin with a prefix.
func told(w *World, prefix string) (texts []string) {
	for e := range w.Trace().Since(0) {
		if strings.HasPrefix(e.Text, prefix) {
			texts = append(texts, e.Text)
		}
	}
	return texts
}

// While half of the machines are silent, none is replaced. Users are told once for each outage.
func TestAlarmAboutSilentMachines(t *testing.T) {
	w := lampWith(t, "rules.autonomic/heal.drl", drl("heal", "@machine-dead", "@repair"))
	for outages := 1; outages <= 2; outages++ {
		play(t, w, "partition /app1\npartition /app2\nrun 1h")
		if got := told(w, "alarm: nothing is repaired: 2 of 4 machines do not answer"); len(got) != outages ||
			len(w.Automation().Alarms) != 1 {
			t.Errorf("outage %d: told %q, shown %q", outages, got, w.Automation().Alarms)
		}

		play(t, w, "freeze rules\nheal\nsettle\nthaw rules")
		alarms, ran := w.Automation().Alarms, told(w, "rule heal")
		if len(alarms)+len(ran) > 0 {
			t.Errorf("afterwards: %q, %q", alarms, ran)
		}
	}
}

// A machine that dies again and again is replaced twice in an hour. Then a user is asked.
func TestTwoReplacementsAnHour(t *testing.T) {
	w := lampWith(t, "rules.autonomic/heal.drl", drl("heal", "@machine-dead", "@repair"))
	play(t, w, strings.Repeat("crash /app1\nrun 10m\nexpect /app1/tomcat/guestbook started\n", 2)+"crash /app1\nrun 3h")

	runs := told(w, "rule heal runs")
	alarms := told(w, "alarm: rule heal does not repair /app1 any more")
	if len(runs) != 2 || len(alarms) != 1 || len(w.Automation().Alarms) != 1 {
		t.Errorf("%q, told %q, shown %q", runs, alarms, w.Automation().Alarms)
	}

	play(t, w, "continue rules heal\nrun 10m\nexpect /app1/tomcat/guestbook started")
}

// Once all was stable after a plan, the unrest that a loss causes is not taken for the work of that plan.
func TestRepairSoonAfterAPlan(t *testing.T) {
	for _, plan := range []string{"hold rules\nrelease rules", "push Tomcat"} {
		app := twoRuleLamp(t)
		app.Scripts = []model.Script{{Name: healFile, Text: drl("heal", "@machine-dead-for(30s)", "@repair")}}
		w := New(app, Options{Seed: 1})
		play(t, w, "deploy all\nsettle\naccept rules\n"+plan+"\nsettle\ncrash /app1\nstop /app1/tomcat\nrun 90s")
		wantTold(t, w, "rule heal runs", 1)
	}
}

// A machine that is lost before the end of a plan would otherwise hold its own repair.
func TestRepairOfAMachineLostDuringAPlan(t *testing.T) {
	app := twoRuleLamp(t)
	app.Scripts = []model.Script{{Name: healFile, Text: drl("heal", "@machine-dead-for(30s)", "@repair")}}

	w := New(app, Options{Seed: 1})
	play(t, w, "deploy all\nsettle\naccept rules\nhold rules\ncrash /app1\nrun 60s")
	wantTold(t, w, "rule heal runs", 0)
	play(t, w, "release rules\nrun 60s")
	wantTold(t, w, "rule heal runs", 1)
}

// Each event of the platform reaches its rule, with the instance.
func TestEventsOfThePlatform(t *testing.T) {
	const book = "/app1/tomcat/guestbook" // it has scripts, so its tries end
	for _, tt := range []struct{ event, before, cause, instance string }{
		{"@problem", "run 1h", "pause /app1\nrun 5m", "/app1"},
		{"@recovered", "pause /app1\nrun 5m", "heal\nrun 5m", "/app1"},
		{
			"@start-failed",
			"stop " + book + "\nrun 1m",
			"fail start " + book + " 1000\nstart " + book + "\nrun 1h",
			book,
		},
		{"@unresolved-for(10m)", "undeploy /front\nundeploy /app2\nstop /back/mysql\nrun 9m", "run 2m", book},
	} {
		t.Run(tt.event, func(t *testing.T) {
			w := lampWith(t, "rules.autonomic/note.drl", drl("note", tt.event, "note"),
				"commands/note.commands", "append $(EVENT_NAME) $(EVENT_INSTANCE) into output/log\n")
			play(t, w, tt.before)
			if len(told(w, "append")) > 0 {
				t.Fatalf("too early: %q", told(w, "append"))
			}

			play(t, w, tt.cause)
			want := []string{"append output/log: " + tt.event + " " + tt.instance}
			if got := slices.Compact(told(w, "append")); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// states returns the states that an instance reached from an entry of the trace on.
func states(w *World, from int, path string) string {
	var list []string
	for e := range w.Trace().Since(from) {
		if e.Kind == trace.State && e.Path == path {
			list = append(list, e.To)
		}
	}
	return strings.Join(list, " ")
}

// Self-healing of a container (autonomic.md 6): a rule stops and starts it, and those that need it wait meanwhile.
func TestHealingByRestart(t *testing.T) {
	w := lampWith(t,
		"probes/MySQL.measures", "[EVENT docker down]\nmysql\n",
		"rules.autonomic/restart.drl", drl("restart", "down", "restart"),
		"commands/restart.commands",
		"change status of /back/mysql to deployed stopped\nchange status of /back/mysql to deployed started\n",
	)

	from := w.Trace().Len()

	play(t, w, `
		load /back/mysql running 0
		run 21s
		load /back/mysql running 1
		settle
	`)

	for path, want := range map[string]string{
		"/back/mysql":            "STOPPING DEPLOYED_STOPPED STARTING DEPLOYED_STARTED",
		"/app1/tomcat/guestbook": "STOPPING UNRESOLVED STARTING DEPLOYED_STARTED",
	} {
		if got := states(w, from, path); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}

// Night shutdown (autonomic.md 6): for a week, machines exist from 7 to 20 o'clock on working days only.
func TestNightShutdown(t *testing.T) {
	app := sampleApp(t, "lamp")
	app.Scripts = []model.Script{
		{Name: "commands/off.commands", Text: "undeploy all instances of VM\n"},
		{Name: "commands/on.commands", Text: "deploy and start all instances of VM\n"},
		{
			Name: "scheduler/night.properties",
			Text: "job-name = Night\ncommand-file-name = off\ncron = 0 0 20 ? * MON-FRI\n",
		},
		{Name: "scheduler/day.properties", Text: "job-name = Day\ncommand-file-name = on\ncron = 0 0 7 ? * MON-FRI\n"},
	}

	w := New(app, Options{Seed: 1, Heartbeat: 2 * time.Minute})
	for at := 30 * time.Minute; at < 7*24*time.Hour; at += time.Hour {
		w.Run(at)

		now := Epoch.Add(at)
		want := lifecycle.NotDeployed
		if day := now.Weekday(); day != time.Saturday && day != time.Sunday && now.Hour() >= 7 && now.Hour() < 20 {
			want = lifecycle.DeployedStarted
		}

		for _, s := range w.Statuses() {
			if s.State != want {
				t.Fatalf("%s: %s is %s", now.Format("Mon 15:04"), s.Path, s.State)
			}
		}
	}
}
