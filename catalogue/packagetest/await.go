package packagetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// waitTimeout limits each wait. It is longer than the timeout of a recipe, because the failure of the recipe is more
// informative.
const waitTimeout = 20 * time.Minute

// errReached stops a watch once the awaited state is reached.
var errReached = errors.New("reached")

// recipeFailure is the failure of a recipe or of a service.
type recipeFailure struct {
	failure
	*lifecycle.Failure
	path string
}

func (f *recipeFailure) Unwrap() error { return &f.failure }

// operateUntilStarted requests an operation, and waits until all instances are started.
func (r *containerRun) operateUntilStarted(ctx context.Context, op manager.Op) error {
	if err := r.Operate(ctx, op); err != nil {
		return err
	}
	return r.await(ctx, r.AwaitStarted)
}

// operateUntil requests an operation, and waits until done returns true for every instance.
func (r *containerRun) operateUntil(ctx context.Context, op manager.Op, done func(manager.Status) bool) error {
	if err := r.Operate(ctx, op); err != nil {
		return err
	}

	return r.await(ctx, func(ctx context.Context) error {
		err := r.Watch(ctx, func(v api.View) error {
			if slices.ContainsFunc(v.App.Statuses, func(st manager.Status) bool { return !done(st) }) {
				return nil
			}
			return errReached
		})
		if errors.Is(err, errReached) {
			return nil
		}

		return cmp.Or(err, error(api.ErrManagerEnded))
	})
}

// await calls wait with a timeout, and aborts it at the first failure of a software instance. Waiting for retries would
// hide a recipe that fails intermittently.
func (r *containerRun) await(ctx context.Context, wait func(context.Context) error) error {
	within, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()

	watched := make(chan error)
	go func() {
		// A cancelled watch returns the error of its context, even if it has just seen a failure.
		var seen error
		_ = r.Watch(within, func(v api.View) error {
			seen = r.takeNewFailure(v)
			return seen
		})

		cancel()
		watched <- seen
	}()

	err := wait(within)
	cancel()

	failed, ok := errors.AsType[*recipeFailure](<-watched)
	if !ok { // the watch may not have seen the latest state
		v, _ := r.View(ctx) // if this fails, the result of wait decides
		failed, ok = errors.AsType[*recipeFailure](r.takeNewFailure(v))
	}

	switch {
	case ok:
		failed.lines = r.lastOutput(ctx, failed)
		return failed
	case errors.Is(err, api.ErrStuck), errors.Is(err, context.DeadlineExceeded):
		return r.stuckError(ctx)
	}

	return err
}

// takeNewFailure returns the first failure of a software instance that has not been reported yet, and marks it as
// reported. It returns nil if there is none.
func (r *containerRun) takeNewFailure(v api.View) error {
	for _, st := range v.App.Statuses {
		f := st.Failure
		if f == nil || st.Machine || !f.Time.After(r.reported[st.Path]) {
			continue
		}

		r.reported[st.Path] = f.Time
		if st.Job && strings.HasPrefix(st.Path, consumerMachine+"/") {
			r.reported[st.Path] = f.Time.Add(waitTimeout) // do not report the retries of this job
		}

		text := st.Path + ": " + f.String()
		if f.Cause.File != "" && f.Cause.Line > 0 {
			text += fmt.Sprintf(", at %s:%d", strings.Replace(f.Cause.File, "/"+oncePrefix, "/", 1), f.Cause.Line)
		}

		return &recipeFailure{failure{text: text}, f, st.Path}
	}

	return nil
}

// lastOutput returns the last lines that the failed recipe has printed.
func (r *containerRun) lastOutput(ctx context.Context, f *recipeFailure) []string {
	// the output is optional
	lines, _ := client.Get(ctx, r.Client, api.GetOutput, api.OutputQuery{Path: f.path, Op: f.Operation})
	if last := f.Cause.Output; last != "" &&
		!slices.ContainsFunc(lines, func(l string) bool { return strings.Contains(l, last) }) {
		lines = append(lines, last)
	}
	return lines
}

// stuckError returns an error that says why each instance that is not started is blocked.
func (r *containerRun) stuckError(ctx context.Context) error {
	st, err := r.Status(ctx)
	if err != nil {
		return err
	}

	f := &failure{text: "there is no more progress"}
	if st.Rollout.Reason != "" {
		f.text += ": " + st.Rollout.Reason
	}

	for _, i := range st.Instances {
		if word, _ := i.Now(); !i.Started() {
			reason := cmp.Or(i.Problem, i18n.Join("; ", i.Waits...)).String()
			f.lines = append(f.lines, strings.TrimSuffix(i.Path+" is "+word.String()+": "+reason, ": "))
		}
	}

	return f
}
