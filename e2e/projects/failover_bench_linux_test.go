//go:build e2e

package projects

import (
	"flag"
	"fmt"
	"os"
	"testing"
	"time"
)

var (
	failoverProject = flag.String("failover.project", "", "a `folder` with another application than the ledger")
	failoverEntry   = flag.String("failover.entry", "/entries/%s", "the `path` at which PUT stores an entry, with %s for its name")
	failoverSeed    = flag.Uint64("failover.seed", 1, "the seed of the faults")
	failoverFaults  = flag.Int("failover.faults", 30, "the number of faults")
)

// BenchmarkFailover compares the predictions for faults of a cluster with real ones. It reports how many were wrong.
func BenchmarkFailover(b *testing.B) {
	l := ledgerOfBenchmark(b)
	l.run("roboconf", "add", "postgresql-ha", "--yes")
	l.up()
	l.startWriting()

	var wrongOutcomes, wrongOutages, failovers int
	var failoverTime time.Duration
	for b.Loop() {
		for n, f := range seededFaults(*failoverSeed, *failoverFaults) {
			result := l.play(f)
			fmt.Println(n+1, result) // the log of a benchmark is cut after ten lines
			l.expectNoLostWrite(f.String())

			if result.predicted.FailsOver {
				failovers++
				failoverTime += result.gap
			}

			predicted := time.Duration(result.predicted.Seconds * float64(time.Second))
			if !result.isOutcomeRight() {
				wrongOutcomes++
			}
			if (predicted - result.gap).Abs() > result.tolerance() {
				wrongOutages++
			}
		}
	}

	acknowledged, _ := l.counts()
	b.ReportMetric(float64(acknowledged), "writes")
	b.ReportMetric(failoverTime.Seconds()/float64(failovers), "s/failover")
	b.ReportMetric(float64(wrongOutcomes), "wrong-outcomes")
	b.ReportMetric(float64(wrongOutages), "wrong-outages")
}

func ledgerOfBenchmark(b *testing.B) *ledgerProject {
	if *failoverProject == "" {
		return newLedger(b)
	}

	p := newEmptyProject(b, "ledger")
	p.must(os.CopyFS(p.dir, os.DirFS(*failoverProject)))
	p.generate("--needs", "postgresql")

	return &ledgerProject{project: p, entryPath: *failoverEntry}
}
