package tui

import (
	"context"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/tui/pane"
)

// Projects creates the model of a project from its files, as roboconf init does.
type Projects struct {
	// Offered is the folder of a project that has no model. The terminal offers to create one at startup, unless
	// Offered is empty.
	Offered string
	// LacksModel reports whether a folder has a project, and no model.
	LacksModel func(dir string) bool
	// Plan returns what would be written for a project. dir is the folder of the project or of its model.
	Plan func(ctx context.Context, dir string, chosen InitChoices) (InitPlan, error)
}

// InitChoices contains the user's answers to questions that the files of a project leave open.
type InitChoices struct{ App, Start string }

// Apps returns the chosen program as a list, which is empty if none was chosen.
func (c InitChoices) Apps() []string {
	if c.App == "" {
		return nil
	}
	return []string{c.App}
}

// InitPlan is what roboconf init would write.
type InitPlan struct {
	// Root is the folder of the project. New reports whether it has no model yet, and Changed whether the model would
	// change.
	Root         string
	New, Changed bool
	// Report describes the services, the findings and the differences to the existing model.
	Report []i18n.Text
	Apply  func() error
	// Apps lists the programs of the project, of which one was chosen.
	Apps []string
	// LacksStart accompanies an error that can be solved by setting InitChoices.Start.
	LacksStart bool
}

// initActions returns the action that creates or updates the model of a project.
func (ap *appController) initActions() []pane.Action {
	const title = "Init: create or update the model of a project"
	off := pane.FirstReason(ap.whyCannotInit(), ap.whyUnsaved(), ap.runs.jobs.whyBusy())
	return []pane.Action{newAction("app.init", "", title, off, ap.askInit)}
}

// whyCannotInit returns the reason why no project can be converted, or "" if one can.
func (ap *appController) whyCannotInit() i18n.Text {
	if ap.cfg.Projects == nil {
		return "this is not possible here"
	}
	return ""
}

// askInit asks for the folder of a project, unless the open application is the model of one.
func (ap *appController) askInit() {
	if ap.ws != nil && ap.welcome == nil && workspace.RootOf(ap.ws.Dir()) != "" {
		ap.offerInit(ap.ws.Dir())
		return
	}

	ap.dispatch(pane.Ask{
		Title: "Import a project",
		Hint:  "the folder of the project",
		Text:  ".",
		Then: func(dir string) []pane.Intent {
			ap.offerInit(ap.expandPath(dir))
			return nil
		},
	})
}

// offerInit converts a project in the background, shows the result, and asks before it writes the model.
func (ap *appController) offerInit(dir string) { ap.planInit(dir, InitChoices{}) }

// planInit is like offerInit, but takes the answers that the user has given so far. It calls itself again after each
// further answer.
func (ap *appController) planInit(dir string, chosen InitChoices) {
	plan := ap.cfg.Projects.Plan

	replan := func(chosen InitChoices) []pane.Intent {
		ap.planInit(dir, chosen)
		return nil
	}

	ap.queueCmd(func() tea.Msg {
		initPlan, err := plan(context.Background(), dir, chosen)
		lines := make([]i18n.Text, len(initPlan.Report))
		for i, line := range initPlan.Report {
			lines[i] = line.MapRaw(sanitize.Plain)
		}

		title := i18n.Text("Update the model, and keep your edits?")
		if initPlan.New {
			title = "Create the model of this project in roboconf/?"
		} else if !initPlan.Changed {
			title = "The model needs no change. Continue?"
		}

		return callbackMsg(func() {
			switch {
			case initPlan.LacksStart:
				ap.dispatch(pane.Ask{
					Title: "How does the program start?",
					Hint:  "the command that serves HTTP on $PORT",
					Then:  func(line string) []pane.Intent { return replan(InitChoices{App: chosen.App, Start: line}) },
				})

			case err != nil:
				ap.message = pane.ShowStatus{Text: i18n.FromError(err).MapRaw(sanitize.Plain), Problem: true}

			case initPlan.New && chosen.App == "" && len(initPlan.Apps) > 1:
				pick := pane.Pick{Title: "Which program should run?"}
				for _, app := range initPlan.Apps {
					choose := func() []pane.Intent { return replan(InitChoices{App: app, Start: chosen.Start}) }
					pick.Options = append(pick.Options, pane.Option{Title: i18n.Raw(sanitize.Plain(app)), Do: choose})
				}
				ap.dispatch(pick)

			default:
				ap.dispatch(pane.Confirm{
					Title: title,
					Lines: lines,
					Yes:   true,
					Then: func() []pane.Intent {
						ap.applyInit(initPlan)
						return nil
					},
				})
			}
		})
	})
}

// applyInit writes the model of a project. If that model is the open application, it is rescanned. Otherwise it is
// opened.
func (ap *appController) applyInit(p InitPlan) {
	done := func() { ap.recordCommand("wrote the model", "init", p.Root) }

	if ap.ws != nil && ap.welcome == nil && workspace.RootOf(ap.ws.Dir()) == p.Root {
		ap.writeFiles("writing the model", func(context.Context) error { return p.Apply() }, func() {
			done()
			ap.message = pane.ShowStatus{Text: "wrote the model"}
		})
		return
	}

	group := ap.cfg.Group
	ap.queueCmd(func() tea.Msg {
		if err := p.Apply(); err != nil {
			return callbackMsg(func() { ap.handleOpened(nil, err) })
		}

		ws, err := group.Add(workspace.ModelOf(p.Root))
		return callbackMsg(func() {
			done()
			ap.message = pane.ShowStatus{Text: "wrote the model; F5 runs it"}
			ap.handleOpened(ws, err)
		})
	})
}
