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

// showStored makes the first snapshots, from the journal alone.
func (m *Manager) showStored() {
	m.show()
	for name, a := range m.views {
		m.views[name] = a.Stored()
	}
}

// measureEvery is how often snapshots get the values of probes, however many reports arrive.
const measureEvery = time.Second

// show updates the snapshots of changed applications. The event loop calls it after each batch of steps, because only
// it may read the state machine. Readers do not wait meanwhile.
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

// requested returns the properties of the machines of an application, by path; nil if it has none.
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

// App returns one application; false when it does not exist.
func (m *Manager) App(name string) (App, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	a, ok := m.views[name]
	return a, ok
}

// Snapshot returns an application with the revision of the last event that it includes. It includes no later one.
func (m *Manager) Snapshot(name string) (a App, revision uint64) {
	m.committing.Lock()
	defer m.committing.Unlock()
	a, _ = m.App(name)
	return a, m.feed.Revision()
}

// SnapshotWithHistory is Snapshot with a number of the records up to that revision, the newest first.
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

// Wait waits until a condition holds for an application. For an application that does not exist, the condition gets
// the zero App. It is evaluated after every change, on the caller's goroutine.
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

// over returns the error for calls after the manager stopped.
func (m *Manager) over() error {
	if m.endCause != nil {
		return i18n.Errorf("the manager stopped: %w", m.endCause)
	}
	return i18n.Errorf("the manager stopped")
}

// exportEvery is the minimum interval between writes of readable copies (MG-50).
const exportEvery = 200 * time.Millisecond

// copies are readable files for users about changed applications and targets.
type copies struct {
	files []store.File
	gone  []string // folders
}

// The folders of readable copies.
const (
	ofApps    = "applications/"
	ofTargets = "targets/"
)

// exported finds the readable copies that an earlier process wrote, so that outdated ones are removed and others are
// updated.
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

// readable returns the copies that changed since the last call. Only the event loop calls it, or halt after the loop
// has ended.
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

// public returns the properties of a target without secrets. If the handler is unknown, only the names of the keys
// identify secrets.
func (m *Manager) public(t manager.Target) map[string]string {
	var about target.Description
	if h, err := m.cfg.Targets.Handler(t.Properties["handler"]); err == nil {
		about = h.Describe()
	}
	return about.Public(t.Properties)
}

// retargets reports whether a step may have changed the readable copies of targets: their definitions, associations
// or machines.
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

// offer passes copies to the goroutine that writes them. If it is busy, a later batch does that.
func (m *Manager) offer() {
	if len(m.exports) > 0 {
		return
	}

	if c := m.readable(); len(c.files)+len(c.gone) > 0 {
		m.exports <- c // the buffer is free, because only the event loop sends
	}
}

// export writes readable copies until ctx ends.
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

// exportLast writes the remaining copies after the event loop has ended.
func (m *Manager) exportLast() {
	select {
	case c := <-m.exports:
		m.write(c)
	default:
	}
	m.write(m.readable())
}

// Templates returns all templates, including damaged ones (MG-53). It waits for one that is being loaded, because the
// feed reports that before its files are in place.
func (m *Manager) Templates() []*template.Template { return m.templates.AllLoaded() }

// Template returns one that is loaded and not damaged, without waiting.
func (m *Manager) Template(id template.ID) (*template.Template, bool) { return m.templates.Find(id) }

// Bus returns the connection to the broker, for example to show its state.
func (m *Manager) Bus() bus.Bus { return m.bus }

// App is a snapshot of an application.
type App = api.App
