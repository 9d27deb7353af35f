package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// Phase is a sequence of steps that users see as one line, such as the upgrade of a group of equal instances.
type Phase struct {
	// First and Last are the numbers of the first and the last step.
	First, Last int
	Text        i18n.Text
	// NoReturn says why the rollout cannot be aborted once this phase has begun. It is "" if the rollout can be
	// aborted.
	NoReturn i18n.Text

	// path is the first instance that Text names.
	path string
}

// draftPhase is a phase to which steps may still be added.
type draftPhase struct {
	Phase
	// entries are the actions of the phase, which alternate in rounds.
	entries []phaseEntry
	gates   []i18n.Text
}

// phaseEntry describes what a phase does to one member of a group.
type phaseEntry struct {
	verb   verb
	reason i18n.Text
	member member
	// started lists the instances of the first unit that the entry starts with the new version.
	started []unitInstance
	paths   []string
	// batchCount is the number of batches, and largestBatch is the size of the largest.
	batchCount, largestBatch int
}

// verb is the action of a phaseEntry.
type verb uint8

const (
	_ verb = iota
	verbStop
	verbStart
	verbUpgradeAndStart
	verbUpgrade
	verbReload
	verbRun
	verbReplace
	verbUndeploy
	verbRemove
	verbAdd
)

// Words returns the verb for users.
func (v verb) Words() i18n.Text {
	return [...]i18n.Text{
		verbStop: "[[step]]stop", verbStart: "[[step]]start", verbUpgradeAndStart: "[[step]]upgrade and start",
		verbUpgrade: "[[step]]upgrade", verbReload: "[[step]]reload", verbRun: "[[step]]run",
		verbReplace: "[[step]]replace", verbUndeploy: "[[step]]undeploy", verbRemove: "[[step]]remove",
		verbAdd: "[[step]]add",
	}[v]
}

// lastStepInPhase returns the number of the last step that belongs to a phase, or 0 if there is no phase yet.
func (w *stepWriter) lastStepInPhase() int {
	if len(w.drafts) == 0 {
		return 0
	}
	return w.drafts[len(w.drafts)-1].Last
}

// addPhase makes a phase of the steps that do not belong to a phase yet.
func (w *stepWriter) addPhase(text i18n.Text) {
	w.drafts = append(w.drafts, draftPhase{
		Phase: Phase{First: w.lastStepInPhase() + 1, Last: len(w.steps), Text: text},
	})
}

// addGateToPhase extends the last phase to the latest step, and adds the text of a gate to it.
func (w *stepWriter) addGateToPhase(gate i18n.Text) {
	d := &w.drafts[len(w.drafts)-1]
	d.Last = len(w.steps)
	if !slices.Contains(d.gates, gate) {
		d.gates = append(d.gates, gate)
	}
}

// writeBatchPhase writes a phase that consists of one batch. It calls add to write the steps of each unit.
func (w *stepWriter) writeBatchPhase(e phaseEntry, units []*unit, add func(*unit)) {
	w.writePhase(e, units, func() {
		w.writeBatch(func() {
			for _, u := range units {
				add(u)
			}
		})
	})
}

// writePhase calls write, and records the steps that it writes for units as a phase. If one of the last phases did the
// same to other units, that phase and all later phases are merged into one.
func (w *stepWriter) writePhase(e phaseEntry, units []*unit, write func()) {
	const maxPhasesPerRound = 8
	first := len(w.steps)
	write()

	for _, u := range units {
		e.paths = append(e.paths, e.member.instanceIn(u).path)
	}

	for k := len(w.drafts) - 1; k >= max(0, len(w.drafts)-maxPhasesPerRound) && w.drafts[k].entries != nil; k-- {
		d := &w.drafts[k]
		at := slices.IndexFunc(d.entries, func(o phaseEntry) bool {
			return o.verb == e.verb && o.member == e.member && o.paths[0] != e.paths[0]
		})
		if at >= 0 {
			o := &d.entries[at]
			o.paths = append(o.paths, e.paths...)
			o.batchCount++
			o.largestBatch = max(o.largestBatch, len(units))

			for _, later := range w.drafts[k+1:] {
				d.entries = append(d.entries, later.entries...)
				d.gates = slices.Compact(append(d.gates, later.gates...))
			}

			d.Last = len(w.steps)
			w.drafts = w.drafts[:k+1]
			return
		}

		if d.NoReturn != "" {
			break
		}
	}

	w.addPhase("")
	d := &w.drafts[len(w.drafts)-1]
	e.batchCount = 1
	e.largestBatch = len(units)
	d.entries = []phaseEntry{e}

	if job, l := w.findIrreversibleJob(e.started); l != nil && !w.noReturnWritten && !w.want.Back {
		d.NoReturn = i18n.Textf("the job %s cannot be undone, and %s forbids a rollback", job, l.Cite())
		w.noReturnWritten = true
		w.steps[first].noReturn = d.NoReturn
	}
}

// finishPhases gives each draft its text, and returns the phases.
func (w *stepWriter) finishPhases() (phases []Phase) {
	for _, d := range w.drafts {
		if len(d.entries) == 1 {
			d.Text = d.entries[0].describe()
		} else if d.entries != nil {
			d.Text = describeRounds(d.entries)
		}

		if d.entries != nil {
			d.path = d.entries[0].paths[0]
		}

		gates := i18n.Join(", ", d.gates...)
		if gates != "" && d.entries != nil && d.entries[0].batchCount > 1 {
			gates = i18n.Textf("%s after each", gates)
		}

		d.Text = i18n.Join("; ", d.Text, gates)
		phases = append(phases, d.Phase)
	}

	return phases
}

// describeRounds describes the entries of a phase that alternate in rounds.
func describeRounds(entries []phaseEntry) i18n.Text {
	var texts []i18n.Text
	for _, e := range entries {
		paths := e.paths[0]
		if others := len(e.paths) - 1; others > 0 {
			paths += fmt.Sprintf(" (+%d)", others)
		}
		texts = append(texts, i18n.Textf("%s %s", e.verb, paths))
	}

	text := i18n.Textf("in %d rounds: %s", entries[0].batchCount, i18n.Join(", ", texts...))
	return i18n.Join(": ", text, entries[0].reason)
}

// describe returns the text of a phase that has only this entry.
func (e phaseEntry) describe() i18n.Text {
	const maxNamed = 3
	text := i18n.Raw(strings.Join(e.paths, ", "))
	if last := len(e.paths) - 1; last >= maxNamed {
		text = i18n.Textf("%d %s, %s to %s", last+1, e.member.firstInstance().decl.Component, e.paths[0], e.paths[last])
	}

	switch {
	case e.largestBatch == 1 && len(e.paths) <= maxNamed:
		text = i18n.Join(", then ", i18n.RawAll(e.paths)...)
	case e.batchCount > 1:
		text = i18n.Textf("%s, %d at a time", text, e.largestBatch)
	}

	return i18n.Join(": ", i18n.Textf("%s %s", e.verb, text), e.reason)
}

// phaseLines returns a numbered line for each phase.
func (p Plan) phaseLines() (lines []planline.Line) {
	width := len(fmt.Sprint(len(p.Phases)))
	for k, phase := range p.Phases {
		if phase.NoReturn != "" {
			phase.Text = i18n.Textf("%s (point of no return)", phase.Text)
		}
		text := i18n.Textf("%s  %s", fmt.Sprintf("%-*d", width, k+1), phase.Text)
		lines = append(lines, planline.Line{Kind: planline.Step, Path: phase.path, Text: text})
	}

	return lines
}
