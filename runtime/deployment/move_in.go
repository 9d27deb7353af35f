package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/deployment/datacopy"
	"github.com/roboconf/workbench/runtime/deployment/movestate"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
)

// This file has the steps of the place at which an environment arrives. Most of them need no deployment.

// Arrival is the new place of a move, as a gateway sees it.
type Arrival struct {
	Handle
	// Receiver is kept from one request to the next. It is only used under the lock of the move.
	Receiver *datacopy.Receiver
	// Undeploy removes the machines, and Remove the whole deployment. Both do nothing if there is no deployment.
	Undeploy, Remove func(context.Context) error
}

// TakeStep takes one of the steps of a move that need no manager.
func (a Arrival) TakeStep(ctx context.Context, q api.MoveRequest) error {
	return a.moveStore().WithLock(ctx, func(m *movestate.Locked) error {
		switch q.Step {
		case api.MoveArrive:
			return a.arrive(ctx, m, q)
		case api.MoveTry, api.MoveTakeOver:
			return m.Advance(q)
		case api.MoveWithdraw:
			return a.withdraw(ctx, m, q)
		case api.MoveErase:
			return a.erase(ctx, m, q)
		}

		return api.ErrBadRequest.Errorf("%q is not a step of a move", q.Step)
	})
}

// arrive reserves an empty place for a move, and gives it the current settings of the old place.
func (a Arrival) arrive(ctx context.Context, m *movestate.Locked, q api.MoveRequest) error {
	var settings moveSettings
	if err := json.Unmarshal(q.Settings.Content, &settings); err != nil {
		return api.ErrBadRequest.Errorf("read the settings of the old place: %w", err)
	}

	next, err := movestate.Advance(m.Move, q)
	if err != nil {
		return err
	}
	if next.Phase != api.MoveArriving && next.Phase != api.MoveCopied {
		return movestate.ErrOvertaken
	}

	if m.ID != q.ID {
		if isOccupied, err := a.isOccupied(ctx); err != nil {
			return err
		} else if isOccupied {
			return api.ErrRefused.Errorf("the new place already has %s or its volumes, and a move replaces no data; "+
				"remove them there first, with roboconf destroy --volumes", In(a.Name, a.Environment))
		}
	}

	m.State = movestate.State{
		Move: next, Activity: settings.Activity, Certificates: settings.Certificates, Tokens: q.Settings.Tokens,
	}
	if err := m.Save(); err != nil {
		return err
	}

	if err := a.adoptCredentials(settings.Credentials); err != nil {
		return err
	}

	return a.adoptBackups(ctx, settings.Backups)
}

// adoptCredentials stores the secrets and permissions of the old place. Secrets that the old host shared become secrets
// of this application, so that those of other applications here stay as they are.
func (h Handle) adoptCredentials(m backup.Manifest) error {
	app := m.Applications[h.Name]

	values := map[string][]byte{}
	maps.Copy(values, m.Secrets)
	maps.Copy(values, app.Secrets)

	scope := h.Secrets()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if current, err := scope.Own.Value(name); err == nil && current == string(values[name]) {
			continue
		}

		if err := scope.Set(name, string(values[name])); err != nil {
			return err
		}
	}

	permissions := TrustIn(h.OnHost().Root)
	allowedIn := h.Owner().Trust().EnvironmentKey(h.Source)

	known, err := permissions.Lines(allowedIn)
	if err != nil {
		return err
	}

	if lines := appendNew(known, slices.Concat(app.Trust, app.EnvironmentTrust)); len(lines) > len(known) {
		if err := permissions.AllowLines(allowedIn, lines, time.Now()); err != nil {
			return err
		}
	}

	return dataRestore{deployment: h}.ReplaceGeneratedSecrets(m)
}

// adoptBackups continues the backups of the old place, with their key. Those in a folder of the old server stay there.
func (h Handle) adoptBackups(ctx context.Context, old offsite.State) error {
	settings, _ := offsite.Read(h.Target) // The plan reports errors.
	if settings.Kind == offsite.Folder {
		old.Place = ""
	}

	_, err := h.Data().Store.Change(ctx, func(st *offsite.State) {
		old.Format = st.Format
		old.Key = cmp.Or(old.Key, st.Key)
		old.Volumes = st.Volumes
		old.Restored = st.Restored
		old.RestoredFrom = st.RestoredFrom

		*st = old
		if st.Series == "" {
			st.Accept(nil, time.Now())
		}
	})

	return err
}

