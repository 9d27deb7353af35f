package deployment

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/plan"
)

// Summary describes the plan for clients.
func (c Plan) Summary() api.Plan {
	p := api.Plan{
		Doable:          c.Doable(),
		HostUses:        c.Uses,
		Untrusted:       c.untrusted,
		Secrets:         c.secrets,
		Unused:          c.unusedImages,
		Retargeted:      c.retargeted,
		Version:         c.version,
		Missing:         c.missingSecrets,
		Joins:           c.joins,
		Values:          c.changedValues,
		Settings:        c.changesSettings || c.settingsPlan.changed != nil,
		ChangedSettings: c.settingsPlan.changed,
		App:             c.name,
		New:             c.New,
		Empty:           c.Empty(),
		Kept:            c.Diff.Unchanged,
		Steps:           []api.Step{},
		Refused:         []i18n.Text{},
		Uses:            c.hostUses(),
		Destroys:        c.Diff.Destroys(),
		Digest:          c.Digest(),
		Expenses:        c.Expenses,
		Notes:           planline.Texts(c.Notes),
		Blockers:        c.Blockers,
		Unknown:         c.Unknown,
	}

	p.MissingImages = c.missingImages
	p.KeepsFailure = c.keepsFailure
	p.Same = c.release.Same
	p.Behind = c.Diff.Outdated
	p.Omitted = c.selection.Omitted
	p.NotUpdated = c.selection.behindServices()
	p.Phases = len(c.Diff.Phases)

	// The server adds the remedies that it has simulated.
	if conflict := c.Diff.Conflict; conflict != nil {
		p.Conflict = &api.Conflict{Headline: conflict.Headline(), Reasons: conflict.Reasons}
	}

	if c.release.Resumes { // The steps of the rollout were confirmed when it began.
		p.Rollout = &c.Before.Rollout
	} else if p.Destroys > 0 || c.joins != nil {
		p.Confirm = c.environment
	}

	// Continuing or ending the open rollout counts as a step.
	if c.Before.Rollout.Open() && (p.Rollout != nil || !p.Same) {
		p.Empty = false
		p.Doable = max(p.Doable, 1)
	}

	p.VolumeCopies = c.describeVolumeCopies()
	p.SetLines(c.Lines())

	for path, component := range c.Created() {
		p.Steps = append(p.Steps, api.Step{
			Do:     plan.Add.String(),
			Path:   path,
			Reason: i18n.Textf("new: %s", component),
			Price:  c.priceOf(plan.Start, path),
		})
	}

	for _, s := range c.Diff.Steps {
		if !c.New { // Otherwise, each instance is listed above.
			p.Steps = append(p.Steps, api.Step{
				Do:      s.Kind.String(),
				Path:    s.Path,
				Detail:  s.Detail,
				Reason:  s.Reason,
				Destroy: s.Destroy,
				Loss:    c.losses[s.Number],
				Price:   c.priceOf(s.Kind, s.Path),
			})

			p.LosesData = p.LosesData || c.losses[s.Number] != ""
		}
	}

	c.addMoveLosses(&p)
	c.addReaddressSteps(&p)

	for _, r := range c.Diff.Refused {
		p.Refused = append(p.Refused, i18n.Textf("%s: %s", r.Change(), r.Reason))
	}

	c.dataLoss.RequireConsent(&p, c.environment)
	p.Services = c.serviceChanges(p.Steps)

	return p
}

// Digest identifies the steps and the files. If the plan resumes an open rollout, it is the digest of the plan that
// began that rollout.
func (c Plan) Digest() string {
	if c.release.Resumes {
		return c.dataLoss.Digest(c.release.Kept.Current().Plan)
	}
	return c.dataLoss.Digest(c.digestWithMoves(c.Diff.Digest()))
}

// Update starts a release with StartRelease, then waits for it with release.Tracker.Await.
func (s *Running) Update(
	ctx context.Context, w release.Wanted, agree func(Plan) error, progress func(api.ApplyPart),
) error {
	number, err := s.StartRelease(ctx, w, agree)
	if err != nil || number == 0 {
		return err
	}
	return s.releases.Await(ctx, number, progress)
}

// StartRelease begins to bring the deployment to the wanted files. It first passes the plan to agree, and stops if
// agree returns an error. It returns the number of the release as soon as the manager has stored its rollout, or 0 if
// there is nothing to do. An open rollout is replaced, or continued if it has the same files.
func (s *Running) StartRelease(ctx context.Context, w release.Wanted, agree func(Plan) error) (number int, err error) {
	if err := s.prepareServerData(ctx); err != nil {
		return 0, err
	}
	return s.releases.Start(ctx, func(ctx context.Context) (int, error) { return s.startRelease(ctx, w, agree) })
}

// startRelease is like StartRelease, for a caller that already holds the lock of the releases.
func (s *Running) startRelease(ctx context.Context, w release.Wanted, agree func(Plan) error) (int, error) {
	return s.withRestoredFiles(func() (int, error) { return s.planAndBegin(ctx, w, agree) })
}

