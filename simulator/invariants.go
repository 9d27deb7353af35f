package simulator

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/simulator/property"
)

// causeWindow is how long a request counts as the cause of what instances do.
const causeWindow = 15 * time.Minute

// invariantChecker tracks the standing invariants of the rollout file. It counts instances from the messages of agents,
// not from the manager's state, because it checks the manager too.
type invariantChecker struct {
	lines     []trackedInvariant
	presences map[string]property.Presence
	changes   []property.Presence
	broken    i18n.Text
}

// trackedInvariant is an invariant with the current counts of its instances.
type trackedInvariant struct {
	rollout.Line
	subject, other rollout.Count
}

// trackInvariants makes the world check the invariants of the rollout file after each event from now on. The checks use
// Changes.
func (w *World) trackInvariants() {
	if len(w.audit.invariants) == 0 || w.audit.checker != nil {
		return
	}

	w.audit.checker = &invariantChecker{presences: map[string]property.Presence{}}
	for _, l := range w.audit.invariants {
		w.audit.checker.lines = append(w.audit.checker.lines, trackedInvariant{Line: l})
	}

	w.checkInvariants()
}

// BrokenInvariantWords describes the first invariant that a rule or a job has broken, or returns "" if there is none.
func (w *World) BrokenInvariantWords() i18n.Text {
	if w.audit.checker == nil {
		return ""
	}
	return w.audit.checker.broken
}

// checkInvariants updates the counts from the latest changes, and records the first violation that an action caused.
func (w *World) checkInvariants() {
	g := w.audit.checker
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
			w.addToCounts(l, g.presences[p.Path], -1)
			w.addToCounts(l, p, 1)
			if l.Excess(l.subject, l.other) > excess {
				cause = p.Path
			}
		}

		if g.broken != "" || l.Excess(l.subject, l.other) <= before {
			continue
		}

		if a := w.responsibleAction(l.Kind, cause); a != nil {
			g.broken = i18n.Textf("%s breaks %s at %s", a, l.Cite(), cause)
			w.noteProblem(cause, g.broken)
		}
	}

	for _, p := range g.changes {
		g.presences[p.Path] = p
	}
}

// addToCounts adds n to each count of an invariant that includes the instance.
func (w *World) addToCounts(l *trackedInvariant, p property.Presence, n int) {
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

// responsibleAction returns the action through which an instance has just made an invariant worse. It returns nil if a
// user or a fault is responsible.
func (w *World) responsibleAction(kind rollout.Kind, path string) *action {
	since := w.now - causeWindow
	for _, d := range w.deeds {
		if d.Op != nil || d.Fault != nil {
			since = max(since, d.At)
		}
	}

	c := w.audit.lastChange[path]
	direct := c.action != nil && c.at >= since

	if kind == rollout.AtMost || kind == rollout.NeverWith {
		if direct {
			return c.action
		}
		return nil
	}

	if !direct { // The instance may have lost an import.
		c = w.lastStop()
		if c.action == nil || c.at < since || w.Rollout().Open() {
			return nil
		}
	}

	// Whatever is being repaired already counts as broken.
	if c.action.isRepair || w.hadRecentFault() {
		return nil
	}
	if !direct && w.hasOngoingFault() {
		return nil
	}

	return c.action
}

// lastStop returns the last request of automation to stop an instance, or the zero value if there is none.
func (w *World) lastStop() change {
	for _, a := range slices.Backward(w.audit.actions) {
		for _, c := range slices.Backward(a.changes) {
			if !c.isStart {
				return c
			}
		}
	}

	return change{}
}

// hadRecentFault reports whether a fault or a repair is so recent that automation may not know its consequences yet.
func (w *World) hadRecentFault() bool {
	return slices.ContainsFunc(w.deeds, func(d Deed) bool { return d.Fault != nil && w.now-d.At < causeWindow }) ||
		slices.ContainsFunc(w.audit.actions, func(a *action) bool { return a.isRepair && w.now-a.at < causeWindow })
}

// hasOngoingFault reports whether a fault is still active, or an instance still has a failure.
func (w *World) hasOngoingFault() bool {
	failed := func(i *property.Instance) bool { return w.Status(i.Path).Failure != nil }
	return len(w.Faults()) > 0 || slices.ContainsFunc(w.truth.order, failed)
}
