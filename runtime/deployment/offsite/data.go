package offsite

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

// Data gives access to the data of one application in one environment, and to their backups. Managers and gateways
// both use it, and the deployment need not exist.
//
// Invariants:
//   - All state is in the Store, which has a lock across processes. A Data may therefore be copied and discarded.
//   - A machine whose recorded volumes are gone is only created after a user has accepted that loss.
type Data struct {
	Application string
	Environment string
	Domain      string
	// Host is the name of the host of the manager.
	Host string
	// Target has the properties of the environment.
	Target map[string]string

	Store Store
	// KeptDir is the folder in which containers find the data that are in no named volume.
	KeptDir string

	// Secret returns the value of a secret of the application.
	Secret func(name string) (string, error)
	// OpenHandler returns the handler of the machines, or nil if it cannot make backups. In both cases, the caller
	// must call release.
	OpenHandler func() (handler target.BackupHandler, release func())
}

func (d Data) key() target.Key { return target.Key{Domain: d.Domain, App: d.Application} }

// qualifiedName returns the name of an application in an environment as users write it, such as shop@staging.
func qualifiedName(application, environment string) string {
	if environment == "" {
		return application
	}
	return application + "@" + environment
}

// settings returns the settings of the backups. It fails if the environment has no backups.
func (d Data) settings() (Settings, error) {
	settings, err := Read(d.Target)
	if err == nil && settings.Kind == Nowhere {
		err = api.ErrRefused.Errorf("%s has no backups, because they need an environment on one server or in a "+
			"cluster, with a line such as backup = sftp://USER@HOST/FOLDER in its file. "+
			"To save the data now, use roboconf volume export, or run a dump with roboconf exec",
			qualifiedName(d.Application, d.Environment))
	}
	return settings, err
}

// withStage calls a function with an empty stage, and closes the stage afterwards.
func (d Data) withStage(
	ctx context.Context, options target.StageOptions, use func(target.BackupHandler, target.Stage) error,
) error {
	handler, release := d.OpenHandler()
	defer release()

	if handler == nil {
		return api.ErrRefused.Errorf("backups of data need machines that are containers of one engine or a cluster")
	}

	stage, err := handler.OpenStage(ctx, d.key(), options)
	if err != nil {
		return err
	}

	err = use(handler, stage)
	closeErr := stage.Close(ctx)

	return cmp.Or(err, closeErr)
}

// missingSecrets returns the names of the secrets that the settings need and that have no value.
func (d Data) missingSecrets(settings Settings) (missing []string) {
	for _, name := range settings.Secrets() {
		if _, err := d.Secret(name); errors.Is(err, secret.ErrNone) {
			missing = append(missing, name)
		}
	}
	return missing
}

// repository returns the repository of the environment, without a stage. An empty key stands for the stored key, which
// may be missing.
func (d Data) repository(key string) (Repository, error) {
	st, err := d.Store.Read()
	if err != nil {
		return Repository{}, err
	}

	settings, err := d.settings()
	if err != nil {
		return Repository{}, err
	}

	if missing := d.missingSecrets(settings); len(missing) > 0 {
		return Repository{}, api.ErrSecrets.With("names", strings.Join(missing, ",")).Errorf(
			"S3 needs the secrets %s; store each with roboconf secret set -e %s NAME",
			api.Few(missing), d.Environment)
	}

	repo := Repository{
		Settings:    settings,
		Application: d.Application,
		Environment: d.Environment,
		Key:         cmp.Or(strings.TrimSpace(key), st.Key),
		HostKeys:    st.HostKeys[settings.Address],
	}

	for _, name := range settings.Secrets() {
		value, err := d.Secret(name)
		if err != nil {
			return Repository{}, err
		}
		repo.Credentials = append(repo.Credentials, value)
	}

	return repo, nil
}

// stageOptions returns the options for a stage that can reach the storage.
func (s Storage) stageOptions(exclusive bool) target.StageOptions {
	options := target.StageOptions{Exclusive: exclusive, Repository: true}
	if s.Kind == Folder {
		options.Folder = s.Path
	}
	return options
}

