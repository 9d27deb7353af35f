package tui

import (
	"context"
	"net/url"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/weakpoints"
	"github.com/roboconf/workbench/tui/poll"
)

// whyCannotPlay returns the reason why a fault in the run would say nothing about the prediction, or "" if the fault
// can be played.
func (wp *weakPointController) whyCannotPlay() i18n.Text {
	v := wp.runs.currentView()
	switch {
	case v == nil:
		return pane.NothingRuns
	case wp.runs.inEnvironment(), wp.environment != "", v.Past != nil, v.Record != "":
		return "faults can only be played in a running lab or simulation"
	case v.Behind:
		return "your changes are not applied yet; press F5"
	case wp.playing || len(v.Faults) > 0 || countInstances(v).started < len(v.Statuses):
		return "everything must be started first, without a fault"
	}

	return wp.runs.jobs.whyBusy()
}

// playLoss causes a loss in the run, shows what visitors notice, and ends the fault.
func (wp *weakPointController) playLoss(l weak.Loss) {
	rc := wp.runs
	begin, _, err := wp.subject.Play(l, rc.sim == nil)
	switch off := wp.whyCannotPlay(); {
	case off != "":
		wp.message = pane.ShowStatus{Text: off}
	case err != nil:
		wp.message = errorStatus(err)
	case rc.sim != nil:
		wp.playInSimulation(l)
	default:
		rc.confirmSteps(begin, func() { wp.playInLab(l) })
	}
}

// aimedLoss is a loss in the list with the replica on which it is played.
type aimedLoss struct {
	listed, played weak.Loss
	begin, end     []scenario.Step
}

// aim chooses the replica of the run on which a loss is played.
func (wp *weakPointController) aim(l weak.Loss, primaries []string) aimedLoss {
	rc := wp.runs
	a := aimedLoss{listed: l, played: wp.subject.Aim(l, rc.run.View().Statuses, primaries)}
	a.begin, a.end, _ = wp.subject.Play(a.played, rc.sim == nil) // playLoss has reported an error.

	return a
}

// describe returns an observation, with the replica that was lost if the loss stands for several.
func (a aimedLoss) describe(observation i18n.Text) i18n.Text {
	if a.listed.Alike == nil && a.listed.Role == "" {
		return observation
	}

	return i18n.Textf("without %s, %s", a.played.Path, observation)
}

// showPlayResult shows in the list of weak points what was observed while a loss was played.
func (wp *weakPointController) showPlayResult(l weak.Loss, observation i18n.Text) {
	wp.panes[weakpoints.ID].Update(weakpoints.Played{Loss: l, Seen: observation})
}

// playInSimulation injects the fault of a loss into the simulation, and ends it once the simulation is at rest.
func (wp *weakPointController) playInSimulation(l weak.Loss) {
	rc := wp.runs
	sim := wp.runs.sim
	subject := wp.subject
	aimed := wp.aim(l, sim.Primaries())
	visitor := subject.Instruct(sim.Visit())
	rc.executeSteps(aimed.begin)
	wp.showPlayResult(l, "no result yet")

	wp.checkFault = func() {
		if rc.sim != sim {
			wp.checkFault = nil
			wp.showPlayResult(l, "")
		} else if sim.AtRest() {
			wp.checkFault = nil
			wp.showPlayResult(l, aimed.describe(subject.Judge(l, visitor).Words()))
			rc.executeSteps(aimed.end)
		}
	}
}

// askForPage asks the user for a page, by its path or its whole address, and then plays a loss with requests for that
// page.
func (wp *weakPointController) askForPage(l weak.Loss, title i18n.Text) {
	wp.dispatch(pane.Ask{Title: title, Text: "/" + wp.page, Then: func(answer string) []pane.Intent {
		page, err := url.Parse(strings.TrimSpace(answer))
		if err != nil {
			return []pane.Intent{errorStatus(err)}
		}

		wp.page = strings.TrimPrefix(page.RequestURI(), "/")
		return []pane.Intent{weakpoints.Play{Loss: l}}
	}})
}

// playInLab injects the fault of a loss into the lab and sends requests to the chosen page. It ends the fault after the
// last request.
func (wp *weakPointController) playInLab(l weak.Loss) {
	rc := wp.runs
	run := wp.runs.run

	url := wp.entryURL()
	if url == "" {
		wp.message = pane.ShowStatus{Text: "the lab has no address for requests; ! on an instance injects a fault"}
		return
	}

	var latency time.Duration
	var primaries []string
	checks := weak.PrimaryChecks(run.View().Statuses)
	get := func(ctx context.Context, _ func(i18n.Text)) error {
		if l.Role != "" {
			primaries = poll.Primaries(ctx, checks)
		}

		start := wp.cfg.Now()
		err := poll.Get(ctx, url)
		latency = wp.cfg.Now().Sub(start)
		return err
	}

	rc.jobs.start(i18n.Raw("GET "+url), get, func(err error) {
		if err != nil {
			wp.message = errorStatus(i18n.Errorf("requests fail even without a fault: %s", err))
			wp.askForPage(l, "This page fails. Which one do users request?")
		}

		if err != nil || rc.run != run {
			return
		}

		aimed := wp.aim(l, primaries)
		before, _ := run.View().Status(aimed.played.Path)
		rc.executeSteps(aimed.begin)

		wp.playing = true
		wp.showPlayResult(l, "no result yet")
		wp.queueCmd(func() tea.Msg { // not a job, because cancelling it would leave the fault in place
			ctx := context.Background()
			seen := poll.Measure(ctx, l.PlayTime(), latency, func() error { return poll.Get(ctx, url) })
			return callbackMsg(func() {
				wp.playing = false
				wp.showPlayResult(l, "")

				if rc.run != run {
					return
				}

				after, _ := run.View().Status(aimed.played.Path)
				if after.Since.Equal(before.Since) && len(run.View().Faults) == 0 {
					wp.showPlayResult(l, "the fault did not happen; see the timeline")
				} else {
					result := i18n.Textf("GET /%s: %s. P tries another page", wp.page, seen.Words())
					wp.showPlayResult(l, aimed.describe(result))
					rc.recordLoss(l, seen)
				}

				rc.executeSteps(aimed.end)
			})
		})
	})
}

// entryURL returns the address of the chosen page on the first entry service that has one, or "" if none has.
func (wp *weakPointController) entryURL() string {
	v := wp.runs.run.View()
	for _, name := range wp.state.Report.Entries {
		if served := v.Served(wp.subject.Services.Named(name).Copies[0].Machine); served != nil {
			return "http://" + served[0] + "/" + wp.page
		}
	}
	return ""
}
