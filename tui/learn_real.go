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

const (
	// pagePollInterval is the time between two requests for the page of an exercise.
	pagePollInterval = time.Second
	// pageWaitNotice is how long a request may take before the previous page stops counting as the current one.
	pageWaitNotice = 500 * time.Millisecond
)

// prepareContainers looks for an engine if the open exercise needs one.
func (lc *lessonController) prepareContainers() {
	c := lc.cfg.Course
	if !lc.currentExercise().Engine || c.Engine == nil {
		return
	}

	lc.tree.ShowMachines(true)

	lc.queueCmd(func() tea.Msg {
		reason := c.Engine.Missing(context.Background())
		return callbackMsg(func() { c.NoEngine = reason })
	})
}

// skipExercise marks the open exercise as skipped and opens the next one. After the last exercise it opens the list.
func (lc *lessonController) skipExercise(index int) {
	c := lc.cfg.Course
	e := lc.currentExercise()
	lc.saveNotes(e, course.Notes{Reached: c.Notes[e.Name].Reached, Skipped: true})

	if index+1 < len(c.Exercises) {
		lc.resumeExercise(index + 1)
	} else {
		lc.showExerciseList()
	}
}

// observe returns the values that the conditions of an exercise are checked against. It starts polling a real run that
// it has not seen before.
func (lc *lessonController) observe(e *course.Exercise) (o exercise.Observed) {
	rc := lc.runs
	c := lc.cfg.Course

	if s := lc.weak.state; !s.Stale && lc.weak.environment == "" {
		o.Weak = s.Report
	}

	o.NoEngine = c.NoEngine

	if !e.Engine || rc.run == nil {
		return o
	}

	v := rc.run.View()
	o.View = v

	if rc.lab == nil {
		return o
	}

	onContainers := v.Real && (rc.labConfig.Containers || rc.inEnvironment())
	if lc.state.polledLab != rc.lab {
		lc.state.polledLab = rc.lab
		lc.state.leaveDecided = false
		if onContainers && c.Engine != nil {
			c.NoEngine = ""
			lc.pollLab(rc.lab, cmp.Or(e.Page, "/"))
		}
	}

	if onContainers {
		o.Real = new(rc.observed)
		o.Real.Environment = rc.labConfig.Environment
		isStable := !v.Empty() && isSettled(v) && !v.Rollout.Open()
		o.Real.Settled = isStable && len(v.Faults) == 0
	}

	return o
}

