package api

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/model/rollout"
)

// RehearsedPhase is a run of steps that has one line in its plan.
type RehearsedPhase struct {
	Number   int    `json:"number"`
	Text     string `json:"text"` // its line in the plan
	Begins   Span   `json:"begins"`
	Lasts    Span   `json:"lasts"`
	NoReturn string `json:"noReturn,omitempty"` // why the rollout cannot be aborted once it has begun
}

// Series is the number of the serving instances of a type over time.
type Series struct {
	Type    string   `json:"type"`    // a component or a facet
	Samples []Sample `json:"samples"` // one for the start, then one for each change
}

// Sample counts the serving instances from a time on. Those of an unchanged component are neither old nor new.
type Sample struct {
	At      Span `json:"at"`      // the time since the rollout began
	Serving int  `json:"serving"` // how many serve
	Old     int  `json:"old"`     // how many of them have the old version
	New     int  `json:"new"`     // how many have the new one
}

// Gaps returns the types that serve, then do not, then serve again.
func (r Rehearsal) Gaps() (gaps []Gap) {
	for _, s := range r.Serving {
		gap, served := Gap{Type: s.Type}, false
		for k, now := range s.Samples {
			if served && s.Samples[k-1].Serving == 0 {
				gap.Lasts += now.At - s.Samples[k-1].At
			}
			served = served || now.Serving > 0
		}
		if gap.Lasts > 0 {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

// Timeline returns a table of the phases and of the serving instances over time; nil for a plan without phases. Each
// change has a column, so a long watch takes no room. If that exceeds the width, a column shows the worst of several.
func (r Rehearsal) Timeline(width int) []string {
	if len(r.Phases) == 0 {
		return nil
	}
	const widestCell = 7
	margin, cell := len("step")+2, len(strconv.Itoa(len(r.Phases)))+1
	for _, s := range r.Serving {
		margin = max(margin, len([]rune(s.Type))+2, len("  old")+2)
		for _, now := range s.Samples {
			cell = max(cell, len(strconv.Itoa(now.Serving))+1)
		}
	}
	columns := r.moments(max(2, (width-margin)/cell))
	cell = max(cell, min(widestCell, (width-margin)/len(columns)))
	row := func(label string, text func(column int) string) string {
		line := ""
		for c := range columns {
			if t := text(c); t != "" && (c == 0 || len(line) < c*cell && margin+c*cell+len(t) <= width) {
				line = fmt.Sprintf("%-*s%s", c*cell, line, t)
			}
		}
		return fmt.Sprintf("%-*s%s", margin, label, line)
	}
	lines := []string{
		row("time", func(c int) string { return rollout.Duration(time.Duration(columns[c]).Round(time.Second)) }),
		row("step", func(c int) string {
			if n := r.phaseAt(columns[c]); c == 0 || n != r.phaseAt(columns[c-1]) {
				return strconv.Itoa(n)
			}
			return ""
		}),
	}
	for _, s := range r.Serving {
		worst := s.worst(columns)
		lines = append(lines, row(s.Type, func(c int) string { return strconv.Itoa(worst[c].Serving) }))
		if slices.ContainsFunc(s.Samples, func(now Sample) bool { return now.Old+now.New > 0 }) {
			lines = append(lines,
				row("  old", func(c int) string { return strconv.Itoa(worst[c].Old) }),
				row("  new", func(c int) string { return strconv.Itoa(worst[c].New) }))
		}
	}
	return lines
}

// moments returns some of the times at which something changes, evenly chosen, with the first and the last one.
func (r Rehearsal) moments(most int) []Span {
	all := []Span{0}
	for _, s := range r.Serving {
		for _, now := range s.Samples {
			all = append(all, now.At)
		}
	}
	slices.Sort(all)
	changes := slices.Clone(all)
	for _, p := range r.Phases { // such as a watch, in which nothing changes
		k, _ := slices.BinarySearch(changes, p.Begins)
		if p.Lasts > 0 && (k == len(changes) || changes[k] >= p.Begins+p.Lasts) {
			all = append(all, p.Begins)
		}
	}
	slices.Sort(all)
	if all = slices.Compact(all); len(all) <= most {
		return all
	}
	chosen := make([]Span, most)
	for k := range chosen {
		chosen[k] = all[k*(len(all)-1)/(most-1)]
	}
	return chosen
}

// phaseAt returns the number of the last phase that has begun at a time.
func (r Rehearsal) phaseAt(at Span) (number int) {
	for _, p := range r.Phases {
		if p.Begins <= at {
			number = p.Number
		}
	}
	return number
}

// worst returns the sample with the fewest serving instances from each time to the next.
func (s Series) worst(times []Span) []Sample {
	worst, rest := make([]Sample, len(times)), s.Samples
	var now Sample
	for c, from := range times {
		for worst[c] = now; len(rest) > 0 && (c == len(times)-1 || rest[0].At < times[c+1]); rest = rest[1:] {
			if now = rest[0]; now.At <= from || now.Serving < worst[c].Serving {
				worst[c] = now
			}
		}
	}
	return worst
}
