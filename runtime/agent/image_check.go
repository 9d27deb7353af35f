package agent

import (
	"errors"
	"fmt"
)

var errTree = errors.New("the instances do not form a tree")

// checkAndIndex checks that the decoded instances form a tree: there is one root, and every other instance is a child
// of its parent. It also computes the fields that are not stored.
func (ps *persistentState) checkAndIndex() error {
	used := 0
	root := int32(-1)
	ps.slotByPath = map[string]int32{}
	for i := range ps.instances {
		inst := &ps.instances[i]
		if inst.component == nil {
			continue
		}

		used++
		ps.slotByPath[inst.path] = int32(i)

		if inst.parent < 0 {
			// A machine has no start recipe.
			root = int32(i)
			inst.previousValues = nil
			inst.service = service{}
		}

		ps.mayNeedFollowUp = ps.mayNeedFollowUp || inst.needsFollowUp

		isEarliest := ps.nextRetry.IsZero() || inst.retryAt.Before(ps.nextRetry)
		if !inst.retryAt.IsZero() && isEarliest {
			ps.nextRetry = inst.retryAt
		}
	}

	hasDuplicatePaths := len(ps.slotByPath) != used
	lacksRootOrModel := used > 0 && (root < 0 || ps.model == nil)
	lacksInstances := used == 0 && ps.model != nil
	if hasDuplicatePaths || lacksRootOrModel || lacksInstances {
		return errTree
	}

	if len(ps.components) == 0 && ps.model != nil {
		ps.components = map[string]*componentInfo{}
	}

	if err := ps.checkFreeSlots(used); err != nil {
		return err
	}

	if ps.current == nil && ps.fetching {
		return errors.New("no current message, but its files are awaited")
	}
	if used > 0 {
		return ps.sortTree(root, used)
	}

	return ps.checkSlots(ps.startAfterReboot)
}

// hasSlot reports whether i is a valid index into the instances.
func (ps *persistentState) hasSlot(i int32) bool { return i >= 0 && int(i) < len(ps.instances) }

// isUsedSlot reports whether slot i exists and contains an instance.
func (ps *persistentState) isUsedSlot(i int32) bool {
	return ps.hasSlot(i) && ps.instances[i].component != nil
}

// checkFreeSlots checks that the list of free slots names each empty slot exactly once.
func (ps *persistentState) checkFreeSlots(used int) error {
	taken := map[int32]bool{}
	for _, i := range ps.freeSlots {
		if !ps.hasSlot(i) || ps.isUsedSlot(i) || taken[i] {
			return fmt.Errorf("slot %d is not free", i)
		}
		taken[i] = true
	}

	if len(ps.freeSlots)+used != len(ps.instances) {
		return errors.New("a slot is neither free nor used")
	}

	return nil
}

// sortTree sorts the instances breadth first from the root, and indexes them by imported prefix. It checks that each
// instance is reached exactly once.
func (ps *persistentState) sortTree(root int32, used int) error {
	ps.order = append(make([]int32, 0, used), root)
	for k := 0; k < len(ps.order); k++ {
		p := ps.order[k]
		for _, c := range ps.instances[p].children {
			if !ps.isUsedSlot(c) || ps.instances[c].parent != p || len(ps.order) == used {
				return errTree
			}
			ps.instances[c].depth = ps.instances[p].depth + 1
			ps.order = append(ps.order, c)
		}
	}

	if len(ps.order) != used {
		return errTree
	}

	ps.importers = map[string][]int32{}
	for _, i := range ps.order {
		for _, p := range ps.instances[i].component.prefixes {
			ps.importers[p.name] = append(ps.importers[p.name], i)
		}
	}

	return ps.checkSlots(ps.startAfterReboot)
}

// checkSlots returns an error if one of the slots contains no instance.
func (ps *persistentState) checkSlots(slots []int32) error {
	for _, i := range slots {
		if !ps.isUsedSlot(i) {
			return fmt.Errorf("instance %d does not exist", i)
		}
	}
	return nil
}
