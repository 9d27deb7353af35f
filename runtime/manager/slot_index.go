package manager

import (
	"iter"
	"slices"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// slotIndex answers the questions that rules ask after every change, without reading all instances. It is a cache,
// which is filled when it is needed. It must be reset to its zero value when instances are added or removed.
type slotIndex struct {
	// order lists all slots breadth first. While it is nil, so are suspects and isSuspect. It is never modified.
	order []int32
	// suspects lists the slots of all unhealthy instances. Some of them may have recovered.
	suspects []int32
	// isSuspect says for each slot whether it is in suspects.
	isSuspect []bool
	// byComponent has the slots of the components that were asked for.
	byComponent map[string][]int32
}

// isUnhealthy reports whether the slot holds an instance that is not started or has a failure.
func (n *node) isUnhealthy() bool {
	return n.inUse && (n.state != lifecycle.DeployedStarted || n.failure != nil)
}

// noteHealth must be called after each change of a state or a failure that may make a healthy instance unhealthy.
func (a *app) noteHealth(i int32) {
	if a.index.order == nil || a.index.isSuspect[i] || !a.nodes[i].isUnhealthy() {
		return
	}

	a.index.isSuspect[i] = true
	a.index.suspects = append(a.index.suspects, i)
}

// indexHealth fills the order and the suspects of the index, unless it has them.
func (a *app) indexHealth() {
	if a.index.order != nil {
		return
	}

	order := append(make([]int32, 0, len(a.nodes)), a.roots...)
	for k := 0; k < len(order); k++ {
		order = append(order, a.nodes[order[k]].children...)
	}

	a.index.order = order
	a.index.isSuspect = make([]bool, len(a.nodes))
	for _, i := range order {
		a.noteHealth(i)
	}
}

// unhealthySlots returns the unhealthy instances in no particular order. The result is valid until the next change.
func (a *app) unhealthySlots() []int32 {
	a.indexHealth()
	a.index.suspects = slices.DeleteFunc(a.index.suspects, func(i int32) bool {
		a.index.isSuspect[i] = a.nodes[i].isUnhealthy()
		return !a.index.isSuspect[i]
	})

	return a.index.suspects
}

// unhealthyBreadthFirst yields the instances that are unhealthy when their turn comes. The caller may change the
// application in between.
func (a *app) unhealthyBreadthFirst() iter.Seq[int32] {
	return func(yield func(int32) bool) {
		a.indexHealth()
		for _, i := range a.index.order {
			isSuspect := a.index.order == nil || a.index.isSuspect[i] // The caller may have reset the index.
			if isSuspect && a.nodes[i].isUnhealthy() && !yield(i) {
				return
			}
		}
	}
}

// slotsOfComponent returns the instances of exactly this component in ascending order. The result must not be modified.
func (a *app) slotsOfComponent(component string) []int32 {
	if slots, isKnown := a.index.byComponent[component]; isKnown {
		return slots
	}

	var slots []int32
	for i := range a.nodes {
		if n := &a.nodes[i]; n.inUse && n.decl.Component == component {
			slots = append(slots, int32(i))
		}
	}

	if a.index.byComponent == nil {
		a.index.byComponent = map[string][]int32{}
	}

	a.index.byComponent[component] = slots

	return slots
}
