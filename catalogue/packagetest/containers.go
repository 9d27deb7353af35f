package packagetest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// These are the values of the variable "step", which tells a test job what to do.
const (
	stepWrite   = "write"
	stepRead    = "read"
	stepIntrude = "intrude"
)

// notApplicable is the exit code of a job whose step does not apply, as for the test harness of Automake.
const notApplicable = 77

// containerRun is the part of a test that runs in containers.
type containerRun struct {
	Deployment
	app  *application
	keep bool

	jobs     int                  // the number of test jobs that have run
	written  bool                 // whether the writer has stored the token
	reported map[string]time.Time // the time of the latest reported failure of each instance
	plans    []api.Plan
	events   eventLog
}

// runInContainers runs the steps that need machines. It then removes the machines, unless Options.Keep preserves them
// after a failure.
func (t *test) runInContainers(ctx context.Context) error {
	if err := errors.Join(t.app.useFreePorts(), t.app.disableLabMode()); err != nil {
		return err
	}

	// the machines must also be removed after an interruption
	cleanupCtx, disconnect := context.WithCancel(context.WithoutCancel(ctx))
	defer disconnect()

	d, err := t.Connect(cleanupCtx, t.app.dir)
	if err != nil {
		return err
	}

	r := &containerRun{Deployment: d, app: t.app, keep: t.Keep, reported: map[string]time.Time{}}
	q := api.ManagerRequest{Choices: api.Choices{Recipes: api.Run, Machines: "containers"}}
	if _, err = r.Manage(cleanupCtx, q, func(t i18n.Text) { ignore(t.String()) }); err == nil {
		go r.events.follow(cleanupCtx, r.Client)
		t.runSteps(ctx, r.steps()...)
	}

	t.Deployed = t.shouldKeep()
	if t.Deployed {
		return err
	}

	_, left := r.Remove(cleanupCtx, api.RemovalRequest{Volumes: true}, func(t i18n.Text) { ignore(t.String()) })
	t.Deployed = left != nil && !errors.Is(left, api.ErrNoDeployment)
	if t.Deployed {
		return errors.Join(err, fmt.Errorf("remove the machines: %w", left))
	}

	return err
}

func ignore(string) {}

func (r *containerRun) steps() []step {
	return []step{
		{name: "deploy", run: r.deploy},
		{name: stepWrite, run: r.writeToken},
		{name: stepIntrude, run: r.checkIsolation},
		{name: "machines", run: r.searchMachines},
		{name: "restart", run: r.thenReadToken(r.restart)},
		{name: "upgrade", run: r.thenReadToken(r.upgrade)},
		{name: "loss", run: r.thenReadToken(r.loseMachine)},
		{name: "undeploy", run: r.undeployCleanly},
		{name: "repeat", run: r.checkIdempotence},
		{name: "logs", run: r.searchLogs, always: true},
	}
}

// deploy is the step that deploys and starts the whole application.
func (r *containerRun) deploy(ctx context.Context) (string, error) {
	if err := r.apply(ctx); err != nil {
		return "", err
	}
	st, err := r.Status(ctx)
	return fmt.Sprintf("%d instances are started", len(st.Instances)), err
}

// apply brings the deployment in line with its files, and waits until everything is started.
func (r *containerRun) apply(ctx context.Context) error {
	q := api.ApplyRequest{PlanQuery: api.PlanQuery{Restart: true}, Started: true}
	p, err := client.Get(ctx, r.Client, api.GetPlan, q.PlanQuery)
	if err != nil {
		return err
	}

	r.plans = append(r.plans, p)

	if len(p.Refused) > 0 {
		return &failure{"the plan cannot be applied", i18n.Strings(p.Refused)}
	}

	return r.await(ctx, func(ctx context.Context) error {
		_, err := r.Apply(ctx, q, func(t i18n.Text) { ignore(t.String()) })
		return err
	})
}

// writeToken is the step in which a consumer stores the token in the service.
func (r *containerRun) writeToken(ctx context.Context) (string, error) {
	err := r.runJob(ctx, writerType, stepWrite)
	r.written = err == nil
	return "a consumer can use it", err
}

// checkIsolation is the step that verifies that a second consumer cannot read the writer's data.
func (r *containerRun) checkIsolation(ctx context.Context) (string, error) {
	switch {
	case r.app.example.Binding == "":
		return "", skipError("the package has no bindings")
	case !r.written:
		return "", skipError("nothing was written")
	}
	return "another consumer cannot read those data", r.runJob(ctx, intruderType, stepIntrude)
}

// thenReadToken returns a step that runs change, and then checks that the token is still there.
func (r *containerRun) thenReadToken(change func(context.Context) error) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		if err := change(ctx); err != nil {
			return "", err
		}
		return r.readToken(ctx)
	}
}

