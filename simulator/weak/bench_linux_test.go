package weak

import (
	"fmt"
	"syscall"
	"testing"
	"time"
)

// cpuTime returns the CPU time that the process has used, including that of the garbage collector.
func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}

	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func BenchmarkAnalyze(b *testing.B) {
	for _, variant := range []struct {
		name  string
		edits []edit
	}{{"plain", nil}, {"repair", []edit{repair}}} {
		for _, services := range []int{20, 200} {
			b.Run(fmt.Sprintf("%s/%d", variant.name, services), func(b *testing.B) {
				s := generated(b, services, variant.edits...)
				began := cpuTime(b)

				for b.Loop() {
					if r := analyze(b, s); len(r.Losses) != 2*services+1 {
						b.Fatal(len(r.Losses))
					}
				}

				b.ReportMetric((cpuTime(b)-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
			})
		}
	}
}
