package offsite

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/target"
)

// RestoreOptions say which backup replaces the data of an application.
type RestoreOptions struct {
	api.BackupRequest
	// Archive is a fetched backup. If it is nil, the backup comes from the repository.
	Archive io.Reader
	// Partial leaves out the files that a cluster cannot keep. Otherwise they keep the restore from beginning.
	Partial  bool
	Progress func(i18n.Text)
	// Undeploy removes the machines and stops the manager. It is nil if there is no deployment.
	Undeploy func(context.Context) error
}

// Deployment is what a restore changes besides the data.
type Deployment interface {
	// ReplaceGeneratedSecrets stores the passwords that belong to the restored data.
	ReplaceGeneratedSecrets(manifest backup.Manifest) error
	// RestoreManager restores the state of the manager, which is in the ManagerFile of a stage.
	RestoreManager(ctx context.Context, stage target.Stage, manifest backup.Manifest) error
	// IsEmpty reports whether the deployment is known to have no application.
	IsEmpty(ctx context.Context) bool
}

// Restore replaces the data and the generated secrets of the application, which is then not deployed. Nothing changes
// before the whole backup was read.
func (d Data) Restore(ctx context.Context, deployment Deployment, o RestoreOptions) error {
	if o.Archive != nil {
		exclusive := target.StageOptions{Exclusive: true}
		return d.withStage(ctx, exclusive, func(_ target.BackupHandler, stage target.Stage) error {
			if err := Import(ctx, stage, o.Archive); err != nil {
				return i18n.Errorf("read the backup: %w", err)
			}
			return d.restoreFrom(ctx, stage, deployment, o)
		})
	}

	return d.withRepository(ctx, o.Key, true, func(repo Repository) error {
		b, err := repo.Find(ctx, o.ID)
		if err != nil {
			return err
		}

		o.Progress(i18n.Textf("reading the backup %s", b.ID))
		if err := repo.Load(ctx, b); err != nil {
			return err
		}

		o.Key = repo.Key
		return d.restoreFrom(ctx, repo.Stage, deployment, o)
	})
}

// stagedBackup is a backup that is on a stage, and has been verified.
type stagedBackup struct {
	stage   target.Stage
	data    Manifest
	manager backup.Manifest
}

// verifyStage reads the manifests of the backup on a stage. It refuses the backup of another application.
func (d Data) verifyStage(ctx context.Context, stage target.Stage) (b stagedBackup, err error) {
	b.stage = stage

	b.data, err = ReadManifest(ctx, stage)
	if err != nil {
		return b, err
	}

	err = ReadFile(ctx, stage, ManagerFile, func(r io.Reader) (err error) {
		b.manager, err = backup.Verify(r)
		return err
	})
	if err != nil {
		return b, err
	}

	if b.data.Application != d.Application {
		return b, i18n.Errorf("the backup is of %s, not of %s", b.data.Application, d.Application)
	}

	return b, nil
}

// checkInstall returns an error if the stage would refuse the backup. If partial is set, it removes the parts that have
// no place instead, and names their files.
func (b *stagedBackup) checkInstall(ctx context.Context, partial bool) (leftOut []i18n.Text, _ error) {
	checker, ok := b.stage.(target.InstallChecker)
	if !ok {
		return nil, nil
	}

	err := checker.CheckInstall(ctx, b.data.Parts)
	unkept, isUnkept := errors.AsType[*target.UnkeptError](err)
	if !isUnkept {
		return nil, err
	}
	if !partial {
		return nil, i18n.Errorf("%w; to restore without them, add --partial", err)
	}

	b.data.Parts = slices.DeleteFunc(b.data.Parts, func(p target.BackupPart) bool {
		return slices.Contains(unkept.Parts, p)
	})
	return unkept.Files, checker.CheckInstall(ctx, b.data.Parts)
}

// restoreFrom restores the backup on a stage. Once it has changed something, it cannot be canceled.
func (d Data) restoreFrom(ctx context.Context, stage target.Stage, deployment Deployment, o RestoreOptions) error {
	staged, err := d.verifyStage(ctx, stage)
	if err != nil {
		return i18n.Errorf("read the backup: %w", err)
	}

	leftOut, err := staged.checkInstall(ctx, o.Partial)
	if err != nil {
		return i18n.Errorf("nothing was changed: %w", err)
	}

	ctx = context.WithoutCancel(ctx)
	if _, err := d.Store.Change(ctx, func(st *State) { st.Restoring = true }); err != nil {
		return err
	}

	if err := d.replaceWith(ctx, staged, deployment, o); err != nil {
		return i18n.Errorf("the restore is not complete, so run it again: %w", err)
	}

	manifest := staged.data
	o.Progress(i18n.Textf("the data of %s are restored, as they were at %s",
		qualifiedName(manifest.Application, manifest.Environment), manifest.Time.Format("2006-01-02 15:04:05 MST")))

	if manifest.Unsaved != "" {
		o.Progress(i18n.Textf("warning: that backup is incomplete: %s", manifest.Unsaved))
	}
	if len(leftOut) > 0 {
		o.Progress(i18n.Textf("warning: not restored: %s", i18n.Join("; ", leftOut...)))
	}
	if len(manifest.Omitted) > 0 {
		o.Progress(i18n.Textf("not in the backup: %s", i18n.Join("; ", manifest.Omitted...)))
	}

	return nil
}

