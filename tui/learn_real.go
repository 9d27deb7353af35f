package tui

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/exercise"
	"github.com/roboconf/workbench/tui/poll"
)

// Engine provides what exercises with containers need from this host. Its methods may take long.
type Engine interface {
	// Missing returns the reason why no container can run, with a solution. It returns "" if containers can run.
	Missing(ctx context.Context) i18n.Text
	// Page requests a page.
	Page(ctx context.Context, url string) course.Page
	// Deployed returns the exercises for which Undeploy would remove something.
	Deployed(of []*course.Exercise) []*course.Exercise
	// Undeploy removes the labs and the practice deployments of exercises, with their data.
	Undeploy(ctx context.Context, of []*course.Exercise) error
}

// pagePollInterval is the time between two requests for the page of an exercise.
const pagePause = time.Second

// prepareContainers looks for an engine if the open exercise needs one.
func (ls *lessons) prepareContainers() {
	c := ls.cfg.Course
	if !ls.current().Engine || c.Engine == nil {
		return
	}

	ls.tree.ShowMachines(true)

	ls.later(func() tea.Msg {
		reason := c.Engine.Missing(context.Background())
		return outcome(func() { c.NoEngine = reason })
	})
}

// skipExercise marks the open exercise as skipped and opens the next one. After the last exercise it opens the list.
func (ls *lessons) skip(at int) {
	c := ls.cfg.Course
	e := ls.current()
	ls.note(e, course.Notes{Reached: c.Notes[e.Name].Reached, Skipped: true})

	if at+1 < len(c.Exercises) {
		ls.study(at + 1)
	} else {
		ls.exercises()
	}
}

// observe returns the values that the conditions of an exercise are checked against. It starts polling a real run that
// it has not seen before.
func (ls *lessons) observe(e *course.Exercise) (o exercise.Observed) {
	rs := ls.runs
	c := ls.cfg.Course

	if s := ls.weak.state; !s.Stale && ls.weak.environment == "" {
		o.Weak = s.Report
	}

	o.NoEngine = c.NoEngine

	if !e.Engine || rs.run == nil {
		return o
	}

	v := rs.run.View()
	o.View = v

	if rs.lab == nil {
		return o
	}

	counts := v.Real && (rs.option.Containers || rs.inEnvironment())
	if ls.learner.watched != rs.lab {
		ls.learner.watched = rs.lab
		ls.learner.leaving = false
		if counts && c.Engine != nil {
			c.NoEngine = ""
			ls.watch(rs.lab, cmp.Or(e.Page, "/"))
		}
	}

	if counts {
		o.Real = new(rs.observed)
		o.Real.Environment = rs.option.Environment
		isStable := !v.Empty() && isSettled(v) && !v.Rollout.Open()
		o.Real.Settled = isStable && len(v.Faults) == 0
	}

	return o
}

// pollLab repeatedly requests the releases and then the page while a lab is open. Because of this order, the page is
// never older than the releases.
func (ls *lessons) watch(lab live.Lab, path string) {
	if ls.runs.lab != lab {
		return
	}

	engine := ls.cfg.Course.Engine
	address := strings.TrimSuffix(lab.View().Address(), "/")
	if address != "" && !strings.Contains(address, "://") {
		address = "http://" + address
	}

	again := func(time.Time) tea.Msg { return outcome(func() { ls.watch(lab, path) }) }
	ls.later(func() tea.Msg {
		releases := releasesOf(lab)
		page := course.Page{}
		if address != "" {
			page = engine.Page(context.Background(), address+path)
		}

		return outcome(func() {
			if ls.runs.lab == lab {
				ls.runs.observed.Releases = releases
				ls.runs.observed.Page = page
				ls.later(ls.cfg.After(pagePause, again))
			}
		})
	})
}

// releasesOf requests the releases of a lab in the form that exercises use.
func releasesOf(lab live.Lab) (all []course.Release) {
	if versioned, ok := lab.(live.Versioned); ok {
		list, _ := versioned.Releases(context.Background()) // after an error, no condition on releases holds
		for _, r := range list {
			all = append(all, course.Release{Number: r.Number, Returns: r.Returns, Good: r.Result == api.ReleaseGood})
		}
	}
	return all
}

