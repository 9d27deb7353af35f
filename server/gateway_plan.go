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
func (g *Gateway) launchConfigFor(q api.ManagerRequest) (launchConfig, error) {
	l := launchConfig{ManagerRequest: q, Root: g.Options.Root}
	l.Source, l.Environment = deployment.SplitReference(g.Reference)
	if f, err := g.findDeployment(); err == nil && (q.Known || (q.Keep && l.Environment != "")) {
		l.Source = f.Source
		l.Environment = f.Environment
		l.Known = true
	}

	if l.Environment == "" || l.Known {
		return l, nil
	}

	e, p, err := g.readEnvironment()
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
func (g *Gateway) handlePlan(ctx context.Context, q api.PlanQuery) (api.Plan, error) {
	l, err := g.launchConfigFor(api.ManagerRequest{Choices: q.Choices, Known: q.Back})
	if err != nil {
		return api.Plan{}, err
	}

	if err := checkQuery(q, l.Environment); err != nil {
		return api.Plan{}, err
	}

	o := l.deploymentOptions(g.Program, g.Options.Progress)
	o.Unadmitted = q.Unadmitted

	if !q.Back {
		q.Files, o.Draft = g.lastUpload()
	}

	outdated := false
	if f, err := g.findDeployment(); err == nil {
		st, err := f.Manager().Status(ctx)
		outdated = err == nil && isOutdated(st)
		switch {
		case errors.Is(err, api.ErrUnresponsive):
			return api.Plan{}, err
		case err == nil && !outdated && !o.Retargets(f.Record):
			q.Choices = l.Choices
			g.setLocalPlan(deployment.Plan{})
			if p, err := client.Get(ctx, f.Manager(), api.GetPlan, q); !f.Vanished(ctx, err) {
				return p, err
			}
		}
	}

	c, err := deployment.Preview(ctx, o, planOptionsOf(q))
	if err != nil {
		return api.Plan{}, err
	}

	g.setLocalPlan(c)
	p := checkedSummary(c)
	p.Outdated = outdated

	return p, nil
}

// handleApply forwards api.PostApply to the manager, with the files that the client uploaded last.
func (g *Gateway) handleApply(ctx context.Context, q api.ApplyRequest, send func(api.ApplyPart) error) error {
	f, err := g.findDeployment()
	if err != nil {
		return err
	}

	q.Files, _ = g.lastUpload()
	return f.AskOrRead(ctx, func(c *client.Client) error { return client.Stream(ctx, c, api.PostApply, q, send) }, nil)
}

// setLocalPlan remembers the last plan that the gateway computed itself. The zero value means that the manager made the
// last plan.
func (g *Gateway) setLocalPlan(c deployment.Plan) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.lastLocalPlan = c
}

// localPlan returns the last plan, and whether the gateway computed that plan itself.
func (g *Gateway) localPlan() (c deployment.Plan, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.lastLocalPlan, g.lastLocalPlan.Template() != nil
}

// handleRehearsal answers api.GetRehearsal. The process that made the last plan, the gateway or the manager, simulates
// it.
func (g *Gateway) handleRehearsal(ctx context.Context, q api.RehearsalQuery) (api.Rehearsal, error) {
	if c, there := g.localPlan(); there {
		return rehearse(ctx, c, q)
	}

	f, err := g.findDeployment()
	if err != nil {
		return api.Rehearsal{}, err
	}

	return askManager(ctx, f, api.GetRehearsal, q, nil)
}

// approveRestart computes the plan for which the manager is replaced, and returns an error unless the user has seen and
// approved that plan. The approval is needed in advance, because a new manager uses and stores its targets without a
// plan. If the plan is approved and is not a rollback, the uploaded files are installed as the application's folder.
func (g *Gateway) approveRestart(ctx context.Context, l launchConfig) error {
	if l.Approval == (api.Approval{}) {
		return api.ErrRestart
	}

	o := l.deploymentOptions(g.Program, nil)
	if !l.Back {
		_, o.Draft = g.lastUpload()
	}

	w := release.Wanted{Back: l.Back, Release: l.Release, Restart: l.Restart, AtOnce: l.AtOnce, FreePorts: l.FreePorts}
	c, err := deployment.Preview(ctx, o, w)
	if err == nil {
		err = checkApproval(ctx, checkedSummary(c), l.Approval)
	}

	if err != nil || o.Draft == "" {
		return err
	}

	u, err := g.findUploadStore()
	if err != nil {
		return err
	}

	return u.installAsSource(o.Draft)
}

