package agent

import (
	"errors"
	"fmt"
)

var errTree = errors.New("the instances do not form a tree")

// checkAndIndex checks that the decoded instances form a tree: there is one root, and every other instance is a child
// of its parent. It also computes the fields that are not stored.
func (m *memory) coherent() error {
	used := 0
	root := int32(-1)
	m.paths = map[string]int32{}
	for i := range m.insts {
		in := &m.insts[i]
		if in.kind == nil {
			continue
		}

		used++
		m.paths[in.path] = int32(i)

		if in.parent < 0 {
			// A machine has no start recipe.
			root = int32(i)
			in.previous = nil
			in.service = service{}
		}

		m.followUps = m.followUps || in.followUp

		isEarliest := m.nextRetry.IsZero() || in.retry.Before(m.nextRetry)
		if !in.retry.IsZero() && isEarliest {
			m.nextRetry = in.retry
		}
	}

	hasDuplicatePaths := len(m.paths) != used
	lacksRootOrModel := used > 0 && (root < 0 || m.model == nil)
	lacksInstances := used == 0 && m.model != nil
	if hasDuplicatePaths || lacksRootOrModel || lacksInstances {
		return errTree
	}

	if len(m.kinds) == 0 && m.model != nil {
		m.kinds = map[string]*kind{}
	}

	if err := m.checkFree(used); err != nil {
		return err
	}

	if m.current == nil && m.fetching {
		return errors.New("no current message, but its files are awaited")
	}
	if used > 0 {
		return m.sortTree(root, used)
	}

	return m.checkSlots(m.again)
}

// hasSlot reports whether i is a valid index into the instances.
func (m *memory) hasSlot(i int32) bool { return i >= 0 && int(i) < len(m.insts) }

// isUsedSlot reports whether slot i exists and contains an instance.
func (m *memory) isUsedSlot(i int32) bool { return m.hasSlot(i) && m.insts[i].kind != nil }

// checkFreeSlots checks that the list of free slots names each empty slot exactly once.
func (m *memory) checkFree(used int) error {
	taken := map[int32]bool{}
	for _, i := range m.free {
		if !m.hasSlot(i) || m.isUsedSlot(i) || taken[i] {
			return fmt.Errorf("slot %d is not free", i)
		}
		taken[i] = true
	}

	if len(m.free)+used != len(m.insts) {
		return errors.New("a slot is neither free nor used")
	}

	return nil
}

// sortTree sorts the instances breadth first from the root, and indexes them by imported prefix. It checks that each
// instance is reached exactly once.
func (m *memory) sortTree(root int32, used int) error {
	m.order = append(make([]int32, 0, used), root)
	for k := 0; k < len(m.order); k++ {
		p := m.order[k]
		for _, c := range m.insts[p].children {
			if !m.isUsedSlot(c) || m.insts[c].parent != p || len(m.order) == used {
				return errTree
			}
			m.insts[c].depth = m.insts[p].depth + 1
			m.order = append(m.order, c)
		}
	}

	if len(m.order) != used {
		return errTree
	}

	m.byPref = map[string][]int32{}
	for _, i := range m.order {
		for _, p := range m.insts[i].kind.prefixes {
			m.byPref[p.name] = append(m.byPref[p.name], i)
		}
	}

	return m.checkSlots(m.again)
}

// checkSlots returns an error if one of the slots contains no instance.
func (m *memory) checkSlots(slots []int32) error {
	for _, i := range slots {
		if !m.isUsedSlot(i) {
			return fmt.Errorf("instance %d does not exist", i)
		}
	}
	return nil
}
