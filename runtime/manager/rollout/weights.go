package rollout

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	spec "github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
)

// matchesSubject reports whether an instance of a component has the type and the age of a subject after its next start.
func (s *State) matchesSubject(g *model.Graph, subject spec.Subject, component string, pinned bool) bool {
	return s.Age(component, pinned) == subject.Age && spec.Is(g, component, subject.Type)
}

// isSelected reports whether the instance in slot i matches a subject.
func (r *Run) isSelected(subject spec.Subject, i int32) bool {
	n := r.At(i)
	return n.Path != "" && r.matchesSubject(r.Graph(), subject, n.Component, n.Pinned)
}

// selectInstances returns the slots of the instances that match a subject.
func (r *Run) selectInstances(subject spec.Subject) (list []int32) {
	for i := range r.Slots() {
		if r.isSelected(subject, i) {
			list = append(list, i)
		}
	}
	return list
}

// Weight returns the weight that an instance should publish, or nil if it should publish its own weight. current is the
// weight that it has now.
func (s *State) Weight(g *model.Graph, component string, pinned bool, current *int) *int {
	for _, w := range slices.Backward(s.weights) {
		switch {
		case !s.matchesSubject(g, w.Subject, component, pinned):
			// This operation applies to other instances.
		case w.Reset:
			return nil
		default:
			return &w.Weight
		}
	}

	if pinned { // A pinned instance keeps the weight of an earlier rollout.
		return current
	}

	return nil
}

// beginWeigh records a Weigh operation, and sends the weight to the instances that it selects.
func (r *Run) beginWeigh(op operation.Weigh) error {
	list := r.selectInstances(op.Subject)
	for _, i := range list {
		if r.HostOf(i).Older {
			return i18n.Errorf("set the weight of %s: its agent is of an earlier release", r.At(i).Path)
		}
	}

	r.weights = append(slices.Clip(r.weights), op)

	for _, i := range list {
		r.SendWeight(i)
	}

	return nil
}

func isWeightMessage(b message.Body) bool {
	_, ok := b.(*message.InstanceWeight)
	return ok
}

var weightWaitFormats = map[spec.Age]i18n.Text{
	spec.AnyAge: "%s gets its weight",
	spec.Old:    "old %s gets its weight",
	spec.New:    "new %s gets its weight",
}

// progressOfWeigh returns a wait until the reachable instances have published their weights, and their importers have
// applied them.
func (r *Run) progressOfWeigh(o *openStep, op operation.Weigh) progress {
	if !o.confirming && r.Awaits(isWeightMessage) {
		return newWait(i18n.Textf(weightWaitFormats[op.Subject.Age], op.Subject.Type), model.DefaultDrain)
	}

	exporters := r.selectInstances(op.Subject)
	var components []string
	var tops []int32 // One instance of each component is enough, because the others have the same importers.
	for _, i := range exporters {
		if n := r.At(i); n.isStarted() && !slices.Contains(components, n.Component) {
			components = append(components, n.Component)
			tops = append(tops, i)
		}
	}

	if !o.confirming && !r.hasBarrier() {
		o.checks = r.DryRuns.AskImporters(tops)
	}

	checks, awaited := r.AwaitImporters(exporters, tops, o.checks)
	o.confirming = true
	o.checks = checks

	if awaited != "" {
		return r.waitForImporter(o, i18n.Textf("%s applies the weights of %s", awaited, op.Subject.Type))
	}

	return r.resultOfUpdates(o)
}