// recordLoss records for the exercises what visitors have noticed of the loss of a machine.
func (rs *runs) noteLoss(l weak.Loss, seen poll.Result) {
	if l.Kind == weak.Machine {
		loss := course.Loss{Services: l.Services, Requests: seen.Requests, Failed: seen.Failed, Lasting: seen.Lasting}
		rs.observed.Losses = append(rs.observed.Losses, loss)
	}
}

// recordSave records for the exercises that a saved file has reached an instance.
func (rs *runs) noteSave(s present.Save) {
	if len(s.Files) > 0 && len(s.Problems) == 0 && len(slices.Concat(s.Results[:]...)) > 0 {
		rs.observed.Reloaded = true
	}
}

// isPractice reports whether a deployment exists only for an exercise, and is removed with it.
func isPractice(l Lab) bool { return l.Environment == "" || l.Environment == course.Practice }

// hasPracticeContainers reports whether the open exercise has containers, or is about to have some.
func (ls *lessons) practises() bool {
	e := ls.current()
	rs := ls.runs
	if e == nil || !e.Engine || ls.cfg.Course.Engine == nil {
		return false
	}

	isPracticeOpen := rs.lab != nil && isPractice(rs.option)
	return isPracticeOpen || slices.ContainsFunc(rs.deployedIn, isPractice) || rs.jobs.job != nil
}

// closePractice disconnects from the containers of the exercise without a question, and calls then. Any other
// environment stays open.
func (ls *lessons) closePractice(then func()) {
	decided := func() {
		ls.learner.leaving = true
		then()
	}

	if !ls.practises() || !isPractice(ls.runs.option) {
		decided()
		return
	}

	ls.runs.jobs.abandon()
	ls.runs.closeLab(decided)
}

// askToLeave asks what happens to the containers of the open exercise, and calls then afterwards. It returns false,
// without calling then, if there is nothing to ask.
func (ls *lessons) askToLeave(then func()) bool {
	if ls.learner.leaving || !ls.practises() {
		return false
	}

	remove := func() {
		ls.undeploy([]*course.Exercise{ls.current()}, func(err error) {
			if err != nil {
				ls.runs.failed(removingContainers, err)
				return
			}
			then()
		})
	}

	ls.do(pane.Choose{
		Title: "Leave the exercise?",
		Lines: []i18n.Text{"Your files are kept."},
		Options: []pane.Action{
			act("leave.down", "t", "Remove its containers and their data", "", func() { ls.closePractice(remove) }),
			act("leave.keep", "k", "Keep them for later", "", func() { ls.closePractice(then) }),
			act("leave.stay", "n", "Cancel", "", func() {}),
		},
	})

	return true
}

const removingContainers i18n.Text = "removing the containers of exercises"

// undeployExercises removes the containers of the exercises that need an engine, and passes the result to then.
func (ls *lessons) undeploy(of []*course.Exercise, then func(error)) {
	engine := ls.cfg.Course.Engine
	rs := ls.runs
	of = slices.DeleteFunc(of, func(e *course.Exercise) bool { return !e.Engine })
	switch {
	case engine == nil || len(of) == 0:
		then(nil)

	case ls.ws == nil: // the welcome screen cannot show jobs
		ls.later(func() tea.Msg {
			err := engine.Undeploy(context.Background(), of)
			return outcome(func() { then(err) })
		})

	default:
		ls.message = pane.ShowStatus{}
		rs.jobs.abandon()

		remove := func(ctx context.Context, _ func(i18n.Text)) error { return engine.Undeploy(ctx, of) }
		ls.learner.leaving = false // the user may cancel
		rs.jobs.work(removingContainers, remove, func(err error) {
			ls.learner.leaving = true
			if err == nil && slices.Contains(of, ls.current()) {
				rs.deployedIn = slices.DeleteFunc(rs.deployedIn, isPractice)
			}
			then(err)
		})
	}
}
