package site

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/price"
	"github.com/roboconf/workbench/runtime/secret"
)

// Summary describes Changes for users and programs.
type Summary struct {
	App     string   `json:"app"`
	New     bool     `json:"new"`
	Empty   bool     `json:"empty"`
	Kept    int      `json:"kept"`
	Steps   []Doing  `json:"steps"`
	Refused []string `json:"refused"`
	Uses    []string `json:"uses,omitempty"` // uses of this host, as text
	// Lines are the steps for users. Destroys is how many of them end something that runs.
	Lines    []string  `json:"lines,omitempty"`
	Destroys int       `json:"destroys,omitempty"`
	Digest   string    `json:"digest,omitempty"`   // see plan.Plan.Digest; "" from an older program
	Expenses *Expenses `json:"expenses,omitempty"` // of machines of clouds
	Notes    []string  `json:"notes,omitempty"`    // see Changes, as the next one
	Barriers []string  `json:"barriers,omitempty"`
	// Retargeted is set if the environment has other targets than the deployment. Only ReadPlan knows that.
	Retargeted bool `json:"retargeted,omitempty"`
}

// Doing is one step.
type Doing struct {
	Do      string `json:"do"`
	Path    string `json:"path,omitempty"`
	Detail  string `json:"detail,omitempty"`
	Reason  string `json:"reason"`
	Destroy bool   `json:"destroy,omitempty"`
	// Price is that of the machine of a cloud that the step creates.
	Price *price.Bill `json:"price,omitempty"`
}

// Summary says what the changes will do to an application.
func (c Changes) Summary(app string) Summary {
	p := Summary{
		App: app, New: c.New, Empty: c.Empty(), Kept: c.Plan.Unchanged, Steps: []Doing{}, Refused: []string{}, Lines: c.Lines(), Destroys: c.Plan.Destroys(),
		Digest: c.Plan.Digest(), Expenses: c.Expenses, Notes: c.Notes, Barriers: c.Barriers,
	}
	for _, u := range c.Uses {
		p.Uses = append(p.Uses, strings.TrimPrefix(u.String(), "! "))
	}
	for path, component := range c.Created() {
		p.Steps = append(p.Steps, Doing{Do: plan.Add.String(), Path: path, Reason: "wanted, not there: " + component, Price: c.Expenses.priceOf(plan.Start, path)})
	}
	for _, s := range c.Plan.Steps {
		if !c.New { // otherwise each instance was listed
			p.Steps = append(p.Steps, Doing{Do: s.Kind.String(), Path: s.Path, Detail: s.Detail, Reason: s.Reason, Destroy: s.Destroy, Price: c.Expenses.priceOf(s.Kind, s.Path)})
		}
	}
	for _, r := range c.Plan.Refused {
		p.Refused = append(p.Refused, strings.TrimSpace(r.Text+" "+r.Path)+": "+r.Reason)
	}
	return p
}

// ErrOtherPlan reports that the plan is not the one that a user chose by its digest.
var ErrOtherPlan = errors.New("the files or the deployment changed since; look at the plan again")

// Is returns ErrOtherPlan if the plan has another digest. "" stands for any plan.
func (p Summary) Is(digest string) error {
	if digest == "" || digest == p.Digest {
		return nil
	}
	return fmt.Errorf("apply the plan %s: the plan is %s now: %w", digest, p.Digest, ErrOtherPlan)
}

// Update brings the deployment to the state of its files; with back to that of the last good ones, see wanted. agree receives the plan first; its error
// ends the update. With restart, running instances with changed recipes are restarted, one after another.
func (s *Site) Update(ctx context.Context, back, restart bool, agree func(Changes) error, tell func(string)) error {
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
	c, err := s.changesTo(ctx, from)
	if err == nil {
		err = agree(c)
	}
	if err == nil {
		err = c.refuse()
	}
	if err == nil {
		err = errors.Join(s.keepVersion(c, restart), s.Current().KeepProtection())
	}
	if err != nil {
		return err
	}
	apply := func() error {
		if err := s.Apply(ctx, c); err != nil || !restart {
			return err
		}
		return s.restartChanged(ctx, c, tell)
	}
	if c.Empty() {
		return apply()
	}
	what := "apply " + i18n.Count(diag.English, len(c.Plan.Steps), "%d step", "%d steps") + ", plan " + c.Plan.Digest()
	if back {
		what = "return to the last good version: " + what
	}
	return s.record(ctx, what, func() error { return s.holdingRules(ctx, apply) })
}

