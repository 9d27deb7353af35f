package server

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/release"
)

// launchConfigFor returns the configuration of the manager that a request asks for. For an environment, the targets are
// read from the client's files, unless the request keeps the settings of the existing deployment (Known).
func (g *Gateway) launchOf(q api.ManagerRequest) (launch, error) {
	l := launch{ManagerRequest: q, Root: g.Options.Root}
	l.Source, l.Environment = deployment.SplitReference(g.Reference)
	if f, err := g.find(); err == nil && (q.Known || (q.Keep && l.Environment != "")) {
		l.Source = f.Source
		l.Environment = f.Environment
		l.Known = true
	}

	if l.Environment == "" || l.Known {
		return l, nil
	}

	e, p, err := g.environment()
	l.Machines = p.Kind
	l.Target = e.Target
	l.Recipes = deployment.Run

	return l, err
}

// isOutdated reports whether a manager runs an older version of the program than this process.
func isOutdated(st api.Status) bool {
	return st.API < api.Version || (st.API == api.Version && st.Background && Committed().After(st.Committed))
}

// handlePlan answers api.GetPlan with the manager's plan. If no manager is running, or if the manager will be replaced,
// the gateway itself computes the plan that the next manager would make.
func (g *Gateway) plan(ctx context.Context, q api.PlanQuery) (api.Plan, error) {
	l, err := g.launchOf(api.ManagerRequest{Choices: q.Choices, Known: q.Back})
	if err != nil {
		return api.Plan{}, err
	}

	if err := checkQuery(q, l.Environment); err != nil {
		return api.Plan{}, err
	}

	o := l.options(g.Program, g.Options.Progress)
	o.Unadmitted = q.Unadmitted

	if !q.Back {
		q.Files, o.Draft = g.uploaded()
	}

	outdated := false
	if f, err := g.find(); err == nil {
		st, err := f.Manager().Status(ctx)
		outdated = err == nil && isOutdated(st)
		switch {
		case errors.Is(err, api.ErrUnresponsive):
			return api.Plan{}, err
		case err == nil && !outdated && !o.Retargets(f.Record):
			q.Choices = l.Choices
			g.keep(deployment.Plan{})
			if p, err := client.Get(ctx, f.Manager(), api.GetPlan, q); !f.Vanished(ctx, err) {
				return p, err
			}
		}
	}

	c, err := deployment.Preview(ctx, o, wantedBy(q))
	if err != nil {
		return api.Plan{}, err
	}

	g.keep(c)
	p := checked(c)
	p.Outdated = outdated

	return p, nil
}

// handleApply forwards api.PostApply to the manager, with the files that the client uploaded last.
func (g *Gateway) apply(ctx context.Context, q api.ApplyRequest, send func(api.ApplyPart) error) error {
	f, err := g.find()
	if err != nil {
		return err
	}

	q.Files, _ = g.uploaded()
	return f.AskOrRead(ctx, func(c *client.Client) error { return client.Stream(ctx, c, api.PostApply, q, send) }, nil)
}

// setLocalPlan remembers the last plan that the gateway computed itself. The zero value means that the manager made the
// last plan.
func (g *Gateway) keep(c deployment.Plan) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.previews = c
}

// localPlan returns the last plan, and whether the gateway computed that plan itself.
func (g *Gateway) kept() (c deployment.Plan, there bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.previews, g.previews.Template() != nil
}

// handleRehearsal answers api.GetRehearsal. The process that made the last plan, the gateway or the manager, simulates
// it.
func (g *Gateway) rehearsal(ctx context.Context, q api.RehearsalQuery) (api.Rehearsal, error) {
	if c, there := g.kept(); there {
		return rehearse(ctx, c, q)
	}

	f, err := g.find()
	if err != nil {
		return api.Rehearsal{}, err
	}

	return ask(ctx, f, api.GetRehearsal, q, nil)
}

// approveRestart returns an error unless the user has seen and approved the plan for which the manager is replaced. The
// approval is needed in advance, because a new manager acts on its targets without a plan, and stores them. If the plan
// is approved, the uploaded files are installed as the application's folder.
func (g *Gateway) approveRestart(ctx context.Context, l launch) error {
	if l.Approval == (api.Approval{}) {
		return api.ErrRestart
	}

	o := l.options(g.Program, nil)
	if !l.Back {
		_, o.Draft = g.uploaded()
	}

	w := release.Wanted{Back: l.Back, Release: l.Release, Restart: l.Restart, AtOnce: l.AtOnce, FreePorts: l.FreePorts}
	c, err := deployment.Preview(ctx, o, w)
	if err == nil {
		err = checkApproval(ctx, checked(c), l.Approval)
	}

	if err != nil || o.Draft == "" {
		return err
	}

	u, err := g.uploads()
	if err != nil {
		return err
	}

	return u.promote(o.Draft)
}

