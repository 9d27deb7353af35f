package deployment

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/deployment/secrets"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
)

// snapshotDir is the folder that holds the files of a backup while the backup is being written.
const snapshotDir = "snapshot"

// notInBackups lists the entries of the deployment folder that backups omit, because they are only meaningful on this
// host or because a manager recreates them. The messages in the broker would be out of date.
var notInBackups = []string{
	snapshotDir, lockFile, socketFile, "ssh-agent", "links.json",
	"manager.log", "uploads", "machines", "broker", "rabbitmq",
	"manager/state.db", "manager/state.holder", "manager/applications",
}

// Backup writes an archive with everything that a manager needs to continue on another host. It blocks plans while it
// links the files, but not while it writes to w. It never blocks operations or agents.
func (s *Running) Backup(ctx context.Context, w io.Writer) error {
	if exists, _ := s.deploymentState(); !exists {
		return i18n.Errorf("back up %s: no plan was applied yet", s.Name)
	}

	if !s.backupMu.TryLock() {
		return i18n.Errorf("back up %s: another backup is being written; try again later", s.Name)
	}

	defer s.backupMu.Unlock()

	dir := s.path(snapshotDir)
	defer os.RemoveAll(dir)

	m, err := s.stageBackup(ctx, dir)
	if err == nil {
		err = backup.Write(w, m, os.DirFS(dir))
	}

	if err != nil {
		return i18n.Errorf("back up %s: %w", s.Name, err)
	}

	return nil
}

// stageBackup fills dir with the files of a backup, and returns its manifest. It copies the database first, because
// recipes, keys and secrets are stored before the database refers to them, and only plans remove files that it needs.
func (s *Running) stageBackup(ctx context.Context, dir string) (m backup.Manifest, err error) {
	if !s.membershipMu.TryLock() {
		return m, i18n.Errorf("an application is being added or removed; try again later")
	}

	defer s.membershipMu.Unlock()

	apps := s.openApplications()
	for _, app := range apps {
		if err := app.releases.Lock(ctx); err != nil {
			return m, err
		}
		defer app.releases.Unlock()
		app.output.Sync()
		app.actions.Sync()
	}

	m = backup.Manifest{
		Time:         time.Now().UTC().Truncate(time.Second),
		Host:         s.Host,
		Application:  s.Name,
		Environment:  s.Environment,
		Secrets:      map[string][]byte{},
		Applications: map[string]backup.Application{},
	}

	if err := s.Current().checkCanTakeOver(); err != nil {
		m.Immovable = err.Error()
	}

	if err := os.RemoveAll(dir); err != nil {
		return m, err
	}

	state := filepath.Join(dir, backup.Deployment)
	if err := s.manager.CopyStore(filepath.Join(state, "manager")); err != nil {
		return m, err
	}

	if err := linkState(s.Dir, state); err != nil {
		return m, err
	}

	for _, app := range apps {
		f := app.Current()
		files := filepath.Join(dir, backup.Files, app.Name)
		if err := app.copySource(ctx, files); err != nil {
			return m, err
		}

		if err := app.addCredentials(&m); err != nil {
			return m, err
		}

		if pushed := f.settingsDir(); pushed != f.Source {
			if err := f.copySettings(files, pushed); err != nil {
				return m, err
			}
		}
	}

	return m, nil
}

// linkState links the files of a deployment folder into another folder with release.LinkAll, except for notInBackups.
// It tolerates files that are replaced, appended to or removed concurrently.
func linkState(from, to string) error {
	return fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		switch skipped := slices.Contains(notInBackups, name) || strings.HasPrefix(name, "manager/state.db."); {
		case err != nil:
		case skipped && d.IsDir():
			return fs.SkipDir
		case d.IsDir():
			err = os.MkdirAll(filepath.Join(to, name), 0o700)
		case d.Type().IsRegular() && !skipped:
			err = release.LinkAll(filepath.Join(from, name), filepath.Join(to, name))
		}

		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}

		return err
	})
}

// copySource copies the model of the current release to a folder, because the application folder may contain changes
// that were never applied. The settings come from the application folder if it still exists.
func (s *Running) copySource(ctx context.Context, to string) (err error) {
	app, _ := s.manager.App(s.Name)
	list, err := s.releases.List(app)
	if err != nil {
		return err
	}

	settings := []string{".roboconf"}
	for _, properties := range target.Each(s.Target) {
		if extra := properties[target.UserDataExtra]; filepath.IsLocal(extra) {
			settings = append(settings, filepath.ToSlash(filepath.Clean(extra)))
		}
	}

	copyModel := func(from, to string) error {
		if err := os.MkdirAll(to, 0o700); err != nil {
			return i18n.Errorf("copy %s: %w", from, err)
		}

		if err := template.CopyModel(ctx, from, to, settings...); err != nil {
			return i18n.Errorf("copy %s: %w", from, err)
		}

		return nil
	}

	released := s.releases.Dir(list.Current())
	if released == "" || isMissing(released) {
		return copyModel(s.Source, to)
	}

	if err := copyModel(released, to); err != nil || isMissing(s.Source) {
		return err
	}

	draft := to + "%draft" // No application can have this name.
	defer func() { err = cmp.Or(err, os.RemoveAll(draft)) }()

	if err := copyModel(s.Source, draft); err != nil {
		return err
	}

	for _, name := range settings {
		if err := replaceWithCopy(filepath.Join(to, name), filepath.Join(draft, name)); err != nil {
			return err
		}
	}

	return nil
}

// addCredentials adds the secrets and the permissions of the application to a manifest.
func (s *Running) addCredentials(m *backup.Manifest) error {
	var a backup.Application
	generated, err := s.generated.List(s.Name)
	for _, g := range generated {
		a.Generated = append(a.Generated, backup.Secret(g))
	}

	if err == nil {
		a.Trust, err = s.opt.Trust.Lines(s.Source)
	}
	if err == nil {
		a.EnvironmentTrust, err = s.opt.Trust.Lines(s.opt.Trust.EnvironmentKey(s.Source))
	}
	if err == nil && s.Environment != "" {
		a.TargetTrust, err = s.opt.Trust.Lines(In(s.Source, s.Environment))
	}

	if err != nil {
		return err
	}

	settings := slices.Collect(maps.Values(s.Target))
	if p, err := s.trustedPreferences(); err == nil {
		settings = slices.AppendSeq(settings, maps.Values(p.All()))
	}

	var secretUses []model.SecretUse
	if app, _ := s.manager.App(s.Name); app.Graph != nil {
		secretUses = secrets.Stored(&model.Application{Graph: app.Graph, Instances: app.Instances})
	}

	shared, err := secrets.NewResolver(s.Source, s.opt.Trust, s.opt.Secret).Export(secretUses, settings)
	scope := s.Current().Secrets()
	ownNames, listErr := scope.Own.Names()
	if err = cmp.Or(err, listErr); err != nil {
		return err
	}

	a.Secrets = map[string][]byte{}
	for _, name := range ownNames {
		value, err := scope.Value(name)
		if err != nil {
			return err
		}
		a.Secrets[name] = []byte(value)
		delete(shared, name)
	}

	revisions, err := scope.Revisions()
	a.Revisions = manager.Revisions(revisions).Only(slices.AppendSeq(ownNames, maps.Keys(shared)))
	m.Applications[s.Name] = a
	maps.Copy(m.Secrets, shared)

	return err
}
