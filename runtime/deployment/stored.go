package deployment

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/store"
	"github.com/roboconf/workbench/runtime/platform"
)

// StoredStatus returns the status that the last manager stored. The caller holds the lock.
func (f Record) StoredStatus() (api.Status, error) {
	st := f.RecordedStatus()
	if err := f.superseded(); err != nil {
		return st, err
	}
	app, err := f.StoredApp(f.Name)
	if app.Graph != nil {
		st.Instances = f.instances(app.Graph, app.Statuses)
		st.Rules, st.Alarms = app.Automation.Rules, app.Automation.Alarms
		f.addReleases(&st, app)
	}
	return st, err
}

// StoredApp returns an application as the last manager stored it; the zero value if there is none. The caller holds the lock.
func (f Record) StoredApp(name string) (managerd.App, error) {
	apps, err := managerd.Peek(f.path("manager"), slog.New(slog.DiscardHandler))
	if err != nil {
		return managerd.App{}, f.withAdvice(err)
	}
	for _, a := range apps {
		if a.Name == name {
			return a, nil
		}
	}
	return managerd.App{}, nil
}

// withAdvice adds to an error about a damaged store how to continue: machines are found without it.
func (f Record) withAdvice(err error) error {
	if !errors.Is(err, store.ErrDamaged) {
		return err
	}
	return i18n.Errorf("%w; the machines go on, but what was known of them is lost: put a whole copy of that file back, "+
		"or end them with all that they hold by roboconf down %s, then roboconf up makes everything anew", err, shellword.File(f.Reference()))
}

// awaitPendingMachines waits for the machines that a platform still creates for a killed manager, because they would
// never be removed.
func (f Record) awaitPendingMachines(ctx context.Context, progress func(string)) {
	timeout := f.Platform().PendingTimeout
	if timeout == 0 {
		return
	}
	st, err := f.StoredStatus() // a process that was killed before it had a manager created no machine
	if err != nil {
		progress("it cannot be read which machines were being made: " + err.Error())
	}
	var making []string
	for _, i := range st.Instances {
		if i.Machine && i.State == lifecycle.Deploying && i.MachineID == "" {
			making = append(making, i.Path)
		}
	}
	if len(making) == 0 {
		return
	}
	provider := f.openProvider(nil)
	defer provider.Close()
	progress("looking for machines that were being made")
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		made, err := f.existing(ctx, provider)
		missing := func(path string) bool {
			is := func(m platform.Machine) bool { return m.Key.App == f.Name && m.Key.Scope == path }
			return !slices.ContainsFunc(made, is)
		}
		if err == nil && !slices.ContainsFunc(making, missing) {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return // those that are missing were never asked for
		}
	}
}

// StoredHistory returns the history that the last manager stored, the newest first. The caller holds the lock.
func (f Record) StoredHistory(q store.Query) ([]store.Record, error) {
	s, err := store.Open(f.path("manager"), store.Options{})
	if err != nil {
		return nil, f.withAdvice(err)
	}
	all, err := s.History(q)
	return all, errors.Join(err, s.Close())
}
