package tui

import (
	"context"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/catalogue/harden"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/weakpoints"
)

const (
	// typingPause is how long the text must stay unchanged before its weak points are simulated.
	typingPause = 200 * time.Millisecond
	// maxAnalyzed is the number of instances up to which the analysis takes a few seconds at most.
	maxAnalyzed = 1000
	// minWeakPointsHeight is the screen height below which the list of weak points takes the whole screen.
	minWeakPointsHeight = 40
)

// weakPointController keeps the weak points of the files up to date in the background.
type weakPointController struct {
	*shared
	apps *appController
	runs *runController

	environment  string // the analyzed environment, or "" for the lab
	lastSnapshot *workspace.Snapshot
	accepted     []string
	cancel       context.CancelFunc // cancels the analysis of lastSnapshot
	subject      *weak.Subject      // the subject of the report in state
	state        weakpoints.State
	checkFault   func() // checks on a fault that is played in a simulation
	playing      bool   // a fault is being played in a lab
	page         string // the path that is requested during a fault, without its first slash
}

func (wp *weakPointController) reset() {
	if wp.cancel != nil {
		wp.cancel()
	}
	*wp = weakPointController{shared: wp.shared, apps: wp.apps, runs: wp.runs}
}

// handleIntent executes an intent that shows the weak points, offers a fix, plays a loss, or switches the analysis to
// the next environment. It returns false for any other intent.
func (wp *weakPointController) handleIntent(intent pane.Intent) bool {
	switch i := intent.(type) {
	case pane.ShowWeakPoints:
		wp.panes[weakpoints.ID].Update(i)
		wp.focusPane(weakpoints.ID)
		wp.layout.zoomed = wp.layout.height < minWeakPointsHeight && !wp.layout.inLesson

	case pane.FixWeakPoint:
		wp.layout.hasWeakPointsTab = true
		_, fix, _ := wp.state.Of(i.Service)
		if off := wp.state.FixOff(fix); off != "" {
			wp.message = pane.ShowStatus{Text: off}
		} else {
			wp.askAndFix(*fix)
		}

	case weakpoints.Apply:
		wp.askAndFix(i.Fix)

	case weakpoints.Play:
		wp.playLoss(i.Loss)

	case weakpoints.PlayOnPage:
		wp.askForPage(i.Loss, "Which page do users request?")

	case weakpoints.NextDestination:
		places := append([]string{""}, config.Names(wp.snap.FS, config.Environments)...)
		if len(places) == 1 {
			wp.message = pane.ShowStatus{Text: "there is no environment; ^K 3 adds one"}
		}
		wp.environment = places[(slices.Index(places, wp.environment)+1)%len(places)]
		wp.lastSnapshot = nil

	default:
		return false
	}

	return true
}

// updateAnalysis starts an analysis if the last message has changed its input, and cancels the previous analysis.
func (wp *weakPointController) updateAnalysis() {
	wp.layout.hasWeakPointsTab = wp.layout.hasWeakPointsTab || wp.cfg.WeakPoints || wp.layout.focus == weakpoints.ID
	if !wp.layout.hasWeakPointsTab {
		return
	}

	if wp.checkFault != nil {
		wp.checkFault()
	}

	before := wp.lastSnapshot
	accepted := wp.acceptedRules()
	wp.lastSnapshot = wp.snap
	if wp.snap == nil || (isSameModel(before, wp.snap) && slices.Equal(accepted, wp.accepted)) {
		return
	}

	if wp.cancel != nil {
		wp.cancel()
	}

	ctx, cancel := context.WithCancel(context.Background())
	wp.cancel = cancel
	wp.accepted = accepted

	if stale := wp.state; !stale.Stale {
		stale.Stale = true
		wp.showState(stale)
	}

	if before == nil || wp.layout.focus != "editor" {
		wp.analyze(ctx)
		return
	}

	wp.queueCmd(wp.cfg.After(typingPause, func(time.Time) tea.Msg {
		return callbackUnlessCancelled(ctx, func() { wp.analyze(ctx) })
	}))
}

// callbackUnlessCancelled returns a message that calls then, unless ctx is cancelled before the message is handled.
func callbackUnlessCancelled(ctx context.Context, then func()) tea.Msg {
	if ctx.Err() != nil {
		return nil
	}

	return callbackMsg(func() {
		if ctx.Err() == nil {
			then()
		}
	})
}

// isSameModel reports whether two snapshots differ at most in the text of files that no simulation reads.
func isSameModel(before, after *workspace.Snapshot) bool {
	if before == nil || before == after {
		return before == after
	}

	files, ok := after.FS.(load.Successor)
	if !ok || !after.Result.SameFiles(before.Result) ||
		check.Blocked(after.Problems) != check.Blocked(before.Problems) {
		return false
	}

	names, known := files.Changed(before.FS)
	return known && !slices.ContainsFunc(names, func(name string) bool {
		_, inside := after.Result.SplitRecipePath(name)
		return !strings.HasPrefix(inside, "files/")
	})
}

