package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// quantile returns the value at the quantile share (between 0 and 1) of values, or 0 if there are no values.
func quantile[T ~int64 | ~float64](values []T, share float64) T {
	if len(values) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(values))
	return sorted[min(int(share*float64(len(sorted))), len(sorted)-1)]
}

// formatTable returns the results as a Markdown table. The first program is the workbench, with which the others are
// compared.
func formatTable(list []contestant, samples []measurements) string {
	rows := []struct {
		title string
		of    func(measurements) float64
		show  string
	}{
		{
			"first screen, median",
			func(f measurements) float64 { return milliseconds(quantile(f.firstFrame, 0.5)) },
			"%.0f ms",
		},
		{"keystroke, median", func(f measurements) float64 { return milliseconds(quantile(f.keyLatency, 0.5)) }, "%.1f ms"},
		{
			"keystroke, 95th percentile",
			func(f measurements) float64 { return milliseconds(quantile(f.keyLatency, 0.95)) },
			"%.1f ms",
		},
		{"memory", func(f measurements) float64 { return quantile(f.memory, 0.5) }, "%.0f MiB"},
		{
			"anonymous memory",
			func(f measurements) float64 { return quantile(f.anonymousMemory, 0.5) },
			"%.0f MiB",
		},
		{"CPU when idle", func(f measurements) float64 { return 100 * quantile(f.idleCPU, 0.5) }, "%.1f %%"},
		{"bytes per second when idle", func(f measurements) float64 { return quantile(f.idleOutput, 0.5) }, "%.0f"},
	}

	var b strings.Builder
	b.WriteString("| |")
	for _, c := range list {
		b.WriteString(" " + c.name + " |")
	}

	for _, c := range list[1:] {
		fmt.Fprintf(&b, " %s/%s |", list[0].name, c.name)
	}

	b.WriteString("\n|" + strings.Repeat(" --- |", 2*len(list)) + "\n")

	for _, row := range rows {
		b.WriteString("| " + row.title + " |")

		for _, f := range samples {
			fmt.Fprintf(&b, " "+row.show+" |", row.of(f))
		}

		for _, f := range samples[1:] {
			b.WriteString(" " + formatRatio(row.of(samples[0]), row.of(f)) + " |")
		}

		b.WriteString("\n")
	}

	return b.String()
}

// formatRatio returns ours/theirs with two decimals, or "" if theirs is 0.
func formatRatio(ours, theirs float64) string {
	if theirs == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f", ours/theirs)
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
