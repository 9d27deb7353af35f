package calibrate

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/trace"
)

// story parses events. A line contains milliseconds, a path, and "created", "configured" or two states. Paths that
// start with /vm are machines; the component of an instance consists of the letters of its name.
func story(t *testing.T, text string) (list []Event) {
	t.Helper()

	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) == 0 {
			continue
		}

		ms, err := time.ParseDuration(f[0] + "ms")
		if err != nil {
			t.Fatal(err)
		}

		name := f[1][strings.LastIndexByte(f[1], '/')+1:]
		e := Event{
			At:        time.Time{}.Add(ms),
			Path:      f[1],
			Component: strings.TrimRight(name, "0123456789"),
			Machine:   strings.HasPrefix(name, "vm"),
		}

		switch f[2] {
		case "created":
			e.What = Created
		case "configured":
			e.What = Configured
		default:
			e.From = state(t, f[2])
			e.To = state(t, f[3])
			e.Operation = strings.Join(f[4:], " ")
		}

		list = append(list, e)
	}

	return list
}

func state(t *testing.T, name string) lifecycle.State {
	t.Helper()
	s, err := lifecycle.ParseState(name)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func text(lines []Line) string {
	all := make([]string, len(lines))
	for i, l := range lines {
		all[i] = fmt.Sprintf("%s %s %s %d", l.Subject, l.What, profile.Rule{Min: l.Min, Max: l.Max}.Span(), l.Runs)
	}
	return strings.Join(all, "\n")
}

func TestLearn(t *testing.T) {
	const machine = `
		0    /vm NOT_DEPLOYED DEPLOYING one
		2000 /vm created
		2100 /vm configured
		3175 /vm DEPLOYING DEPLOYED_STARTED one`

	const learned = "vm create 2s 1\nvm configure 100ms 1\nvm boot 1s 1"
	for _, tt := range []struct{ name, events, want string }{
		{"nothing", "", ""},
		{"machine", machine, learned},
		{"what was asked before it spoke", machine + `
			3215 /vm/a NOT_DEPLOYED DEPLOYING one
			4215 /vm/a DEPLOYING DEPLOYED_STOPPED one
			4300 /vm/b NOT_DEPLOYED DEPLOYING one`, "a deploy 1s 1\n" + learned + "\nnetwork latency 10ms 1"},
		{"what was asked much later", machine + "\n9000 /vm/a NOT_DEPLOYED DEPLOYING two", learned},
		{"a machine that was not created", `
			0    /vm NOT_DEPLOYED DEPLOYING
			2000 /vm DEPLOYING NOT_DEPLOYED`, ""},
		{"a machine that ends", `
			0    /vm DEPLOYED_STARTED UNDEPLOYING
			1234 /vm UNDEPLOYING NOT_DEPLOYED`, "vm terminate 1.23s 1"},
		{"a life", `
			0    /a NOT_DEPLOYED DEPLOYING
			1000 /a DEPLOYING DEPLOYED_STOPPED
			1000 /a DEPLOYED_STOPPED UNRESOLVED
			5000 /a UNRESOLVED STARTING
			5500 /a STARTING STARTING
			7000 /a STARTING DEPLOYED_STARTED
			9000 /a DEPLOYED_STARTED STOPPING
			9300 /a STOPPING DEPLOYED_STOPPED
			9300 /a DEPLOYED_STOPPED UNDEPLOYING
			9304 /a UNDEPLOYING NOT_DEPLOYED`, "a deploy 1s 1\na start 2s 1\na stop 300ms 1\na undeploy 4ms 1"},
		{"failures", `
			0    /a NOT_DEPLOYED DEPLOYING
			1000 /a DEPLOYING NOT_DEPLOYED
			2000 /a DEPLOYED_STOPPED STARTING
			3000 /a STARTING DEPLOYED_STOPPED`, ""},
		{"the begin is not known", "10 /a STARTING DEPLOYED_STARTED", ""},
		{"a range is around the mean", `
			0 /a1 DEPLOYED_STOPPED STARTING
			0 /a2 DEPLOYED_STOPPED STARTING
			0 /a3 DEPLOYED_STOPPED STARTING
			100 /a1 STARTING DEPLOYED_STARTED
			100 /a2 STARTING DEPLOYED_STARTED
			400 /a3 STARTING DEPLOYED_STARTED`, "a start 100ms..300ms 3"},
		{"one differs from the others", `
			0 /a1 DEPLOYED_STOPPED STARTING
			0 /a2 DEPLOYED_STOPPED STARTING
			0 /a3 DEPLOYED_STOPPED STARTING
			1000 /a1 STARTING DEPLOYED_STARTED
			1200 /a2 STARTING DEPLOYED_STARTED
			9000 /a3 STARTING DEPLOYED_STARTED`, "a start 1s..1.2s 2\n/a3 start 9s 1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := text(Learn(story(t, tt.events))); got != tt.want {
				t.Errorf("got\n%s\nwant\n%s", got, tt.want)
			}
		})
	}
}

