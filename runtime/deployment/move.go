package deployment

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/movestate"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform/ingress"
)

// This file keeps a deployment from acting while its environment moves. The steps of a move are in move_out.go and
// move_in.go.

// moveStore returns the store of the part that this place has in a move. The deployment need not exist.
func (h Handle) moveStore() movestate.Store {
	return movestate.Store(strings.TrimSuffix(string(h.Data().Store), ".json") + ".move.json")
}

// checkMove returns an error that says where the environment is, unless the phase of its move allows an action.
func (h Handle) checkMove(allows func(api.MovePhase) bool) error {
	if h.Environment == "" {
		return nil
	}

	st, err := h.moveStore().Read()
	if err != nil || allows(st.Phase) {
		return err
	}

	return api.ErrRefused.Errorf("%s", movestate.Describe(st.Move, i18n.Raw(h.Environment)))
}

// CheckServing returns an error if a move keeps users and schedules from acting on the application.
func (h Handle) CheckServing() error { return h.checkMove(movestate.IsServing) }

// OpenSession admits a command of a user until end is called. The command could write data that a move has already
// copied, so a move waits for it, and refuses it once the application is stopped.
func (h Handle) OpenSession(command []string) (end func(), err error) {
	end = func() {}

	// A forwarded port only reaches servers, which the move stops.
	if h.Environment != "" && !execwire.IsForwarding(command) {
		if end, err = h.moveStore().OpenSession(); err != nil {
			end = func() {} // A full disk must not lock out the shell that cleans it up. No move can begin then.
		}
	}

	if err := h.CheckServing(); err != nil {
		end()
		return nil, err
	}

	return end, nil
}

// CheckNotMoving returns an error if the environment is being moved, or has left this place.
func (h Handle) CheckNotMoving() error {
	return h.checkMove(func(phase api.MovePhase) bool { return !movestate.IsOpen(phase) })
}

// CheckRemovable returns an error if a move still needs this deployment.
func (h Handle) CheckRemovable() error {
	return h.checkMove(func(phase api.MovePhase) bool { return phase == api.MoveLeft || !movestate.IsOld(phase) })
}

// isAway reports whether the environment has left this place, or has not arrived yet.
func (h Handle) isAway() bool {
	isHere := func(phase api.MovePhase) bool { return phase != api.MoveLeft && !movestate.IsIncoming(phase) }
	return h.checkMove(isHere) != nil
}

// blockWhileLeaving refuses the plans of a place that the environment leaves. The new place makes plans, because the
// move checks them before anything stops.
func (p *planner) blockWhileLeaving(c *Plan) {
	if err := p.checkMove(func(phase api.MovePhase) bool { return !movestate.IsOld(phase) }); err != nil {
		c.Blockers = slices.Insert(c.Blockers, 0, i18n.FromError(err))
	}
}

// checkMoveAllows returns an error if a move forbids an operation.
func (h Handle) checkMoveAllows(op manager.Op) error {
	switch op := op.(type) {
	case manager.StopAll, manager.UndeployAll, manager.Delete, manager.Cancel, manager.Ping, manager.GatherLogs:
		return nil
	case manager.RunCommand, manager.Raise, manager.SetJob, manager.SetRule:
		return h.CheckServing()
	case manager.Request:
		if op.State == lifecycle.NotDeployed {
			return nil
		}
	}

	return h.checkMove(movestate.MayRun)
}

// addMove adds an open move to the alerts of a status. It leaves out the maintenance and the suspended schedules of a
// move, because users cannot end those.
func (h Handle) addMove(st *api.Status) {
	if err := h.CheckNotMoving(); err != nil {
		st.Alarms = append(slices.Clip(st.Alarms), i18n.FromError(err))
	}

	if h.CheckServing() != nil {
		st.Maintenance = nil
		st.Suspended = api.Suspended{}
	}
}

// MovePlace describes this place for a move. The deployment need not exist.
func (h Handle) MovePlace(ctx context.Context) (place api.MovePlace, err error) {
	st, err := h.moveStore().Read()
	if err != nil {
		return place, err
	}

	place.Move = st.Move
	if st.Phase == api.MoveArrived {
		place.Addresses = h.publicAddresses(ctx)
	}

	if !movestate.IsIncoming(st.Phase) {
		place.Occupied, err = h.isOccupied(ctx)
	}

	return place, err
}

// isOccupied reports whether the application is deployed here, or has left volumes.
func (h Handle) isOccupied(ctx context.Context) (bool, error) {
	if _, err := os.Stat(h.path(recordFile)); err == nil {
		if app, err := h.App(ctx); err != nil || app.Name != "" {
			return true, err
		}
	}

	kept, err := h.Volumes().RemoveOrKeep(ctx, false)
	return kept.Volumes > 0, err
}

