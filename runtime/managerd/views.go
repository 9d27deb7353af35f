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
func (m *Manager) initViews() {
	m.updateViews()
	for name, a := range m.views {
		m.views[name] = a.Stored()
	}
}

// probeRefreshInterval is how often the snapshots get the values of probes, however many reports arrive.
const probeRefreshInterval = time.Second

// updateViews updates the snapshots of the applications that have changed, wakes up the callers of Wait, and queues the
// readable copies. The event loop calls it after each batch of steps, because only the loop may read the state machine.
// Readers are not blocked meanwhile.
func (m *Manager) updateViews() {
	names := m.store.state.Apps()
	damaged := m.store.state.DamagedApps()
	next := map[string]App{}
	same := len(names)+len(damaged) == len(m.views)

	now := m.cfg.Now()
	measure := now.Sub(m.probesRefreshedAt).Abs() >= probeRefreshInterval
	if measure {
		m.probesRefreshedAt = now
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

			old.Requested = m.requestedProperties(name, old.Statuses)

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
		close(m.viewsChanged)
		m.viewsChanged = make(chan struct{})
		m.mu.Unlock()
	}

	m.queueExport()
}

// requestedProperties returns the properties with which the machines of an application were requested, by path. It
// returns nil if there are no machines.
func (m *Manager) requestedProperties(name string, statuses []manager.Status) (all map[string]map[string]string) {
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
	m.commitMu.Lock()
	defer m.commitMu.Unlock()
	a, _ = m.App(name)
	return a, m.feed.Revision()
}

// SnapshotWithHistory is like Snapshot, but also returns up to limit history records up to that revision, newest first.
func (m *Manager) SnapshotWithHistory(name string, limit int) (a App, revision uint64, h []store.Record, err error) {
	m.commitMu.Lock()
	a, _ = m.App(name)
	revision = m.feed.Revision()
	h, err = m.History(store.Query{Limit: 1})
	m.commitMu.Unlock() // the event loop does not wait for the other records

	if limit == 0 || len(h) == 0 {
		return a, revision, nil, err
	}

	h, err = m.History(store.Query{Limit: limit, Before: h[0].Seq + 1})
	return a, revision, h, err
}

// Wait waits until a condition is true for an application. If the application does not exist, the condition gets the
// zero App. It is evaluated after every change, on the caller's goroutine.
func (m *Manager) Wait(ctx context.Context, name string, condition func(App) bool) error {
	for {
		m.mu.Lock()
		app := m.views[name]
		changed := m.viewsChanged
		m.mu.Unlock()

		if condition(app) {
			return nil
		}

		select {
		case <-changed:
		case <-m.ended:
			return m.stoppedError()
		case <-ctx.Done():
			return i18n.Errorf("wait for %s: %w", name, ctx.Err())
		}
	}
}

// stoppedError returns the error for calls that are made after the manager has stopped.
func (m *Manager) stoppedError() error {
	if m.endCause != nil {
		return i18n.Errorf("the manager stopped: %w", m.endCause)
	}
	return i18n.Errorf("the manager stopped")
}

// exportInterval is the minimum interval between two writes of readable copies (MG-50).
const exportInterval = 200 * time.Millisecond

// exportBatch is a set of changes to the readable copies, which are the files that show the stored applications and
// targets to users.
type exportBatch struct {
	files   []store.File
	removed []string // the folders to remove
}

// These are the folders of the readable copies.
const (
	appsFolder    = "applications/"
	targetsFolder = "targets/"
)

// findExistingCopies records the readable copies that a previous process wrote, so that obsolete copies are removed and
// the others are updated.
func (m *Manager) findExistingCopies() {
	m.targetsChanged = true

	for _, folder := range []string{appsFolder, targetsFolder} {
		entries, err := os.ReadDir(filepath.Join(m.cfg.Dir, folder))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			m.log.Warn("look for readable copies", "error", err)
		}

		for _, e := range entries {
			m.exportedVersions[folder+e.Name()] = 0
		}
	}
}

// takeChangedCopies returns the readable copies that have changed since the last call, and marks them as written. Only
// the event loop calls it, or stopGoroutines after the loop has stopped.
func (m *Manager) takeChangedCopies() (c exportBatch) {
	there := map[string]bool{}
	for name, a := range m.views {
		there[appsFolder+name] = true
		if a.Damaged == "" && m.exportedVersions[appsFolder+name] != a.Version {
			c.files = append(c.files, store.Readable(m.store.state, name)...)
			m.exportedVersions[appsFolder+name] = a.Version
		}
	}

	for _, t := range m.store.state.Targets() {
		there[targetsFolder+t.ID] = true
		m.exportedVersions[targetsFolder+t.ID] = 1
	}

	if m.targetsChanged {
		m.targetsChanged = false
		c.files = append(c.files, store.ReadableTargets(m.store.state, m.publicProperties)...)
	}

	for name := range m.exportedVersions {
		if !there[name] {
			c.removed = append(c.removed, name)
			delete(m.exportedVersions, name)
		}
	}

	return c
}

// publicProperties returns the properties of a target with the secrets masked. If the handler is unknown, secrets are
// only recognised by the names of their keys.
func (m *Manager) publicProperties(t manager.Target) map[string]string {
	var about target.Description
	if h, err := m.cfg.Targets.Handler(t.Properties["handler"]); err == nil {
		about = h.Describe()
	}
	return about.Public(t.Properties)
}

// affectsTargets reports whether a step may have changed the readable copies of targets: their definitions,
// associations or machines.
func affectsTargets(s eventloop.Step) bool {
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
func (m *Manager) queueExport() {
	if len(m.exports) > 0 {
		return
	}

	if c := m.takeChangedCopies(); len(c.files)+len(c.removed) > 0 {
		m.exports <- c // the buffer is free, because only the event loop sends
	}
}

// runExporter writes the queued readable copies until ctx is cancelled.
func (m *Manager) runExporter(ctx context.Context) {
	for retry.Sleep(ctx, exportInterval) == nil {
		select {
		case <-ctx.Done():
			return
		case c := <-m.exports:
			m.writeCopies(c)
		}
	}
}

// writeCopies writes and removes the readable copies of a batch. Errors are only logged.
func (m *Manager) writeCopies(c exportBatch) {
	if len(c.files) > 0 {
		if err := m.store.Export(c.files); err != nil {
			m.log.Warn("write readable copies", "error", err)
		}
	}

	for _, name := range c.removed {
		if err := m.store.Unexport(name); err != nil {
			m.log.Warn("remove a readable copy", "of", name, "error", err)
		}
	}
}

// exportRemaining writes the remaining readable copies after the event loop has stopped.
func (m *Manager) exportRemaining() {
	select {
	case c := <-m.exports:
		m.writeCopies(c)
	default:
	}
	m.writeCopies(m.takeChangedCopies())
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
