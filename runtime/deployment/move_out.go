package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/deployment/datacopy"
	"github.com/roboconf/workbench/runtime/deployment/movestate"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/runtime/target"
)

// This file has the steps of the place that an environment leaves.

const (
	// moveRunsTimeout is how long a move waits for the commands and tasks that are running. Visitors are still served.
	moveRunsTimeout = 10 * time.Minute
	// moveStopTimeout is how long all programs together may take to stop.
	moveStopTimeout = 5 * time.Minute

	sessionsPoll = 200 * time.Millisecond
)

// announceMove makes the deployment refuse plans from now on.
func (s *Running) announceMove(ctx context.Context, m *movestate.Locked, q api.MoveRequest) error {
	if len(s.Current().More) > 0 {
		return api.ErrRefused.Errorf("several applications share this manager, and only a single one can be moved")
	}

	if err := s.releases.Lock(ctx); err != nil {
		return err
	}
	defer s.releases.Unlock()

	if s.Present().Rollout.Open() {
		return api.ErrRefused.Errorf("a deployment is in progress; wait for it, or roll it back")
	}

	return m.Advance(q)
}

// activity returns what runs now.
func (s *Running) activity() (a movestate.Activity, err error) {
	app, _ := s.manager.App(s.Name)

	for _, st := range app.Statuses {
		if !st.Machine && (st.State == lifecycle.DeployedStopped || st.State == lifecycle.NotDeployed) {
			a.Stopped = append(a.Stopped, st.Path)
		}
	}

	a.RulesFrozen = app.Automation.Frozen
	for _, rule := range app.Automation.Rules {
		if rule.Accepted {
			a.AcceptedRules = append(a.AcceptedRules, rule.Name)
		}
	}

	for _, job := range app.Automation.Jobs {
		if job.Suspended {
			a.SuspendedJobs = append(a.SuspendedJobs, job.Name)
		}
	}

	a.Maintenance, err = s.Current().siteStore().MaintenanceRequest()
	return a, err
}

// stopForMove stops everything that writes. The fence is stored first, so that nothing starts again.
func (s *Running) stopForMove(
	ctx context.Context, m *movestate.Locked, q api.MoveRequest, progress func(i18n.Text),
) (err error) {
	s.awaitAgents(ctx)

	if m.Phase == api.MoveLeaving {
		// A run would fail behind the fence, so those that have begun finish first.
		if err := s.awaitRuns(ctx, progress); err != nil {
			return err
		}

		if m.Activity, err = s.activity(); err != nil {
			return err
		}

		m.Stopped = time.Now().UTC()
	}

	if err := m.Advance(q); err != nil {
		return err
	}

	if err := s.suspendAutomation(ctx); err != nil {
		return err
	}

	page := m.Activity.Maintenance // A page of the user stays, without its exceptions.
	page.Allow = nil
	if !page.On {
		page = moveMaintenance
	}

	if err := s.setMaintenanceForMove(ctx, page); err != nil {
		return err
	}

	if err := s.awaitRuns(ctx, progress); err != nil {
		return err
	}

	if err := s.stopPrograms(ctx); err != nil {
		return err
	}

	return m.Finish(movestate.Stopped)
}

