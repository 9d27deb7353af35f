package control

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/operation"
)

// manager is the part of a client that carries out a plan.
type manager interface {
	Status(ctx context.Context) (api.Status, error)
	Operate(ctx context.Context, op operation.Op) error
	Watch(ctx context.Context, take func(api.View) error) error
}

// outcome is the result of a task.
type outcome string

const (
	outcomeDone      outcome = "done"
	outcomeUnchanged outcome = "unchanged" // the service was in the wanted state already
	outcomeFailed    outcome = "failed"
	outcomeTimedOut  outcome = "timed-out"
	outcomeSkipped   outcome = "skipped" // an earlier restart has failed
	outcomePlanned   outcome = "planned" // this is a dry run
)

// result is what has become of a service.
type result struct {
	present.ServiceSummary
	Outcome outcome `json:"result"`
	// Changed is the number of replicas on which the action has succeeded, or would be carried out.
	Changed int `json:"changed"`

	task task
	took time.Duration
	// waitReason says what the service is waiting for, if it is.
	waitReason i18n.Text
}

// failed reports whether the service has not reached the wanted state.
func (r result) failed() bool {
	return r.Outcome == outcomeFailed || r.Outcome == outcomeTimedOut || r.Outcome == outcomeSkipped
}

// runner carries out a plan.
type runner struct {
	manager manager
	// before is the state from which the plan was made.
	before api.App
	// timeout limits each wait.
	timeout time.Duration
	// report receives the result of each service as soon as it is known.
	report func(result)
}

// run carries out a plan. Each operation is complete once the manager has it, so an interrupted restart leaves every
// replica running. An interrupted stop or start sends its remaining operations at once.
func (r runner) run(ctx context.Context, p plan) error {
	switch p.action {
	case restart:
		return r.restart(ctx, p)
	case stop:
		return r.stop(ctx, p)
	}

	return r.start(ctx, p)
}

// start requests all starts at once, because the agents keep the order of the imports by themselves.
func (r runner) start(ctx context.Context, p plan) error {
	began := time.Now()
	if err := r.sendAll(ctx, p.tasks); err != nil {
		return err
	}

	for _, t := range p.tasks {
		if err := r.awaitTask(ctx, start, t, began); err != nil {
			return err
		}
	}

	return r.awaitDependents(ctx, p)
}