// holdingRules applies a plan while the rules are held, so that they do not take it for load or for a failure.
func (s *Site) holdingRules(ctx context.Context, apply func() error) error {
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

// restartChanged restarts instances whose recipe files changed. It waits for each one, so that others of its kind keep working. If one fails, the
// rest is not restarted.
func (s *Site) restartChanged(ctx context.Context, c Changes, tell func(string)) error {
	var paths []string
	for _, step := range c.Plan.Steps {
		running := func(now manager.Status) bool { return now.Path == step.Path && now.State == lifecycle.DeployedStarted }
		restarts := func(above string) bool { return strings.HasPrefix(step.Path, above+"/") } // with everything that runs on them
		if step.Kind == plan.Files && slices.ContainsFunc(s.Statuses(), running) && !slices.ContainsFunc(paths, restarts) {
			paths = append(paths, step.Path)
		}
	}
	if len(paths) == 0 {
		return nil
	}
	tell("start again with new recipes: " + strings.Join(paths, ", "))
	for n, path := range paths {
		if err := s.restart(ctx, path); err != nil {
			if left := paths[n+1:]; len(left) > 0 {
				err = fmt.Errorf("%w; these were not started again: %s", err, strings.Join(left, ", "))
			}
			return err
		}
	}
	return nil
}

// restart stops an instance and starts it again, then waits until it is started or waits for others.
func (s *Site) restart(ctx context.Context, path string) error {
	// An agent that is not connected gets the last one of several requests only (MG-62): it would not stop the instance.
	if err := s.waitOn(ctx, path, func(a managerd.App) bool { return connected(a, path) }); err != nil {
		return fmt.Errorf("start %s again: %w", path, err)
	}
	asked := time.Now()
	for _, op := range manager.RestartOps(s.Statuses(), path) {
		if err := s.Do(ctx, op); err != nil {
			return fmt.Errorf("start %s again: %w", path, err)
		}
	}
	var failed *lifecycle.Failure
	err := s.waitOn(ctx, path, func(a managerd.App) bool {
		now, there := a.Status(path)
		if now.Failure != nil && now.Failure.Time.After(asked) && !now.State.Transitive() && !now.Failure.Retried() {
			failed = now.Failure
		}
		runs := now.State == lifecycle.DeployedStarted || now.State.Waits()
		return !there || failed != nil || runs && now.Since.After(asked)
	})
	if err == nil && failed != nil {
		err = errors.New(failed.Operation + ": " + failed.Message)
	}
	if err != nil {
		return fmt.Errorf("start %s again: %w", path, err)
	}
	return nil
}

// waitOn waits until something is so on the machine of an instance. It gives up when the machine stays unreachable.
func (s *Site) waitOn(ctx context.Context, path string, so func(managerd.App) bool) error {
	for {
		var last managerd.App
		within, cancel := context.WithTimeout(ctx, reconnecting)
		err := s.manager.Wait(within, s.Name, func(a managerd.App) bool { last = a; return so(a) })
		cancel()
		if ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		if !connected(last, path) {
			return errors.New("its machine is unreachable")
		}
	}
}

// connected reports whether the agent of the machine of an instance is connected; true for an instance that does not exist.
func connected(a managerd.App, path string) bool {
	runs := true
	for _, st := range a.Statuses { // parents first
		if st.Machine && strings.HasPrefix(path, st.Path+"/") {
			runs = !st.Running.IsZero() && st.State != lifecycle.Problem
		}
	}
	return runs
}

// UpdateQuery are the parameters of Update.
type UpdateQuery struct {
	Back    bool   `json:"back,omitempty"`    // see Site.Update
	Restart bool   `json:"restart,omitempty"` // the same
	Started bool   `json:"started,omitempty"` // wait until everything is started
	Digest  string `json:"digest,omitempty"`  // of the only plan that is applied; "" for any
}

// updatePart is a part of the answer: one of its fields.
type updatePart struct {
	Plan  *Summary `json:"plan,omitempty"`
	Text  string   `json:"text,omitempty"`
	Stuck bool     `json:"stuck,omitempty"`
	Other string   `json:"other,omitempty"` // why nothing was applied: the plan is another one
}

// handleApply answers Update. Once begun, it continues without the client.
func (s *Site) handleApply(ctx context.Context, q UpdateQuery, send func(any) error) error {
	ctx = context.WithoutCancel(ctx)
	tell := func(text string) { _ = send(updatePart{Text: text}) } // the client may have ended
	err := s.Update(ctx, q.Back, q.Restart, func(c Changes) error {
		p := c.Summary(s.Name)
		err := send(updatePart{Plan: &p})
		switch {
		case err == nil && p.Is(q.Digest) != nil:
			return p.Is(q.Digest)
		case err != nil || c.Empty():
			return err
		}
		return s.checkSecrets(s.Secrets(c))
	}, tell)
	if errors.Is(err, ErrOtherPlan) {
		return send(updatePart{Other: strings.TrimSuffix(err.Error(), ": "+ErrOtherPlan.Error())})
	}
	if errors.Is(err, ErrStuck) {
		tell(err.Error())
	} else if err == nil && q.Started {
		err = s.Started(ctx)
	}
	if errors.Is(err, ErrStuck) {
		return send(updatePart{Stuck: true})
	}
	return err
}

// checkSecrets returns an error with the secrets that must be stored before machines can be created.
func (s *Site) checkSecrets(names []string) error {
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
func Update(ctx context.Context, f Folder, q UpdateQuery, show func(Summary), tell func(string)) error {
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
			tell(part.Text)
		}
		return nil
	})
	switch {
	case err == nil && stuck:
		return ErrStuck
	case err == nil && other != "":
		return fmt.Errorf("%s: %w", other, ErrOtherPlan)
	}
	return err
}
