package simulator

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/scenario"
)

const (
	scaleFile = "rules.autonomic/web.drl"
	scaleLine = "scale Web between 2 and 6 to keep sessions at 150\n"
	gateFile  = "probes/Gate.measures"
	gauge     = "[VALUE rest sessions]\nCheck http://localhost/load THAT sessions\n"
	busyProbe = "[EVENT rest busy]\nCheck http://localhost/load THAT sessions > 200\n"
	// copiesFail is a profile in which only the machines of the files start.
	copiesFail = "/w1/web start 1s\n/w2/web start 1s\nWeb start 1s fails 100%"
)

// webFarm returns a started balancer /front/gate with /w1/web and /w2/web, and accepted rules. Files are given as name
// and text; an empty text removes one.
func webFarm(t testing.TB, durations string, files ...string) *World {
	t.Helper()

	dir := fstest.MapFS{}
	for pair := range slices.Chunk(append([]string{
		"descriptor/application.properties", "application-name = farm\napplication-version = 1\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph", "VM {\ninstaller: target;\nchildren: Gate, Web;\n}\n" +
			"Gate {\ninstaller: logger;\nimports: Web.ip (optional);\n}\nWeb {\ninstaller: script;\nexports: ip;\n}\n",
		"instances/main.instances", "instance of VM {\nname: front;\ninstance of Gate {\nname: gate;\n}\n}\n" +
			"instance of VM {\nname: w;\ncount: 2;\ninstance of Web {\nname: web;\n}\n}\n",
		"commands/grow.commands", "define m = w$(SMART_INDEX)\nreplicate /w1 as $(m)\ndeploy and start all /$(m)\n",
		gateFile, gauge, scaleFile, scaleLine,
	}, files...), 2) {
		dir[pair[0]] = (&fstest.MapFile{Data: []byte(pair[1])})
		if pair[1] == "" {
			delete(dir, pair[0])
		}
	}

	p, err := profile.Parse("profile", durations)
	if err != nil {
		t.Fatal(err)
	}

	w := New(loadFS(t, dir), Options{Seed: 1, Profile: p})
	w.Do(manager.SetRule{Do: manager.Accept})
	w.Do(manager.DeployAndStart{})
	w.Run(10 * time.Minute)

	return w
}

// scalingCase is a story of webFarm. In it, "total N" is a load that the instances share, and "= w1 w2" expects
// these machines beside the balancer.
type scalingCase struct {
	name, profile string
	files         []string
	story         string
	runs          int    // of the rule
	hold, alarm   string // at the end
}

func (c scalingCase) run(t *testing.T) {
	w := webFarm(t, c.profile, c.files...)
	for step := range strings.SplitSeq(c.story, ";") {
		switch words := strings.Fields(step); words[0] {
		case "total":
			play(t, w, "load /front/gate sessions "+words[1]+" shared by Web "+strings.Join(words[2:], " "))

		case "=":
			var names []string
			for _, i := range w.Instances()[1:] {
				names = append(names, i.Name)
			}

			slices.Sort(names)
			if !slices.Equal(names, words[1:]) {
				t.Fatalf("at %s: %v, want %v; %q %+v", w.Now(), names, words[1:], told(w, "rule"), w.Automation().Rules)
			}

		default:
			play(t, w, step)
		}
	}

	view := w.Automation()

	if runs := told(w, "rule web"); len(runs) != c.runs {
		t.Errorf("runs: %q, want %d", runs, c.runs)
	}

	if hold := view.Rules[len(view.Rules)-1].Hold; !strings.Contains(hold, c.hold) {
		t.Errorf("hold: %q, want %q", hold, c.hold)
	}

	if got := strings.Join(view.Alarms, "; "); !strings.Contains(got, c.alarm) || (c.alarm == "" && got != "") {
		t.Errorf("alarms: %q, want %q", got, c.alarm)
	}

	if c.alarm != "" {
		wantTold(t, w, "alarm: rule web", 1)
	}
}