// stop stops one service after the other, so that none loses a dependency while it still handles requests.
func (r runner) stop(ctx context.Context, p plan) error {
	for k, t := range p.tasks {
		began := time.Now()
		if err := r.sendAll(ctx, p.tasks[k:k+1]); err != nil {
			return err
		}

		err := r.awaitTask(ctx, stop, t, began)
		if ctx.Err() != nil {
			return errors.Join(r.sendAll(ctx, p.tasks[k+1:]), ctx.Err())
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// restart restarts one replica after the other. It ends at the first one that does not come back, so that the others
// keep serving.
func (r runner) restart(ctx context.Context, p plan) error {
	halted := false
	for _, t := range p.tasks {
		res := result{task: t, Outcome: outcomeSkipped}
		if !halted {
			var err error
			if res, err = r.restartService(ctx, t); err != nil {
				return err
			}
		}

		halted = res.failed()
		if err := r.finish(ctx, res); err != nil {
			return err
		}
	}

	if halted {
		return nil
	}

	return r.awaitDependents(ctx, p)
}

func (r runner) restartService(ctx context.Context, t task) (res result, err error) {
	began := time.Now()
	res = result{task: t, Outcome: outcomeDone}

	for _, s := range t.steps {
		if res.Outcome, err = r.restartReplica(ctx, s); err != nil || res.failed() {
			break
		}
		res.Changed++
	}

	res.took = time.Since(began)
	return res, err
}

func (r runner) restartReplica(ctx context.Context, s step) (outcome, error) {
	if err := ctx.Err(); err != nil {
		return outcomeSkipped, err
	}

	if err := r.send(ctx, s); err != nil {
		return outcomeFailed, err
	}

	return r.await(ctx, func(app api.App) arrival {
		now := progressOf(restart, app, s.instances)
		if now == reached && !isImportedAgain(r.before, app, s.path) {
			return underWay
		}
		return now
	})
}

// awaitTask waits for the steps of a task that have been sent, and reports the result.
func (r runner) awaitTask(ctx context.Context, a action, t task, began time.Time) error {
	res := result{task: t, Outcome: outcomeUnchanged}

	for _, s := range t.steps {
		got, err := r.await(ctx, func(app api.App) arrival { return progressOf(a, app, s.instances) })
		if err != nil {
			return err
		}

		if got == outcomeDone {
			res.Changed++
		}
		if !res.failed() {
			res.Outcome = got
		}
	}

	res.took = time.Since(began)
	return r.finish(ctx, res)
}

// awaitDependents waits for the services that start by themselves once the plan has brought their dependencies back.
func (r runner) awaitDependents(ctx context.Context, p plan) error {
	for _, t := range p.dependents {
		got, err := r.await(ctx, func(app api.App) arrival { return progressOf(start, app, replicaPaths(t.service)) })
		if err != nil {
			return err
		}

		res := result{task: t, Outcome: got}
		if got == outcomeDone {
			res.Changed = len(t.service.Replicas)
		}

		if err := r.finish(ctx, res); err != nil {
			return err
		}
	}

	return nil
}

func (r runner) sendAll(ctx context.Context, tasks []task) error {
	for _, t := range tasks {
		for _, s := range t.steps {
			if err := r.send(ctx, s); err != nil {
				return err
			}
		}
	}

	return nil
}

// send sends the operations of a step, even if the user presses Ctrl-C meanwhile.
func (r runner) send(ctx context.Context, s step) error {
	for _, op := range s.ops {
		if err := r.manager.Operate(context.WithoutCancel(ctx), op); err != nil {
			return err
		}
	}

	return nil
}

// errDecided ends a watch whose result is known.
var errDecided = errors.New("the wait is over")

// await watches the deployment until judge finds that the wanted state is reached or cannot be reached.
func (r runner) await(ctx context.Context, judge func(api.App) arrival) (outcome, error) {
	limited, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()

	var last arrival
	err := r.manager.Watch(limited, func(v api.View) error {
		if last = judge(v.App); last == underWay {
			return nil
		}
		return errDecided
	})

	switch {
	case errors.Is(err, errDecided) && last == reached:
		return outcomeDone, nil
	case errors.Is(err, errDecided):
		return outcomeFailed, nil
	case ctx.Err() != nil:
		return outcomeFailed, ctx.Err()
	case limited.Err() != nil:
		return outcomeTimedOut, nil
	case err == nil:
		return outcomeFailed, i18n.Errorf("the manager has stopped before the result was known")
	}

	return outcomeFailed, err
}

// finish adds the current state of its service to a result, and reports it.
func (r runner) finish(ctx context.Context, res result) error {
	st, err := r.manager.Status(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}

	res.ServiceSummary = present.Service(selectedIn(st, res.task.service))
	if res.task.unreachable && !res.failed() {
		res.Outcome = outcomeFailed
	}

	k := slices.IndexFunc(st.Instances, func(i api.Instance) bool { return i.Path == res.Path })
	if k >= 0 && res.Cause == "" && len(st.Instances[k].Waits) > 0 {
		res.waitReason = display.WaitReason(st, res.Name, st.Instances[k])
	}

	r.report(res)
	return nil
}

// selectedIn returns the current state of the replicas that a service had when it was selected.
func selectedIn(st api.Status, selected api.Service) api.Service {
	now := api.Service{Name: selected.Name}
	paths := replicaPaths(selected)
	for _, service := range st.Services() {
		for _, replica := range service.Replicas {
			if slices.Contains(paths, replica.Path) {
				now.Replicas = append(now.Replicas, replica)
			}
		}
	}

	return now
}

func replicaPaths(service api.Service) (paths []string) {
	for _, replica := range service.Replicas {
		paths = append(paths, replica.Path)
	}

	return paths
}