// withRepository calls a function with the connected repository, which must exist.
func (d Data) withRepository(ctx context.Context, key string, exclusive bool, use func(Repository) error) error {
	repo, err := d.repository(key)
	if err != nil {
		return err
	}

	// A stage would create the missing folder.
	if repo.Kind == Folder && isMissing(filepath.Join(repo.Path, repo.Dir())) {
		return i18n.Errorf("%s: %w", repo.Address, ErrNone)
	}

	st, _ := d.Store.Read() // The call of repository has just read the store.
	if key == "" && st.Series == "" && !st.HasBackups() {
		return api.ErrBackupKey.Errorf("%s does not have the key of the backups", repo.thisMaker())
	}

	return d.withStage(ctx, repo.stageOptions(exclusive), func(_ target.BackupHandler, stage target.Stage) error {
		repo.Stage = stage
		if err := repo.Connect(ctx); err != nil {
			return err
		}
		return use(repo)
	})
}

// ListBackups returns the backups, the oldest first. An empty key stands for the stored key.
func (d Data) ListBackups(ctx context.Context, key string) (list []api.DataBackup, err error) {
	err = d.withRepository(ctx, key, false, func(repo Repository) (err error) {
		list, err = repo.List(ctx)
		return err
	})
	if errors.Is(err, ErrNone) {
		return []api.DataBackup{}, nil
	}

	return list, err
}

// FetchBackup passes the description of a backup to found, then writes the backup to w.
func (d Data) FetchBackup(ctx context.Context, q api.BackupRequest, found func(api.DataBackup), w io.Writer) error {
	return d.withRepository(ctx, q.Key, false, func(repo Repository) error {
		b, err := repo.Find(ctx, q.ID)
		if err != nil {
			return err
		}

		found(b)
		return repo.Export(ctx, b, w)
	})
}

// UpdateAccess stores the host keys of a request, and whether the user has saved the key of the backups. It returns the
// keys.
func (d Data) UpdateAccess(ctx context.Context, q api.BackupAccessRequest) (api.BackupAccess, error) {
	settings, err := d.settings()
	if err != nil {
		return api.BackupAccess{}, err
	}

	for n, line := range q.HostKeys {
		q.HostKeys[n], err = ParseHostKey(line)
		if err != nil {
			return api.BackupAccess{}, api.ErrBadRequest.Errorf("%w", err)
		}
	}

	st, err := d.Store.Change(ctx, func(st *State) {
		st.KeyGiven = st.KeyGiven || q.KeyGiven
		if len(q.HostKeys) > 0 {
			known := map[string][]string{}
			maps.Copy(known, st.HostKeys)
			known[settings.Address] = q.HostKeys
			st.HostKeys = known
		}
	})

	return api.BackupAccess{
		Key:           st.Key,
		KeyGiven:      st.KeyGiven,
		AuthorizedKey: AuthorizedKey(st.Key),
		Works:         st.Place == settings.Address && st.HasBackups() && st.Failed.IsZero(),
	}, err
}

// Status returns the status of the backups, which may be nil, and all alerts about them.
func (d Data) Status(now time.Time) (*api.BackupStatus, []i18n.Text) {
	if !target.CanHaveBackups(d.Target) {
		return nil, nil
	}

	settings, settingsErr := Read(d.Target)
	st, err := d.Store.Read()
	if err = cmp.Or(err, settingsErr); err != nil {
		return nil, []i18n.Text{i18n.FromError(err)}
	}

	if settings.Kind == Nowhere || st.Series == "" {
		if len(st.Volumes) > 0 { // There are data without backups.
			return &api.BackupStatus{InCluster: settings.InCluster}, nil
		}
		return nil, nil
	}

	st = st.For(settings.Storage, now)
	status := &api.BackupStatus{
		Place:      settings.Address,
		Last:       st.Last,
		Next:       st.Due(settings, now),
		Omitted:    st.Omitted,
		Alarms:     st.Alarms(settings, now),
		KeyPending: !st.KeyGiven,
		InCluster:  settings.InCluster,
	}

	alerts := slices.Clone(status.Alarms)
	if !st.KeyGiven {
		alerts = append(alerts, KeyReminder(d.Environment, settings.InCluster))
	}

	return status, alerts
}

// Forget records that a user has removed all volumes. The key stays, because the backups do.
func (d Data) Forget() error {
	var storeErr error
	if !isMissing(string(d.Store)) {
		_, storeErr = d.Store.Change(context.Background(), func(st *State) {
			st.Volumes = nil
			st.Series = ""
			st.Restoring = false
		})
	}

	removeErr := os.RemoveAll(d.restoredDir())
	return cmp.Or(storeErr, removeErr)
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, os.ErrNotExist)
}