// acceptedRules returns the rules that are active in the run, provided that the run is in the analyzed environment.
func (wp *weakPointController) acceptedRules() []string {
	if wp.runs.run == nil || wp.runs.labConfig.Environment != wp.environment {
		return nil
	}
	return weak.Accepted(wp.runs.run.View().Automation)
}

// showState sends the state of the analysis to the list of weak points, and its marks to all panes.
func (wp *weakPointController) showState(s weakpoints.State) {
	wp.state = s
	wp.needsRedraw = true
	wp.panes[weakpoints.ID].Update(s)
	wp.notifyPanes(s.Marks())
}

// analyze finds the weak points in the background, and then their fixes. It reuses the last report if the subject has
// not changed.
func (wp *weakPointController) analyze(ctx context.Context) {
	snap := wp.snap
	dir := wp.ws.Dir()

	cfg := wp.cfg
	previous := wp.subject
	state := wp.state
	o := weak.Options{Environment: wp.environment, Accepted: wp.accepted, Seed: cfg.Seed, MaxInstances: maxAnalyzed}
	wp.queueCmd(func() tea.Msg {
		if cfg.ReadLimits != nil {
			o.Limits, _ = cfg.ReadLimits(dir) // the Problems pane shows the errors of that file
		}

		s, err := harden.Subject(snap, o)
		changed := err == nil && (state.Report == nil || s.Digest() != previous.Digest())
		if changed {
			state = weakpoints.State{Fixing: true}
			state.Report, err = s.Analyze(ctx)
		}

		state.Stale = false

		if err != nil {
			state = weakpoints.State{Failure: i18n.FromError(err)}
		} else if cfg.Prices != nil {
			state.Report = new(*state.Report)
			state.Report.Prices = cfg.Prices(dir, s, state.Report)
		}

		return callbackUnlessCancelled(ctx, func() {
			wp.subject = s

			if changed {
				wp.panes[weakpoints.ID].Update(weakpoints.Played{})
			}

			wp.showState(state)

			if state.Fixing {
				wp.findFixes(ctx, snap, s, *state.Report)
			}
		})
	})
}

// findFixes searches in the background for fixes to the weak points of a report, and shows them.
func (wp *weakPointController) findFixes(
	ctx context.Context, snap *workspace.Snapshot, s *weak.Subject, r weak.Report,
) {
	dir := wp.ws.Dir()
	wp.queueCmd(func() tea.Msg {
		r.Fixes = harden.Application{Dir: dir, Snapshot: snap, Subject: s}.Fixes(ctx, &r)
		return callbackUnlessCancelled(ctx, func() { wp.showState(weakpoints.State{Report: &r}) })
	})
}

// askAndFix applies a fix. It first asks for confirmation if the fix is risky, or for a location if it adds backups.
func (wp *weakPointController) askAndFix(f weak.Fix) {
	if f.Risky() {
		ask := pane.Confirm{Title: "Change the application?", Lines: append([]i18n.Text{f.Title()}, f.Cautions()...)}
		ask.Then = func() []pane.Intent {
			wp.applyFix(f, "")
			return nil
		}
		wp.dispatch(ask)
		return
	}

	if f.Remedy != weak.AddBackup {
		wp.applyFix(f, "")
		return
	}

	wp.dispatch(pane.Ask{
		Title: "Where do the backups go?",
		Hint:  f.Cautions()[0],
		Then: func(place string) []pane.Intent {
			wp.applyFix(f, place)
			return nil
		},
	})
}

// applyFix applies a fix as one step that can be undone.
func (wp *weakPointController) applyFix(f weak.Fix, backups string) {
	if off := wp.state.FixOff(&f); off != "" || wp.subject == nil { // the files changed while the user was asked
		wp.message = pane.ShowStatus{Text: pane.FirstReason(off, wp.state.Failure)}
		return
	}

	app := harden.Application{Dir: wp.ws.Dir(), Snapshot: wp.snap, Subject: wp.subject}
	if wp.cfg.Setup != nil {
		app.IsBackupPlace = wp.cfg.Setup(app.Dir).IsBackupPlace
	}

	wp.apps.editApplication(func(ctx context.Context, d *edit.Draft) error { return app.Edit(ctx, d, f, backups) })
}

// addWeakPointsTab adds the tab of the weak points after the tab of the problems.
func (s *slot) addWeakPointsTab(a layoutParams) {
	at := slices.Index(s.panes, "problems")
	isWanted := a.hasWeakPointsTab || a.focus == weakpoints.ID
	hasRoom := at >= 0 && s.name != "zoom"
	if isWanted && hasRoom && !s.hasPane(weakpoints.ID) {
		s.panes = slices.Insert(slices.Clone(s.panes), at+1, weakpoints.ID)
	}
}
