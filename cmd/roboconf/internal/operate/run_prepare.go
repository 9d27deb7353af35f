package operate

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// A one-off container is a copy of the container of its service, whose agent knows the variables and the secrets. In a
// lab, a service without a container gets one for that moment. Its program is never started.

const (
	// restoreTimeout limits the wait for the removal of such a container.
	restoreTimeout = time.Minute
	// restoreInterval is how often that wait checks the status.
	restoreInterval = 50 * time.Millisecond
)

// restoration undoes in the background what was created for a one-off command. The zero value does nothing.
type restoration struct {
	undo func()
	once sync.Once
	work sync.WaitGroup
}

func (r *restoration) begin() {
	if r.undo != nil {
		r.once.Do(func() { r.work.Go(r.undo) })
	}
}

// wait begins the restoration if necessary, and waits for its end.
func (r *restoration) wait() {
	r.begin()
	r.work.Wait()
}

// isLab reports whether the deployment is a lab whose files are on this computer.
func (r *oneOffRun) isLab() bool {
	d := r.deployed
	return d.Environment == "" && d.Remote == nil && d.Manager == nil && d.Source != ""
}

func (r *oneOffRun) isDeploying() bool { return r.status.Rollout.State == status.RolloutRunning }

// filesWith returns the files of a lab with an instance of the service that a word stands for, or nil if they have no
// such service. The service may be one without instances, as behind a Compose profile.
func (r *oneOffRun) filesWith(word string) *template.Template {
	if !r.isLab() {
		return nil
	}

	t, err := template.Read(r.deployed.Source)
	if err != nil {
		return nil
	}

	t = t.WithInstanceOf(word)
	if _, err := names.Instances(names.FromModel(t.App), word); err != nil {
		return nil
	}

	return t
}

// prepare makes sure that the service has a container to copy. In a lab, it also starts the services that it depends
// on. The caller must wait for the restoration, even after an error.
func (r *oneOffRun) prepare(ctx context.Context) (*restoration, error) {
	restore := &restoration{}
	hasContainer := r.files == nil && r.instance.State != lifecycle.NotDeployed
	if !hasContainer {
		if err := r.checkCanCreate(); err != nil {
			return restore, err
		}
	}

	if err := r.startDependencies(ctx); err != nil {
		return restore, err
	}

	if hasContainer {
		return restore, r.warnOfMissingImports(ctx)
	}

	machine := model.Parent(r.instance.Path)
	restore.undo = func() { r.removeContainer(context.WithoutCancel(ctx), machine) }

	if r.files != nil {
		if err := r.addService(ctx); err != nil {
			return restore, err
		}
	}

	if err := r.createContainer(ctx, machine); err != nil {
		return restore, err
	}

	return restore, r.warnOfMissingImports(ctx)
}

// checkCanCreate returns an error unless a container can be created for the service now.
func (r *oneOffRun) checkCanCreate() error {
	selector := r.deployed.Selector()
	isBeingCreated := r.files == nil && names.MachineOf(r.status, r.instance).State != lifecycle.NotDeployed

	switch {
	case r.isDeploying():
		return i18n.Errorf("%s has no container while a deployment is in progress; try again when it has finished",
			r.service)
	case !r.isLab(), isBeingCreated, !r.status.Running, r.status.API < api.OneOffVersion:
		return i18n.Errorf("%s has no container yet; run %s first", r.service, selector.Apply())
	case r.files != nil && r.files.Images[r.instance.Component] == nil:
		return i18n.Errorf("%s has no image to start a container from; start it with %s, then use roboconf exec",
			r.service, selector.CommandWith("up", shellword.Join("-d", r.service)))
	}

	return nil
}

// allServices returns the services of the files if the deployment lacks the service, and else those of the deployment.
func (r *oneOffRun) allServices() *services.Map {
	switch {
	case r.files != nil:
		return services.Of(r.files.App)
	case r.app.Graph == nil:
		return &services.Map{}
	}

	return services.Of(&model.Application{Graph: r.app.Graph, Instances: r.app.Instances})
}

// startDependencies starts the stopped services that the service depends on, in a lab. It does not report those that
// fail, because a one-off command is often the way to find out why.
func (r *oneOffRun) startDependencies(ctx context.Context) error {
	if r.noDeps || !r.isLab() || !r.status.Running || r.isDeploying() {
		return nil
	}

	stopped := stoppedServices(r.status, r.allServices().Imported(r.service))
	if len(stopped) == 0 {
		return nil
	}

	for _, service := range stopped {
		r.streams.Notify("Starting %s, which %s depends on.", service.Name, r.service)

		for _, replica := range service.Replicas {
			if err := r.deployed.Operate(ctx, operation.DeployAndStart{Path: replica.Host.Path}); err != nil {
				return err
			}
		}
	}

	return ignoreStuck(r.deployed.AwaitStarted(ctx))
}

