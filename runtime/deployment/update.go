package deployment

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/plan"
)

// Summary describes the plan for clients.
func (c Plan) Summary() api.Plan {
	p := api.Plan{
		Doable: c.Doable(), HostUses: c.Uses, Untrusted: c.untrusted, Secrets: c.secrets, Unused: c.unused,
		Retargeted: c.retargeted, Settings: c.settings, Version: c.version,
		App: c.name, New: c.New, Empty: c.Empty(), Kept: c.Diff.Unchanged, Steps: []api.Step{}, Refused: []string{},
		Lines: c.Lines(), Destroys: c.Diff.Destroys(),
		Digest: c.Diff.Digest(), Expenses: c.Expenses, Notes: c.Notes, Blockers: c.Blockers, Unknown: c.Unknown,
	}
	if p.Destroys > 0 {
		p.Confirm = c.environment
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
				Destroy: s.Destroy, Price: c.priceOf(s.Kind, s.Path),
			})
		}
	}
	for _, r := range c.Diff.Refused {
		p.Refused = append(p.Refused, strings.TrimSpace(r.Text+" "+r.Path)+": "+r.Reason)
	}
	return p
}

// Update brings the deployment to the state of its files; with back to that of the last good ones, see wanted. agree receives the plan first; its error
// ends the update. With restart, the plan also restarts the running instances whose recipes changed.
func (s *Running) Update(ctx context.Context, back, restart bool, agree func(Plan) error, progress func(string)) error {
	s.updating.Lock() // two clients may update at the same time
	defer s.updating.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { // a hanging recipe must not delay the end of the deployment
		select {
		case <-s.downs:
			cancel()
		case <-s.leaves:
			cancel()
		case <-ctx.Done():
		}
	}()
	c, err := s.planFor(ctx, back, restart)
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
	if err != nil || c.Doable() == 0 && !(c.Empty() && preferences.In(s.Source)) { // preferences are no steps
		return err
	}
	began := time.Now()
	if err := s.keepVersion(c, restart, began); err != nil {
		return err
	}
	announceRestarts(c.Diff, progress)
	apply := func() error { return s.Apply(ctx, c) }
	if c.Empty() {
		return apply()
	}
	steps := i18n.Count(diag.English, len(c.Diff.Steps), "%d step", "%d steps")
	what := "apply " + steps + planOfAction + c.Diff.Digest()
	if back {
		what = "return to the last good version: " + what
	}
	return s.recordAt(ctx, began, what, apply)
}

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
			return errors.New("its machines need secrets, and there is no store of them")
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
