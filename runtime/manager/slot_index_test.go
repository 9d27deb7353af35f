package manager

import (
	"fmt"
	"slices"
)

// CheckIndexes compares the slotIndex of each application with its instances. It fills the indexes, so the next call
// notices a change that has not updated them.
func (m *Manager) CheckIndexes() error {
	for _, a := range m.apps {
		var unhealthy []int32
		byComponent := map[string][]int32{}
		for i := range a.nodes {
			n := &a.nodes[i]
			if n.isUnhealthy() {
				unhealthy = append(unhealthy, int32(i))
			}

			if n.inUse {
				byComponent[n.decl.Component] = append(byComponent[n.decl.Component], int32(i))
			}
		}

		for _, got := range [][]int32{slices.Collect(a.unhealthyBreadthFirst()), slices.Clone(a.unhealthySlots())} {
			if slices.Sort(got); !slices.Equal(got, unhealthy) {
				return fmt.Errorf("the unhealthy slots of %s are %v, but the index has %v", a.name, unhealthy, got)
			}
		}

		for component, want := range byComponent {
			if got := a.slotsOfComponent(component); !slices.Equal(got, want) {
				return fmt.Errorf("the slots of %s are %v, but the index has %v", component, want, got)
			}
		}
	}

	return nil
}
