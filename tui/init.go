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
func (ap *applications) initActions() []pane.Action {
	const title = "Init: create or update the model of a project"
	off := pane.First(ap.initOff(), ap.dirtyOff(), ap.runs.jobs.busy())
	return []pane.Action{act("app.init", "", title, off, ap.askInit)}
}

// whyCannotInit returns the reason why no project can be converted, or "" if one can.
func (ap *applications) initOff() i18n.Text {
	if ap.cfg.Projects == nil {
		return "this is not possible here"
	}
	return ""
}

// askInit asks for the folder of a project, unless the open application is the model of one.
func (ap *applications) askInit() {
	if ap.ws != nil && ap.welcome == nil && workspace.RootOf(ap.ws.Dir()) != "" {
		ap.offerInit(ap.ws.Dir())
		return
	}

	ap.do(pane.Ask{
		Title: "Init a project",
		Hint:  "the folder of the project",
		Text:  ".",
		Then: func(dir string) []pane.Intent {
			ap.offerInit(ap.expand(dir))
			return nil
		},
	})
}

// offerInit converts a project in the background, shows the result, and asks before it writes the model.
func (ap *applications) offerInit(dir string) { ap.planInit(dir, InitChoices{}) }

// planInit is like offerInit, but takes the answers that the user has given so far. It calls itself again after each
// further answer.
func (ap *applications) planInit(dir string, chosen InitChoices) {
	plan := ap.cfg.Projects.Plan

	again := func(chosen InitChoices) []pane.Intent {
		ap.planInit(dir, chosen)
		return nil
	}

	ap.later(func() tea.Msg {
		p, err := plan(context.Background(), dir, chosen)
		lines := make([]i18n.Text, len(p.Report))
		for i, line := range p.Report {
			lines[i] = line.MapRaw(sanitize.Plain)
		}

		title := i18n.Text("Update the model, and keep your edits?")
		if p.New {
			title = "Create the model of this project in roboconf/?"
		} else if !p.Changed {
			title = "The model needs no change. Go on?"
		}

		return outcome(func() {
			switch {
			case p.LacksStart:
				ap.do(pane.Ask{
					Title: "How does the program start?",
					Hint:  "the command that serves HTTP on $PORT",
					Then:  func(line string) []pane.Intent { return again(InitChoices{App: chosen.App, Start: line}) },
				})

			case err != nil:
				ap.message = pane.ShowStatus{Text: i18n.FromError(err).MapRaw(sanitize.Plain), Problem: true}

			case p.New && chosen.App == "" && len(p.Apps) > 1:
				pick := pane.Pick{Title: "Which program should run?"}
				for _, app := range p.Apps {
					choose := func() []pane.Intent { return again(InitChoices{App: app, Start: chosen.Start}) }
					pick.Options = append(pick.Options, pane.Option{Title: i18n.Raw(sanitize.Plain(app)), Do: choose})
				}
				ap.do(pick)

			default:
				ap.do(pane.Confirm{
					Title: title,
					Lines: lines,
					Yes:   true,
					Then: func() []pane.Intent {
						ap.applyInit(p)
						return nil
					},
				})
			}
		})
	})
}

// applyInit writes the model of a project. If that model is the open application, it is rescanned. Otherwise it is
// opened.
func (ap *applications) applyInit(p InitPlan) {
	done := func() { ap.ran("wrote the model", "init", p.Root) }

	if ap.ws != nil && ap.welcome == nil && workspace.RootOf(ap.ws.Dir()) == p.Root {
		ap.writeFiles("writing the model", func(context.Context) error { return p.Apply() }, func() {
			done()
			ap.message = pane.ShowStatus{Text: "wrote the model"}
		})
		return
	}

	group := ap.cfg.Group
	ap.later(func() tea.Msg {
		if err := p.Apply(); err != nil {
			return outcome(func() { ap.opened(nil, err) })
		}

		ws, err := group.Add(workspace.ModelOf(p.Root))
		return outcome(func() {
			done()
			ap.message = pane.ShowStatus{Text: "wrote the model; ^K r runs it"}
			ap.opened(ws, err)
		})
	})
}
