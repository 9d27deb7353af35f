package workbench

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/flow"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/external"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/lab"
	"github.com/roboconf/workbench/tui/live"
)

// labs opens labs and environments for a terminal, and keeps track of them. They must be closed when the terminal
// exits.
type labs struct {
	host *reach.Host
	// domain is the domain of the deployments. If it is "", each application has its own.
	domain string
	// attached is set if this process manages the deployments, instead of a manager in the background.
	attached bool
	standby  server.Standby

	mu     sync.Mutex
	opened []*lab.Run
}

// startStandbyManager starts a manager in advance, while the user chooses a lab.
func (l *labs) startStandbyManager() {
	if own, err := l.host.Program(""); err == nil && !l.attached { // opening the lab reports an error
		l.standby.Start(own)
	}
}

// availableLabs returns the kinds of labs on this host.
func (l *labs) availableLabs() []tui.Lab {
	var all []tui.Lab
	for _, k := range l.host.Labs() {
		flags := []string{"--machines", string(k.Machines)}
		if k.Recipes != cmp.Or(l.host.Platforms().Find(k.Machines).Recipes, platform.Simulated) {
			flags = append(flags, "--recipes", k.Recipes)
		}

		open := l.newLabOpener(k.Machines, k.Recipes)
		all = append(all, tui.Lab{
			Name:       k.Name,
			Key:        k.Key,
			Title:      k.Title,
			Open:       open,
			Flags:      flags,
			Containers: l.host.Platforms().Find(k.Machines).Containers,
		})
	}

	for i := range all {
		if l.domain != "" {
			all[i].Flags = append(all[i].Flags, "--domain", l.domain)
		}
	}

	return all
}

// environmentLab returns the tui.Lab that opens and finds the deployment in an environment.
func (l *labs) environmentLab(name string) tui.Lab {
	e := tui.Lab{Name: name, Title: i18n.Raw(name), Environment: name, DriftEvery: time.Minute}
	e.File = config.Path(config.Environments, name)
	e.Open = func(ctx context.Context, dir string, progress func(i18n.Text)) (live.Lab, error) {
		opened, err := l.connect(ctx, deployment.In(dir, name), api.ManagerRequest{Keep: true}, progress)
		if api.Arg(err, api.ArgInstalls) != "" {
			err = l.unpreparedError(ctx, deployment.In(dir, name))
		}
		return opened, err
	}

	e.Find = func(ctx context.Context, dir string) (tui.Deployment, bool) {
		ctx, cancel := context.WithTimeout(ctx, 3*api.AnswerTimeout) // the user is not waiting for it
		defer cancel()
		st, err := l.host.StatusIn(ctx, dir, name)
		return l.describeDeployment(e, deployment.In(dir, name), st), err == nil &&
			slices.ContainsFunc(st.Instances, isDeployed)
	}

	return e
}

// unpreparedError returns a *live.Unprepared error with the plan for an environment whose server must be prepared
// first. If that plan cannot be made or is refused, it returns the reason instead.
func (l *labs) unpreparedError(ctx context.Context, reference string) error {
	d, disconnect, err := l.host.Connect(reference, remote.Options{Quiet: true}, nil)
	if err != nil {
		return err
	}
	defer disconnect()

	p, err := client.Get(ctx, d.Client, api.GetPlan, api.PlanQuery{})
	if err = cmp.Or(err, p.Blocked()); err != nil {
		return err
	}

	return &live.UnpreparedError{
		Plan: p.Lines,
		Open: func(ctx context.Context, progress func(i18n.Text)) (live.Lab, error) {
			return l.connect(ctx, reference, api.ManagerRequest{
				Keep:     true,
				Approval: api.Approval{Shown: p.Digest},
			}, progress)
		},
	}
}

// newLabOpener returns the function that opens a lab with the given kind of machines and recipes.
func (l *labs) newLabOpener(
	machines platform.Kind, recipes string,
) func(context.Context, string, func(i18n.Text)) (live.Lab, error) {
	return func(ctx context.Context, dir string, progress func(i18n.Text)) (live.Lab, error) {
		choices := api.Choices{Domain: l.domain, Machines: machines, Recipes: recipes}
		opened, err := l.connect(ctx, dir, api.ManagerRequest{Choices: choices}, progress)
		if find := l.host.Platforms().Find(machines).FindEngine; err != nil && ctx.Err() == nil && find != nil {
			// the manager's error would suggest a flag
			if _, missing := find(ctx, platform.Deployment{}); missing != nil {
				err = i18n.Errorf("%w\n\nA simulation, or a lab with processes, needs no engine.", missing)
			}
		}

		return opened, err
	}
}