// publicAddresses returns what the DNS records of the application must point to, as far as that is known.
func (h Handle) publicAddresses(ctx context.Context) []string {
	provider := h.openProvider(nil)
	defer provider.Close()

	proxy := h.proxyOf(provider)
	if proxy == nil {
		return nil
	}

	if site, isApart := proxy.Site(h.Name).(ingress.Addresser); isApart {
		addresses, _ := site.PublicAddresses(ctx) // The client then says how to find them.
		return addresses
	}

	if name := ingress.ReachedAt(); name != "" {
		return []string{name}
	}

	return nil
}

// forgetMove removes the state of a move. At a place that the environment has left, it also removes the secrets and the
// key of the backups, because the new place has them.
func (h Handle) forgetMove() error {
	store := h.moveStore()

	st, _ := store.Read() // A damaged state is removed too, but the secrets then stay.
	if st.Phase != api.MoveLeft {
		return store.Remove()
	}

	if err := h.removeOwnSecrets(); err != nil {
		return err
	}

	if err := os.RemoveAll(string(h.Data().Store)); err != nil {
		return err
	}

	return store.Remove()
}

// ForgetFinishedMove lets an environment be deployed again at a place that it has left, once its data are gone.
func (h Handle) ForgetFinishedMove(ctx context.Context) error {
	place, err := h.MovePlace(ctx)
	if err != nil || place.Occupied || place.Phase != api.MoveLeft {
		return err
	}

	return h.forgetMove()
}

// TakeMoveStep takes one of the steps of a move that need the manager. addTokens stores the tokens of the old place.
func (s *Running) TakeMoveStep(
	ctx context.Context, q api.MoveRequest, addTokens func([]byte) error, progress func(i18n.Text),
) error {
	ctx, cancel := s.cancelOnShutdown(ctx)
	defer cancel()

	return s.Current().moveStore().WithLock(ctx, func(m *movestate.Locked) error {
		switch q.Step {
		case api.MoveLeave:
			return s.announceMove(ctx, m, q)
		case api.MoveStop:
			return s.stopForMove(ctx, m, q, progress)
		case api.MoveResume:
			return s.resumeAfterMove(ctx, m, q)
		case api.MoveRevoke, api.MoveHandOver, api.MoveStay:
			return m.Advance(q)
		case api.MoveOpen:
			return s.openAfterMove(ctx, m, q, addTokens, progress)
		}

		return api.ErrBadRequest.Errorf("%q is not a step of a move", q.Step)
	})
}

// sendForMove sends operations that the move forbids to all others, and waits until the manager has stored them.
func (s *Running) sendForMove(ctx context.Context, ops ...manager.Op) error {
	for _, op := range ops {
		if _, err := s.manager.Do(ctx, s.Name, op); err != nil {
			return err
		}
	}

	return s.manager.Sync(ctx)
}

// suspendAutomation keeps all rules and schedules from acting.
func (s *Running) suspendAutomation(ctx context.Context) error {
	app, _ := s.manager.App(s.Name)

	var ops []manager.Op
	if len(app.Automation.Rules) > 0 {
		ops = append(ops, manager.SetRule{Do: manager.Freeze})
	}
	if len(app.Automation.Jobs) > 0 {
		ops = append(ops, manager.SetJob{Suspend: true})
	}

	return s.sendForMove(ctx, ops...)
}

// continueActivity lets visitors in, and resumes the rules and schedules, as they were before the move.
func (s *Running) continueActivity(ctx context.Context, before movestate.Activity) error {
	app, _ := s.manager.App(s.Name)

	var ops []manager.Op
	for _, rule := range app.Automation.Rules {
		if !rule.Accepted && slices.Contains(before.AcceptedRules, rule.Name) {
			ops = append(ops, manager.SetRule{Name: rule.Name, Do: manager.Accept})
		}
	}

	if app.Automation.Frozen && !before.RulesFrozen {
		ops = append(ops, manager.SetRule{Do: manager.Thaw})
	}

	for _, job := range app.Automation.Jobs {
		if job.Suspended && !slices.Contains(before.SuspendedJobs, job.Name) {
			ops = append(ops, manager.SetJob{Name: job.Name})
		}
	}

	if err := s.sendForMove(ctx, ops...); err != nil {
		return err
	}

	return s.setMaintenanceForMove(ctx, before.Maintenance)
}

// moveMaintenance is the page that visitors get during a move.
var moveMaintenance = api.MaintenanceRequest{On: true, RetryAfter: 60}

// setMaintenanceForMove changes the maintenance page, if a proxy serves the application.
func (s *Running) setMaintenanceForMove(ctx context.Context, q api.MaintenanceRequest) error {
	if s.Current().siteStore().URL() == "" {
		return nil
	}

	return s.site.SetMaintenance(ctx, q)
}