// readToken checks that the writer can read its token. Without a volume, the data need not survive, so the job only
// writes the token again.
func (r *containerRun) readToken(ctx context.Context) (string, error) {
	step := stepRead
	seen := "the data are still there"
	switch {
	case !r.written:
		return "everything is started again", nil
	case !r.app.hasVolume():
		step = stepWrite
		seen = "a consumer can still use it"
	}

	err := r.runJob(ctx, writerType, step)
	if reason, ok := errors.AsType[skipError](err); ok {
		return fmt.Sprintf("everything is started again; no %s: %s", step, reason), nil
	}

	if _, lost := errors.AsType[nonFatalError](err); lost && step == stepRead && !r.keep {
		r.written = r.runJob(ctx, writerType, stepWrite) == nil // so that the next step fails only for its own reason
	}

	return seen, err
}

// restart stops all software and starts it again.
func (r *containerRun) restart(ctx context.Context) error {
	if err := r.operateUntil(ctx, manager.StopAll{}, func(st manager.Status) bool {
		return st.Machine || st.State == lifecycle.DeployedStopped
	}); err != nil {
		return err
	}
	return r.operateUntilStarted(ctx, manager.DeployAndStart{})
}

// upgrade deploys a new version of the package in which every recipe has a harmless change.
func (r *containerRun) upgrade(ctx context.Context) error {
	if err := r.app.upgrade(ctx, changedRecipes(r.app.pkg)); err != nil {
		return err
	}
	return r.apply(ctx)
}

// loseMachine destroys the machine of the example without running any recipe, and replaces it as @repair does.
func (r *containerRun) loseMachine(ctx context.Context) error {
	machine := r.app.example.Machine
	if machine == "" {
		return skipError("the package has no machine")
	}

	lose := api.FaultRequest{Fault: fault.Destroy{Machine: machine}.Fault()}
	if err := client.Post(ctx, r.Client, api.PostFault, lose); err != nil {
		return err
	}

	if err := r.operateUntil(ctx, manager.UndeployAll{Path: machine, Now: true}, undeployed(machine)); err != nil {
		return err
	}

	return r.operateUntilStarted(ctx, manager.DeployAndStart{Path: machine})
}

// undeploy undeploys all software. Children go first, because undeploying a parent would skip the recipes of its
// children (LC-23).
func (r *containerRun) undeploy(ctx context.Context) error {
	v, err := r.View(ctx)
	for i := len(v.App.Statuses) - 1; i >= 0 && err == nil; i-- {
		if st := v.App.Statuses[i]; !st.Machine {
			err = r.operateUntil(ctx, manager.Request{Path: st.Path, State: lifecycle.NotDeployed}, undeployed(st.Path))
		}
	}
	return err
}

// undeployed returns a condition for operateUntil that waits for the instance at path to be undeployed.
func undeployed(path string) func(manager.Status) bool {
	return func(st manager.Status) bool { return st.Path != path || st.State == lifecycle.NotDeployed }
}

// undeployCleanly is the step that undeploys all software and verifies that no process is left on the machines.
func (r *containerRun) undeployCleanly(ctx context.Context) (string, error) {
	if err := r.undeploy(ctx); err != nil {
		return "", err
	}

	left, err := r.runOnMachines(ctx, listProcesses, "")
	if err == nil && len(left) > 0 {
		err = nonFatalError{&failure{"processes are left", left}}
	}

	return "no process is left", err
}

// checkIdempotence is the step that deploys and undeploys the software again, running each script twice.
func (r *containerRun) checkIdempotence(ctx context.Context) (string, error) {
	files, count := repeatedScripts(r.app.pkg)
	if err := r.app.upgrade(ctx, files); err != nil {
		return "", err
	}

	if err := r.apply(ctx); err != nil {
		return "", err
	}

	seen, err := r.readToken(ctx)
	if err != nil {
		return "", err
	}

	if count > 0 {
		seen = "each script can run twice; " + seen
	}

	return seen, r.undeploy(ctx)
}

// runJob runs one step of the test job as a new instance of consumer, and then removes that instance.
func (r *containerRun) runJob(ctx context.Context, consumer, step string) error {
	if !r.app.hasTests() {
		return skipError("the package has no " + testsGraph)
	}

	r.jobs++
	i := &model.Instance{
		Name:      fmt.Sprintf("%s-%d", step, r.jobs),
		Component: consumer,
		Overrides: []model.Override{{Name: consumer + ".step", Value: step}},
	}

	path := consumerMachine + "/" + i.Name

	if err := r.Operate(ctx, manager.Add{Parent: consumerMachine, Instance: i}); err != nil {
		return err
	}

	result := r.operateUntilStarted(ctx, manager.Request{Path: path, State: lifecycle.DeployedStarted})
	f, ok := errors.AsType[*recipeFailure](result)
	switch {
	case ok && f.path == path && f.ExitCode == notApplicable:
		result = skipError(strings.TrimSpace(f.Cause.Output))
	case ok && f.path == path:
		f.text = step + " failed: " + f.Message
		if result = (nonFatalError{result}); r.keep {
			return result
		}
	case result != nil:
		return result
	}

	if err := r.operateUntil(ctx, manager.Request{
		Path:  path,
		State: lifecycle.NotDeployed,
	}, undeployed(path)); err != nil {
		return err
	}

	if err := r.operateUntil(ctx, manager.Remove{Path: path},
		func(st manager.Status) bool { return st.Path != path }); err != nil {
		return err
	}

	return result
}