func TestScale(t *testing.T) {
	own := []string{gateFile, "", "probes/Web.measures", gauge}

	heal := []string{
		"probes/Web.measures", "[EVENT rest sick]\nCheck http://localhost/ THAT errors > 0\n",
		healFile, drl("heal", "sick", "@repair"),
	}

	service := []string{"graph/Web/recipe.properties", "run = serve\n"}
	const grown = "observe rules heal; total 600; run 10m; "
	for _, c := range []scalingCase{
		{
			name:  "a sick copy",
			files: heal,
			story: grown + "load /w3/web errors 1; total 400; run 1h; = w1 w2 w4",
			runs:  2,
		},
		{
			name:  "a sick original",
			files: heal,
			story: grown + "load /w1/web errors 1; total 9; run 1h",
			runs:  1,
			hold:  "sick",
		},
		{name: "within the tolerance", story: "total 325; run 1h; = w1 w2"},
		{name: "a short excess", story: "total 350; run 25s; total 300; run 10m; = w1 w2"},
		{name: "a lasting excess", story: "total 350; run 2m; = w1 w2 w3; run 1h", runs: 1},
		{
			name: "up at once, down slowly", runs: 4,
			story: "total 700; run 22s; = w1 w2 w3 w4 w5; run 1h; total 10; run 5m; = w1 w2 w3 w4 w5; " +
				"run 35s; = w1 w2 w3 w4; run 2m; = w1 w2",
		},
		{name: "slow machines", profile: "VM boot 8m", story: "total 600; run 30m; = w1 w2 w3 w4", runs: 1},
		{
			name: "a peak restarts the wait", runs: 1, hold: "must be low",
			story: "total 450; run 10m; total 10; run 4m; total 450; run 20s; total 10; run 4m; = w1 w2 w3",
		},
		{
			name: "the maximum", story: "total 5000; run 1h; = w1 w2 w3 w4 w5 w6", runs: 1,
			alarm: "cannot keep sessions at 150: its limit is reached: at most 6 Web",
		},
		{
			name: "the limit of machines", story: "allow 1 machines of rules; total 900; run 1h; = w1 w2 w3",
			runs: 1, alarm: "machines of rules is 1",
		},
		{
			name: "invariants", files: []string{"descriptor/application.rollout", "at least 3 Web\nat most 4 Web\n"},
			story: "total 900; run 2m; = w1 w2 w3 w4; total 0; run 1h; = w1 w2 w3", runs: 2, hold: "at least 3 Web",
		},
		{
			name: "one hot and one cold", files: own,
			story: "load /w1/web sessions 280; load /w2/web sessions 10; run 2h; = w1 w2",
		},
		{
			name: "the least busy goes", files: own, runs: 2,
			story: "load /w1/web sessions 300; load /w2/web sessions 300; run 22s; load /w1/web sessions 140; " +
				"load /w2/web sessions 140; load /w3/web sessions 5; load /w4/web sessions 90; run 1h; = w1 w2 w4",
		},
		{
			name: "no value", story: "total 450; run 10m; stop /front/gate; total 0; run 1h; = w1 w2 w3",
			runs: 1, hold: "no value of sessions",
		},
		{name: "a lost copy", story: "total 450; run 10m; destroy /w3\nrun 20m; expect /w3/web started", runs: 3},
		{name: "a lost original", story: "total 10; destroy /w1\nrun 1h; = w1 w2 w3; expect /w3/web started", runs: 1},
		{name: "a short silence", story: "total 10; partition /w1; run 2m; heal; run 1h; = w1 w2"},
		{name: "an outage", story: "total 450; run 10m; partition; run 1h; heal; run 10m; = w1 w2 w3", runs: 1},
		{
			name:  "stopped copies fill the limit",
			story: "total 900; run 10m; stop /w5/web; stop /w6/web; run 1h",
			runs:  1,
			alarm: "its limit of 6 includes 2 out of service: /w5/web is stopped",
		},
		{name: "stopped by a user", story: "total 10; stop /w1/web; run 1h; = w1 w2"},
		{name: "undeployed", story: "total 300; run 1m; undeploy all; run 1h; = w1 w2", hold: "no Web serves"},
		{
			name:  "observing",
			story: "observe rules; total 450; run 1h; = w1 w2; accept rules; run 2s; = w1 w2 w3",
			runs:  2,
		},
		{name: "frozen", story: "freeze rules; total 450; run 1h; = w1 w2; thaw rules; run 2s; = w1 w2 w3", runs: 1},
		{name: "a push", story: "hold rules; total 450; run 9m; = w1 w2; release rules; run 2s; = w1 w2 w3", runs: 1},
		{
			name:  "time of day",
			files: []string{scaleFile, scaleLine + "at least 4 from 01:00 to 02:00 in UTC\n"},
			story: "run 49m; = w1 w2; run 61s; = w1 w2 w3 w4; total 0; run 59m; = w1 w2 w3 w4; run 3m; = w1 w2",
			runs:  3,
		},
		{
			name: "copies do not start", profile: copiesFail, story: "total 450; run 2h; = w1 w2", runs: 6,
			alarm: "3 additions in a row did not start",
		},
		{
			name: "a service never starts", files: service, profile: copiesFail, story: "total 450; run 10m; = w1 w2",
			runs: 6, alarm: "did not start; /w3/web: start",
		},
		{
			name:  "copies do not help",
			files: []string{scaleFile, "scale Web between 2 and 90 to keep sessions at 150"},
			story: "load /front/gate sessions 190; run 2h; = w1 w2 w3 w4 w5 w6",
			runs:  3,
			alarm: "did not help",
		},
	} {
		t.Run(c.name, c.run)
	}
}

