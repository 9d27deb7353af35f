package simulator

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/simulator/property"
)

// reach is for how long a request counts as the cause of what instances do.
const reach = 15 * time.Minute

// guard follows the standing invariants of the rollout file. It counts by the messages of agents, not by the manager,
// because it checks the manager too.
type guard struct {
	lines   []guarded
	now     map[string]property.Presence
	changes []property.Presence
	broken  i18n.Text
}

// guarded is an invariant with the numbers of its instances.
type guarded struct {
	rollout.Line
	subject, other rollout.Count
}

// followInvariants checks the invariants of the rollout file after each event from now on. It uses Changes.
func (w *World) followInvariants() {
	if len(w.audit.invariants) == 0 || w.audit.guard != nil {
		return
	}

	w.audit.guard = &guard{now: map[string]property.Presence{}}
	for _, l := range w.audit.invariants {
		w.audit.guard.lines = append(w.audit.guard.lines, guarded{Line: l})
	}

	w.checkInvariants()
}

// BrokenInvariantWords describes the first invariant that a rule or a job has broken; "" for none.
func (w *World) BrokenInvariantWords() i18n.Text {
	if w.audit.guard == nil {
		return ""
	}
	return w.audit.guard.broken
}

func (w *World) checkInvariants() {
	g := w.audit.guard
	g.changes = w.Changes(g.changes[:0])
	if len(g.changes) == 0 {
		return
	}

	for k := range g.lines {
		l := &g.lines[k]
		before := l.Excess(l.subject, l.other)

		cause := ""
		for _, p := range g.changes {
			excess := l.Excess(l.subject, l.other)
			w.count(l, g.now[p.Path], -1)
			w.count(l, p, 1)
			if l.Excess(l.subject, l.other) > excess {
				cause = p.Path
			}
		}

		if g.broken != "" || l.Excess(l.subject, l.other) <= before {
			continue
		}

		if a := w.culprit(l.Kind, cause); a != nil {
			g.broken = i18n.Textf("%s breaks %s at %s", a, l.Cite(), cause)
			w.noteProblem(cause, g.broken)
		}
	}

	for _, p := range g.changes {
		g.now[p.Path] = p
	}
}

func (w *World) count(l *guarded, p property.Presence, n int) {
	add := func(c *rollout.Count, typ string) {
		if p.Running && typ != "" && rollout.Is(w.graph, p.Component, typ) {
			c.Running += n
			if p.Serving {
				c.Serving += n
			}
		}
	}

	add(&l.subject, l.Subject.Type)
	add(&l.other, l.Other.Type)
}

// culprit returns the action by which an instance has just made an invariant worse; nil if a user or a fault did.
func (w *World) culprit(kind rollout.Kind, path string) *action {
	since := w.now - reach
	for _, d := range w.deeds {
		if d.Op != nil || d.Fault != nil {
			since = max(since, d.At)
		}
	}

	c := w.audit.last[path]
	direct := c.by != nil && c.at >= since

	if kind == rollout.AtMost || kind == rollout.NeverWith {
		if direct {
			return c.by
		}
		return nil
	}

	if !direct { // it may have lost an import
		c = w.lastStop()
		if c.by == nil || c.at < since || w.Rollout().Open() {
			return nil
		}
	}

	if c.by.repair || w.shaken() || (!direct && w.damaged()) { // what is repaired counts as broken already
		return nil
	}

	return c.by
}

// lastStop returns the last request of automation to stop an instance; the zero value for none.
func (w *World) lastStop() change {
	for _, a := range slices.Backward(w.audit.actions) {
		for _, c := range slices.Backward(a.changes) {
			if !c.up {
				return c
			}
		}
	}

	return change{}
}

// shaken reports whether a fault or a repair is so recent that automation may not know its consequences.
func (w *World) shaken() bool {
	return slices.ContainsFunc(w.deeds, func(d Deed) bool { return d.Fault != nil && w.now-d.At < reach }) ||
		slices.ContainsFunc(w.audit.actions, func(a *action) bool { return a.repair && w.now-a.at < reach })
}

// damaged reports whether a fault or a failure lasts.
func (w *World) damaged() bool {
	failed := func(i *property.Instance) bool { return w.Status(i.Path).Failure != nil }
	return len(w.Faults()) > 0 || slices.ContainsFunc(w.truth.order, failed)
}