func TestRewrite(t *testing.T) {
	learned := []Line{
		{"Tomcat", "start", time.Second, 2 * time.Second, 4},
		{"/my vm", "create", time.Second, time.Second, 1},
		{"network", "latency", 9 * time.Millisecond, 9 * time.Millisecond, 1},
	}

	for _, tt := range []struct{ name, before, after, told string }{
		{"a new one", "", `
Tomcat    start    1s..2s  # measured, runs: 4
"/my vm"  create   1s      # measured, runs: 1
network   latency  9ms     # measured, runs: 1
`, `
+ Tomcat   start    1s..2s
+ /my vm   create   1s
+ network  latency  9ms`},
		{"with lines of a person", `
# measured by hand
Tomcat * 7s fails 5% # slow
network latency 1ms`, `
# measured by hand
Tomcat * 7s fails 5% # slow
network latency 1ms

"/my vm"  create  1s  # measured, runs: 1
`, `
= Tomcat   start    7s   yours, stays; measured: 1s..2s
+ /my vm   create   1s
= network  latency  1ms  yours, stays; measured: 9ms`},
		{"with older ones", `
# first
Tomcat start 3s # measured, runs: 1
Gone start 3s # measured, runs: 1
network latency 9ms # measured, runs: 1
* stop 1s
`, `
# first
Tomcat    start    1s..2s  # measured, runs: 4
"/my vm"  create   1s      # measured, runs: 1
network   latency  9ms     # measured, runs: 1
* stop 1s
`, `
~ Tomcat  start   1s..2s  was 3s
+ /my vm  create  1s`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			before := strings.TrimPrefix(tt.before, "\n")
			after := strings.TrimPrefix(tt.after, "\n")
			got, told, err := Rewrite("profile", before, learned)
			if err != nil || got != after {
				t.Errorf("%v, got\n%s\nwant\n%s", err, got, after)
			}

			if got := "\n" + strings.Join(told, "\n"); got != tt.told {
				t.Errorf("told%s\nwant%s", got, tt.told)
			}

			if again, _, err := Rewrite("profile", got, learned); err != nil || again != got {
				t.Errorf("a second time changes it: %v\n%s", err, again)
			}

			if _, err := profile.Parse("profile", got); err != nil {
				t.Error(err)
			}
		})
	}

	if got, _, err := Rewrite("p", "Tomcat start soon\n", learned); err == nil || got != "Tomcat start soon\n" {
		t.Errorf("a text with a mistake became %q, %v", got, err)
	}
}

func TestStarted(t *testing.T) {
	for _, tt := range []struct {
		name, events string
		want         time.Duration
		ok           bool
	}{
		{"nothing", "", 0, false},
		{
			"all",
			"5 /a NOT_DEPLOYED DEPLOYING one\n9 /b STARTING DEPLOYED_STARTED one\n15 /a STARTING DEPLOYED_STARTED one",
			10 * time.Millisecond,
			true,
		},
		{"not all", "5 /a NOT_DEPLOYED DEPLOYING one\n9 /b STARTING DEPLOYED_STARTED one", 0, false},
		{
			"started by something else",
			"5 /a NOT_DEPLOYED DEPLOYING one\n9 /a STARTING DEPLOYED_STARTED",
			4 * time.Millisecond,
			true,
		},
		{
			"what comes later is another story",
			"5 /a STARTING DEPLOYED_STARTED one\n9 /a DEPLOYED_STARTED STOPPING two",
			0,
			true,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got, ok := Started(story(t, tt.events)); got != tt.want || ok != tt.ok {
				t.Errorf("got %v, %v, want %v, %v", got, ok, tt.want, tt.ok)
			}
		})
	}
}

// The durations of a simulation can be measured from its events. A simulation with the measured durations takes as
// long.
func TestLearnFromASimulation(t *testing.T) {
	const truth = "VM create 8s\nVM boot 3s\n* deploy 2s\n* start 1s\nMySQL start 20s\n/app2/tomcat start 9s\nnetwork latency 1ms\n"
	told, err := profile.Parse("truth", truth)
	if err != nil {
		t.Fatal(err)
	}

	sample, err := samples.Find("lamp")
	if err != nil {
		t.Fatal(err)
	}

	app := load.Dir(sample.FS, load.Options{}, nil).App
	events := simulated(app, simulator.Run(app, simulator.Options{Seed: 1, Profile: told}).Trace)
	next, _, err := Rewrite("profile", "", Learn(events))
	if err != nil {
		t.Fatal(err)
	}

	found, err := profile.Parse("profile", next)
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		subject, what string
		want          time.Duration
	}{
		{"VM", "create", 8 * time.Second},
		{"VM", "boot", 3 * time.Second},
		{"Tomcat", "deploy", 2 * time.Second},
		{"Tomcat", "start", time.Second},
		{"MySQL", "start", 20 * time.Second},
		{"/app2/tomcat", "start", 9 * time.Second},
	} {
		r, ok := found.Line(tt.subject, tt.what)
		if got := (r.Min + r.Max) / 2; !ok || (got-tt.want).Abs() > 200*time.Millisecond {
			t.Errorf("%s %s: learned %s, was %s\n%s", tt.subject, tt.what, r.Span(), tt.want, next)
		}
	}

	was, one := Predict(app, told)
	is, two := Predict(app, found)
	if !one || !two || (was-is).Abs() > was/20 {
		t.Errorf("it lasted %s, with what was learned %s", was, is)
	}
}

// simulated returns the result of Simulated together with the events of machines in the trace.
func simulated(app *model.Application, tr *trace.Trace) (list []Event) {
	of := map[string]*model.Component{}
	for path, i := range model.Walk(app.Instances) {
		of[path] = app.Graph.Component(i.Component)
	}

	moves := Simulated(tr)
	for e := range tr.Since(0) {
		if e.Kind == trace.Machine && strings.HasPrefix(e.Text, "created") {
			list = append(list, Event{At: time.Time{}.Add(e.At), What: Created, Path: e.Path})
		}

		if e.Kind == trace.State {
			list = append(list, moves[0])
			moves = moves[1:]
		}
	}

	for i, e := range list {
		list[i].Component = of[e.Path].Name
		list[i].Machine = app.Graph.IsMachine(of[e.Path])
	}

	return list
}
