//go:build e2e

package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/calibrate"
	"github.com/roboconf/workbench/simulator/calibrate/history"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/trace"
)

// trial is a copy of a sample that runs in containers.
type trial struct {
	*user
	dir string
}

func newTrial(t testing.TB, name string) trial {
	t.Helper()
	e2e.Docker.Require(t)
	dir := deploymenttest.Sample(t, name)
	return trial{newUser(t), dir}
}

func (at trial) run(t testing.TB, args ...string) string {
	t.Helper()
	return at.roboconf(t, "", append(args, at.dir)...)
}

// events returns what happened since the last up.
func (at trial) events(t testing.TB) []calibrate.Event {
	t.Helper()

	f, _ := at.managed(t, at.dir)
	events, err := history.Events(t.Context(), clitest.Client(t, f))
	if err != nil {
		t.Fatal(err)
	}

	return events
}

// calibrated returns the application and the profile that calibrate has written.
func (at trial) calibrated(t testing.TB) (*model.Application, *profile.Profile) {
	t.Helper()

	text, err := os.ReadFile(filepath.Join(at.dir, ".roboconf", "profile"))
	if err != nil {
		t.Fatal(err)
	}

	p, err := profile.Parse("profile", string(text))
	if err != nil {
		t.Fatal(err)
	}

	return load.Dir(os.DirFS(at.dir), load.Options{}, nil).App, p
}

// simulated returns what happens in roboconf sim.
func (at trial) simulated(t testing.TB) []calibrate.Event {
	t.Helper()

	file := filepath.Join(t.TempDir(), "sim.trace")
	at.run(t, "sim", "--seed", "1", "--trace", file)

	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	read, err := trace.Read(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}

	return calibrate.Simulated(read)
}

// moves returns the states that instances go through, in order.
func moves(events []calibrate.Event) (list []string) {
	for _, e := range events {
		if e.What == calibrate.Moved && e.From != e.To {
			list = append(list, e.Path+" "+e.To.String())
		}
	}
	return list
}

// What ran in containers makes a profile; the simulation that uses it goes through the same states in the same order.
func TestCalibrateWithContainers(t *testing.T) {
	parallel(t, busy)

	at := newTrial(t, "hello")
	at.run(t, "up", "--until", "started")
	t.Log(at.run(t, "calibrate"))

	app, measured := at.calibrated(t)
	events := at.events(t)
	for _, l := range calibrate.Learn(events) {
		if r, ok := measured.Line(l.Subject, l.What); !ok || r.Min != l.Min || r.Max != l.Max {
			t.Errorf("%s %s: measured %s..%s, the simulation uses %s", l.Subject, l.What, l.Min, l.Max, r.Span())
		}
	}

	simulated := at.simulated(t)
	got, _ := calibrate.Started(simulated)

	want, _ := calibrate.Started(calibrate.Simulated(simulator.Run(app, simulator.Options{
		Profile: measured,
		Seed:    1,
	}).Trace))

	if (got - want).Abs() > time.Millisecond { // a trace has milliseconds
		t.Errorf("the simulation takes %s, but %s with the profile", got, want)
	}

	real := moves(events)
	pretended := moves(simulated)
	if len(real) == 0 || !slices.Equal(real, pretended) {
		t.Errorf("really\n%q\nsimulated\n%q", real, pretended)
	}
}

// The simulation learns from one run how long the next one takes, until everything is started: simulated/real is best
// at 1.
func BenchmarkPrediction(b *testing.B) {
	for _, name := range []string{"hello", "iot", "lamp"} {
		b.Run(name, func(b *testing.B) {
			at := newTrial(b, name)
			at.run(b, "up", "--until", "started") // the first run fills caches
			at.run(b, "down")

			var ratios []float64
			var last time.Duration
			for b.Loop() {
				at.run(b, "up", "--until", "started")
				at.run(b, "calibrate")
				at.run(b, "down")
				said, starts := calibrate.Predict(at.calibrated(b))
				at.run(b, "up", "--until", "started")

				took, started := calibrate.Started(at.events(b))
				at.run(b, "down")
				if !starts || !started {
					b.Fatal("not everything was started")
				}

				ratios = append(ratios, said.Seconds()/took.Seconds())
				last = took
			}

			slices.Sort(ratios)
			b.ReportMetric(ratios[len(ratios)/2], "simulated/real")
			b.ReportMetric(ratios[0], "least")
			b.ReportMetric(ratios[len(ratios)-1], "most")
			b.ReportMetric(last.Seconds(), "s-real")
		})
	}
}