// WriteInventory describes the files that this place has received.
func (a Arrival) WriteInventory(ctx context.Context, id string, w io.Writer) error {
	return a.moveStore().WithLock(ctx, func(m *movestate.Locked) error {
		if err := m.Advance(api.MoveRequest{ID: id, Step: movestate.Receive}); err != nil {
			return err
		}

		return a.Receiver.WriteInventory(ctx, installedData{Handle: a.Handle}, w)
	})
}

// Import installs the data of the old place, and compares them. Only final data let the move continue.
func (a Arrival) Import(ctx context.Context, q api.MoveImport) (result api.MoveCopy, err error) {
	err = a.moveStore().WithLock(ctx, func(m *movestate.Locked) error {
		if err := m.Advance(api.MoveRequest{ID: q.ID, Step: movestate.Receive}); err != nil {
			return err
		}

		to := installedData{Handle: a.Handle, leaveBehind: q.LeaveBehind}
		sent, copied, err := a.Receiver.Receive(ctx, to, q.Content)
		if err != nil {
			return err
		}

		result = copied

		_, err = a.Data().Store.Change(ctx, func(st *offsite.State) {
			st.Volumes = offsite.Manifest{Parts: sent.Inventory.Parts}.Volumes()
			st.Restored = true
			st.RestoredFrom = time.Now().UTC()
		})
		if err != nil {
			return err
		}

		if sent.Attempt == 0 { // The old place still serves, so a slow or missing image costs it nothing.
			return pullImages(ctx, a.Receiver.Stage())
		}

		if err := a.Receiver.Close(ctx); err != nil {
			return err
		}

		return m.Advance(api.MoveRequest{ID: q.ID, Step: movestate.Received, Attempt: sent.Attempt})
	})

	return result, err
}

// installedData implements datacopy.Destination.
type installedData struct {
	Handle
	leaveBehind bool // see api.MoveImport
}

// OpenStage implements datacopy.Destination.
func (d installedData) OpenStage(ctx context.Context) (target.Stage, error) {
	return d.openMoveStage(ctx)
}

// Collect implements datacopy.Destination.
func (d installedData) Collect(ctx context.Context, to target.Stage) (parts []target.BackupPart, err error) {
	err = d.withRestoredInPlace(ctx, func() error {
		collected, err := to.Collect(ctx, target.CollectOptions{Pausing: ignorePause})
		parts = collected.Parts
		return err
	})

	return parts, err
}

// Select implements datacopy.Destination.
func (d installedData) Select(
	ctx context.Context, from target.Stage, parts []target.BackupPart,
) (kept []target.BackupPart, leftBehind []i18n.Text, _ error) {
	checker, mayRefuse := from.(ownedStage).Stage.(target.InstallChecker)
	if !mayRefuse {
		return parts, nil, nil
	}

	err := checker.CheckInstall(ctx, parts)

	unkept, isUnkept := errors.AsType[*target.UnkeptError](err)
	if !isUnkept {
		return parts, nil, err
	}
	if !d.leaveBehind {
		return nil, nil, api.ErrLosesData.WithText("losses", i18n.Join("\n", unkept.Files...)).Errorf("%w", err)
	}

	isLeftBehind := func(p target.BackupPart) bool { return slices.Contains(unkept.Parts, p) }
	kept = slices.DeleteFunc(slices.Clone(parts), isLeftBehind)

	return kept, unkept.Files, checker.CheckInstall(ctx, kept)
}

// Install implements datacopy.Destination.
func (d installedData) Install(ctx context.Context, from target.Stage, parts []target.BackupPart) error {
	return d.withRestoredInPlace(ctx, func() error { return from.Install(ctx, parts) })
}

// pullImages lets a cluster pull the images of the application.
func pullImages(ctx context.Context, stage target.Stage) error {
	puller, pulls := stage.(ownedStage).Stage.(target.ImagePuller)
	if !pulls {
		return nil
	}

	return puller.PullImages(ctx)
}

