package deployment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

// Apply executes a plan and waits for its rollout. Callers use Started to wait until the application has settled.
func (s *Running) Apply(ctx context.Context, c Plan) error {
	id, err := s.Begin(ctx, c, 0, false)
	if err != nil {
		return err
	}
	return s.Follow(ctx, id, func(api.ApplyPart) {})
}

// Begin passes a plan to the manager, and returns the id of its rollout once that is stored. It returns 0 for an empty
// plan without a release. orBack asks for an automatic rollback if the rollout fails.
func (s *Running) Begin(ctx context.Context, c Plan, release int, orBack bool) (rolloutID int, err error) {
	rolloutID, err = s.beginRollout(ctx, c, release, orBack)
	if err != nil || rolloutID == 0 {
		return rolloutID, err
	}

	next, err := s.planAgainIfOvertaken(ctx, c)
	if err != nil || next == nil {
		return rolloutID, err
	}

	return s.beginRollout(ctx, *next, release, orBack)
}

// beginRollout implements Begin, without the check whether the previous rollout has overtaken the plan.
func (s *Running) beginRollout(ctx context.Context, c Plan, release int, orBack bool) (rolloutID int, err error) {
	if err := s.savePlannedHosts(c); err != nil {
		return 0, err
	}

	op, err := s.prepareRollout(ctx, c)
	if err != nil || (len(op.Steps) == 0 && release == 0) {
		return 0, err
	}

	if err := s.holdArrivingAutomation(ctx); err != nil {
		return 0, err
	}

	op.Release = release
	op.OrBack = orBack && !c.New
	before, _ := s.manager.App(s.Name)

	if err := s.sendOperation(ctx, op); err != nil {
		return 0, err
	}

	err = s.manager.Wait(ctx, s.Name, func(a managerd.App) bool {
		rolloutID = a.Rollout.ID
		return rolloutID > before.Rollout.ID || a.Name == ""
	})

	return rolloutID, err
}

// prepareRollout gives the manager the settings and targets that a plan needs, and returns the operation with its
// steps. For a first plan, it also creates the application.
func (s *Running) prepareRollout(ctx context.Context, c Plan) (op manager.Rollout, err error) {
	op = c.Diff.Rollout()
	if keep := c.ports.Keep; keep != nil {
		if err := keep(); err != nil {
			return op, err
		}
	}

	if c.New {
		// The application is created outside of the rollout, because a rollout needs an existing application.
		op.Steps[0].Op = nil
		op.InPlace = c.files.App.Rollout
		return op, s.Create(ctx, c)
	}

	if err := s.checkTrust(c); err != nil {
		return op, err
	}

	if err := errors.Join(s.applySettings(ctx, c), s.keepData(c)); err != nil {
		return op, err
	}

	op.Targets, err = s.defineTargets(ctx, c, true)
	return op, err
}

// Follow waits until a rollout is done or, for a first deployment, until its steps are done. It returns api.ErrStuck if
// the rollout is paused, stalled or aborted instead. progress is called for each batch of upgrades, for each gate, and
// with the reason when the rollout waits for a while.
func (s *Running) Follow(ctx context.Context, rolloutID int, progress func(api.ApplyPart)) error {
	if rolloutID == 0 {
		return nil
	}

	report := func(kind api.PartKind, text i18n.Text) { progress(api.ApplyPart{Kind: kind, Text: text}) }

	var r manager.RolloutStatus
	told := -1
	waited := ""
	gate := ""
	ended := func(a managerd.App) bool {
		r = a.Rollout
		if r.ID == rolloutID && r.Upgraded > told && r.Upgrades > 0 {
			told = r.Upgraded
			report(api.PartUpgraded, i18n.Textf("rollout %d: upgraded %d of %d", r.ID, r.Upgraded, r.Upgrades))
		}

		at := fmt.Sprint(r.Stage, r.Begun) // The gates after two batches may have the same text.
		if r.ID == rolloutID && r.State == manager.RolloutRunning && r.Stage != "" && at != gate {
			gate = at
			waited = r.Reason
			report(api.PartGate, i18n.Textf("rollout %d is at a gate: %s", r.ID, cmp.Or(r.ReasonText, r.StageText)))
		}

		return r.ID != rolloutID || r.State != manager.RolloutRunning || (r.Settling() && r.ID == 1 && r.Release <= 1)
	}

	err := context.DeadlineExceeded
	for errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		if r.Reason != waited && r.Reason != "" && !r.Settling() {
			report(api.PartWaiting, i18n.Textf("rollout %d: %s", r.ID, r.ReasonText))
		}
		waited = r.Reason
		within, cancel := context.WithTimeout(ctx, pollInterval)
		err = s.manager.Wait(within, s.Name, ended)
		cancel()
	}

	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}

	switch {
	case err != nil:
		return err
	case r.ID != rolloutID:
		return release.ErrRolloutReplaced
	case r.State == manager.RolloutDone, r.Settling():
		return nil
	case r.Refused:
		return i18n.Errorf(r.ReasonText)
	}

	text := r.Headline()
	if len(r.Waiting) > 0 {
		text = i18n.Textf("%s; not upgraded: %s", text, strings.Join(r.Waiting, ", "))
	}

	return api.ErrStuck.Errorf(text)
}
