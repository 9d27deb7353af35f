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
func (r *runner) playScenario(ctx context.Context, g *server.Gateway, manager api.ManagerRequest) error {
	out := r.out
	story, err := appfiles.ParseStory(ctx, out.streams, r.lab.scenario)
	if err != nil {
		return err
	}

	running, err := g.Open(ctx, manager, func(text i18n.Text) { out.notify(text) })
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

	p := &scenarioRun{r.lab.scenario, story}
	passed, err := p.play(ctx, running, out, r.lab.heartbeat, func(c deployment.Plan) error {
		summary := c.Summary()
		if len(summary.Untrusted) == 0 {
			return nil
		}

		if err := r.askTrust(ctx, running.Source, summary, running.DownRequested()); err != nil {
			return err
		}

		return running.Trust(c, summary.HostUses)
	})

	if r.lab.keep || (err != nil && ctx.Err() == nil) {
		err = errors.Join(err, running.Leave(context.WithoutCancel(ctx)))
	} else {
		out.notify("Stopping %s.", running.Name)

		if err = running.Down(context.WithoutCancel(ctx), removal.LabTimeout,
			func(report api.Report) { out.notify(report.Text) }); err == nil {
			out.notify("%s is stopped and removed.", running.Name)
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
