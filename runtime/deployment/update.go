package deployment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/present/locale"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/plan"
)

// Summary describes the plan for clients.
func (c Plan) Summary() api.Plan {
	p := api.Plan{
		Doable: c.Doable(), HostUses: c.Uses, Untrusted: c.untrusted, Secrets: c.secrets, Unused: c.unused,
		Retargeted: c.retargeted, Version: c.version,
		Settings: c.settings || c.settingsPlan.changed != nil, ChangedSettings: c.settingsPlan.changed,
		App: c.name, New: c.New, Empty: c.Empty(), Kept: c.Diff.Unchanged, Steps: []api.Step{}, Refused: []string{},
		Lines: c.Lines(), Destroys: c.Diff.Destroys(),
		Digest: c.Digest(), Expenses: c.Expenses, Notes: c.Notes, Blockers: c.Blockers, Unknown: c.Unknown,
	}
	p.Same, p.Behind, p.Phases = c.release.same, c.Diff.Outdated, len(c.Diff.Phases)
	if conflict := c.Diff.Conflict; conflict != nil { // the server adds the cures that it has simulated
		p.Conflict = &api.Conflict{Headline: conflict.Headline(), Reasons: conflict.Reasons}
	}
	if c.release.resumes { // its steps were confirmed when it began
		p.Rollout = &c.Before.Rollout
	} else if p.Destroys > 0 {
		p.Confirm = c.environment
	}
	if c.Before.Rollout.Open() && (p.Rollout != nil || !p.Same) { // continuing or ending it is a step
		p.Empty, p.Doable = false, max(p.Doable, 1)
	}
	for _, u := range c.Uses {
		p.Uses = append(p.Uses, strings.TrimPrefix(u.String(), "! "))
	}
	for _, line := range c.Warnings {
		p.Uses = append(p.Uses, strings.TrimPrefix(line, "! "))
	}
	for path, component := range c.Created() {
		p.Steps = append(p.Steps, api.Step{
			Do: plan.Add.String(), Path: path, Reason: "new: " + component,
			Price: c.priceOf(plan.Start, path),
		})
	}
	for _, s := range c.Diff.Steps {
		if !c.New { // otherwise each instance was listed
			p.Steps = append(p.Steps, api.Step{
				Do: s.Kind.String(), Path: s.Path, Detail: s.Detail, Reason: s.Reason,
				Destroy: s.Destroy, Loss: c.losses[s.Number], Price: c.priceOf(s.Kind, s.Path),
			})
			p.LosesData = p.LosesData || c.losses[s.Number] != ""
		}
	}
	for _, r := range c.Diff.Refused {
		p.Refused = append(p.Refused, strings.TrimSpace(r.Text+" "+r.Path)+": "+r.Reason)
	}
	return p
}

// Digest identifies the steps and the files. For an open rollout it is that of the plan that began it.
func (c Plan) Digest() string {
	if c.release.resumes {
		return c.release.kept.current().Plan
	}
	return c.Diff.Digest()
}

// Update is StartRelease, then AwaitRelease.
func (s *Running) Update(ctx context.Context, w Wanted, agree func(Plan) error, progress func(string)) error {
	number, err := s.StartRelease(ctx, w, agree)
	if err != nil || number == 0 {
		return err
	}
	return s.AwaitRelease(ctx, number, progress)
}

// StartRelease begins to bring the deployment to the wanted files. agree receives the plan first; its error ends the
// update. It returns the number of the release as soon as the manager has stored its rollout; 0 if there is nothing to
// do. An open rollout is replaced, or continued if it has the same files.
func (s *Running) StartRelease(ctx context.Context, w Wanted, agree func(Plan) error) (number int, err error) {
	ctx, cancel := s.untilEnd(ctx)
	defer cancel()
	if err := s.lockUpdates(ctx); err != nil {
		return 0, err
	}
	defer s.unlockUpdates()
	s.awaitConfirmation(ctx)
	if _, err := s.review(false); err != nil {
		return 0, err
	}
	return s.startRelease(ctx, w, agree)
}

