package deployment

import (
	"cmp"
	"context"
	"crypto/rand"
	"io"
	"os"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// DataRestore says which backup replaces the data of an application.
type DataRestore struct {
	api.BackupRequest
	Archive  io.Reader // a fetched backup; nil for one of the repository
	Host     Host
	Progress func(i18n.Text)
	// Undeploy removes the machines and ends the manager. It is nil if there is no deployment.
	Undeploy func(context.Context) error
}

// RestoreData replaces the data and the generated secrets of an application, which is then not deployed. Nothing
// changes before the whole backup was read. The deployment need not exist, see Planned.
func (f Record) RestoreData(ctx context.Context, o DataRestore) error {
	if o.Archive != nil {
		alone := target.StageOptions{Exclusive: true}
		return f.withStage(ctx, alone, func(_ target.BackupHandler, s target.Stage) error {
			if err := offsite.Import(ctx, s, o.Archive); err != nil {
				return i18n.Errorf("read the backup: %w", err)
			}
			return f.restoreFrom(ctx, s, o)
		})
	}

	return f.readBackups(ctx, o.Key, true, func(r offsite.Repository) error {
		b, err := r.Find(ctx, o.ID)
		if err == nil {
			o.Progress(i18n.Textf("reading the backup %s", b.ID))
			err = r.Load(ctx, b)
		}

		o.Key = r.Key

		if err != nil {
			return err
		}

		return f.restoreFrom(ctx, r, o)
	})
}

func (f Record) restoreFrom(ctx context.Context, stage target.Stage, o DataRestore) error {
	var kept backup.Manifest
	m, err := offsite.ReadManifest(ctx, stage)
	if err == nil {
		err = offsite.ReadFile(ctx, stage, offsite.ManagerFile, func(r io.Reader) (err error) {
			kept, err = backup.Verify(r)
			return err
		})
	}

	if err == nil && m.Application != f.Name {
		err = i18n.Errorf("the backup is of %s, not of %s", m.Application, f.Name)
	}

	if err != nil {
		return i18n.Errorf("read the backup: %w", err)
	}

	ctx = context.WithoutCancel(ctx)
	if _, err := f.dataState().Change(ctx, func(st *offsite.State) { st.Restoring = true }); err != nil {
		return err
	}

	if o.Undeploy != nil {
		err = o.Undeploy(ctx)
	}
	if err == nil {
		err = f.replaceGenerated(kept.Applications[f.Name].Generated)
	}
	if err == nil && m.Environment == f.Environment { // a lab does not get the keys of production
		err = f.restoreManager(ctx, stage, kept, o)
	}
	if err == nil {
		err = f.installData(ctx, stage, m.Parts, o.Undeploy != nil || m.Environment == f.Environment)
	}

	if err == nil {
		_, err = f.dataState().Change(ctx, func(st *offsite.State) { f.recordRestore(st, m, o, time.Now()) })
	}

	if err != nil {
		return i18n.Errorf("the restore is not complete, so run it again: %w", err)
	}

	o.Progress(i18n.Textf("the data of %s are restored, as they were at %s", In(m.Application, m.Environment),
		m.Time.Format("2006-01-02 15:04:05 MST")))

	if m.Unsaved != "" {
		o.Progress(i18n.Textf("warning: that backup is incomplete: %s", m.Unsaved))
	}
	if len(m.Omitted) > 0 {
		o.Progress(i18n.Textf("not in the backup: %s", i18n.Join("; ", m.Omitted...)))
	}

	return nil
}

// recordRestore makes the next backups continue the one that was restored.
func (f Record) recordRestore(st *offsite.State, m offsite.Manifest, o DataRestore, now time.Time) {
	st.Volumes = m.Volumes()
	st.Series = m.Series
	st.Restoring = false
	st.Restored = true
	st.Branch = rand.Text()
	st.RestoredFrom = m.Time
	s, _ := offsite.Read(f.Target) // the plan reports errors

	*st = st.For(s.Storage, now)
	st.Since = now
	switch {
	case o.Archive == nil:
		st.KeyGiven = st.KeyGiven || st.Key != o.Key
		st.Key = o.Key
		st.Failed = time.Time{}
		st.Failure = ""
		if !st.HasBackups() {
			st.Stored(m, now)
		}
	case m.Environment == f.Environment && !st.HasBackups() && m.Key != "":
		st.Key = m.Key
		st.KeyGiven = false
	}
}

// restoredVolumes returns the time of the backup for each volume of a machine that a restore has just filled. The
// name of a volume in the engine ends with that in the model.
func (f Record) restoredVolumes(m machineVolumes) map[string]time.Time {
	st, _ := f.dataState().Read() // the plan reports errors
	times := map[string]time.Time{}
	for _, w := range m.Wanted {
		for _, v := range st.Volumes {
			if st.Restored && !st.Restoring && v.Path == m.spec.Key.Scope && strings.HasSuffix(w.Name, "-"+v.Name) {
				times[w.Name] = st.RestoredFrom
			}
		}
	}

	return times
}

// replaceGenerated stores the passwords that belong to restored data. Others stay.
func (f Record) replaceGenerated(secrets []backup.Secret) error {
	var all []api.GeneratedSecret
	for _, s := range secrets {
		all = append(all, api.GeneratedSecret(s))
	}
	return f.Generated().Overwrite(f.Name, all)
}

// restoreManager gives a new server the state of the former manager. One with a deployment gets the missing secrets.
func (f Record) restoreManager(ctx context.Context, stage target.Stage, kept backup.Manifest, o DataRestore) error {
	shared, err := secret.Own(os.Getenv)
	if err != nil {
		return err
	}

	r := restoration{manifest: kept, o: RestoreOptions{
		Source:          f.Source,
		Environment:     f.Environment,
		WithoutMachines: true,
		Secrets:         shared,
		Target:          func() (platform.Kind, map[string]string, error) { return f.Machines, f.Target, nil },
		Confirm:         func(Record) error { return nil },
	}}

	if o.Undeploy != nil {
		err = cmp.Or(r.addSecrets(), r.addMissing(f.Secrets().Own, kept.Applications[f.Name].Secrets))
	} else {
		err = offsite.ReadFile(ctx, stage, offsite.ManagerFile, func(archive io.Reader) (err error) {
			_, r.notes, err = o.Host.Restore(ctx, archive, r.o)
			r.note("the tokens in the backup work again, also those that were removed after it")
			return err
		})
	}

	if err != nil {
		return err
	}

	for _, note := range r.notes {
		o.Progress(note)
	}

	return nil
}