// runningWork returns the names of the commands and scheduled tasks that are running.
func runningWork(a status.Automation) (names []string) {
	for _, run := range a.Runs {
		names = append(names, run.Command)
	}

	for _, job := range a.Jobs {
		if job.Task != nil && job.Task.RunID != "" && !job.Task.Waiting {
			names = append(names, job.Name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// awaitSessions waits until no user has a shell or a command open.
func (s *Running) awaitSessions(ctx context.Context, progress func(i18n.Text)) error {
	store := s.Current().moveStore()

	count, err := store.CountSessions()
	if count > 0 {
		progress(i18n.Textf("waiting for the open sessions of roboconf run, exec and shell to end"))
	}

	for deadline := time.Now().Add(moveRunsTimeout); count > 0; count, err = store.CountSessions() {
		if time.Now().After(deadline) {
			return api.ErrRefused.Errorf(
				"a session of roboconf run, exec or shell is still open; move the environment when it has ended")
		}

		if err := retry.Sleep(ctx, sessionsPoll); err != nil {
			return err
		}
	}

	return err
}

// awaitRuns waits until no session, no command and no scheduled task is running.
func (s *Running) awaitRuns(ctx context.Context, progress func(i18n.Text)) error {
	if err := s.awaitSessions(ctx, progress); err != nil {
		return err
	}

	app, _ := s.manager.App(s.Name)

	names := runningWork(app.Automation)
	if len(names) == 0 {
		return nil
	}

	progress(i18n.Textf("waiting for %s to finish", api.Few(names)))

	within, cancel := context.WithTimeout(ctx, moveRunsTimeout)
	defer cancel()

	err := s.manager.Wait(within, s.Name, func(app api.App) bool { return len(runningWork(app.Automation)) == 0 })
	if err != nil && ctx.Err() == nil {
		return api.ErrRefused.Errorf("%s is still running; move the environment when it has finished", api.Few(names))
	}

	return err
}

// stopPrograms stops all instances, and waits until their agents have confirmed that.
func (s *Running) stopPrograms(ctx context.Context) error {
	if err := s.sendForMove(ctx, manager.StopAll{}); err != nil {
		return err
	}

	within, cancel := context.WithTimeout(ctx, moveStopTimeout)
	defer cancel()

	var running, silent []string
	err := s.manager.Wait(within, s.Name, func(app api.App) bool {
		running, silent = nil, nil

		for _, st := range s.knownState(app).Statuses {
			switch {
			case st.Machine && (st.State == lifecycle.Problem || st.Unknown):
				silent = append(silent, st.Path)
			case st.Machine, st.State == lifecycle.DeployedStopped, st.State == lifecycle.NotDeployed:
			default:
				running = append(running, st.Path)
			}
		}

		return running == nil || silent != nil
	})

	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case silent != nil:
		return api.ErrRefused.Errorf("%s does not answer, so it may still write", api.Few(silent))
	case err != nil:
		return api.ErrRefused.Errorf("%s has not stopped in time", api.Few(running))
	}

	return nil
}

// resumeAfterMove starts what stopForMove has stopped. Visitors are let in even if a program fails, as they would be
// after any other failure.
func (s *Running) resumeAfterMove(ctx context.Context, m *movestate.Locked, q api.MoveRequest) error {
	if err := m.Advance(q); err != nil {
		return err
	}

	s.awaitAgents(ctx)

	startErr := s.startPrograms(ctx, m.Activity.Stopped)
	if startErr != nil && !errors.Is(startErr, api.ErrStuck) {
		return startErr
	}

	if err := s.continueActivity(ctx, m.Activity); err != nil {
		return err
	}

	if err := m.Finish(movestate.Resumed); err != nil {
		return err
	}

	return startErr
}

// startPrograms starts all instances except for some, and waits until they run.
func (s *Running) startPrograms(ctx context.Context, except []string) error {
	ops := []manager.Op{manager.DeployAndStart{}}
	isDone := isSettled

	if len(except) > 0 {
		isWanted := func(st manager.Status) bool { return !st.Machine && !slices.Contains(except, st.Path) }
		isDone = func(app api.App) bool {
			return !slices.ContainsFunc(app.Statuses, func(st manager.Status) bool {
				return isWanted(st) && st.State != lifecycle.DeployedStarted
			})
		}

		ops = nil
		for _, st := range s.Statuses() {
			if isWanted(st) {
				ops = append(ops, manager.Request{Path: st.Path, State: lifecycle.DeployedStarted})
			}
		}
	}

	if err := s.sendForMove(ctx, ops...); err != nil {
		return err
	}

	return s.awaitCondition(ctx, isDone)
}

// moveSettings is the content of api.MoveSettings.
type moveSettings struct {
	Credentials  backup.Manifest    `json:"credentials"`
	Backups      offsite.State      `json:"backups"`
	Activity     movestate.Activity `json:"activity"`
	Certificates []ingress.KeyPair  `json:"certificates,omitempty"`
}

// MoveSettings returns the secrets, permissions and certificates of the application, and the state of its backups.
func (s *Running) MoveSettings(ctx context.Context) ([]byte, error) {
	h := s.Current()

	st, err := h.moveStore().Read()
	if err != nil {
		return nil, err
	}
	if !movestate.IsOld(st.Phase) {
		return nil, movestate.ErrOvertaken
	}

	settings := moveSettings{Activity: st.Activity}
	settings.Credentials = backup.Manifest{Secrets: map[string][]byte{}, Applications: map[string]backup.Application{}}

	if err := s.addCredentials(&settings.Credentials); err != nil {
		return nil, err
	}

	if settings.Backups, err = h.Data().Store.Read(); err != nil {
		return nil, err
	}

	if site, carries := (trackedApp{s}).Site().(ingress.CertificateCarrier); carries {
		wanted, _ := h.siteStore().Settings(true) // Only valid keys are stored.
		if settings.Certificates, err = site.ExportCertificates(ctx, wanted); err != nil {
			return nil, i18n.Errorf("read the certificates: %w", err)
		}
	}

	return json.Marshal(settings)
}

// ExportForMove writes the data that the new place lacks. They are final if the application is stopped for the move.
func (h Handle) ExportForMove(ctx context.Context, q api.MoveExport, w io.Writer) error {
	received, err := datacopy.ReadInventory(q.Content)
	if err != nil {
		return api.ErrBadRequest.Errorf("%w", err)
	}

	// The phase is read before the data, and a place that resumes meanwhile never hands this attempt over.
	st, err := h.moveStore().Read()
	if err != nil {
		return err
	}

	var header datacopy.Header
	switch {
	case st.ID != q.ID:
		return movestate.ErrOvertaken
	case st.Phase == api.MoveStopped, st.Phase == api.MoveLeft:
		header.Attempt = st.Attempt
	case st.Phase != api.MoveLeaving:
		return movestate.ErrOvertaken
	}

	stage, err := h.openMoveStage(ctx)
	if err != nil {
		return err
	}
	defer stage.Close(ctx)

	collected, err := h.collectForMove(ctx, stage, received.Parts)
	if err != nil {
		return i18n.Errorf("copy the data: %w", err)
	}

	header.Omitted = slices.Concat(collected.Omitted, collected.Unsaved)
	if len(header.Omitted) > 0 && !q.LeaveBehind {
		return api.ErrLosesData.WithText("losses", i18n.Join("\n", header.Omitted...)).Errorf(
			"some data cannot be moved: %s", i18n.Join("; ", header.Omitted...))
	}

	return datacopy.Send(ctx, stage, collected.Parts, received, header, w)
}

// collectForMove copies the data into a stage. earlier are the parts of the previous copy, which must all be found
// again, although a stopped server no longer says where its data are.
func (h Handle) collectForMove(
	ctx context.Context, stage target.Stage, earlier []target.BackupPart,
) (target.Collected, error) {
	app, err := h.App(ctx)
	if err != nil {
		return target.Collected{}, err
	}

	options := target.CollectOptions{Pausing: ignorePause, Expected: earlier}
	for _, st := range app.Statuses {
		if !st.Machine && st.State != lifecycle.NotDeployed {
			options.Instances = append(options.Instances, st.Path)
		}
	}

	collected, err := stage.Collect(ctx, options)
	if err != nil {
		return collected, err
	}

	for _, p := range earlier {
		_, hasMachine := app.Status(p.Path)
		isFound := slices.ContainsFunc(collected.Parts, func(found target.BackupPart) bool {
			return found.Dir == p.Dir
		})

		if p.Kind == target.BackupAnonymous && hasMachine && !isFound {
			return collected, i18n.Errorf("the folder %s of %s can only be read while its server runs; put it in "+
				"a volume", p.Folder, p.Path)
		}
	}

	return collected, nil
}

// ignorePause is the value of target.CollectOptions.Pausing outside of the manager.
func ignorePause([]string) (resumed func()) { return func() {} }

// ownedStage is a stage that also releases its handler when it is closed.
type ownedStage struct {
	target.Stage
	release func()
}

// Close implements target.Stage.
func (s ownedStage) Close(ctx context.Context) error {
	defer s.release()
	return s.Stage.Close(ctx)
}

// openMoveStage returns an empty stage, as soon as no backup is being made. The stage may outlive ctx.
func (h Handle) openMoveStage(ctx context.Context) (target.Stage, error) {
	handler, release := h.Data().OpenHandler()
	if handler == nil {
		release()
		return nil, api.ErrRefused.Errorf("data can only be moved between single servers and clusters")
	}

	opening, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, cancel)()

	app := target.Key{Domain: h.Domain, App: h.Name}
	stage, err := handler.OpenStage(opening, app, target.StageOptions{Exclusive: true})
	owned := ownedStage{Stage: stage, release: func() {
		cancel()
		release()
	}}

	if err != nil {
		owned.release()
		return nil, err
	}

	return owned, nil
}
