package deployment

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// dataState is outside of the folder of the deployment, for the same reason as Generated.
func (f Record) dataState() offsite.Store {
	name := readableName(f.Name, f.Domain, f.Name) + ".json"
	return offsite.Store(filepath.Join(filepath.Dir(f.OnHost().Root), "data", name))
}

func (f Record) dataKey() target.Key { return target.Key{Domain: f.Domain, App: f.Name} }

// backupSettings returns an error unless backups are made.
func (f Record) backupSettings() (offsite.Settings, error) {
	s, err := offsite.Read(f.Target)
	if err == nil && s.Kind == offsite.Nowhere {
		err = api.ErrRefused.Errorf("%s has no backups: they need an environment with one-server = true and a line "+
			"such as backup = sftp://USER@HOST/FOLDER, and a push", In(f.Name, f.Environment))
	}
	return s, err
}

// withStage calls a function with an empty stage.
func (f Record) withStage(
	ctx context.Context, o target.StageOptions, do func(target.BackupHandler, target.Stage) error,
) error {
	provider := f.openProvider(nil)
	defer provider.Close()

	h, ok := provider.Handler().(target.BackupHandler)
	if !ok {
		return api.ErrRefused.Errorf("backups of data need machines that are containers of one engine")
	}

	stage, err := h.OpenStage(ctx, f.dataKey(), o)
	if err != nil {
		return err
	}

	return cmp.Or(do(h, stage), stage.Close(ctx))
}

// repository describes that of the environment. An empty key stands for the stored one, which may be missing.
func (f Record) repository(key string) (r offsite.Repository, o target.StageOptions, err error) {
	st, err := f.dataState().Read()
	if err == nil {
		r.Settings, err = f.backupSettings()
	}

	r.Application = f.Name
	r.Environment = f.Environment
	r.Key = cmp.Or(strings.TrimSpace(key), st.Key)
	r.HostKeys = st.HostKeys[r.Address]

	if missing := f.missingSecrets(r.Secrets()); len(missing) > 0 {
		return r, o, api.ErrSecrets.With("names", strings.Join(missing, ",")).Errorf(
			"S3 needs the secrets %s; store each with roboconf secret set --at %s NAME",
			api.Few(missing), f.Environment)
	}

	for _, name := range r.Secrets() {
		value, failed := f.machineSecrets(platform.OwnSecret)(name)
		r.Credentials = append(r.Credentials, value)
		err = cmp.Or(err, failed)
	}

	if r.Kind == offsite.Folder {
		o.Folder = r.Path
	}

	return r, o, err
}

// readBackups calls a function with the repository, which must exist.
func (f Record) readBackups(ctx context.Context, key string, exclusive bool, do func(offsite.Repository) error) error {
	r, o, err := f.repository(key)
	if err != nil {
		return err
	}
	if r.Kind == offsite.Folder && isMissing(filepath.Join(r.Path, r.Dir())) { // a stage would create the folder
		return i18n.Errorf("%s: %w", r.Address, offsite.ErrNone)
	}

	if st, _ := f.dataState().Read(); key == "" && st.Series == "" && !st.HasBackups() { // it was just read
		return api.ErrBackupKey.Errorf("this server does not have the key of the backups")
	}

	o.Exclusive = exclusive
	return f.withStage(ctx, o, func(_ target.BackupHandler, stage target.Stage) error {
		r.Stage = stage
		if err := r.Connect(ctx); err != nil {
			return err
		}
		return do(r)
	})
}

// ListBackups returns the backups of the data, the oldest first.
func (f Record) ListBackups(ctx context.Context, key string) (list []api.DataBackup, err error) {
	err = f.readBackups(ctx, key, false, func(r offsite.Repository) (err error) {
		list, err = r.List(ctx)
		return err
	})
	if errors.Is(err, offsite.ErrNone) {
		return []api.DataBackup{}, nil
	}

	return list, err
}

// FetchBackup writes a backup of the data, after it has passed its description to found.
func (f Record) FetchBackup(ctx context.Context, q api.BackupRequest, found func(api.DataBackup), w io.Writer) error {
	return f.readBackups(ctx, q.Key, false, func(r offsite.Repository) error {
		b, err := r.Find(ctx, q.ID)
		if err != nil {
			return err
		}

		found(b)
		return r.Export(ctx, b, w)
	})
}

// BackupAccess stores what a user tells, and returns the keys.
func (f Record) BackupAccess(ctx context.Context, q api.BackupAccessRequest) (none api.BackupAccess, _ error) {
	s, err := f.backupSettings()
	if err != nil {
		return none, err
	}

	for n, line := range q.HostKeys {
		q.HostKeys[n], err = offsite.ParseHostKey(line)
		if err != nil {
			return none, api.ErrBadRequest.Errorf("%w", err)
		}
	}

	st, err := f.dataState().Change(ctx, func(st *offsite.State) {
		st.KeyGiven = st.KeyGiven || q.KeyGiven
		if len(q.HostKeys) > 0 {
			known := map[string][]string{}
			maps.Copy(known, st.HostKeys)
			st.HostKeys = known
			known[s.Address] = q.HostKeys
		}
	})

	return api.BackupAccess{
		Key:           st.Key,
		KeyGiven:      st.KeyGiven,
		AuthorizedKey: offsite.AuthorizedKey(st.Key),
		Works:         st.Place == s.Address && st.HasBackups() && st.Failed.IsZero(),
	}, err
}

// Backups returns the state of the backups, which may be nil, and all alarms about them.
func (f Record) Backups(now time.Time) (*api.BackupStatus, []i18n.Text) {
	var st api.Status
	f.addBackups(&st, now)
	return st.Backup, st.Alarms
}

// addBackups adds the age of the backups to a status, and their alarms.
func (f Record) addBackups(to *api.Status, now time.Time) {
	if !target.OnOneServer(f.Target) {
		return
	}

	s, invalid := offsite.Read(f.Target)
	st, err := f.dataState().Read()
	to.Alarms = slices.Clip(to.Alarms)
	switch {
	case err != nil || invalid != nil:
		to.Alarms = append(to.Alarms, i18n.FromError(cmp.Or(err, invalid)))

	case s.Kind != offsite.Nowhere && st.Series != "":
		st = st.For(s.Storage, now)
		to.Backup = &api.BackupStatus{
			Place:      s.Address,
			Last:       st.Last,
			Next:       st.Due(s, now),
			Omitted:    st.Omitted,
			Alarms:     st.Alarms(s, now),
			KeyPending: !st.KeyGiven,
		}

		to.Alarms = append(to.Alarms, to.Backup.Alarms...)
		if !st.KeyGiven {
			to.Alarms = append(to.Alarms, offsite.KeyReminder(f.Environment))
		}

	case len(st.Volumes) > 0:
		to.Backup = &api.BackupStatus{}
	}
}
