package main

import (
	"testing"
	"time"
)

func TestTable(t *testing.T) {
	ms := func(n int) []time.Duration { return []time.Duration{time.Duration(n) * time.Millisecond} }
	got := formatTable([]contestant{{name: "a"}, {name: "b"}}, []measurements{
		{
			firstFrame:      ms(30),
			keyLatency:      ms(3),
			memory:          []float64{30},
			anonymousMemory: []float64{6},
			idleCPU:         []float64{0.01},
		},
		{firstFrame: ms(60), keyLatency: ms(2), memory: []float64{20}, anonymousMemory: []float64{12}},
	})

	want := `| | a | b | a/b |
| --- | --- | --- | --- |
| first screen, median | 30 ms | 60 ms | 0.50 |
| keystroke, median | 3.0 ms | 2.0 ms | 1.50 |
| keystroke, 95th percentile | 3.0 ms | 2.0 ms | 1.50 |
| memory | 30 MiB | 20 MiB | 1.50 |
| anonymous memory | 6 MiB | 12 MiB | 0.50 |
| CPU when idle | 1.0 % | 0.0 % |  |
| bytes per second when idle | 0 | 0 |  |
`

	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestQuantile(t *testing.T) {
	all := []float64{5, 1, 4, 2, 3}
	for share, want := range map[float64]float64{0: 1, 0.5: 3, 0.95: 5, 1: 5} {
		if got := quantile(all, share); got != want {
			t.Errorf("%g: %g, want %g", share, got, want)
		}
	}
}