// connect opens the deployment of an application, and keeps it open until the terminal exits.
func (l *labs) connect(
	ctx context.Context, reference string, q api.ManagerRequest, progress func(i18n.Text),
) (live.Lab, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, i18n.Errorf("find the program for shells: %w", err)
	}

	opening, opened := context.WithCancel(ctx)
	defer opened()

	remoteOptions := remote.Options{Quiet: true, Progress: func(text i18n.Text) {
		if progress != nil && opening.Err() == nil { // later, the terminal shows what the gateway reports
			progress(text)
		}
	}}

	adjustGateway := func(g *server.Gateway) {
		g.Waiting = l.standby.Take()
		g.Folder = true
		q.Attached = l.attached
	}

	d, disconnect, err := l.host.Connect(reference, remoteOptions, adjustGateway)
	if err != nil {
		return nil, err
	}

	in := lab.Deployment{
		Workflow:      flow.New(l.host, d, flow.Options{Source: flow.Source{Dir: d.Source}, Choices: q.Choices}),
		Disconnect:    disconnect,
		Manager:       q,
		Shell:         []string{self, "shell", "--site", reference},
		OverSSH:       d.Remote != nil,
		CloudServer:   d.Remote != nil && d.Remote.Machine != nil,
		NameSources:   d.Project.NameSources,
		SourceDiffers: d.Project.SourceDiffers,
		InDevelopment: d.InDevelopment,
	}

	if dir, name := deployment.SplitReference(reference); name != "" {
		in.Changes = newChangeReader(dir, name)
	}

	in.Reopen = func(ctx context.Context, q api.ManagerRequest, progress func(i18n.Text)) (live.Lab, error) {
		return l.connect(ctx, reference, q, progress)
	}

	run, err := lab.Open(ctx, in, progress)
	if err != nil {
		return nil, err
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	l.opened = append(l.opened, run)
	return run, nil
}

func readStatus(ctx context.Context, h *reach.Host, f deployment.Record) (api.Status, error) {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()

	d, err := h.ConnectTo(ctx, f)
	if err != nil {
		return api.Status{}, err
	}

	return d.Status(ctx)
}

// findDeployments returns the deployments of a folder whose state is stored on this host. It leaves out deployments
// that are known to have no deployed instance.
func (l *labs) findDeployments(ctx context.Context, dir string) (list []tui.Deployment) {
	for _, f := range l.host.DeploymentsOf(dir) {
		within, cancel := context.WithTimeout(ctx, api.AnswerTimeout)
		st, err := readStatus(within, l.host, f)
		cancel()
		switch {
		case err == nil && !slices.ContainsFunc(st.Instances, isDeployed):
		case f.Environment != "":
			list = append(list, l.describeDeployment(l.environmentLab(f.Environment), f.Reference(), st))
		default:
			list = append(list, l.describeDeployment(l.labKindOf(f), f.Reference(), st))
		}
	}

	return list
}

// labKindOf returns the kind of lab that best matches a deployment of this host.
func (l *labs) labKindOf(f deployment.Record) tui.Lab {
	found := -1
	for i, k := range l.host.Labs() {
		if k.Machines == f.Machines && (found < 0 || k.Recipes == f.Recipes) {
			found = i
		}
	}
	return l.availableLabs()[max(found, 0)]
}

// describeDeployment returns a deployment as the terminal lists it. The terminal can only attach to it if its manager
// is running, because starting a manager may change machines.
func (l *labs) describeDeployment(in tui.Lab, reference string, st api.Status) tui.Deployment {
	d := tui.Deployment{Lab: in, Rollout: st.Rollout}
	if st.Running && st.Version != "" {
		d.Attach = func(ctx context.Context) (live.Lab, error) {
			return l.connect(ctx, reference, api.ManagerRequest{Keep: true, Known: true}, nil)
		}
	}
	return d
}

// closeAll closes the labs that are still open. Their machines keep running until roboconf down.
func (l *labs) closeAll(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	var err error
	for _, run := range l.opened {
		err = errors.Join(err, run.Leave()(ctx, func(i18n.Text) {}))
		run.Wait()
	}

	return err
}

// newChangeReader returns a function that reads the changes that an environment makes to the model. It ignores errors,
// because the plan reports them.
func newChangeReader(dir, name string) func() lab.Change {
	return func() lab.Change {
		changes, _ := environment.ReadChanges(dir, name)
		return func(app *model.Application) *model.Application {
			with, _, _ := external.Apply(changes.WithRollout(app), changes.Exports, changes.Bindings)
			return cmp.Or(with, app)
		}
	}
}