// withRestoredInPlace calls do while the files that are in no volume are in the deployment. They are then set aside
// again, unless the deployment has an application and therefore stays.
func (d installedData) withRestoredInPlace(ctx context.Context, do func() error) error {
	if err := d.Data().TakeRestored(); err != nil {
		return err
	}

	err := do()
	if app, appErr := d.App(context.WithoutCancel(ctx)); appErr == nil && app.Name != "" {
		return err
	}

	return errors.Join(err, d.Data().SetRestoredAside())
}

// withdraw removes the machines of a trial. Their data count as out of date from then on.
func (a Arrival) withdraw(ctx context.Context, m *movestate.Locked, q api.MoveRequest) error {
	if err := m.Advance(q); err != nil {
		return err
	}

	if err := a.Undeploy(ctx); err != nil {
		return err
	}

	return m.Finish(movestate.Withdrawn)
}

// erase removes everything that the move has brought here.
func (a Arrival) erase(ctx context.Context, m *movestate.Locked, q api.MoveRequest) error {
	if err := m.Advance(q); err != nil {
		return err
	}

	if err := a.Receiver.Close(ctx); err != nil {
		return err
	}

	// The removal of the deployment finds anonymous volumes by these files.
	if err := a.Data().TakeRestored(); err != nil {
		return err
	}

	if err := a.Remove(ctx); err != nil {
		return err
	}

	if err := a.removeOwnSecrets(); err != nil {
		return err
	}

	if _, err := a.Volumes().RemoveOrKeep(ctx, true); err != nil {
		return err
	}

	if err := os.RemoveAll(string(a.Data().Store)); err != nil { // It has the key of the backups.
		return err
	}

	return m.Finish(movestate.Erased)
}

func (h Handle) removeOwnSecrets() error {
	scope := h.Secrets()

	names, err := scope.Own.Names()
	for _, name := range names {
		err = errors.Join(err, scope.Remove(name))
	}

	return err
}

// carriedNames returns the domain names whose certificates an open move has brought here.
func (h Handle) carriedNames() (names []string) {
	st, _ := h.moveStore().Read() // blockWhileLeaving reports errors.
	for _, pair := range st.Certificates {
		names = append(names, pair.Name)
	}

	return names
}

// prepareArrival gives the site of a new place the maintenance page and the certificates before it is first served.
func (s *Running) prepareArrival(ctx context.Context, c Plan) error {
	if err := s.Current().checkMove(movestate.MayRun); err != nil {
		return err
	}

	st, err := s.Current().moveStore().Read()
	if err != nil || !movestate.IsIncoming(st.Phase) || !c.setsSite {
		return err
	}

	if s.Current().siteStore().URL() == "" {
		if err := s.site.PresetMaintenance(moveMaintenance); err != nil {
			return err
		}
	}

	site, carries := (trackedApp{s}).Site().(ingress.CertificateCarrier)
	if !carries {
		return nil
	}

	settings, _ := s.Current().siteStore().Settings(false) // The plan has checked them.
	return site.ImportCertificates(ctx, settings, st.Certificates)
}

// holdArrivingAutomation suspends the rules and schedules of a new place, before its first instance starts.
func (s *Running) holdArrivingAutomation(ctx context.Context) error {
	if !s.Current().isAway() {
		return nil
	}

	if err := s.manager.Sync(ctx); err != nil {
		return err
	}

	return s.suspendAutomation(ctx)
}

// openAfterMove makes the new place an ordinary deployment.
func (s *Running) openAfterMove(
	ctx context.Context, m *movestate.Locked, q api.MoveRequest, addTokens func([]byte) error, progress func(i18n.Text),
) error {
	if err := m.Advance(q); err != nil {
		return err
	}

	if err := addTokens(m.Tokens); err != nil {
		return i18n.Errorf("store the tokens: %w", err)
	}

	if err := s.continueActivity(ctx, m.Activity); err != nil {
		return err
	}

	m.State = movestate.State{Move: m.Move}
	if err := m.Finish(movestate.Opened); err != nil {
		return err
	}

	// The user should know about a wrong ingress before the DNS change.
	if site, hasEntrance := (trackedApp{s}).Site().(ingress.ClusterSite); hasEntrance {
		settings, _ := s.Current().siteStore().Settings(true) // Only valid keys are stored.
		for _, warning := range site.CheckEntrance(ctx, settings) {
			progress(warning)
		}
	}

	return nil
}
