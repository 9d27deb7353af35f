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

// playDuration is how long requests are sent to a lab with a fault.
const playTime = 8 * time.Second

// whyCannotPlay returns the reason why a fault in the run would say nothing about the prediction, or "" if the fault
// can be played.
func (wp *weakPoints) playOff() i18n.Text {
	v := wp.runs.current()
	switch {
	case v == nil:
		return pane.NothingRuns
	case wp.runs.inEnvironment(), wp.environment != "", v.Past != nil, v.Record != "":
		return "faults are only played in the present of a lab or a simulation"
	case v.Behind:
		return "it is not applied yet; press F5 to apply your changes"
	case wp.playing || len(v.Faults) > 0 || tallyOf(v).started < len(v.Statuses):
		return "everything must be started first, without a fault"
	}

	return wp.runs.jobs.busy()
}

// playLoss causes a loss in the run, shows what visitors notice, and ends the fault.
func (wp *weakPoints) play(l weak.Loss) {
	rs := wp.runs
	begin, end, err := wp.subject.Play(l, rs.sim == nil)
	switch off := wp.playOff(); {
	case off != "":
		wp.message = pane.ShowStatus{Text: off}
	case err != nil:
		wp.message = problem(err)
	case rs.sim != nil:
		wp.playSimulated(l, begin, end)
	default:
		rs.confirmSteps(begin, func() { wp.playReal(l, begin, end) })
	}
}

// showPlayResult shows in the list of weak points what was observed while a loss was played.
func (wp *weakPoints) played(l weak.Loss, seen i18n.Text) {
	wp.panes[weakpoints.ID].Update(weakpoints.Played{Loss: l, Seen: seen})
}

// playInSimulation injects the fault of a loss into the simulation, and ends it once the simulation is at rest.
func (wp *weakPoints) playSimulated(l weak.Loss, begin, end []scenario.Step) {
	rs := wp.runs
	sim := wp.runs.sim
	subject := wp.subject
	visitor := subject.Instruct(sim.Visit())
	rs.perform(begin)
	wp.played(l, "no result yet")

	wp.watch = func() {
		if rs.sim != sim {
			wp.watch = nil
			wp.played(l, "")
		} else if sim.AtRest() {
			wp.watch = nil
			wp.played(l, subject.Judge(l, visitor).Words())
			rs.perform(end)
		}
	}
}

// askForPage asks the user for a page, by its path or its whole address, and then plays a loss with requests for that
// page.
func (wp *weakPoints) askForPage(l weak.Loss, title i18n.Text) {
	wp.do(pane.Ask{Title: title, Text: "/" + wp.page, Then: func(answer string) []pane.Intent {
		page, err := url.Parse(strings.TrimSpace(answer))
		if err != nil {
			return []pane.Intent{problem(err)}
		}

		wp.page = strings.TrimPrefix(page.RequestURI(), "/")
		return []pane.Intent{weakpoints.Play{Loss: l}}
	}})
}

// playInLab injects the fault of a loss into the lab and sends requests to the chosen page. It ends the fault after the
// last request.
func (wp *weakPoints) playReal(l weak.Loss, begin, end []scenario.Step) {
	rs := wp.runs
	run := wp.runs.run

	url := wp.entryURL()
	if url == "" {
		wp.message = pane.ShowStatus{Text: "the lab has no address for requests; ! on an instance injects a fault"}
		return
	}

	var usual time.Duration
	get := func(ctx context.Context, _ func(i18n.Text)) error {
		began := wp.cfg.Now()
		err := poll.Get(ctx, url)
		usual = wp.cfg.Now().Sub(began)
		return err
	}

	rs.jobs.work(i18n.Raw("GET "+url), get, func(err error) {
		if err != nil {
			wp.message = problem(i18n.Errorf("requests fail even without a fault: %s", err))
			wp.askForPage(l, "This page fails. Which one do visitors request?")
		}

		if err != nil || rs.run != run {
			return
		}

		before, _ := run.View().Status(l.Path)
		rs.perform(begin)

		wp.playing = true
		wp.played(l, "no result yet")
		wp.later(func() tea.Msg { // not a job, because cancelling it would leave the fault in place
			ctx := context.Background()
			seen := poll.During(ctx, playTime, usual, func() error { return poll.Get(ctx, url) })
			return outcome(func() {
				wp.playing = false
				wp.played(l, "")

				if rs.run != run {
					return
				}

				if now, _ := run.View().Status(l.Path); now.Since.Equal(before.Since) && len(run.View().Faults) == 0 {
					wp.played(l, "the fault did not happen; see the timeline")
				} else {
					wp.played(l, i18n.Textf("GET /%s: %s. P tries another page", wp.page, seen.Words()))
					rs.noteLoss(l, seen)
				}

				rs.perform(end)
			})
		})
	})
}

// entryURL returns the address of the chosen page on the first entry service that has one, or "" if none has.
func (wp *weakPoints) entryURL() string {
	v := wp.runs.run.View()
	for _, name := range wp.state.Report.Entries {
		if served := v.Served(wp.subject.Services.Named(name).Copies[0].Machine); served != nil {
			return "http://" + served[0] + "/" + wp.page
		}
	}
	return ""
}