// startRelease is StartRelease for a caller that holds the lock.
func (s *Running) startRelease(ctx context.Context, w Wanted, agree func(Plan) error) (number int, err error) {
	c, err := s.planFor(ctx, w)
	if err == nil {
		err = agree(c)
	}
	if err == nil {
		err = c.refuse()
	}
	if err == nil {
		err = s.CheckNeeds(c)
	}
	if err == nil {
		err = s.Current().KeepProtection()
	}
	switch {
	case err != nil:
		return 0, err
	case c.release.resumes:
		return s.resume(ctx, c)
	case c.Doable() == 0 && (c.release.same || !c.Before.Rollout.Open() && w.undoes == 0):
		return s.applyNothing(ctx, c)
	}
	if err := s.upgradeAgents(ctx, c); err != nil {
		return 0, err
	}
	w.OrBack = w.OrBack || !w.Back && s.returnsUnasked(c)
	r, err := s.keepRelease(c, api.CallerOf(ctx).Name)
	if err != nil {
		return 0, err
	}
	steps := cmp.Or(len(c.Diff.Phases), len(c.Diff.Steps))
	what := "apply " + locale.Count(diag.English, steps, "%d step", "%d steps") + planOfAction + c.Digest()
	if w.Release != 0 {
		what = fmt.Sprintf("return to release %d: %s", w.Release, what)
	} else if w.Back {
		what = "return to the last good version: " + what
	}
	began := r.Applied
	if c.release.same {
		began = time.Now()
	}
	return r.Number, s.recordAt(ctx, began, what, func() error {
		_, err := s.Begin(ctx, c, r.Number, w.OrBack)
		return err
	})
}

// resume continues the open rollout of the current release.
func (s *Running) resume(ctx context.Context, c Plan) (number int, err error) {
	if c.Before.Rollout.State == manager.RolloutPaused {
		op := manager.ContinueRollout{}
		if err := s.Audit(ctx, "continue rollout", func() error { return s.Do(ctx, op) }); err != nil {
			return 0, err
		}
	}
	return s.reopenRelease(c.release.OrBack)
}

// applyNothing applies a plan without steps. With OrBack, the current release gets another chance to start.
func (s *Running) applyNothing(ctx context.Context, c Plan) (number int, err error) {
	if changed := c.settingsPlan.changed != nil; c.Empty() && (changed || preferences.In(s.Source)) { // they are no steps
		if err = s.checkTrust(c); err == nil && changed {
			_, err = s.defineTargets(ctx, c, true)
		}
		if err == nil {
			err = s.applySettings(ctx, c)
		}
	}
	if err != nil || !c.release.OrBack {
		return 0, err
	}
	return s.reopenRelease(true)
}

// AwaitRelease waits until the rollout of a release is done; 0 is the current one. It returns api.ErrStuck if that
// cannot go on, and api.ErrReplaced after another release has begun. WayBack tells what follows from an error.
func (s *Running) AwaitRelease(ctx context.Context, number int, progress func(string)) error {
	ctx, cancel := s.untilEnd(ctx)
	defer cancel()
	for {
		app := s.Present()
		kept, err := s.keptReleases(app)
		if err != nil {
			return err
		}
		now := kept.current().Number
		switch number = cmp.Or(number, now); {
		case number > now || number < 0:
			return kept.noRelease(number)
		case number < now:
			return api.ErrReplaced.Errorf("release %d was replaced by release %d", number, now)
		case app.Rollout.ID == 0 || app.Rollout.Release != number: // a first deployment of an earlier release
			return nil
		}
		err = s.Follow(ctx, app.Rollout.ID, progress)
		if err == nil {
			s.markStarted()
		}
		if !errors.Is(err, ErrReplaced) { // otherwise the next rollout may bring the same release
			return err
		}
	}
}

// untilEnd returns a context that also ends with the application, so that a hanging recipe does not delay that.
func (s *Running) untilEnd(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-s.downs:
		case <-s.leaves:
		case <-ctx.Done():
		}
		cancel()
	}()
	return ctx, cancel
}

// lockUpdates waits until no other plan is being made or begun. Nothing holds the lock while a rollout runs.
func (s *Running) lockUpdates(ctx context.Context) error {
	select {
	case s.updating <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *Running) unlockUpdates() { <-s.updating }

// CheckNeeds returns an error if a plan needs secrets or trust that the user has not given.
func (s *Running) CheckNeeds(c Plan) error {
	if c.Empty() {
		return nil
	}
	return cmp.Or(s.checkSecrets(c.secrets), s.checkTrust(c))
}

// checkSecrets returns an error with the secrets that must be stored before machines can be created.
func (s *Running) checkSecrets(names []string) error {
	var missing []string
	for _, name := range names {
		if s.opt.Secret == nil {
			return i18n.Errorf("its machines need secrets, and there is no store of them")
		}
		if _, err := s.opt.Secret(name); errors.Is(err, secret.ErrNone) {
			missing = append(missing, name)
		} else if err != nil {
			return err
		}
	}
	if len(missing) > 0 {
		const command = "\n  roboconf secret set "
		return api.ErrSecrets.With("names", strings.Join(missing, ",")).Errorf(
			"its machines need secrets that are not kept here; give them first:%s", command+strings.Join(missing, command))
	}
	return nil
}
