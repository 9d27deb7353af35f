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
	at time.Time
	// sentAt is when the report was sent, by the clock of its agent.
	said time.Time
	// failingSince is when the check began to fail. It is zero if the check does not fail.
	failing time.Time

	// parsed and numeric are set by parse.
	parsed  float64
	numeric bool
}

// expiresAt returns when the sample becomes meaningless: after three missed checks, and after a minute at the earliest.
func (s *sample) expires() time.Time { return s.at.Add(max(time.Minute, 3*s.Every)) }

// number returns the measured value. It returns false if there is no value, or if the value is a text.
func (s *sample) number() (float64, bool) { return s.parsed, s.numeric }

// parse converts the value to a number once, because scans need it often.
func (s *sample) parse() {
	n, err := strconv.ParseFloat(s.Value, 64)
	s.parsed = n
	isFinite := !math.IsNaN(n) && !math.IsInf(n, 0)
	s.numeric = s.Failure == "" && err == nil && isFinite
}

// Reported stores the result of a check. A message that arrives twice or late is dropped.
func (x *Engine) Reported(root int32, b *message.ProbeReport, said time.Time) {
	i, ok := x.Tree.Find(b.Path)
	if !ok {
		return
	}

	n := x.Tree.At(i)
	if n.Host != x.Tree.At(root).Host || n.State != lifecycle.DeployedStarted {
		return
	}

	s := sample{ProbeReport: *b, at: x.Now, said: said}
	s.parse()

	all := x.samplesOf(i, x.Now)
	var before sample
	if k := slices.IndexFunc(all, func(old sample) bool { return old.Check == b.Check }); k >= 0 {
		before = all[k]
		if !said.After(before.said) {
			return
		}
		all = slices.Delete(all, k, k+1)
	}

	if s.Failure != "" {
		s.failing = before.failing
		if s.failing.IsZero() {
			s.failing = x.Now
		}
	}

	all = append(all, s)
	slices.SortFunc(all, func(x, y sample) int { return x.Check - y.Check })
	n.Readings.samples = all
	x.Host.Mark(Stored)
	x.sampled(i, before, s)
	x.track(&s)
}

// reactToSample lets rules and events follow a new result of a check. before is the previous result, or the zero value
// if there is no recent result.
func (x *Engine) sampled(i int32, before, s sample) {
	x.Reconsider(s.Quantity)
	x.followSample(i, s) // This comes last, because a rule may remove the instance.
}

// samplesOf returns a copy of the recent results of the checks of an instance, since its last start.
func (x *Engine) samplesOf(i int32, now time.Time) (recent []sample) {
	n := x.Tree.At(i).probed()
	for k := range n.Readings.samples {
		if n.current(&n.Readings.samples[k], now) {
			recent = append(recent, n.Readings.samples[k])
		}
	}
	return recent
}

// isCurrent reports whether a sample was received since the last start of the instance, and has not expired.
func (n *Started) current(s *sample, now time.Time) bool {
	return !s.at.Before(n.Since) && !now.After(s.expires())
}

// latestValue returns the newest number that the checks of an instance have measured for a quantity, and when it was
// received. The time is zero if there is no such number.
func (n Started) value(quantity string, now time.Time) (value float64, at time.Time) {
	for k := range n.Readings.samples {
		if s := &n.Readings.samples[k]; s.Quantity == quantity && n.current(s, now) && s.at.After(at) {
			if v, ok := s.number(); ok {
				value = v
				at = s.at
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
func (x *Engine) aggregate(component, quantity string, now time.Time) (g aggregate) {
	for i, n := range x.Tree.Started(component) {
		if x.Tree.Is(i, Serving) {
			g.add(n.value(quantity, now))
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
