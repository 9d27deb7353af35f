package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// Phase is a run of steps that users see as one line, such as the upgrade of a group of equal instances.
type Phase struct {
	First, Last int // numbers of steps
	Text        string
	NoReturn    string // why the rollout cannot be aborted once this phase has begun; "" if it can

	path string // the first instance that Text names
}

// draft is a phase that may still grow.
type draft struct {
	Phase
	entries []entry // they take turns
	gates   []string
}

// entry says what is done to one member of a group.
type entry struct {
	verb, reason   string
	of             member
	started        []part // what it starts with the new version, in the first unit
	paths          []string
	batches, batch int // their number, and the size of the largest
}

// described returns the number of the steps that belong to a phase.
func (w *writer) described() int {
	if len(w.drafts) == 0 {
		return 0
	}
	return w.drafts[len(w.drafts)-1].Last
}

// say makes a phase of the steps that have none.
func (w *writer) say(text string) {
	w.drafts = append(w.drafts, draft{Phase: Phase{First: w.described() + 1, Last: len(w.steps), Text: text}})
}

// remark adds a gate to the last phase.
func (w *writer) remark(gate string) {
	d := &w.drafts[len(w.drafts)-1]
	if d.Last = len(w.steps); !slices.Contains(d.gates, gate) {
		d.gates = append(d.gates, gate)
	}
}

// each writes a phase that is one batch, with steps for each unit.
func (w *writer) each(e entry, units []*unit, add func(*unit)) {
	w.phase(e, units, func() {
		w.batch(func() {
			for _, u := range units {
				add(u)
			}
		})
	})
}

// phase describes the steps that a function writes for units. If one of the last phases did the same, they all become
// one.
func (w *writer) phase(e entry, units []*unit, write func()) {
	const longestTurn = 8
	first := len(w.steps)
	write()
	for _, u := range units {
		e.paths = append(e.paths, e.of.in(u).path)
	}
	for k := len(w.drafts) - 1; k >= max(0, len(w.drafts)-longestTurn) && w.drafts[k].entries != nil; k-- {
		d := &w.drafts[k]
		at := slices.IndexFunc(d.entries, func(o entry) bool {
			return o.verb == e.verb && o.of == e.of && o.paths[0] != e.paths[0]
		})
		if at >= 0 {
			o := &d.entries[at]
			o.paths, o.batches, o.batch = append(o.paths, e.paths...), o.batches+1, max(o.batch, len(units))
			for _, later := range w.drafts[k+1:] {
				d.entries, d.gates = append(d.entries, later.entries...), slices.Compact(append(d.gates, later.gates...))
			}
			d.Last, w.drafts = len(w.steps), w.drafts[:k+1]
			return
		}
		if d.NoReturn != "" {
			break
		}
	}
	w.say("")
	d := &w.drafts[len(w.drafts)-1]
	e.batches, e.batch = 1, len(units)
	d.entries = []entry{e}
	if job, l := w.irreversible(e.started); l != nil && !w.noReturn && !w.want.Back {
		d.NoReturn, w.noReturn = fmt.Sprintf("nothing undoes the job %s, and %s forbids the way back", job, l.Cite()), true
		w.steps[first].noReturn = d.NoReturn
	}
}

func (w *writer) phases() (phases []Phase) {
	for _, d := range w.drafts {
		if len(d.entries) == 1 {
			d.Text = d.entries[0].String()
		} else if d.entries != nil {
			d.Text = inRounds(d.entries)
		}
		if d.entries != nil {
			d.path = d.entries[0].paths[0]
		}
		if d.gates != nil {
			d.Text += "; " + strings.Join(d.gates, ", ")
			if d.entries != nil && d.entries[0].batches > 1 {
				d.Text += " after each"
			}
		}
		phases = append(phases, d.Phase)
	}
	return phases
}

// inRounds describes entries that take turns.
func inRounds(entries []entry) string {
	var texts []string
	for _, e := range entries {
		texts = append(texts, strings.TrimSuffix(fmt.Sprintf("%s %s (+%d)", e.verb, e.paths[0], len(e.paths)-1), " (+0)"))
	}
	text := fmt.Sprintf("in %d rounds: %s: %s", entries[0].batches, strings.Join(texts, ", "), entries[0].reason)
	return strings.TrimSuffix(text, ": ")
}

func (e entry) String() string {
	const named = 3
	text := strings.Join(e.paths, ", ")
	if last := len(e.paths) - 1; last >= named {
		text = fmt.Sprintf("%d %s, %s to %s", last+1, e.of.example().decl.Component, e.paths[0], e.paths[last])
	}
	switch {
	case e.batch == 1 && len(e.paths) <= named:
		text = strings.Join(e.paths, ", then ")
	case e.batches > 1:
		text += fmt.Sprintf(", %d at a time", e.batch)
	}
	return strings.TrimSuffix(e.verb+" "+text+": "+e.reason, ": ")
}

// phaseLines returns a numbered line for each phase.
func (p Plan) phaseLines() (lines []planline.Line) {
	width := len(fmt.Sprint(len(p.Phases)))
	for k, phase := range p.Phases {
		if phase.NoReturn != "" {
			phase.Text += " (point of no return)"
		}
		text := i18n.Textf("%s  %s", fmt.Sprintf("%-*d", width, k+1), phase.Text)
		lines = append(lines, planline.Line{Kind: planline.Step, Path: phase.path, Text: text})
	}
	return lines
}
