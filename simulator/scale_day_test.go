package simulator

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/measure"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

const (
	dayTarget   = 150
	dayOverload = 200 // sessions for each instance
	dayMin      = 2
	dayMax      = 12
)

// dayLoad returns the sessions of each second of a day: a drift from 150 at night to 900 at noon, a spike of 700 more
// that rises in a minute and lasts 20, and noise of up to 10 % that changes every 10 s.
func dayLoad(seed uint64) []float64 {
	r := newRNG(seed, "day", "")
	loads := make([]float64, 24*3600)
	spike := 3600 + r.intN(22*3600)
	noise := 0.0
	for s := range loads {
		if s%10 == 0 {
			noise = 0.9 + float64(r.intN(2001))/10000
		}
		drift := 525 - 375*math.Cos(2*math.Pi*float64(s)/float64(len(loads)))
		loads[s] = noise * (drift + 700*max(0, min(1, float64(s-spike)/60, float64(spike+1320-s)/60)))
	}

	return loads
}

// autoscaler follows "Horizontal Pod Autoscaling" in the manual of Kubernetes, "Algorithm details" and "Default
// behavior": every 15 s, a tolerance of 0.1, instances that are not ready count as idle, up by 4 or 100 %, and down
// to the highest recommendation of 5 minutes.
type autoscaler struct {
	replicas    int
	recommended []int
}

// step takes the sum of the last values, and the number of instances that had one.
func (k *autoscaler) step(w *World, sum float64, ready int) {
	replicas := float64(k.replicas)
	want := k.replicas

	up := sum/float64(ready) > dayTarget
	if !up {
		sum += dayTarget * float64(max(k.replicas-ready, 0))
	}

	if ratio := sum / replicas / dayTarget; math.Abs(ratio-1) > 0.1 && up == (ratio > 1) {
		want = int(math.Ceil(replicas * ratio))
	}

	k.recommended = append(k.recommended[max(0, len(k.recommended)-19):], want)
	want = max(want, min(k.replicas, slices.Max(k.recommended)))
	want = max(dayMin, min(want, dayMax, k.replicas+max(4, k.replicas)))
	for ; k.replicas < want; k.replicas++ {
		w.Do(manager.RunCommand{Command: "grow"})
	}

	for all := w.Instances(); k.replicas > want; k.replicas, all = k.replicas-1, all[:len(all)-1] {
		path := "/" + all[len(all)-1].Name
		w.Do(manager.UndeployAll{Path: path})
		w.Do(manager.Remove{Path: path, Deferred: true})
	}
}

// dayFiles are the ways to scale. The two rules are those of the lamp in commit 7c6d33f.
var dayFiles = map[string][]string{
	"scale": {
		scaleFile, fmt.Sprintf("scale Web between %d and %d to keep sessions at %d", dayMin, dayMax, dayTarget),
	},
	"kubernetes": {scaleFile, ""},
	"two-rules": {
		gateFile, busyProbe + "[EVENT rest idle]\nCheck http://localhost/load THAT sessions < 20\n",
		scaleFile, "rule \"web\"\nsleep period is 120s\nwhen\nbusy\nthen\ngrow\nend\n",
		"rules.autonomic/shrink.drl", "rule \"shrink\"\nsleep period is 180s\nwhen\nidle\nthen\nshrink\nend\n",
		"commands/shrink.commands", "define m = w$(EXISTING_INDEX MAX > 2)\nundeploy all /$(m)\ndelete /$(m)\n",
	},
}

type dayResult struct {
	overload, machines time.Duration
	changes            int // machines added and removed
}

// play adds a day. All ways get the same values, those of a probe with the default period.
func (r *dayResult) play(t testing.TB, way string, seed uint64) {
	w := webFarm(t, "VM create 3s\nVM boot 40s\nWeb deploy 10s\nWeb start 7s", dayFiles[way]...)

	begin := w.Now()
	k := autoscaler{replicas: dayMin}
	sum := 0.0
	ready := dayMin
	for s, total := range dayLoad(seed) {
		second := time.Duration(s) * time.Second
		if second%measure.DefaultEvery == 0 {
			if err := w.Load(scenario.Load{
				Of:     "/front/gate",
				Name:   "sessions",
				Value:  total,
				Shared: "Web",
			}); err != nil {
				t.Fatal(err)
			}

			sum = total
			ready = w.countStarted("Web")
		}

		w.Run(begin + second)

		if way == "kubernetes" && s%15 == 0 {
			k.step(w, sum, ready)
		}
		if total > dayOverload*float64(w.countStarted("Web")) {
			r.overload += time.Second
		}
	}

	for _, u := range w.Usages() {
		if u.Path != "/front" {
			r.machines += u.For
			r.changes += 2
		}
	}

	r.machines -= dayMin * begin
	r.changes = r.changes - dayMin - w.countStarted("Web")
}

func TestScaleIsNoWorseThanKubernetes(t *testing.T) {
	var ours, theirs dayResult
	ours.play(t, "scale", 1)
	theirs.play(t, "kubernetes", 1)
	if ours.overload > theirs.overload || ours.machines > theirs.machines || ours.changes == 0 {
		t.Errorf("scale: %+v, Kubernetes: %+v", ours, theirs)
	}
}

// Each iteration is another day; the results are their means.
func BenchmarkScalingDay(b *testing.B) {
	for _, way := range []string{"scale", "kubernetes", "two-rules"} {
		b.Run(way, func(b *testing.B) {
			var sum dayResult
			days := 0.0
			for b.Loop() {
				days++
				sum.play(b, way, uint64(days))
			}

			b.ReportMetric(sum.overload.Minutes()/days, "overload-min")
			b.ReportMetric(sum.machines.Hours()/days, "machine-h")
			b.ReportMetric(float64(sum.changes)/days, "changes")
		})
	}
}

// Ten minutes of a fleet in which each instance reports a value, for each kind of rule that looks at all of them.
func BenchmarkManyValues(b *testing.B) {
	for _, machines := range []int{100, 1000} {
		for _, c := range []struct{ name, rule string }{
			{"none", ""},
			{"scale", fmt.Sprintf("scale Web between %d and 9999 to keep sessions at 250", machines)},
			{"mean", drl("web", "mean sessions of Web > 300", "note")},
			{"all", drl("web", "all busy", "note")},
		} {
			b.Run(fmt.Sprint(c.name, "/", machines), func(b *testing.B) {
				w := webFarm(b, "", gateFile, "", "probes/Web.measures", busyProbe, scaleFile, c.rule,
					"commands/note.commands", "append busy into notes.txt\n", "instances/main.instances",
					fmt.Sprintf("instance of VM {\nname: w;\ncount: %d;\ninstance of Web {\nname: web;\n}\n}\n",
						machines))

				if err := w.Load(scenario.Load{Of: "@Web", Name: "sessions", Value: 250}); err != nil {
					b.Fatal(err)
				}

				for b.Loop() {
					w.Run(w.Now() + 10*time.Minute)
				}
			})
		}
	}
}
