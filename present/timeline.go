package present

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api"
)

// Timeline returns a table of the phases and of the serving instances over time, or nil if either is missing. Each
// change has a column, so a long phase without changes takes no room. If the columns exceed the width, one column shows
// the worst of several changes. All languages have the same columns, so longer labels add to the width.
func Timeline(r api.Rehearsal, width int, translate func(i18n.Text) string) []string {
	if len(r.Phases) == 0 || len(r.Serving) == 0 {
		return nil
	}

	const widestCell = 7

	margin := len("step") + 2
	cell := len(strconv.Itoa(len(r.Phases))) + 1
	for _, s := range r.Serving {
		margin = max(margin, len([]rune(s.Type))+2, len("  old")+2)
		for _, sample := range s.Samples {
			cell = max(cell, len(strconv.Itoa(sample.Serving))+1)
		}
	}

	columns := columnTimes(r, max(2, (width-margin)/cell))
	cell = max(cell, min(widestCell, (width-margin)/len(columns)))

	var labels, lines []string
	row := func(label i18n.Text, text func(column int) string) {
		line := ""
		for c := range columns {
			if t := text(c); t != "" && (c == 0 || (len(line) < c*cell && margin+c*cell+len(t) <= width)) {
				line = fmt.Sprintf("%-*s%s", c*cell, line, t)
			}
		}

		labels = append(labels, translate(label))
		lines = append(lines, line)
	}

	row("time", func(c int) string { return rollout.Duration(time.Duration(columns[c]).Round(time.Second)) })

	row("step", func(c int) string {
		if n := phaseAt(r, columns[c]); c == 0 || n != phaseAt(r, columns[c-1]) {
			return strconv.Itoa(n)
		}
		return ""
	})

	for _, s := range r.Serving {
		worst := worstSamples(s, columns)
		row(i18n.Raw(s.Type), func(c int) string { return strconv.Itoa(worst[c].Serving) })
		if slices.ContainsFunc(s.Samples, func(sample api.Sample) bool { return sample.Old+sample.New > 0 }) {
			row("  old", func(c int) string { return strconv.Itoa(worst[c].Old) })
			row("  new", func(c int) string { return strconv.Itoa(worst[c].New) })
		}
	}

	for _, label := range labels {
		margin = max(margin, len([]rune(label))+2)
	}

	for k, label := range labels {
		lines[k] = fmt.Sprintf("%-*s%s", margin, label, lines[k])
	}

	return lines
}

// columnTimes returns at most limit of the times at which something changes. They are evenly chosen, and include the
// first and the last time.
func columnTimes(r api.Rehearsal, limit int) []api.Span {
	all := []api.Span{0}
	for _, s := range r.Serving {
		for _, sample := range s.Samples {
			all = append(all, sample.At)
		}
	}

	slices.Sort(all)
	changes := slices.Clone(all)
	for _, p := range r.Phases { // include phases in which nothing changes, such as a watch
		k, _ := slices.BinarySearch(changes, p.Begins)
		if p.Lasts > 0 && (k == len(changes) || changes[k] >= p.Begins+p.Lasts) {
			all = append(all, p.Begins)
		}
	}

	slices.Sort(all)
	all = slices.Compact(all)
	if len(all) <= limit {
		return all
	}

	chosen := make([]api.Span, limit)
	for k := range chosen {
		chosen[k] = all[k*(len(all)-1)/(limit-1)]
	}

	return chosen
}

// phaseAt returns the number of the last phase that has begun at a time.
func phaseAt(r api.Rehearsal, at api.Span) (number int) {
	for _, p := range r.Phases {
		if p.Begins <= at {
			number = p.Number
		}
	}
	return number
}

// worstSamples returns, for each interval between two times, the sample with the fewest serving instances.
func worstSamples(s api.Series, times []api.Span) []api.Sample {
	worst := make([]api.Sample, len(times))
	rest := s.Samples
	var sample api.Sample
	for c, from := range times {
		for worst[c] = sample; len(rest) > 0 && (c == len(times)-1 || rest[0].At < times[c+1]); rest = rest[1:] {
			sample = rest[0]
			if sample.At <= from || sample.Serving < worst[c].Serving {
				worst[c] = sample
			}
		}
	}

	return worst
}
