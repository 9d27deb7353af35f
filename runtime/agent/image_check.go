package agent

import (
	"errors"
	"fmt"
)

var errTree = errors.New("the instances do not form a tree")

// coherent checks that the instances form a tree: one root, every other instance a child of its parent. It computes
// what is not stored.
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
			// a machine has no start recipe
			root = int32(i)
			in.previous = nil
			in.service = service{}
		}

		m.followUps = m.followUps || in.followUp

		if at := in.retry; !at.IsZero() && (m.nextRetry.IsZero() || at.Before(m.nextRetry)) {
			m.nextRetry = at
		}
	}

	if len(m.paths) != used || (used > 0 && (root < 0 || m.model == nil)) || (used == 0 && m.model != nil) {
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

// checkFree checks the list of free slots.
func (m *memory) checkFree(used int) error {
	taken := map[int32]bool{}
	for _, i := range m.free {
		if i < 0 || int(i) >= len(m.insts) || m.insts[i].kind != nil || taken[i] {
			return fmt.Errorf("slot %d is not free", i)
		}
		taken[i] = true
	}

	if len(m.free)+used != len(m.insts) {
		return errors.New("a slot is neither free nor used")
	}

	return nil
}

// sortTree sorts the instances breadth first from the root. It checks that each one is reached exactly once.
func (m *memory) sortTree(root int32, used int) error {
	m.order = append(make([]int32, 0, used), root)
	for k := 0; k < len(m.order); k++ {
		p := m.order[k]
		for _, c := range m.insts[p].children {
			if c < 0 || int(c) >= len(m.insts) || m.insts[c].kind == nil ||
				m.insts[c].parent != p || len(m.order) == used {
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
		if i < 0 || int(i) >= len(m.insts) || m.insts[i].kind == nil {
			return fmt.Errorf("instance %d does not exist", i)
		}
	}
	return nil
}
