package course

import (
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/samples/samplestest"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

func lamp(t *testing.T, story string) Now {
	t.Helper()
	return played(t, samplestest.TwoRuleLamp(t), story)
}

// after returns the state of a sample after a scenario; "" for no run.
func after(t *testing.T, sample, story string) Now {
	t.Helper()
	s, err := samples.Find(sample)
	if err != nil {
		t.Fatal(err)
	}
	return played(t, s.FS, story)
}

// played is after for any files.
func played(t *testing.T, files fs.FS, story string) Now {
	t.Helper()

	result, problems := check.Dir(files, load.Options{})
	n := Now{Model: result, Problems: problems}

	if story == "" {
		return n
	}

	told, err := scenario.Parse("story", story)
	if err != nil {
		t.Fatal(err)
	}

	w := simulator.New(result.App, simulator.Options{Seed: 1})
	if r := w.Tell(told); len(r.Failed) > 0 {
		t.Fatal(r.Failed)
	}

	n.Run = &Run{Statuses: w.Statuses(), Trace: w.Trace(), Len: w.Trace().Len()}
	return n
}

// Each check holds for a matching application, and not for a similar one.
func TestChecks(t *testing.T) {
	still := lamp(t, "")
	started := lamp(t, "deploy all\nsettle\n")
	broken := lamp(t, "deploy all\nsettle\ncrash /back\nrun 40s\n")

	healed := lamp(t, "deploy all\nsettle\ncrash /back\nrun 40s\nheal /back\nsettle\n")
	busy := "deploy all\nsettle\nload /front/haproxy sessions 300\nrun 1m\n"
	observed := lamp(t, busy)
	grown := lamp(t, "accept rules\n"+busy)
	for _, tt := range []struct {
		now  Now
		line string
		want bool
	}{
		{still, "component Tomcat", true},
		{still, "component server", false}, // a facet
		{still, "facet server", true},
		{still, "facet Tomcat", false},
		{still, "Tomcat is server", true},
		{still, "Tomcat is Tomcat", false},
		{still, "Tomcat is nobody", false},
		{still, "Tomcat holds GuestBook", true},
		{still, "GuestBook holds Tomcat", false},
		{still, "HAProxy exports port", true},
		{still, "HAProxy exports HAProxy.port", true},
		{still, "HAProxy exports prot", false},
		{still, "HAProxy imports GuestBook.port", true},
		{still, "HAProxy imports Tomcat.base", false},
		{still, "HAProxy needs GuestBook.port", true},
		{still, "nobody needs Tomcat.port", false},
		{still, "instance /app2/tomcat", true}, // by count
		{still, "instance /app3/tomcat", false},
		{still, "/app2/tomcat is server", true},
		{still, "/app2/tomcat is MySQL", false},
		{still, "GuestBook below VM", true},
		{still, "VM below GuestBook", false},
		{still, "at least 2 Tomcat", true},
		{still, "at least 3 Tomcat", false},
		{still, "Tomcat on 2 machines", true},
		{still, "GuestBook on 3 machines", false},
		{still, "command add-app adds GuestBook", true},
		{still, "command add-app adds MySQL", false},
		{still, "command remove-app removes Tomcat", false}, // two of them always stay
		{after(t, "stream", ""), "command remove-worker removes Worker", true},
		{still, "command remove-app adds Tomcat", false},
		{still, "command nothing adds Tomcat", false},
		{still, "no errors", true},
		{still, "no findings", true},
		{still, "all started", false}, // there is no run
		{started, "all started", true},
		{broken, "all started", false},
		{started, "2 Tomcat started", true},
		{started, "3 Tomcat started", false},
		{broken, "1 MySQL started", false},
		{started, "machine replaced", false},
		{broken, "machine replaced", false},
		{healed, "machine replaced", false}, // it came back
		{started, "runs in a lab", false},
		{started, "/back started", true},
		{broken, "/back problem", true},
		{broken, "/back started", false},
		{healed, "/back was problem", true},
		{started, "/back was problem", false},
		{broken, "fault crash /back", true},
		{broken, "fault heal /back", false},
		{healed, "/app1/tomcat survived", true},
		{started, "/front/haproxy survived", false}, // there was no fault
		{healed, "/back/mysql survived", false},
		{healed, "/back recovered", true},
		{broken, "/back recovered", false},
		{started, "/back recovered", false},
		{grown, "rule ran add-app", true},
		{grown, "rule ran remove-app", false},
		{observed, "rule ran add-app", false},
		{lamp(t, "deploy all\nsettle\nexecute add-app\nsettle\n"), "rule ran add-app", false}, // a user ran it
		{broken, "1 machines lost", true},
		{broken, "2 machines lost", false},
		// one after the other
		{
			lamp(t, "deploy all\nsettle\ncrash /back\nrun 40s\nheal /back\nsettle\ncrash /app1\nrun 40s\n"),
			"2 machines lost",
			false,
		},
		{lamp(t, "deploy all\nsettle\ncrash /back\ncrash /app1\nrun 40s\n"), "2 machines lost", true},
	} {
		c, err := ParseCheck(tt.line)
		if err != nil {
			t.Error(err)
			continue
		}

		if got := c.Holds(tt.now); got != tt.want {
			t.Errorf("%s: %v", tt.line, got)
		}

		if tt.now.Run != nil && c.Running() {
			behind := *tt.now.Run
			behind.Behind = true
			if c.Holds(Now{Model: tt.now.Model, Run: &behind}) {
				t.Errorf("%s holds of a run that has another text", tt.line)
			}
		}

		if c.Holds(Now{}) {
			t.Errorf("%s holds of nothing", tt.line)
		}
	}
}

// The error for a wrong check suggests similar forms or names.
func TestChecksThatAreNone(t *testing.T) {
	for line, want := range map[string]string{
		"componant Web":        `did you mean component?`,
		"Web":                  "use one of component NAME; ",
		"at least many Web":    `"many" is not a positive number`,
		"at least 0 Web":       `"0" is not a positive number`,
		"/vm flying":           `"flying" is not a state: use one of not-deployed`,
		"fault crush /vm":      `"crush /vm" is not a fault: write it as in a scenario, such as "crash /vm"`,
		"fault deploy all":     `"deploy all" is not a fault: write one`,
		`instance "/vm one`:    "missing closing quote",
		"command add adds /vm": "is not a check",
	} {
		if _, err := ParseCheck(line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", line, err, want)
		}
	}
}

func TestNamesWithBlanks(t *testing.T) {
	c, err := ParseCheck(`"/my vm/web server" was waiting`)
	if err != nil || c.In(diag.English) != "/my vm/web server was waiting at some time" {
		t.Errorf("got %q, %v", c.In(diag.English), err)
	}
}

// Faults in a trace have the same text as in a scenario, so that checks can find them.
func TestFaultsAreWrittenAlike(t *testing.T) {
	w := simulator.New(lamp(t, "").Model.App, simulator.Options{})
	if err := w.Break(fault.Partition{}); err != nil {
		t.Fatal(err)
	}

	w.Run(time.Second)
	c, _ := ParseCheck("fault partition")
	if n := (Now{Model: lamp(t, "").Model, Run: &Run{Trace: w.Trace(), Len: w.Trace().Len()}}); !c.Holds(n) {
		t.Error("it is not found")
	}
}

// Parsing any line does not panic. Each valid check has a description in both languages.
func FuzzParseCheck(f *testing.F) {
	for _, form := range Forms() {
		f.Add(form.Pattern)
	}

	f.Add(`/back was "not-deployed"`)

	f.Fuzz(func(t *testing.T, line string) {
		c, err := ParseCheck(line)
		if err == nil && (c.In(diag.English) == "" || c.In(diag.French) == "") {
			t.Errorf("%q is not said", line)
		}
		if err == nil {
			c.Holds(Now{Model: load.Dir(Project{}, load.Options{}, nil), Run: &Run{Real: &Real{}}})
		}
	})
}
