package automation

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Readings holds what the probes have reported about one instance. It is stored with the instance, and a copy is
// independent of the original.
type Readings struct {
	// samples has the last result of each check, sorted by check. It is replaced, never changed in place.
	samples []sample
	// raised has the last time of each event that has not ended. It is replaced, never changed in place.
	raised map[string]time.Time
}

// sample is the last result of a check of an instance.
type sample struct {
	message.ProbeReport
	// receivedAt is when the report arrived.
	receivedAt time.Time
	// sentAt is when the report was sent, by the clock of its agent.
	sentAt time.Time
	// failingSince is when the check began to fail. It is zero if the check does not fail.
	failingSince time.Time

	// parsed and numeric are set by parse.
	parsed  float64
	numeric bool
}

// expiresAt returns when the sample becomes meaningless: after three missed checks, and after a minute at the earliest.
func (s *sample) expiresAt() time.Time { return s.receivedAt.Add(max(time.Minute, 3*s.Every)) }

// number returns the measured value. It returns false if there is no value, or if the value is a text.
func (s *sample) number() (float64, bool) { return s.parsed, s.numeric }

// parse converts the value to a number once, because scans need it often.
func (s *sample) parse() {
	n, err := strconv.ParseFloat(s.Value, 64)
	s.parsed = n
	isFinite := !math.IsNaN(n) && !math.IsInf(n, 0)
	s.numeric = s.Failure == "" && err == nil && isFinite
}

// HandleProbeReport stores the result of a check. A message that arrives twice or late is dropped.
func (x *Engine) HandleProbeReport(root int32, b *message.ProbeReport, sentAt time.Time) {
	i, ok := x.Tree.Find(b.Path)
	if !ok {
		return
	}

	n := x.Tree.At(i)
	if n.Host != x.Tree.At(root).Host || n.State != lifecycle.DeployedStarted {
		return
	}

	s := sample{ProbeReport: *b, receivedAt: x.Now, sentAt: sentAt}
	s.parse()

	all := x.samplesOf(i, x.Now)
	var before sample
	if k := slices.IndexFunc(all, func(old sample) bool { return old.Check == b.Check }); k >= 0 {
		before = all[k]
		if !sentAt.After(before.sentAt) {
			return
		}
		all = slices.Delete(all, k, k+1)
	}

	if s.Failure != "" {
		s.failingSince = before.failingSince
		if s.failingSince.IsZero() {
			s.failingSince = x.Now
		}
	}

	all = append(all, s)
	slices.SortFunc(all, func(x, y sample) int { return x.Check - y.Check })
	n.Readings.samples = all
	x.Host.Mark(Stored)
	x.reactToSample(i, before, s)
	x.trackSample(&s)
}

// reactToSample lets rules and events follow a new result of a check. before is the previous result, or the zero value
// if there is no recent result.
func (x *Engine) reactToSample(i int32, before, s sample) {
	x.Reconsider(s.Quantity)
	x.updateEventsAfterSample(i, s) // This comes last, because a rule may remove the instance.
}

// samplesOf returns a copy of the recent results of the checks of an instance, since its last start.
func (x *Engine) samplesOf(i int32, now time.Time) (recent []sample) {
	n := x.Tree.At(i).asStarted()
	for k := range n.Readings.samples {
		if n.isCurrent(&n.Readings.samples[k], now) {
			recent = append(recent, n.Readings.samples[k])
		}
	}
	return recent
}

// isCurrent reports whether a sample was received since the last start of the instance, and has not expired.
func (n *Started) isCurrent(s *sample, now time.Time) bool {
	return !s.receivedAt.Before(n.Since) && !now.After(s.expiresAt())
}

// latestValue returns the newest number that the checks of an instance have measured for a quantity, and when it was
// received. The time is zero if there is no such number.
func (n Started) latestValue(quantity string, now time.Time) (value float64, at time.Time) {
	for k := range n.Readings.samples {
		if s := &n.Readings.samples[k]; s.Quantity == quantity && n.isCurrent(s, now) && s.receivedAt.After(at) {
			if v, ok := s.number(); ok {
				value = v
				at = s.receivedAt
			}
		}
	}

	return value, at
}

// aggregate summarizes a quantity over the serving instances of a component.
type aggregate struct {
	// count and missing are the numbers of instances with and without a value.
	count, missing int
	mean, min, max float64
	// oldest is the time of the oldest value.
	oldest time.Time
}

// aggregateQuantity summarizes the latest values of a quantity over the serving instances of a component.
func (x *Engine) aggregateQuantity(component, quantity string, now time.Time) (g aggregate) {
	for i, n := range x.Tree.Started(component) {
		if x.Tree.Is(i, Serving) {
			g.add(n.latestValue(quantity, now))
		}
	}
	return g
}

// add counts an instance with its value. A zero time means that the instance has no value.
func (g *aggregate) add(v float64, at time.Time) {
	if at.IsZero() {
		g.missing++
		return
	}

	g.count++
	if g.count == 1 {
		g.min = v
		g.max = v
	}

	if g.count == 1 || at.Before(g.oldest) {
		g.oldest = at
	}

	n := float64(g.count)
	g.mean += (v/n - g.mean/n)
	g.min = min(g.min, v)
	g.max = max(g.max, v)
}
