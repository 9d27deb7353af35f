package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// Summary says what the changes will do to an application.
func (c Plan) Summary(app string) api.Plan {
	p := api.Plan{
		App: app, New: c.New, Empty: c.Empty(), Kept: c.Diff.Unchanged, Steps: []api.Step{}, Refused: []string{}, Lines: c.Lines(), Destroys: c.Diff.Destroys(),
		Digest: c.Diff.Digest(), Expenses: c.Expenses.total(), Notes: c.Notes, Blockers: c.Blockers, Unknown: c.Unknown,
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
			Price: c.Expenses.priceOf(plan.Start, path),
		})
	}
	for _, s := range c.Diff.Steps {
		if !c.New { // otherwise each instance was listed
			p.Steps = append(p.Steps, api.Step{Do: s.Kind.String(), Path: s.Path, Detail: s.Detail, Reason: s.Reason, Destroy: s.Destroy, Price: c.Expenses.priceOf(s.Kind, s.Path)})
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
	from, err := s.wanted(back)
	if err != nil {
		return err
	}
	c, err := s.planFor(ctx, from, restart)
	if err == nil {
		err = agree(c)
	}
	if err == nil {
		err = c.refuse()
	}
	began := time.Now()
	if err == nil {
		err = errors.Join(s.keepVersion(c, restart, began), s.Current().KeepProtection())
	}
	if err != nil {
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
	return s.recordAt(ctx, began, what, func() error { return s.holdingRules(ctx, apply) })
}

// holdingRules applies a plan while the rules are held, so that they do not take it for load or for a failure.
func (s *Running) holdingRules(ctx context.Context, apply func() error) error {
	if app, _ := s.manager.App(s.Name); !app.Automation.Acts() {
		return apply()
	}
	_, err := s.manager.Do(ctx, s.Name, manager.SetRule{Do: manager.Hold})
	if err == nil {
		err = apply()
	}
	// This fails only if the manager has ended or the application is gone. The next manager releases the rules.
	_, _ = s.manager.Do(context.WithoutCancel(ctx), s.Name, manager.SetRule{Do: manager.Release})
	return err
}

// UpdateQuery are the parameters of Update.
type UpdateQuery struct {
	Back    bool   `json:"back,omitempty"`    // see Site.Update
	Restart bool   `json:"restart,omitempty"` // the same
	Started bool   `json:"started,omitempty"` // wait until everything is started
	Digest  string `json:"digest,omitempty"`  // of the only plan that is applied; "" for any
}

// Propose returns the plan that Update applies with these parameters.
func (q UpdateQuery) Propose(ctx context.Context, f Record) (Proposal, error) {
	return one[Proposal](ctx, f, getPlan, planQuery{Back: q.Back, Restart: q.Restart})
}

// updatePart is a part of the answer: one of its fields.
type updatePart struct {
	Plan  *api.Plan `json:"plan,omitempty"`
	Text  string    `json:"text,omitempty"`
	Stuck bool      `json:"stuck,omitempty"`
	Other string    `json:"other,omitempty"` // why nothing was applied: the plan is another one
}

// handleApply answers Update. Once begun, it continues without the client.
func (s *Running) handleApply(ctx context.Context, q UpdateQuery, send func(any) error) error {
	ctx = context.WithoutCancel(ctx)
	progress := func(text string) { _ = send(updatePart{Text: text}) } // the client may have ended
	err := s.Update(ctx, q.Back, q.Restart, func(c Plan) error {
		p := c.Summary(s.Name)
		err := send(updatePart{Plan: &p})
		switch {
		case err == nil && p.Is(q.Digest) != nil:
			return p.Is(q.Digest)
		case err != nil || c.Empty():
			return err
		}
		return s.checkSecrets(s.Secrets(c))
	}, progress)
	if errors.Is(err, api.ErrOtherPlan) {
		_ = send(updatePart{Other: strings.TrimSuffix(err.Error(), ": "+api.ErrOtherPlan.Error())}) // the error follows
	}
	if errors.Is(err, ErrStuck) {
		progress(err.Error())
	} else if err == nil && q.Started {
		err = s.Started(ctx)
	}
	if errors.Is(err, ErrStuck) {
		return send(updatePart{Stuck: true})
	}
	return err
}

// checkSecrets returns an error with the secrets that must be stored before machines can be created.
func (s *Running) checkSecrets(names []string) error {
	var missing []string
	for _, name := range names {
		if s.opt.Secret == nil {
			return errors.New("its machines need secrets, and there is no store of them")
		}
		if _, err := s.opt.Secret(name); errors.Is(err, secret.ErrNone) {
			missing = append(missing, "roboconf secret set "+name)
		} else if err != nil {
			return err
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("its machines need secrets that are not kept here; give them first:\n  %s", strings.Join(missing, "\n  "))
	}
	return nil
}

// Update asks the manager of a deployment to apply the files, see Site.Update. It returns ErrStuck if not everything is started.
func Update(ctx context.Context, f Record, q UpdateQuery, show func(api.Plan), progress func(string)) error {
	stuck, other := false, ""
	err := f.ask(ctx, postApply, q, func(text json.RawMessage) error {
		var part updatePart
		if err := json.Unmarshal(text, &part); err != nil {
			return err
		}
		stuck, other = stuck || part.Stuck, part.Other
		if part.Plan != nil {
			show(*part.Plan)
		}
		if part.Text != "" {
			progress(part.Text)
		}
		return nil
	})
	switch {
	case err == nil && stuck:
		return ErrStuck
	case other != "":
		return fmt.Errorf("%s: %w", other, api.ErrOtherPlan)
	}
	return err
}
