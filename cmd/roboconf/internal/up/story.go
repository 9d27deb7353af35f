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
func (u *runner) playScenario(ctx context.Context, g *server.Gateway) error {
	out := u.out
	story, err := appfiles.ParseStory(ctx, out.streams, u.scenario)
	if err != nil {
		return err
	}

	running, err := g.Open(ctx, u.managerReq, out.progress)
	if err != nil {
		return err
	}

	if t, err := template.Read(running.Source); err == nil { // the plan reports files that cannot be read
		appfiles.WarnOfEvents(out.streams, t.App.Scripts, story)
	}

	out.lastOutput = running.LastOutput
	out.recorder.recordInitialStates(running.Status())

	eventsDone := make(chan struct{})
	go func() {
		defer close(eventsDone)
		show := func(e feed.Event) error {
			out.printEvent(e)
			return nil
		}
		// Follow returns when the manager stops.
		_ = running.Feed().Follow(context.WithoutCancel(ctx), running.Feed().Revision(), feed.Burst, show)
	}()

	p := &scenarioRun{u.scenario, story}
	passed, err := p.play(ctx, running, out, u.heartbeat, func(c deployment.Plan) error {
		allowed, err := u.askPermission(ctx, out.streams, running.Source, c.Summary(), running.DownRequested())
		if allowed != nil {
			err = running.Trust(c, allowed)
		}
		return err
	})

	if u.keep || (err != nil && ctx.Err() == nil) {
		err = errors.Join(err, running.Leave(context.WithoutCancel(ctx)))
	} else {
		out.notify("undeploying %s", running.Name)

		if err = running.Down(context.WithoutCancel(ctx), removal.LabTimeout,
			func(r api.Report) { out.notify(r.Text) }); err == nil {
			out.notify("%s is undeployed and its machines are removed", running.Name)
			var removal api.Removal
			removal.KeptVolumes, err = running.Current().Volumes().RemoveOrKeep(context.WithoutCancel(ctx), false)
			display.ReportKeptVolumes(out.streams, out.selector, removal)
		}
	}

	<-eventsDone

	if err == nil && !passed {
		return cli.ErrProblems
	}

	return err
}

// play plays the scenario, on a new deployment or on the deployment that an earlier command left. passed is true if all
// expectations were met, or if another terminal undeployed the application.
func (p *scenarioRun) play(
	ctx context.Context,
	running *deployment.Running,
	out *writer,
	beat time.Duration,
	permit func(deployment.Plan) error,
) (passed bool, err error) {
	changes, err := running.Plan(ctx)
	if err == nil && changes.New {
		if len(changes.Uses) > 0 {
			out.printPlan(changes.Summary(), nil)
		}

		if err = permit(changes); err == nil {
			err = running.Create(ctx, changes)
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
		case <-running.DownRequested(): // another terminal undeploys it
			asked <- true
			stop()
		case <-playing.Done():
			asked <- false
		}
	}()

	failed, err := player.Play(playing, p.story, running, player.Options{
		Quiet:  time.Second + 5*beat, // an agent is lost after three missed heartbeats
		OnStep: func(step string) { out.notify(i18n.Textf("story: %s", step)) },
	})

	for _, f := range failed {
		out.printFailedExpectation(i18n.Textf("%s: %s", p.file, f))
	}

	stop()

	if <-asked {
		return true, nil
	}

	return len(failed) == 0, err
}

// printFailedExpectation prints an expectation of the scenario that was not met.
func (w *writer) printFailedExpectation(text i18n.Text) {
	if w.json {
		w.printJSON(jsonLine{Story: text.String()})
		return
	}
	w.print("%s", text)
}
