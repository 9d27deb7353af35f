package manager

import (
	"fmt"

	"github.com/roboconf/workbench/runtime/message"
)

// Journal is the state of a manager that is stored on disk (LC-110 to LC-114). It is immutable and contains no
// imports (LC-111).
type Journal struct{ state persistentState }

// Journal returns a snapshot of the state that must survive a crash. Replaying the saved steps since an earlier Journal
// gives the same result.
func (m *Manager) Journal() *Journal { return &Journal{state: m.persistentState.clone()} }

// Restore returns a manager that continues from a journal, or a new manager if j is nil. A restored manager still has
// its old settings. The caller replays the recorded events with Step, ignoring the effects, then records and applies
// the event that Restored returns.
func Restore(c Config, j *Journal) *Manager {
	m := &Manager{cfg: c.withDefaults(), seqs: map[message.Target]uint64{}}
	m.ids = message.NewIDs(c.Epoch, 0)

	if j == nil {
		m.settings = m.cfg.settings()
		m.apps = map[string]*app{}
		m.requestIDs = newIDSequence("asking "+c.Epoch, 0)
	} else {
		m.persistentState = j.state.clone()
	}

	m.normalize()

	for _, a := range m.apps { // a sum, so the order does not matter
		for k := range a.hosts {
			if a.hosts[k].drain != nil {
				m.drainCount++
			}
		}
	}

	return m
}

// normalize creates missing maps and resets the fields that the journal does not store.
func (m *persistentState) normalize() {
	if m.templates == nil {
		m.templates = map[TemplateID]*template{}
	}
	if m.targets == nil {
		m.targets = map[string]*Target{}
	}
	if m.associations == nil {
		m.associations = map[targetScope]string{}
	}
	if m.hints == nil {
		m.hints = map[string][]owner{}
	}

	if m.deletedAppGens == nil {
		m.deletedAppGens = map[string]int{}
	}

	for _, a := range m.apps { // the order does not matter
		for i := range a.nodes {
			a.nodes[i].imports = nil
			a.nodes[i].regainedImport = false
		}

		for k := range a.hosts {
			a.hosts[k].missedHeartbeats = 0
			a.hosts[k].heartbeatsAssumed = false
		}
	}
}

// Empty reports whether the journal contains nothing that a user created.
func (j *Journal) Empty() bool {
	return j == nil || len(j.state.apps)+len(j.state.templates)+len(j.state.targets)+len(j.state.damaged) == 0
}

// Damaged describes the parts of a journal that could not be read (MG-53).
func (j *Journal) Damaged() []string {
	if j == nil {
		return nil
	}

	var list []string
	for _, d := range j.state.damaged {
		list = append(list, fmt.Sprintf("the application %s: %s", d.app, d.reason))
	}

	return list
}
