package manager

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// sample is the last result of a check of an instance.
type sample struct {
	message.ProbeReport
	at      time.Time // when it arrived
	said    time.Time // when it was sent, by the clock of its agent
	failing time.Time // since when the check fails; zero if it does not
}

// expires returns when the sample says nothing any more: after three missed checks, and a minute at least.
func (s *sample) expires() time.Time { return s.at.Add(max(time.Minute, 3*s.Every)) }

// number returns the measured value; false if there is none, or if it is a text.
func (s *sample) number() (float64, bool) {
	n, err := strconv.ParseFloat(s.Value, 64)
	return n, s.Failure == "" && err == nil && !math.IsNaN(n) && !math.IsInf(n, 0)
}

// reported stores the result of a check. A message that comes twice or late is dropped.
func (m *Manager) reported(a *app, root int32, b *message.ProbeReport, said time.Time) {
	i, ok := a.paths[b.Path]
	if !ok || a.nodes[i].host != a.nodes[root].host || a.nodes[i].state != lifecycle.DeployedStarted {
		return
	}
	s := sample{ProbeReport: *b, at: m.now, said: said}
	all := a.samplesOf(i, m.now)
	var before sample
	if k := slices.IndexFunc(all, func(old sample) bool { return old.Check == b.Check }); k >= 0 {
		if before = all[k]; !said.After(before.said) {
			return
		}
		all = slices.Delete(all, k, k+1)
	}
	if s.Failure != "" {
		if s.failing = before.failing; s.failing.IsZero() {
			s.failing = m.now
		}
	}
	all = append(all, s)
	slices.SortFunc(all, func(x, y sample) int { return x.Check - y.Check })
	a.nodes[i].samples, m.dirty = all, true
	m.sampled(a, i, before, s)
	m.track(a, &s)
}

// sampled reacts to a new result of a check. before is the previous one; zero if there is no recent one.
func (m *Manager) sampled(a *app, i int32, before, s sample) {
	m.reconsider(a, s.Quantity)
	m.followSample(a, i, s) // last, because a rule may remove the instance
}

// samplesOf returns a copy of the recent results of the checks of an instance, since its last start.
func (a *app) samplesOf(i int32, now time.Time) (recent []sample) {
	n := &a.nodes[i]
	for k := range n.samples {
		if n.current(&n.samples[k], now) {
			recent = append(recent, n.samples[k])
		}
	}
	return recent
}

func (n *node) current(s *sample, now time.Time) bool {
	return n.state == lifecycle.DeployedStarted && !s.at.Before(n.since) && !now.After(s.expires())
}

// serves reports whether an instance is started, can be reached, gets requests, and is not about to stop.
func (a *app) serves(i int32) bool {
	n := &a.nodes[i]
	return n.used && n.state == lifecycle.DeployedStarted && !n.dying && a.reachable(n.host) &&
		(n.weight == nil || *n.weight > 0) && !a.descends(n.path)
}

// value returns the newest number that the checks of an instance have measured for a quantity, and when.
func (n *node) value(quantity string, now time.Time) (value float64, at time.Time) {
	for k := range n.samples {
		if s := &n.samples[k]; s.Quantity == quantity && n.current(s, now) && s.at.After(at) {
			if v, ok := s.number(); ok {
				value, at = v, s.at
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

func (a *app) aggregate(component, quantity string, now time.Time) (g aggregate) {
	for i := range a.nodes {
		if n := &a.nodes[i]; n.used && n.decl.Component == component && a.serves(int32(i)) {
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
	if g.count++; g.count == 1 {
		g.min, g.max = v, v
	}
	if g.count == 1 || at.Before(g.oldest) {
		g.oldest = at
	}
	n := float64(g.count)
	g.mean, g.min, g.max = g.mean+(v/n-g.mean/n), min(g.min, v), max(g.max, v)
}
