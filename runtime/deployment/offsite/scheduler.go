package offsite

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	backupTimeout      = 12 * time.Hour
	backupPollInterval = 2 * time.Second
)

var (
	errDataMoving  = i18n.Errorf("machines are being changed; try again when that is done")
	errIncomplete  = i18n.Errorf("the backup is stored, but incomplete")
	errEarlierLost = i18n.Errorf("the backup is stored, but it is the only one")
)

// Manager is what a Scheduler needs from the manager of a deployment.
type Manager interface {
	// App returns the last known state of an application.
	App(name string) (api.App, bool)
	// ExcuseSilence keeps the manager from reporting silent agents until ctx is canceled.
	ExcuseSilence(ctx context.Context)
}

// Locker is a lock whose callers can stop waiting.
type Locker interface {
	Lock(ctx context.Context) error
	Unlock()
}

// Scheduler makes the backups of a deployed application, on schedule or on request. It runs in the process of the
// manager.
//
// Invariants:
//   - No plan is applied while the data are copied, and no backup begins while machines are created or removed.
//   - Only the request of a user replaces a repository that is gone. That request fails nevertheless, and an alert
//     lasts until the next backup.
//   - An incomplete backup displaces no earlier one.
type Scheduler struct {
	Data    Data
	Manager Manager
	// Plans is the lock that a plan holds while it is applied.
	Plans Locker
	// Present returns the state of the application as far as it describes the present.
	Present func() api.App
	// CheckAllowed returns an error while no backup may be made here, as during a move. It may be nil.
	CheckAllowed func() error
	// RunCommand runs a command of the application, and waits for its result.
	RunCommand func(ctx context.Context, name string) error
	// BackUpManager writes a backup of the manager.
	BackUpManager func(ctx context.Context, w io.Writer) error
	Log           *slog.Logger
}

// Run makes the scheduled backups until ctx is canceled. It returns immediately if the environment
// has no backups.
func (s Scheduler) Run(ctx context.Context) {
	settings, err := s.Data.settings() // A change of the settings starts another manager.
	if err != nil {
		return
	}

	for retry.Sleep(ctx, backupPollInterval) == nil {
		if !s.isDue(ctx, settings, time.Now()) {
			continue
		}

		if err := s.backUp(ctx, false, func(i18n.Text) {}); err != nil {
			s.Log.Warn("back up the data", "error", err)
			_ = retry.Sleep(ctx, time.Minute) // On a full disk, the failure may not have been stored.
		}
	}
}

// isDue reports whether a scheduled backup should begin now. It starts the schedule of a storage that has none yet.
func (s Scheduler) isDue(ctx context.Context, settings Settings, now time.Time) bool {
	st, err := s.Data.Store.Read()
	if err != nil { // The status has an alert for errors of the store.
		return false
	}

	hasSchedule := st.Place == settings.Address && st.Series != ""
	if !hasSchedule && s.checkReady() == nil {
		st, err = s.startSchedule(ctx, settings.Storage, now)
		if err != nil {
			return false
		}
	}

	due := st.For(settings.Storage, now).Due(settings, now)
	return !due.IsZero() && !due.After(now) && s.checkReady() == nil
}

// startSchedule makes the stored state refer to a storage, and begins a series if there is none. It returns the result.
func (s Scheduler) startSchedule(ctx context.Context, storage Storage, now time.Time) (State, error) {
	return s.Data.Store.Change(ctx, func(st *State) {
		*st = st.For(storage, now)
		if st.Series == "" {
			st.Accept(nil, now)
		}
	})
}

// checkReady returns an error if nothing is deployed, or while data may be moving from one machine to the next.
func (s Scheduler) checkReady() error {
	if s.CheckAllowed != nil {
		if err := s.CheckAllowed(); err != nil {
			return err
		}
	}

	app, _ := s.Manager.App(s.Data.Application)
	if app.Name == "" || app.All(lifecycle.NotDeployed) {
		return i18n.Errorf("nothing is deployed, so no backup is made")
	}

	rollout := app.Rollout
	rolloutRunsSteps := rollout.ID != 0 && rollout.State == manager.RolloutRunning &&
		rollout.Stage == "" && !rollout.Settling()
	isChangingMachine := func(st manager.Status) bool {
		return st.Machine && (st.State == lifecycle.Deploying || st.State == lifecycle.Undeploying)
	}

	if rolloutRunsSteps || slices.ContainsFunc(app.Statuses, isChangingMachine) {
		return errDataMoving
	}

	return nil
}

