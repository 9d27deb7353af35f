package up

import (
	"context"
	"errors"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/simulator/player"
	"github.com/roboconf/workbench/simulator/scenario"
)

// scenarioRun is a scenario that runs on the real deployment.
type scenarioRun struct {
	file  string
	story *scenario.Story
}

// playScenario manages the deployment in this process and runs a scenario on it. It then removes the deployment, unless
// --keep is set or the scenario could not be played.
func (o *runner) play(ctx context.Context, g *server.Gateway) error {
	out := o.out
	story, err := appfiles.ParseStory(ctx, out.s, o.scenario)
	if err != nil {
		return err
	}

	here, err := g.Open(ctx, o.manager, out.progress)
	if err != nil {
		return err
	}

	if t, err := template.Read(here.Source); err == nil { // the plan reports files that cannot be read
		appfiles.WarnOfEvents(out.s, t.App.Scripts, story)
	}

	out.output = here.LastOutput
	out.record.found(here.Status())

	told := make(chan struct{})
	go func() {
		defer close(told)
		show := func(e feed.Event) error {
			out.event(e)
			return nil
		}
		// Follow returns when the manager stops.
		_ = here.Feed().Follow(context.WithoutCancel(ctx), here.Feed().Revision(), feed.Burst, show)
	}()

	p := &scenarioRun{o.scenario, story}
	asTold, err := p.play(ctx, here, out, o.beat, func(c deployment.Plan) error {
		allowed, err := o.askPermission(ctx, out.s, here.Source, c.Summary(), here.DownRequested())
		if allowed != nil {
			err = here.Trust(c, allowed)
		}
		return err
	})

	if o.keep || (err != nil && ctx.Err() == nil) {
		err = errors.Join(err, here.Leave(context.WithoutCancel(ctx)))
	} else {
		out.notify("undeploying %s", here.Name)

		if err = here.Down(context.WithoutCancel(ctx), removal.LabTimeout,
			func(r api.Report) { out.notify(r.Text) }); err == nil {
			out.notify("%s is undeployed and its machines are removed", here.Name)
			var removal api.Removal
			removal.KeptVolumes, err = here.Current().Volumes().Leave(context.WithoutCancel(ctx), false)
			display.ReportKeptVolumes(out.s, out.of, removal)
		}
	}

	<-told

	if err == nil && !asTold {
		return cli.ErrProblems
	}

	return err
}

// play plays the scenario, on a new deployment or on the deployment that an earlier command left. passed is true if all
// expectations were met, or if another terminal undeployed the application.
func (p *scenarioRun) play(
	ctx context.Context, here *deployment.Running, out *writer, beat time.Duration, permit func(deployment.Plan) error,
) (asTold bool, err error) {
	changes, err := here.Plan(ctx)
	if err == nil && changes.New {
		if len(changes.Uses) > 0 {
			out.plan(changes.Summary(), nil)
		}

		if err = permit(changes); err == nil {
			err = here.Create(ctx, changes)
		}
	}

	if err != nil {
		return false, err
	}

	playing, stop := context.WithCancel(ctx)
	defer stop()

	asked := make(chan bool, 1)
	go func() {
		select {
		case <-here.DownRequested(): // another terminal undeploys it
			asked <- true
			stop()
		case <-playing.Done():
			asked <- false
		}
	}()

	failed, err := player.Play(playing, p.story, here, player.Options{
		Quiet:  time.Second + 5*beat, // an agent is lost after three missed heartbeats
		OnStep: func(step string) { out.notify(i18n.Textf("story: %s", step)) },
	})

	for _, f := range failed {
		out.failed(i18n.Textf("%s: %s", p.file, f))
	}

	stop()

	if <-asked {
		return true, nil
	}

	return len(failed) == 0, err
}

// printFailedExpectation prints an expectation of the scenario that was not met.
func (w *writer) failed(text i18n.Text) {
	if w.json {
		w.line(jsonLine{Story: text.String()})
		return
	}
	w.print("%s", text)
}
