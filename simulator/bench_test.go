package simulator

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
)

// fleet returns an application with many machines and nine instances on each. The first hundred machines have a
// database; the servers on the others import from the database of their group.
func fleet(t testing.TB, machines int) *model.Application {
	t.Helper()

	const groups = 100 // one component for each group of machines keeps the number of importers realistic
	var graph, instances strings.Builder
	fmt.Fprintf(&graph, "facet base {\n}\nVM {\n\tinstaller: target;\n\tchildren: base;\n}\n")
	for g := range groups {
		fmt.Fprintf(&graph, "Db%d {\n\tinstaller: script;\n\tfacets: base;\n\texports: ip, port = 3306;\n}\n", g)
		fmt.Fprintf(&graph, "App%d {\n\tinstaller: script;\n\tfacets: base;\n\tchildren: Mod%d;\n"+
			"\texports: ip, port = 8080;\n\timports: Db%d.ip, Db%d.port;\n}\n", g, g, g, g)
		fmt.Fprintf(&graph, "Mod%d {\n\tinstaller: script;\n}\nLog%d {\n\tinstaller: script;\n\tfacets: base;\n}\n",
			g, g)
	}

	for m := range machines {
		g := m % groups
		fmt.Fprintf(&instances, "instance of VM {\n\tname: m%d;\n", m)
		if m < groups {
			fmt.Fprintf(&instances, "\tinstance of Db%d {\n\t\tname: db;\n\t}\n", g)
		} else {
			fmt.Fprintf(&instances, "\tinstance of Log%d {\n\t\tname: log;\n\t}\n", g)
		}

		for a := range 4 {
			fmt.Fprintf(&instances, "\tinstance of App%d {\n\t\tname: app%d;\n\t\tinstance of Mod%d {\n"+
				"\t\t\tname: mod;\n\t\t}\n\t}\n", g, a, g)
		}

		instances.WriteString("}\n")
	}

	return loadFS(t, fstest.MapFS{
		"descriptor/application.properties": {Data: []byte(
			"application-name = fleet\ngraph-entry-point = main.graph\ninstance-entry-point = main.instances\n")},
		"graph/main.graph":         {Data: []byte(graph.String())},
		"instances/main.instances": {Data: []byte(instances.String())},
	})
}

// BenchmarkFleet measures machines with nine instances each, from nothing to everything started.
// The largest fleet needs 8 GiB.
func BenchmarkFleet(b *testing.B) {
	for _, machines := range []int{100, 1_000, 10_000, 100_000} {
		if machines > 10_000 && testing.Short() {
			break // it takes a minute
		}

		b.Run(fmt.Sprintf("%dx10", machines), func(b *testing.B) {
			app := fleet(b, machines)
			b.ReportAllocs()

			events := 0
			seconds := 0.0
			used := uint64(0)
			for b.Loop() {
				w := New(app, Options{Seed: 1})
				w.Do(manager.DeployAndStart{})
				if !w.Settle(settleTimeout) {
					b.Fatal("it does not settle")
				}

				if bad := w.unmetInstances(); len(bad) > 0 {
					b.Fatalf("%d are not started, such as %s", len(bad), bad[0].Path)
				}

				events += w.Events()
				seconds = w.Now().Seconds()
				var m runtime.MemStats
				runtime.ReadMemStats(&m)
				used = m.Sys - m.HeapReleased
			}

			b.ReportMetric(float64(events)/b.Elapsed().Seconds(), "events/s")
			b.ReportMetric(float64(events)/float64(b.N), "events")
			b.ReportMetric(seconds, "virtual-s")
			b.ReportMetric(float64(used)/(1<<20), "MiB")
		})
	}
}

// BenchmarkLampStory measures complete scenarios with faults.
func BenchmarkLampStory(b *testing.B) {
	app := sampleApp(b, "lamp")
	story := rough(b)
	seed := uint64(0)
	for b.Loop() {
		seed = seed%100 + 1 // with a few others, the crash interrupts a recipe, which is not repeated (LC-104)
		if r := Run(app, Options{Seed: seed, Scenario: story}); !r.OK() {
			b.Fatal(seed, r.Unmet, r.Broken, r.Failed)
		}
	}

	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "stories/s")
}

// BenchmarkIdleDay measures a virtual day in which 1,000 agents only send a heartbeat per minute.
func BenchmarkIdleDay(b *testing.B) {
	app := fleet(b, 1_000)
	w := New(app, Options{Seed: 1, Heartbeat: time.Minute})
	w.Do(manager.DeployAndStart{})
	if !w.Settle(settleTimeout) {
		b.Fatal("it does not settle")
	}

	for b.Loop() {
		w.Run(w.Now() + settleTimeout)
	}
}