// stoppedServices returns those of the named services of which a user has stopped all replicas.
func stoppedServices(st api.Status, named []string) []api.Service {
	isNotStopped := func(r api.Replica) bool {
		return r.Problem != "" || (r.State != lifecycle.DeployedStopped && r.State != lifecycle.NotDeployed)
	}

	return slices.DeleteFunc(st.Services(), func(s api.Service) bool {
		return !slices.Contains(named, s.Name) || slices.ContainsFunc(s.Replicas, isNotStopped)
	})
}

func ignoreStuck(err error) error {
	if errors.Is(err, api.ErrStuck) {
		return nil
	}

	return err
}

// warnOfMissingImports tells the user which dependencies do not run, because their variables are missing then.
func (r *oneOffRun) warnOfMissingImports(ctx context.Context) error {
	st, err := r.deployed.Status(ctx)
	if err != nil || !st.Running {
		return err
	}

	if missing := missingDependencies(r.allServices(), st, r.service); len(missing) > 0 {
		r.streams.Notify("%s depends on %s, which is not running. Variables from there are missing.",
			r.service, strings.Join(missing, ", "))
	}

	return nil
}

// missingDependencies returns the services that a service requires, and of which no replica is started. A dependency
// without any instance, as behind a Compose profile, is named after its component.
func missingDependencies(all *services.Map, st api.Status, name string) (missing []string) {
	for _, d := range all.Dependencies {
		if d.From != name || d.Optional {
			continue
		}

		service, _ := names.Service(st, d.To)
		if !slices.ContainsFunc(service.Replicas, api.Replica.Started) {
			missing = append(missing, d.To)
		}
	}

	if service := all.Named(name); service != nil {
		for _, prefix := range service.Missing {
			missing = append(missing, strings.ToLower(prefix))
		}
	}

	return missing
}

// addService builds the image of a service that the lab does not have, and adds the service without starting it. The
// plan starts the missing services that it depends on, and changes no existing service.
func (r *oneOffRun) addService(ctx context.Context) error {
	r.streams.Notify("Preparing %s, which has not been started.", r.service)

	progress := func(text i18n.Text) { r.streams.Notify("%s", text) }
	build := imaging.Build{Host: r.host, To: r.deployed, Dir: r.deployed.Source, Progress: progress}
	if err := build.Run(ctx, r.files); err != nil {
		return err
	}

	q := api.PlanQuery{Services: []string{r.service}, ForOneOff: true, NoDeps: r.noDeps}
	_, err := r.deployed.Apply(ctx, api.ApplyRequest{PlanQuery: q, Started: true}, func(i18n.Text) {})

	return ignoreStuck(err) // The service itself is not started.
}

// createContainer creates the container of the service, and waits until its agent has the imports.
func (r *oneOffRun) createContainer(ctx context.Context, machine string) error {
	for _, op := range []operation.Op{
		operation.Request{Path: machine, State: lifecycle.DeployedStarted},
		operation.Request{Path: r.instance.Path, State: lifecycle.DeployedStopped},
	} {
		if err := r.deployed.Operate(ctx, op); err != nil {
			return err
		}
	}

	if err := ignoreStuck(r.deployed.AwaitStarted(ctx)); err != nil {
		return err
	}

	st, err := r.deployed.Status(ctx)
	if err != nil {
		return err
	}

	for _, i := range st.Instances {
		if model.Within(i.Path, machine) && i.Problem != "" {
			return i18n.Errorf("create the container of %s: %s", r.service, i.Problem)
		}
	}

	return nil
}

// removeContainer removes the container that createContainer has created, and the service if addService has added it.
func (r *oneOffRun) removeContainer(ctx context.Context, machine string) {
	ctx, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()

	isRestored := func() bool {
		st, err := r.deployed.Status(ctx)
		return err != nil || !slices.ContainsFunc(st.Instances, func(i api.Instance) bool {
			return i.Path == machine && (r.files != nil || i.State != lifecycle.NotDeployed)
		})
	}
	if isRestored() {
		return
	}

	err := r.deployed.Operate(ctx, operation.Request{Path: machine, State: lifecycle.NotDeployed})
	if err == nil && r.files != nil {
		err = r.deployed.Operate(ctx, operation.Remove{Path: machine, Deferred: true})
	}

	if err != nil || !retry.Poll(ctx, restoreInterval, isRestored) {
		r.streams.Notify("The stopped container of %s could not be removed; see %s.",
			r.service, r.deployed.Selector().Command("status"))
	}
}
