package main

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/rehearsal"
	"github.com/roboconf/workbench/simulator/whatif"
)

// rehearsalTimeout limits how long a user waits for a rehearsal. What was not tried by then is left out.
const rehearsalTimeout = 2 * time.Second

// rehearse simulates what a push of a folder would do, see package rehearsal. now is the deployment; the zero value if there is none.
func rehearse(ctx context.Context, s streams, dir, environment string, restart bool, now deployment.View) (api.Rehearsal, error) {
	app, settings, err := runnable(s, dir)
	if err != nil {
		return api.Rehearsal{}, err
	}
	t, err := deployment.ReadTemplate(dir, environment)
	if err != nil {
		return api.Rehearsal{}, err
	}
	settings.Seed = 1
	begun := time.Now()
	scene := rehearsal.Scene{New: t.App, Steps: now.PlanFor(t, restart).Steps, Enough: func() bool { return time.Since(begun) > rehearsalTimeout }}
	scene.Fresh = func() rehearsal.World { return simulator.New(app, settings) }
	if now.App.Graph != nil {
		old := &model.Application{Descriptor: model.Descriptor{Name: now.App.Name, Description: now.App.Description}, Graph: now.App.Graph, Instances: now.App.Instances, Scripts: now.App.Automation.Scripts}
		scene.Old = old
		scene.Fresh = func() rehearsal.World {
			w := simulator.New(old, settings)
			whatif.Bring(w, now.App.Statuses, nil)
			return w
		}
	}
	return interruptible(ctx, func() api.Rehearsal { return rehearsal.Rehearse(scene) })
}

// foreseeIn returns what says for the terminal what a push of a folder will do; nil if that is not known.
func foreseeIn(dir, environment string) func(context.Context, deployment.View) []string {
	return func(ctx context.Context, now deployment.View) []string {
		r, err := rehearse(ctx, streams{err: io.Discard}, dir, environment, false, now)
		if err != nil {
			return nil
		}
		return r.Lines()
	}
}

var errSeen = errors.New("that was enough")

// viewOf returns the present state of a managed deployment.
func viewOf(ctx context.Context, f deployment.Record) (now deployment.View, err error) {
	err = deployment.Watch(ctx, f, func(v deployment.View) error { now = v; return errSeen })
	if errors.Is(err, errSeen) {
		err = nil
	}
	return now, err
}

// foresee prints what the plan for an environment will do. It is no reason to stop when that cannot be said.
func (w *upWriter) foresee(ctx context.Context, dir, environment string, restart bool, p api.Plan, find func() (deployment.Record, error)) {
	if p.Empty {
		return
	}
	var now deployment.View
	if !p.New {
		f, err := find()
		if err == nil {
			now, err = viewOf(ctx, f)
		}
		if err != nil {
			return
		}
	}
	r, err := rehearse(ctx, w.s, dir, environment, restart, now)
	switch {
	case err != nil:
	case w.json:
		w.line(upLine{Rehearsal: &r})
	default:
		w.print("simulated before:")
		for _, line := range r.Lines() {
			w.print("  %s", line)
		}
	}
}
