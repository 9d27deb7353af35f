package automation

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Readings is what the probes have reported of one instance. It is kept with the instance, and a copy is independent.
type Readings struct {
	samples []sample // by check; replaced, never changed
	// raised has the last time of each event that has not ended. It is replaced, never changed.
	raised map[string]time.Time
}

// sample is the last result of a check of an instance.
type sample struct {
	message.ProbeReport
	at      time.Time // when it arrived
	said    time.Time // when it was sent, by the clock of its agent
	failing time.Time // since when the check fails; zero if it does not

	parsed  float64 // see parse
	numeric bool
}

// expires returns when the sample says nothing any more: after three missed checks, and a minute at least.
func (s *sample) expires() time.Time { return s.at.Add(max(time.Minute, 3*s.Every)) }

// number returns the measured value; false if there is none, or if it is a text.
func (s *sample) number() (float64, bool) { return s.parsed, s.numeric }

// parse reads the value once, because scans need it often.
func (s *sample) parse() {
	n, err := strconv.ParseFloat(s.Value, 64)
	s.parsed = n
	s.numeric = s.Failure == "" && err == nil && !math.IsNaN(n) && !math.IsInf(n, 0)
}

// Reported stores the result of a check. A message that comes twice or late is dropped.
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

// sampled reacts to a new result of a check. before is the previous one; zero if there is no recent one.
func (x *Engine) sampled(i int32, before, s sample) {
	x.Reconsider(s.Quantity)
	x.followSample(i, s) // last, because a rule may remove the instance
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

func (n *Started) current(s *sample, now time.Time) bool {
	return !s.at.Before(n.Since) && !now.After(s.expires())
}

// value returns the newest number that the checks of an instance have measured for a quantity, and when.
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

// aggregate is a quantity over the serving instances of a component.
type aggregate struct {
	count, missing int // of instances with and without a value
	mean, min, max float64
	oldest         time.Time // of the values
}

func (x *Engine) aggregate(component, quantity string, now time.Time) (g aggregate) {
	for i, n := range x.Tree.Started(component) {
		if x.Tree.Is(i, Serving) {
			g.add(n.value(quantity, now))
		}
	}
	return g
}

// add counts an instance with its value, or with a zero time one that has none.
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