// handleManager answers api.PostManager: it makes sure that a manager is running, and applies the environment's listen
// settings.
func (g *Gateway) handleManager(ctx context.Context, q api.ManagerRequest, send func(api.ManagerPart) error) error {
	l, err := g.launchConfigFor(q)
	if err != nil {
		return err
	}

	progress := func(text i18n.Text) { _ = send(api.ManagerPart{Text: text}) }
	started, err := g.ensureManager(ctx, l, progress)
	if f, findErr := g.findDeployment(); err == nil && findErr == nil && !l.Known {
		g.holdManager(f)
		if !q.Keep {
			err = g.applyListenSettings(ctx, f, progress)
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
func (g *Gateway) ensureManager(
	ctx context.Context, l launchConfig, progress func(i18n.Text),
) (started bool, err error) {
	host := g.Options.Host()
	o := l.deploymentOptions(g.Program, progress)

	f, st, err := host.FindManager(ctx, l.Domain, l.reference())
	if errors.Is(err, api.ErrUnresponsive) {
		return false, err
	}

	isManaged := err == nil // otherwise deployment.Open reports what is wrong
	outdated := isManaged && !l.Keep && isOutdated(st)
	retargeted := f.Domain != "" && o.Retargets(f.Record)
	switch {
	case isManaged && !st.Background && (outdated || st.Version == ""):
		return false,
			i18n.Errorf("%w (process %d), an older version: stop it with Ctrl-C or roboconf down, then run this again",
				api.ErrHeld, st.Pid)
	case isManaged && !st.Background, !outdated && !retargeted:
	default:
		if err := g.prepareRestart(ctx, l, f, isManaged, progress); err != nil {
			return false, err
		}
		isManaged = false
	}

	if isManaged {
		return false, joinDeployment(ctx, l, f, progress)
	}

	if l.Attached {
		_, leave, err := g.Program.Serve(ctx, o)
		if err == nil {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.stopManagers = append(g.stopManagers, leave)
		}
		return true, err
	}

	err = g.spawnManager(ctx, l, progress)
	switch f, _, findErr := host.FindManager(ctx, l.Domain, l.reference()); {
	case findErr == nil && err != nil: // another command was faster
		l.Broker = ""
		return false, joinDeployment(ctx, l, f, progress)
	case findErr != nil && err == nil:
		err = i18n.Errorf("start the manager: it exited immediately")
	}

	return true, err
}

// prepareRestart prepares a deployment for a new manager that runs this program with the targets in l. It checks the
// user's approval and, if isManaged is set, stops the current manager and waits for it to exit.
func (g *Gateway) prepareRestart(
	ctx context.Context, l launchConfig, f deployment.Handle, isManaged bool, progress func(i18n.Text),
) error {
	if l.Environment != "" && (!l.Known || l.Back) {
		if err := g.approveRestart(ctx, l); err != nil {
			return err
		}
	}

	g.setLocalPlan(deployment.Plan{})

	if !isManaged {
		return nil
	}

	if l.deploymentOptions(g.Program, nil).Retargets(f.Record) {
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
func joinDeployment(ctx context.Context, l launchConfig, f deployment.Handle, progress func(i18n.Text)) error {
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
func (g *Gateway) spawnManager(ctx context.Context, l launchConfig, progress func(i18n.Text)) (err error) {
	g.mu.Lock()
	p := g.Waiting
	g.Waiting = nil
	g.mu.Unlock()

	if p == nil {
		if p, err = g.StartProcess(); err != nil {
			return i18n.Errorf("start the manager: %w", err)
		}
	}

	return p.startManaging(ctx, l, progress)
}