// BackUpNow makes a backup of the data and of the manager at the request of a user.
func (s Scheduler) BackUpNow(ctx context.Context, progress func(i18n.Text)) error {
	return s.backUp(ctx, true, progress)
}

// backUp makes a backup, and stores a failure for the status. isRequested is false for a scheduled backup.
func (s Scheduler) backUp(ctx context.Context, isRequested bool, progress func(i18n.Text)) error {
	settings, err := s.Data.settings()
	if err != nil {
		return err
	}

	if err := s.checkReady(); err != nil {
		return err
	}

	err = s.backUpOnStage(ctx, isRequested, progress)
	if err == nil {
		return nil
	}

	wasInterrupted := ctx.Err() != nil || errors.Is(err, errDataMoving)
	isStored := errors.Is(err, errIncomplete) || errors.Is(err, errEarlierLost)
	if wasInterrupted || isStored {
		return err
	}

	_, storeErr := s.Data.Store.Change(ctx, func(st *State) {
		*st = st.For(settings.Storage, time.Now())
		st.Failed = time.Now()
		st.Failure = i18n.FromError(err)
	})

	return errors.Join(err, storeErr)
}

// backUpOnStage calls backUpTo with an exclusive stage, for at most backupTimeout.
func (s Scheduler) backUpOnStage(ctx context.Context, isRequested bool, progress func(i18n.Text)) error {
	ctx, cancel := context.WithTimeout(ctx, backupTimeout)
	defer cancel()

	repo, err := s.Data.repository("")
	if err != nil {
		return err
	}

	return s.Data.withStage(ctx, repo.stageOptions(true), func(handler target.BackupHandler, stage target.Stage) error {
		repo.Stage = stage
		return s.backUpTo(ctx, handler, repo, isRequested, progress)
	})
}

// backUpTo saves the data and the manager in a repository, then prunes its earlier backups.
func (s Scheduler) backUpTo(
	ctx context.Context, handler target.BackupHandler, repo Repository, isRequested bool, progress func(i18n.Text),
) error {
	st, err := s.startSchedule(ctx, repo.Storage, time.Now())
	if err != nil {
		return err
	}
	repo.Key = st.Key

	err = repo.Connect(ctx)
	isFirst := errors.Is(err, ErrNone)
	isLost := isFirst && st.HasBackups()

	switch {
	case errors.Is(err, api.ErrBackupKey):
		return i18n.Errorf("%s has the backups of another server, which stay as they are: restore them with roboconf "+
			"backup restore, or name another folder in the line backup", repo.Address)
	case isLost && !isRequested:
		return i18n.Errorf("the earlier backups in %s are gone; roboconf backup now begins anew", repo.Address)
	case isLost:
		progress(i18n.Textf("warning: the earlier backups in %s are gone, so this will be the only one", repo.Address))

		// The loss is stored first, because nothing shows it once a new repository exists.
		if _, err := s.Data.Store.Change(ctx, func(st *State) { st.Lost = true }); err != nil {
			return err
		}
	case isFirst:
		progress(i18n.Textf("this is the first backup in %s", repo.Address))
	case err != nil:
		return err
	}

	manifest, err := s.collect(ctx, handler, repo, progress)
	if err != nil {
		return err
	}

	backUpManager := func(w io.Writer) error { return s.BackUpManager(ctx, w) }
	if err := WriteFile(ctx, repo, ManagerFile, backUpManager); err != nil {
		return err
	}

	progress(i18n.Textf("sending the backup to %s", repo.Address))
	if err := repo.Save(ctx, isFirst, s.Data.Host, manifest); err != nil {
		return err
	}

	_, err = s.Data.Store.Change(ctx, func(st *State) {
		st.RecordBackup(manifest, time.Now())
		st.Lost = isLost
	})

	switch {
	case err != nil:
		return err
	case manifest.Unsaved != "": // An incomplete backup must not displace a good one.
		return i18n.Errorf("%w: %s", errIncomplete, manifest.Unsaved)
	case isLost:
		return i18n.Errorf("%w, because the earlier backups in %s are gone. Check that storage; the alert ends with "+
			"the next backup", errEarlierLost, repo.Address)
	case isFirst:
		return nil
	}

	return repo.Prune(ctx, manifest)
}