// pollLab repeatedly requests the releases and then the page while a lab is open. Because of this order, the page is
// never older than the releases.
func (lc *lessonController) pollLab(lab live.Lab, path string) {
	if lc.runs.lab != lab {
		return
	}

	engine := lc.cfg.Course.Engine
	address := strings.TrimSuffix(lab.View().Address(), "/")
	if address != "" && !strings.Contains(address, "://") {
		address = "http://" + address
	}

	answered := false
	lc.queueCmd(lc.cfg.After(pageWaitNotice, func(time.Time) tea.Msg {
		return callbackMsg(func() {
			if !answered && lc.runs.lab == lab {
				lc.runs.observed.Page.Waiting = address != ""
			}
		})
	}))

	again := func(time.Time) tea.Msg { return callbackMsg(func() { lc.pollLab(lab, path) }) }
	lc.queueCmd(func() tea.Msg {
		releases := releasesOf(lab)
		page := course.Page{}
		if address != "" {
			page = engine.Page(context.Background(), address+path)
		}

		return callbackMsg(func() {
			answered = true
			if lc.runs.lab == lab {
				lc.runs.observed.Releases = releases
				lc.runs.observed.Page = page
				lc.queueCmd(lc.cfg.After(pagePollInterval, again))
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
func (rc *runController) recordLoss(l weak.Loss, seen poll.Result) {
	if l.Kind == weak.Machine {
		loss := course.Loss{Services: l.Services, Requests: seen.Requests, Failed: seen.Failed, Lasting: seen.Lasting}
		rc.observed.Losses = append(rc.observed.Losses, loss)
	}
}

// recordSave records for the exercises that a saved file has reached an instance.
func (rc *runController) recordSave(s present.Save) {
	if len(s.Files) > 0 && len(s.Problems) == 0 && len(slices.Concat(s.Results[:]...)) > 0 {
		rc.observed.Reloaded = true
	}
}

// isPractice reports whether a deployment exists only for an exercise, and is removed with it.
func isPractice(l Lab) bool { return l.Environment == "" || l.Environment == course.Practice }

// hasPracticeContainers reports whether the open exercise has containers, or is about to have some.
func (lc *lessonController) hasPracticeContainers() bool {
	e := lc.currentExercise()
	rc := lc.runs
	if e == nil || !e.Engine || lc.cfg.Course.Engine == nil {
		return false
	}

	isPracticeOpen := rc.lab != nil && isPractice(rc.labConfig)
	return isPracticeOpen || slices.ContainsFunc(rc.deployedIn, isPractice) || rc.jobs.current != nil
}

// closePractice disconnects from the containers of the exercise without a question, and calls then. Any other
// environment stays open.
func (lc *lessonController) closePractice(then func()) {
	decided := func() {
		lc.state.leaveDecided = true
		then()
	}

	if !lc.hasPracticeContainers() || !isPractice(lc.runs.labConfig) {
		decided()
		return
	}

	lc.runs.jobs.abandon()
	lc.runs.closeLab(decided)
}

// askToLeave asks what happens to the containers of the open exercise, and calls then afterwards. It returns false,
// without calling then, if there is nothing to ask.
func (lc *lessonController) askToLeave(then func()) bool {
	if lc.state.leaveDecided || !lc.hasPracticeContainers() {
		return false
	}

	remove := func() {
		lc.undeployExercises([]*course.Exercise{lc.currentExercise()}, func(err error) {
			if err != nil {
				lc.runs.showFailure(removingContainers, err)
				return
			}
			then()
		})
	}

	lc.dispatch(pane.Choose{
		Title: "Leave the exercise?",
		Lines: []i18n.Text{"Your files are kept."},
		Options: []pane.Action{
			newAction("leave.down", "t", "Remove its containers and their data", "", func() {
				lc.closePractice(remove)
			}),
			newAction("leave.keep", "k", "Keep them for later", "", func() { lc.closePractice(then) }),
			newAction("leave.stay", "n", "Cancel", "", func() {}),
		},
	})

	return true
}

const removingContainers i18n.Text = "removing the containers of exercises"

// undeployExercises removes the containers of the exercises that need an engine, and passes the result to then.
func (lc *lessonController) undeployExercises(exercises []*course.Exercise, then func(error)) {
	engine := lc.cfg.Course.Engine
	rc := lc.runs
	exercises = slices.DeleteFunc(exercises, func(e *course.Exercise) bool { return !e.Engine })
	switch {
	case engine == nil || len(exercises) == 0:
		then(nil)

	case lc.ws == nil: // the welcome screen cannot show jobs
		lc.queueCmd(func() tea.Msg {
			err := engine.Undeploy(context.Background(), exercises)
			return callbackMsg(func() { then(err) })
		})

	default:
		lc.message = pane.ShowStatus{}
		rc.jobs.abandon()

		remove := func(ctx context.Context, _ func(i18n.Text)) error { return engine.Undeploy(ctx, exercises) }
		lc.state.leaveDecided = false // the user may cancel
		rc.jobs.start(removingContainers, remove, func(err error) {
			lc.state.leaveDecided = true
			if err == nil && slices.Contains(exercises, lc.currentExercise()) {
				rc.deployedIn = slices.DeleteFunc(rc.deployedIn, isPractice)
			}
			then(err)
		})
	}
}