// replaceWith undeploys the application, then replaces its secrets, its manager and its data with those of a backup.
func (d Data) replaceWith(ctx context.Context, staged stagedBackup, deployment Deployment, o RestoreOptions) error {
	if o.Undeploy != nil {
		if err := o.Undeploy(ctx); err != nil {
			return err
		}
	}

	if err := deployment.ReplaceGeneratedSecrets(staged.manager); err != nil {
		return err
	}

	restoresManager := staged.data.Environment == d.Environment // A lab does not get the keys of production.
	if restoresManager {
		if err := deployment.RestoreManager(ctx, staged.stage, staged.manager); err != nil {
			return err
		}
	}

	deploymentExists := o.Undeploy != nil || restoresManager
	deploymentStays := func() bool { return deploymentExists && !deployment.IsEmpty(ctx) }
	if err := d.install(ctx, staged.stage, staged.data.Parts, deploymentStays); err != nil {
		return err
	}

	_, err := d.Store.Change(ctx, func(st *State) { d.recordRestore(st, staged.data, o, time.Now()) })
	return err
}

// install moves the data from a stage to their places. Unless the deployment stays, the files that are in no named
// volume then wait in restoredDir.
func (d Data) install(
	ctx context.Context, stage target.Stage, parts []target.BackupPart, deploymentStays func() bool,
) error {
	if err := d.TakeRestored(); err != nil { // The files of an earlier restore must not return later.
		return err
	}

	if err := stage.Install(ctx, parts); err != nil {
		return err
	}

	if deploymentStays() {
		return nil
	}

	return d.SetRestoredAside()
}

// recordRestore changes the state so that the next backups continue the restored one.
func (d Data) recordRestore(st *State, m Manifest, o RestoreOptions, now time.Time) {
	st.Volumes = m.Volumes()
	st.Series = m.Series
	st.Restoring = false
	st.Restored = true
	st.Branch = rand.Text()
	st.RestoredFrom = m.Time

	settings, _ := Read(d.Target) // The plan reports errors.
	*st = st.For(settings.Storage, now)
	st.Since = now

	switch {
	case o.Archive == nil:
		st.KeyGiven = st.KeyGiven || st.Key != o.Key
		st.Key = o.Key
		st.Failed = time.Time{}
		st.Failure = ""
		if !st.HasBackups() {
			st.RecordBackup(m, now)
		}

	case m.Environment == d.Environment && !st.HasBackups() && m.Key != "":
		st.Key = m.Key
		st.KeyGiven = false
	}
}

// RestoredVolumes returns the time of the backup for each wanted volume of a machine that a restore has just filled.
// The keys are the names in the engine, which end with the names in the model.
func (d Data) RestoredVolumes(machine string, wanted []target.WantedVolume) map[string]time.Time {
	times := map[string]time.Time{}

	st, _ := d.Store.Read() // The plan reports errors.
	if !st.Restored || st.Restoring {
		return times
	}

	for _, w := range wanted {
		for _, recorded := range st.Volumes {
			if recorded.Path == machine && strings.HasSuffix(w.Name, "-"+recorded.Name) {
				times[w.Name] = st.RestoredFrom
			}
		}
	}

	return times
}

// restoredDir returns the folder that has the files of KeptDir from a restore until the first plan. It is outside of
// the deployment, because a deployment without an application is removed automatically.
func (d Data) restoredDir() string { return strings.TrimSuffix(string(d.Store), ".json") + ".restored" }

// HasRestoredAside reports whether restored files are waiting for the first plan.
func (d Data) HasRestoredAside() bool { return !isMissing(d.restoredDir()) }

// SetRestoredAside moves the restored files out of the deployment, where they wait for the first plan.
func (d Data) SetRestoredAside() error { return moveEntries(d.KeptDir, d.restoredDir()) }

// TakeRestored moves the restored files that are waiting into the deployment.
func (d Data) TakeRestored() error { return moveEntries(d.restoredDir(), d.KeptDir) }

// moveEntries moves the entries of a folder into another one, and removes the emptied folder. A missing folder is no
// error.
func moveEntries(from, to string) error {
	entries, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}

	for _, e := range entries {
		if err := os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}

	return os.Remove(from)
}