// handleManager answers api.PostManager: it makes sure that a manager is running, and applies the environment's listen
// settings.
func (g *Gateway) manage(ctx context.Context, q api.ManagerRequest, send func(api.ManagerPart) error) error {
	l, err := g.launchOf(q)
	if err != nil {
		return err
	}

	progress := func(text i18n.Text) { _ = send(api.ManagerPart{Text: text}) }
	started, err := g.start(ctx, l, progress)
	if f, absent := g.find(); err == nil && absent == nil && !l.Known {
		g.hold(f)
		if !q.Keep {
			err = g.applyListen(ctx, f, progress)
		}
	}

	if err != nil || !started {
		return err
	}

	return send(api.ManagerPart{Started: true})
}

// ensureManager makes sure that a process manages the deployment: an existing manager, this process, or a new process
// in the background. A background manager that is outdated or has other targets is replaced. The result is true if a
// manager was started.
func (g *Gateway) start(ctx context.Context, l launch, progress func(i18n.Text)) (started bool, err error) {
	host := g.Options.Host()
	o := l.options(g.Program, progress)

	f, st, err := host.FindManager(ctx, l.Domain, l.reference())
	if errors.Is(err, api.ErrUnresponsive) {
		return false, err
	}

	managed := err == nil // otherwise deployment.Open reports what is wrong
	outdated := managed && !l.Keep && isOutdated(st)
	retargeted := f.Domain != "" && o.Retargets(f.Record)
	switch {
	case managed && !st.Background && (outdated || st.Version == ""):
		return false,
			i18n.Errorf("%w (process %d), an older version: end it with Ctrl-C or roboconf down, then run this again",
				api.ErrHeld, st.Pid)
	case managed && !st.Background, !outdated && !retargeted:
	default:
		if err := g.stop(ctx, l, f, managed, progress); err != nil {
			return false, err
		}
		managed = false
	}

	if managed {
		return false, join(ctx, l, f, progress)
	}

	if l.Attached {
		_, leave, err := g.Program.Serve(ctx, o)
		if err == nil {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.attached = append(g.attached, leave)
		}
		return true, err
	}

	err = g.spawn(ctx, l, progress)
	switch f, _, absent := host.FindManager(ctx, l.Domain, l.reference()); {
	case absent == nil && err != nil: // another command was faster
		l.Broker = ""
		return false, join(ctx, l, f, progress)
	case absent != nil && err == nil:
		err = i18n.Errorf("start the manager: it ended at once")
	}

	return true, err
}

// prepareRestart prepares a deployment for a new manager that runs this program with the targets in l. It checks the
// user's approval and, if isManaged is set, stops the current manager and waits for it to exit.
func (g *Gateway) stop(
	ctx context.Context, l launch, f deployment.Handle, managed bool, progress func(i18n.Text),
) error {
	if l.Environment != "" && (!l.Known || l.Back) {
		if err := g.approveRestart(ctx, l); err != nil {
			return err
		}
	}

	g.keep(deployment.Plan{})

	if !managed {
		return nil
	}

	if l.options(g.Program, nil).Retargets(f.Record) {
		progress("the target was changed: starting the manager again")
	} else {
		progress("the manager is an older version: starting this one")
	}

	if err := client.Post(ctx, f.Manager(), api.PostLeave, api.None{}); err != nil &&
		!errors.Is(err, api.ErrNoManager) {
		return err
	}

	_, err := f.WaitExit(ctx)
	return err
}

// joinDeployment adds the application in l to a deployment whose manager is running, unless it is already part of it.
// It then makes the manager switch to the broker in l, if l names one.
func join(ctx context.Context, l launch, f deployment.Handle, progress func(i18n.Text)) error {
	if err := f.CheckOptions(l.Machines, l.Recipes); err != nil {
		return err
	}

	source, err := filepath.Abs(l.Source)
	if _, missing := f.OnHost().FindFolder(l.Source, l.Environment); err == nil &&
		errors.Is(missing, api.ErrNoDeployment) {
		err = client.Post(ctx, f.Manager(), api.PostApplication, api.JoinRequest{Source: source})
	}

	if err != nil || l.Broker == "" {
		return err
	}

	// The choice is completed here, because its credentials and files belong to this process.
	choice, err := brokers.Choice(l.Broker).Complete()
	if err != nil {
		return err
	}

	q := api.BrokerRequest{Broker: string(choice)}
	return client.Stream(ctx, f.Manager(), api.PostBroker, q, func(r api.Report) error {
		progress(r.Text)
		return nil
	})
}

// spawnManager starts a manager in the background and waits until it is ready. It uses g.Waiting if that is set.
func (g *Gateway) spawn(ctx context.Context, l launch, progress func(i18n.Text)) (err error) {
	g.mu.Lock()
	p := g.Waiting
	g.Waiting = nil
	g.mu.Unlock()

	if p == nil {
		if p, err = g.StartProcess(); err != nil {
			return i18n.Errorf("start the manager: %w", err)
		}
	}

	return p.manage(ctx, l, progress)
}
