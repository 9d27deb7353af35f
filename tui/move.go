package tui

import (
	"context"
	"errors"
	"maps"
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
	"github.com/roboconf/workbench/workflow/move"
)

// Moves creates the moves of the environments of an application. Neither function changes anything.
type Moves struct {
	// Begin returns the move of an environment to the place of a draft.
	Begin func(app setup.Application, name string, d setup.Draft) (move.Job, error)
	// Continue returns the unfinished move of an environment, or nil if it has none.
	Continue func(app setup.Application, name string) (move.Job, error)
}

// moveEnvironment asks where to move an environment, or what to do with its unfinished move.
func (rc *runController) moveEnvironment(name string) {
	if rc.cfg.Moves.Begin == nil {
		rc.message = pane.ShowStatus{Text: promote.NoSetup}
		return
	}

	app := rc.cfg.Setup(rc.ws.Dir())

	rc.askToSave(func() {
		rc.queueCmd(func() tea.Msg {
			job, err := rc.cfg.Moves.Continue(app, name)

			return callbackMsg(func() {
				switch {
				case err != nil:
					rc.showFailure(movingTitle(name), err)
				case job != nil:
					rc.offerToContinueMove(name, job)
				default:
					rc.chooseNewPlace(app, name)
				}
			})
		})
	})
}

func movingTitle(name string) i18n.Text { return i18n.Textf("moving %s", name) }

// chooseNewPlace lists the kinds of places. A server and the clusters come first, because they need no account.
func (rc *runController) chooseNewPlace(app setup.Application, name string) {
	var own, clouds []pane.Option

	for _, k := range setup.MoveKinds() {
		o := pane.Option{Title: k.Title, Do: func() []pane.Intent {
			rc.openMoveForm(app, name, k)
			return nil
		}}

		switch k.Name {
		case "ssh":
			o.Title = "Another server, over SSH"
			own = slices.Insert(own, 0, o)
		case "kubernetes", "swarm":
			own = append(own, o)
		default:
			clouds = append(clouds, o)
		}
	}

	rc.dispatch(pane.Pick{Title: i18n.Textf("Move %s to", name), Options: slices.Concat(own, clouds)})
}

// openMoveForm opens the form for the new place of an environment.
func (rc *runController) openMoveForm(app setup.Application, name string, k setup.Kind) {
	draft, answers, err := app.MoveDraft(name, k)
	if err != nil {
		rc.showFailure(movingTitle(name), err)
		return
	}

	draft.Reviewed = true
	f := &destinationForm{runs: rc, app: app, draft: draft, answers: maps.Clone(answers), isMove: true}
	f.open("Show the steps of the move", func() { rc.confirmMove(app, name, f) })
}

// confirmMove shows what a move will do, and begins it once the user has typed the name of the environment.
func (rc *runController) confirmMove(app setup.Application, name string, f *destinationForm) {
	draft := f.draft
	command := append([]string{"env", "move", name, app.Dir, "--on", draft.Kind.Name}, f.flags()...)

	rc.queueCmd(func() tea.Msg {
		job, err := rc.cfg.Moves.Begin(app, name, draft)

		return callbackMsg(func() {
			if err != nil {
				rc.showFailure(movingTitle(name), err)
				return
			}

			c := pane.Confirm{Title: i18n.Textf("Move %s?", name), Lines: job.Preview(), Name: name}
			rc.confirmForRun(c, func() {
				rc.recordCommand(movingTitle(name), command...)
				rc.runMove(name, job, false)
			})
		})
	})
}

// offerToContinueMove lets the user continue or undo an unfinished move.
func (rc *runController) offerToContinueMove(name string, job move.Job) {
	undo := func() {
		what := i18n.Textf("undoing the move of %s", name)
		rc.recordCommand(what, "env", "move", name, rc.ws.Dir(), "--undo")
		rc.startMoveJob(what, job.Undo, move.Options{}, func(err error) { rc.showFailure(what, err) })
	}

	resume := func() {
		rc.recordCommand(movingTitle(name), "env", "move", name, rc.ws.Dir())
		rc.runMove(name, job, false)
	}

	rc.dispatch(pane.Choose{Title: i18n.Textf("The move of %s is not finished", name), Options: []pane.Action{
		newAction("move.continue", "c", "Continue the move", "", resume),
		newAction("move.undo", "u", "Undo it: stay at the old place", "", undo),
		newAction("move.cancel", "n", "Cancel", "", func() {}),
	}})
}

// runMove begins or continues a move. If some data cannot be moved, it asks whether to leave them behind.
func (rc *runController) runMove(name string, job move.Job, leaveBehind bool) {
	rc.startMoveJob(movingTitle(name), job.Run, move.Options{LeaveBehind: leaveBehind}, func(err error) {
		if leaveBehind || !errors.Is(err, api.ErrLosesData) {
			rc.showFailure(movingTitle(name), err)
			return
		}

		lines := []i18n.Text{"These data cannot be moved, and would stay at the old place:", api.ArgText(err, "losses")}
		c := pane.Confirm{Title: i18n.Textf("Move %s without them?", name), Lines: lines, Name: name}
		rc.confirmForRun(c, func() { rc.runMove(name, job, true) })
	})
}

// startMoveJob runs a move or its undoing as a job, and shows its result. An open deployment is closed first, because
// the files will name another place.
func (rc *runController) startMoveJob(
	what i18n.Text, run func(context.Context, move.Options) ([]i18n.Text, error), o move.Options, failed func(error),
) {
	var result []i18n.Text

	work := func(ctx context.Context, progress func(i18n.Text)) (err error) {
		o.Quiet = true
		o.Progress = progress
		o.Begins = func(step move.Step) { progress(step.Title()) }

		result, err = run(ctx, o)
		return err
	}

	rc.closeLab(func() {
		ws := rc.ws

		rc.jobs.start(what, work, func(failure error) {
			rc.queueCmd(func() tea.Msg {
				_, changed, rescanErr := ws.Rescan()

				return callbackMsg(func() {
					rc.files.handleRescan(ws, changed, rescanErr)
					rc.replan()

					if failure != nil {
						failed(failure)
						return
					}

					text := i18n.Join("\n", result...).MapRaw(sanitize.Plain)
					rc.dispatch(pane.Read{Title: i18n.Textf("Done: %s", what), Text: text})
				})
			})
		})
	})
}
