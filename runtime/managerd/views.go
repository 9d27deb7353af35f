package managerd

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	settling "github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/store"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
)

// initViews creates the first snapshots from the journal alone, so the states on existing machines are marked as
// unknown.
func (m *Manager) showStored() {
	m.show()
	for name, a := range m.views {
		m.views[name] = a.Stored()
	}
}

// probeRefreshInterval is how often the snapshots get the values of probes, however many reports arrive.
const measureEvery = time.Second

// updateViews updates the snapshots of the applications that have changed, wakes up the callers of Wait, and queues the
// readable copies. The event loop calls it after each batch of steps, because only the loop may read the state machine.
// Readers are not blocked meanwhile.
func (m *Manager) show() {
	names := m.store.state.Apps()
	damaged := m.store.state.DamagedApps()
	next := map[string]App{}
	same := len(names)+len(damaged) == len(m.views)

	now := m.cfg.Now()
	measure := now.Sub(m.measured).Abs() >= measureEvery
	if measure {
		m.measured = now
	}

	for _, name := range names {
		old, known := m.views[name]
		if version := m.store.state.Version(name); !known || old.Version != version || old.Damaged != "" {
			same = false
			summary, _ := m.store.state.Summary(name)
			old = App{
				Summary:    summary,
				Version:    version,
				Graph:      m.store.state.Graph(name),
				Instances:  m.store.state.Instances(name),
				Statuses:   m.store.state.Statuses(name),
				Recipes:    m.store.state.Recipes(name),
				Automation: m.store.state.Automation(name),
				Rollout:    m.store.state.Rollout(name),
				Barrier:    m.store.state.Barrier(name),
				Recovering: m.store.state.Recovering(name),
			}

			old.Requested = m.requested(name, old.Statuses)

			if old.Barrier.State == settling.Settled {
				old.OutdatedContainers = m.store.state.OutdatedContainers(name)
			}
		} else if measure && len(old.Automation.Probes) > 0 {
			if fresh := m.store.state.Automation(name); !reflect.DeepEqual(fresh, old.Automation) {
				old.Automation = fresh
				same = false
			}
		}

		next[name] = old
	}

	for name, reason := range damaged {
		next[name] = App{Summary: manager.Summary{Name: name}, Damaged: reason}
		same = same && m.views[name].Damaged == reason
	}

	if !same {
		m.mu.Lock()
		m.views = next
		close(m.changed)
		m.changed = make(chan struct{})
		m.mu.Unlock()
	}

	m.offer()
}

// requestedProperties returns the properties with which the machines of an application were requested, by path. It
// returns nil if there are no machines.
func (m *Manager) requested(name string, statuses []manager.Status) (all map[string]map[string]string) {
	for i := range statuses {
		if !statuses[i].Machine {
			continue
		}

		if machine, exists := m.store.state.MachineOf(name, statuses[i].Path); exists {
			if all == nil {
				all = map[string]map[string]string{}
			}
			all[machine.Path] = machine.Properties
		}
	}

	return all
}

// Apps returns all applications, sorted by name, including damaged ones.
func (m *Manager) Apps() []App {
	m.mu.Lock()
	defer m.mu.Unlock()

	list := make([]App, 0, len(m.views))
	for _, name := range slices.Sorted(maps.Keys(m.views)) {
		list = append(list, m.views[name])
	}

	return list
}

// App returns the snapshot of an application, and false if the application does not exist.
func (m *Manager) App(name string) (App, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	a, ok := m.views[name]
	return a, ok
}

// Snapshot returns the snapshot of an application, and the revision of the last event that it includes. It includes no
// later event.
func (m *Manager) Snapshot(name string) (a App, revision uint64) {
	m.committing.Lock()
	defer m.committing.Unlock()
	a, _ = m.App(name)
	return a, m.feed.Revision()
}

// SnapshotWithHistory is like Snapshot, but also returns up to limit history records up to that revision, newest first.
func (m *Manager) SnapshotWithHistory(name string, limit int) (a App, revision uint64, h []store.Record, err error) {
	m.committing.Lock()
	a, _ = m.App(name)
	revision = m.feed.Revision()
	h, err = m.History(store.Query{Limit: 1})
	m.committing.Unlock() // the event loop does not wait for the other records

	if limit == 0 || len(h) == 0 {
		return a, revision, nil, err
	}

	h, err = m.History(store.Query{Limit: limit, Before: h[0].Seq + 1})
	return a, revision, h, err
}

// Wait waits until a condition is true for an application. If the application does not exist, the condition gets the
// zero App. It is evaluated after every change, on the caller's goroutine.
func (m *Manager) Wait(ctx context.Context, name string, holds func(App) bool) error {
	for {
		m.mu.Lock()
		app := m.views[name]
		changed := m.changed
		m.mu.Unlock()

		if holds(app) {
			return nil
		}

		select {
		case <-changed:
		case <-m.ended:
			return m.over()
		case <-ctx.Done():
			return i18n.Errorf("wait for %s: %w", name, ctx.Err())
		}
	}
}