// collect fills a stage with the data and their manifest. Plans wait meanwhile.
func (s Scheduler) collect(
	ctx context.Context, handler target.BackupHandler, stage target.Stage, progress func(i18n.Text),
) (Manifest, error) {
	if err := s.Plans.Lock(ctx); err != nil {
		return Manifest{}, err
	}
	defer s.Plans.Unlock()

	app := s.Present()

	st, err := s.Data.Store.Read()
	if err != nil {
		return Manifest{}, err
	}
	if err := s.checkReady(); err != nil {
		return Manifest{}, err
	}
	if err := s.Data.checkVolumes(ctx, handler, volumesOfUndeployedMachines(st.Volumes, app)); err != nil {
		return Manifest{}, err
	}

	manifest := Manifest{
		Time:        time.Now().UTC(),
		Application: s.Data.Application,
		Environment: s.Data.Environment,
		Series:      st.Series,
		Key:         st.Key,
		Branch:      st.Branch,
	}

	for _, dump := range dumpCommandsOf(app) {
		progress(i18n.Textf("dumping the databases of %s", dump.machine))
		if err := s.RunCommand(ctx, dump.command); err != nil {
			progress(i18n.Textf("the backup has the files of %s, but no new dump: %v", dump.machine, err))
		}
	}

	options := target.CollectOptions{
		Pausing: func(paths []string) func() { return s.excusePause(ctx, paths, progress) },
	}
	for _, instance := range app.Statuses {
		if !instance.Machine && instance.State != lifecycle.NotDeployed {
			options.Instances = append(options.Instances, instance.Path)
		}
	}

	collected, err := stage.Collect(ctx, options)
	if err != nil {
		return Manifest{}, i18n.Errorf("copy the data: %w", err)
	}

	manifest.Parts = collected.Parts
	manifest.Unsaved = i18n.Join("; ", collected.Unsaved...)
	manifest.Omitted = collected.Omitted

	return manifest, manifest.Write(ctx, stage)
}

// volumesOfUndeployedMachines returns the volumes that a machine of the model may use while it is not deployed. Other
// volumes need no check, because a container keeps its volumes from being removed.
func volumesOfUndeployedMachines(volumes []target.NamedVolume, app api.App) (list []target.NamedVolume) {
	for _, volume := range volumes {
		isUndeployedUser := func(st manager.Status) bool {
			mayUseVolume := volume.Path == st.Path || volume.Path == "/"
			return st.Machine && st.State == lifecycle.NotDeployed && mayUseVolume
		}

		if slices.ContainsFunc(app.Statuses, isUndeployedUser) {
			list = append(list, volume)
		}
	}

	return list
}

// excusePause keeps the manager from reporting silent agents while machines are paused for a backup. The caller calls
// resumed after the pause, which reports its duration.
func (s Scheduler) excusePause(ctx context.Context, paths []string, progress func(i18n.Text)) (resumed func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))

	var work sync.WaitGroup
	work.Go(func() { s.Manager.ExcuseSilence(ctx) })

	start := time.Now()
	return func() {
		cancel()
		work.Wait()

		duration := time.Since(start).Round(10 * time.Millisecond)
		progress(i18n.Textf("paused for %s: %s", duration.String(), api.Few(paths)))
	}
}

// dumpCommand is a command that dumps the databases of a machine.
type dumpCommand struct{ machine, command string }

// dumpCommandsOf returns the backup commands of the started database servers from the catalogue.
//
// A restore starts from the files of a server, because dumps lack what was made by hand. Dumps are for moving to
// another version of the server, or for restoring a single database.
func dumpCommandsOf(app api.App) (list []dumpCommand) {
	scripts := app.Automation.Scripts

	for instancePath, instance := range model.Walk(app.Instances) {
		line := "create " + instance.Component + "Backup as backup_job under " + instancePath
		n := slices.IndexFunc(scripts, func(script model.Script) bool {
			return strings.HasPrefix(script.Name, "commands/"+strings.ToLower(instance.Component)+"-backup") &&
				slices.Contains(strings.Split(script.Text, "\n"), line)
		})

		st, _ := app.Status(instancePath)
		if n < 0 || st.State != lifecycle.DeployedStarted {
			continue
		}

		list = append(list, dumpCommand{
			machine: model.Parent(instancePath),
			command: strings.TrimSuffix(path.Base(scripts[n].Name), ".commands"),
		})
	}

	return list
}