// Rules with commands have the brakes of those that scale, with and without a sleep period.
func TestBrakesOfAdditions(t *testing.T) {
	for _, pace := range []string{"", "sleep period is 60s\n"} {
		text := "rule \"web\"\nat most 9 Web\n" + pace + "when\nbusy\nthen\ngrow\nend\n"
		files := []string{gateFile, busyProbe, scaleFile, text}
		scarce := []string{gateFile, strings.Replace(busyProbe, ">", "<", 1), scaleFile, text}
		const stuck = "load /front/gate sessions 300; run 1h"
		for _, c := range []scalingCase{
			{
				name:    "no start",
				files:   files,
				profile: copiesFail,
				story:   "total 900; run 1h",
				runs:    3,
				alarm:   "did not start",
			},
			{name: "no help", files: files, story: stuck, runs: 3, alarm: "did not help; busy is still raised"},
			{name: "continued", files: files, story: stuck + "; total 1100; continue rules web; run 1h", runs: 4},
			{name: "much load", files: files, story: "total 1700; run 1h", runs: 7},
			{name: "rising load", files: files, story: "total 400; total 3000 over 10m; run 1h", runs: 7},
			{name: "less and less room", files: scarce, story: "total 100; run 1h", runs: 3, alarm: "did not help"},
		} {
			t.Run(c.name+" "+strings.TrimSpace(pace), c.run)
		}
	}
}

// With any load, and a manager that is killed repeatedly, the number stays in its bounds and comes to fit the load.
func TestScaleSurvivesItsManager(t *testing.T) {
	w := webFarm(t, "")
	u := &undying{deaths: 0.02}
	u.install(w)

	r := newRNG(1, "loads", "")
	for range 12 {
		total := float64(r.intN(1100))
		if err := w.Load(scenario.Load{Of: "/front/gate", Name: "sessions", Value: total, Shared: "Web"}); err != nil {
			t.Fatal(err)
		}

		w.Run(w.Now() + 15*time.Minute)
		n := float64(w.countStarted("Web"))
		if n < 2 || n > 6 || (n < 6 && total/n > 165) ||
			(n > 2 && total/(n-1) <= 150) || len(w.Instances()) != int(n)+1 {
			t.Errorf("%v instances on %d machines for %v sessions", n, len(w.Instances())-1, total)
		}
	}

	if u.lives < 5 {
		t.Errorf("only %d managers", u.lives)
	}
}

// The workbench acts at any fraction of a millisecond. Time still passes the moment for which a timer is set then.
func TestTimerOffTheGrain(t *testing.T) {
	w := webFarm(t, "", scaleFile, scaleLine+"at least 3 from 00:11 to 02:00 in UTC\n")
	w.Run(w.Now() + 900*time.Microsecond)
	w.Do(manager.SetRule{Do: manager.Thaw})

	for steps := 0; w.Now() < 12*time.Minute; steps++ {
		w.Step()
		if steps > 10_000 {
			t.Fatalf("the time stays at %s", w.Now())
		}
	}

	play(t, w, "expect /w3/web started")
}

// A copy that crashes soon after each start is no success.
func TestScaleStopsForCrashingCopies(t *testing.T) {
	w := webFarm(t, "", "graph/Web/recipe.properties", "run = serve\n")
	play(t, w, "load /front/gate sessions 450 shared by Web")
	for range 300 {
		w.Run(w.Now() + 5*time.Second)
		if w.countStarted("Web") > 2 {
			w.Tell(story(t, "crash /"+w.Instances()[3].Name+"/web\nrun 10ms"))
		}
	}

	wantTold(t, w, "alarm: rule web adds no more: 3 additions in a row did not start; /w3/web: crashed", 1)
	play(t, w, "expect /w3 gone")
}