// stoppedError returns the error for calls that are made after the manager has stopped.
func (m *Manager) over() error {
	if m.endCause != nil {
		return i18n.Errorf("the manager stopped: %w", m.endCause)
	}
	return i18n.Errorf("the manager stopped")
}

// exportInterval is the minimum interval between two writes of readable copies (MG-50).
const exportEvery = 200 * time.Millisecond

// exportBatch is a set of changes to the readable copies, which are the files that show the stored applications and
// targets to users.
type copies struct {
	files []store.File
	gone  []string // the folders to remove
}

// These are the folders of the readable copies.
const (
	ofApps    = "applications/"
	ofTargets = "targets/"
)

// findExistingCopies records the readable copies that a previous process wrote, so that obsolete copies are removed and
// the others are updated.
func (m *Manager) exported() {
	m.retarget = true

	for _, folder := range []string{ofApps, ofTargets} {
		entries, err := os.ReadDir(filepath.Join(m.cfg.Dir, folder))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			m.log.Warn("look for readable copies", "error", err)
		}

		for _, e := range entries {
			m.written[folder+e.Name()] = 0
		}
	}
}

// takeChangedCopies returns the readable copies that have changed since the last call, and marks them as written. Only
// the event loop calls it, or stopGoroutines after the loop has stopped.
func (m *Manager) readable() (c copies) {
	there := map[string]bool{}
	for name, a := range m.views {
		there[ofApps+name] = true
		if a.Damaged == "" && m.written[ofApps+name] != a.Version {
			c.files = append(c.files, store.Readable(m.store.state, name)...)
			m.written[ofApps+name] = a.Version
		}
	}

	for _, t := range m.store.state.Targets() {
		there[ofTargets+t.ID] = true
		m.written[ofTargets+t.ID] = 1
	}

	if m.retarget {
		m.retarget = false
		c.files = append(c.files, store.ReadableTargets(m.store.state, m.public)...)
	}

	for name := range m.written {
		if !there[name] {
			c.gone = append(c.gone, name)
			delete(m.written, name)
		}
	}

	return c
}

// publicProperties returns the properties of a target with the secrets masked. If the handler is unknown, secrets are
// only recognised by the names of their keys.
func (m *Manager) public(t manager.Target) map[string]string {
	var about target.Description
	if h, err := m.cfg.Targets.Handler(t.Properties["handler"]); err == nil {
		about = h.Describe()
	}
	return about.Public(t.Properties)
}

// affectsTargets reports whether a step may have changed the readable copies of targets: their definitions,
// associations or machines.
func retargets(s eventloop.Step) bool {
	return slices.ContainsFunc(s.Effects, func(e fsm.Effect) bool {
		switch e.(type) {
		case manager.TargetChanged, manager.TemplateChanged,
			manager.AppChanged, manager.CreateMachine, manager.TerminateMachine:
			return true
		case manager.Changed:
			_, machine := s.Event.(manager.MachineTerminated)
			return machine
		}

		return false
	})
}

// queueExport passes the changed readable copies to the goroutine that writes them. If that goroutine is busy, a later
// call passes them.
func (m *Manager) offer() {
	if len(m.exports) > 0 {
		return
	}

	if c := m.readable(); len(c.files)+len(c.gone) > 0 {
		m.exports <- c // the buffer is free, because only the event loop sends
	}
}

// runExporter writes the queued readable copies until ctx is cancelled.
func (m *Manager) export(ctx context.Context) {
	for retry.Sleep(ctx, exportEvery) == nil {
		select {
		case <-ctx.Done():
			return
		case c := <-m.exports:
			m.write(c)
		}
	}
}

// writeCopies writes and removes the readable copies of a batch. Errors are only logged.
func (m *Manager) write(c copies) {
	if len(c.files) > 0 {
		if err := m.store.Export(c.files); err != nil {
			m.log.Warn("write readable copies", "error", err)
		}
	}

	for _, name := range c.gone {
		if err := m.store.Unexport(name); err != nil {
			m.log.Warn("remove a readable copy", "of", name, "error", err)
		}
	}
}

// exportRemaining writes the remaining readable copies after the event loop has stopped.
func (m *Manager) exportLast() {
	select {
	case c := <-m.exports:
		m.write(c)
	default:
	}
	m.write(m.readable())
}

// Templates returns all templates, including damaged ones (MG-53). It waits for a template that is being loaded,
// because the feed announces a template before its files are in place.
func (m *Manager) Templates() []*template.Template { return m.templates.AllLoaded() }

// Template returns a template that is loaded and not damaged, without waiting.
func (m *Manager) Template(id template.ID) (*template.Template, bool) { return m.templates.Find(id) }

// Bus returns the connection to the broker, for example to show its state.
func (m *Manager) Bus() bus.Bus { return m.bus }

// App is a snapshot of an application.
type App = api.App
