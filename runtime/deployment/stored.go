package deployment

import (
	"errors"
	"log/slog"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/store"
)

// StoredStatus returns the status that the last manager stored. The caller holds the lock.
func (h Handle) StoredStatus() (api.Status, error) {
	st := h.RecordedStatus()

	if err := h.checkNotSuperseded(); err != nil {
		return st, err
	}

	app, err := h.StoredApp(h.Name)
	if app.Graph != nil {
		st.Instances = h.describeInstances(app)
		h.addAutomation(&st, app.Automation)
		h.addBackups(&st, time.Now())
		h.addMove(&st)
		h.markChangedSecrets(st.Instances, app)
		h.ReleaseStore().AddTo(&st, app)
	}

	return st, err
}

// StoredApp returns an application as the last manager stored it, or the zero value if there is none. The caller holds
// the lock.
func (f Record) StoredApp(name string) (managerd.App, error) {
	apps, err := managerd.Peek(f.path("manager"), slog.New(slog.DiscardHandler))
	if err != nil {
		return managerd.App{}, f.withRecoveryAdvice(err)
	}

	for _, a := range apps {
		if a.Name == name {
			return a, nil
		}
	}

	return managerd.App{}, nil
}

// withRecoveryAdvice adds advice on how to recover to an error about a damaged store. The machines can be found without
// the store. Other errors are returned unchanged.
func (f Record) withRecoveryAdvice(err error) error {
	if !errors.Is(err, store.ErrDamaged) {
		return err
	}
	return i18n.Errorf("%w; the machines keep running, but their state is lost: restore an intact copy of that "+
		"file, or remove them with all their data by running roboconf down %s, then recreate them with roboconf up",
		err, shellword.File(f.Reference()))
}

// StoredHistory returns the history that the last manager stored, the newest first. The caller holds the lock.
func (f Record) StoredHistory(q store.Query) ([]store.Record, error) {
	s, err := store.Open(f.path("manager"), store.Options{})
	if err != nil {
		return nil, f.withRecoveryAdvice(err)
	}

	all, err := s.History(q)
	return all, errors.Join(err, s.Close())
}