// approvedPlan makes the plan for the wanted files, and returns it once agree has accepted it and its secrets,
// permissions and images are available.
func (s *Running) approvedPlan(ctx context.Context, w release.Wanted, agree func(Plan) error) (Plan, error) {
	c, err := s.planFor(ctx, w)
	if err != nil {
		return c, err
	}
	if err := s.repeatPreflight(ctx, &c, w); err != nil {
		return c, err
	}

	if err := agree(c); err != nil {
		return c, err
	}
	if err := c.blockedError(); err != nil {
		return c, err
	}
	if err := s.CheckNeeds(c); err != nil {
		return c, err
	}

	if err := s.prepareImages(ctx, c); err != nil {
		return c, err
	}

	return c, s.renewTools(ctx, c)
}

// planAndBegin gets an approved plan, applies its settings, records the release and begins its rollout. It returns the
// number of the release, or 0 if there is nothing to do.
func (s *Running) planAndBegin(ctx context.Context, w release.Wanted, agree func(Plan) error) (number int, err error) {
	c, err := s.approvedPlan(ctx, w, agree)
	if err == nil && w.ForOneOff {
		return 0, s.beginForOneOff(ctx, c)
	}

	if err == nil {
		err = s.prepareArrival(ctx, c)
	}
	if err == nil && w.BringsSettings() {
		err = s.savePushedSettings(ctx)
	}
	if err == nil {
		err = s.applyAddresses(ctx)
	}
	if err == nil && c.setsSite {
		err = s.site.Apply(ctx)
	}
	if err == nil {
		err = s.acceptServerData(ctx, c)
	}

	switch {
	case err != nil:
		return 0, err
	case c.release.Resumes:
		return s.resumeRollout(ctx, c)
	case c.Doable() == 0 && (c.release.Same || (!c.Before.Rollout.Open() && !w.Automatic())):
		return s.applyEmptyPlan(ctx, c)
	}

	if err := s.upgradeAgents(ctx, c); err != nil {
		return 0, err
	}

	if err := s.allowMoves(ctx, c); err != nil {
		return 0, err
	}

	orBack := w.OrBack || c.rollsBack
	c.release.OrBack = c.release.OrBack || c.rollsBackLater()
	if orBack && c.hasFailingUntouched() {
		orBack = false
		c.release.OrBack = true
	}

	r, err := s.releases.Add(c.releaseChange(api.CallerOf(ctx)))
	if err != nil {
		return 0, err
	}

	steps := cmp.Or(len(c.Diff.Phases), len(c.Diff.Steps))
	action := i18n.Plural(steps, "apply %d step, plan %s", "apply %d steps, plan %s", c.Digest()).String()
	if c.release.Reapplies() {
		action = fmt.Sprintf("apply release %d again: %s", w.Release, action)
	} else if w.Release != 0 {
		action = fmt.Sprintf("return to release %d: %s", w.Release, action)
	} else if w.Back {
		action = "return to the last good version: " + action
	}

	began := r.Applied
	if c.release.Same {
		began = time.Now()
	}

	return r.Number, s.auditAt(ctx, began, action, func() error {
		_, err := s.Begin(ctx, c, r.Number, orBack)
		return err
	})
}

// resumeRollout continues the open rollout of the current release.
func (s *Running) resumeRollout(ctx context.Context, c Plan) (number int, err error) {
	if c.Before.Rollout.State == manager.RolloutPaused {
		op := manager.ContinueRollout{}
		if err := s.Audit(ctx, "continue rollout", func() error { return s.Do(ctx, op) }); err != nil {
			return 0, err
		}
	}
	return s.releases.Reopen(s.Present(), c.release.OrBack || c.rollsBackLater())
}

// applyEmptyPlan applies the settings and targets of a plan without steps. With OrBack, the current release gets
// another chance to start.
func (s *Running) applyEmptyPlan(ctx context.Context, c Plan) (number int, err error) {
	// The files may also differ in a container that does not exist yet, such as one that a command creates.
	current := s.Current()
	changed := c.settingsPlan.changed != nil || (!c.release.Same && current.runsImages())
	if c.Empty() && (changed || preferences.Exist(current.settingsDir())) { // Settings produce no steps.
		if err = s.checkTrust(c); err == nil && changed {
			_, err = s.defineTargets(ctx, c, true)
		}

		if err == nil {
			err = s.applySettings(ctx, c)
		}
	}

	if err == nil {
		err = s.recordSelection(c)
	}

	if err != nil || !c.release.OrBack {
		return 0, err
	}

	return s.releases.Reopen(s.Present(), true)
}

// cancelOnShutdown returns a context that is also canceled when the application is being removed or the manager stops,
// so that a hanging recipe does not delay either.
func (s *Running) cancelOnShutdown(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-s.removal.Requested():
		case <-s.leaveRequested:
		case <-ctx.Done():
		}
		cancel()
	}()

	return ctx, cancel
}

// CheckNeeds returns an error if a plan needs secrets or permissions that the user has not given.
func (s *Running) CheckNeeds(c Plan) error {
	if c.Empty() {
		return nil
	}
	return cmp.Or(s.secretResolver().Check(c.secrets), s.checkTrust(c))
}
