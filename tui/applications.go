package tui

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// appController opens and creates applications, switches between the open ones, and adds software to them.
type applications struct {
	*shared
	texts    *texts
	runs     *runs
	sessions *sessions

	// welcome is the state of the welcome screen. It is nil while an application is shown.
	welcome *welcome
	// resetWorkspace is a workspace whose files were replaced, so that its stored session must not be restored.
	anew *workspace.Workspace

	// editInProgress is true while a change of the application is being computed or written.
	designing bool
	// pendingEdits wait for the edit in progress.
	designs []editFunc

	// serviceForm is the form for a new service that was opened last.
	adding *overlay.Form
	// typedAhead contains the input that arrived during an edit. See handleOrQueue.
	typedAhead []tea.Msg
}

// whyUnsaved returns a reason to disable an action if there are unsaved changes, and "" otherwise.
func (ap *applications) dirtyOff() i18n.Text {
	if len(ap.snap.Dirty) > 0 {
		return "save first"
	}
	return ""
}

// whenReadyToClose calls then once the current application can be closed, which is when everything is saved and the
// user has decided what happens to a running lab.
func (ap *applications) settled(then func()) {
	if ap.ws == nil {
		then()
		return
	}
	ap.runs.confirmLeave(func() { ap.texts.savedAll(then) })
}

// handleOpened shows the application that was just read, or the reason why it could not be opened.
func (ap *applications) opened(ws *workspace.Workspace, err error) {
	switch {
	case err == nil && ap.ws != nil && len(ap.snap.Dirty) > 0: // the user typed while the folder was being read
		ap.message = pane.ShowStatus{Text: i18n.Textf("did not open %s: save first", ws.Dir()), Problem: true}

	case err == nil:
		ap.runs.confirmLeave(func() {
			ap.sessions.saveState()
			ap.open(ws)

			if ws != ap.anew {
				ap.sessions.loadState(ws)
			}
			if ap.texts.watched {
				ap.later(ap.cfg.Watch(ws))
			}
		})

	default:
		ap.message = problem(err)
	}
}

// openFolder opens a folder in addition to the open ones, whose exports can satisfy its external imports. If the
// folder does not exist, it offers to create an application there.
func (ap *applications) openFolder(typed string) {
	group := ap.cfg.Group
	projects := ap.cfg.Projects
	dir := ap.expand(typed)

	ap.later(func() tea.Msg {
		if projects != nil && projects.LacksModel(dir) {
			return outcome(func() { ap.offerInit(dir) })
		}

		ws, err := group.Add(workspace.ModelOf(dir))
		return outcome(func() {
			if !errors.Is(err, fs.ErrNotExist) || ap.createOff() != "" {
				ap.opened(ws, err)
				return
			}

			ap.do(pane.Confirm{
				Title: "New application",
				Yes:   true,
				Lines: []i18n.Text{i18n.Textf("%s does not exist.", dir), "Create an application there?"},
				Then: func() []pane.Intent {
					ap.create(typed)
					return nil
				},
			})
		})
	})
}

// expandPath cleans a path that the user typed, and replaces a leading ~ with the home folder.
func (ap *applications) expand(typed string) string {
	dir := strings.TrimSpace(typed)
	home := ap.cfg.Getenv("HOME")
	startsWithTilde := dir == "~" || strings.HasPrefix(dir, "~/")
	if home != "" && startsWithTilde {
		dir = home + dir[1:]
	}

	return filepath.Clean(dir)
}

// whyCannotCreate returns the reason why no application can be created, or "" if one can.
func (ap *applications) createOff() i18n.Text {
	if ap.cfg.Create == nil {
		return "this is not possible here"
	}
	return ""
}

// newApplicationPrompt returns the dialog that asks for the folder of a new application.
func (ap *applications) askNew() pane.Ask {
	return pane.Ask{
		Title: "New application",
		Hint:  "its name, or the path of its new folder",
		Then: func(dir string) []pane.Intent {
			ap.create(dir)
			return nil
		},
	}
}

// create creates an application and opens it.
func (ap *applications) create(typed string) {
	group := ap.cfg.Group
	create := ap.cfg.Create
	dir := ap.expand(typed)

	ap.later(func() tea.Msg {
		if err := create(dir); err != nil {
			return outcome(func() { ap.opened(nil, err) })
		}

		ws, err := group.Add(dir)
		return outcome(func() {
			if err == nil {
				ap.message = pane.ShowStatus{Text: i18n.Textf("created %s", ws.Dir())}
			}

			ap.opened(ws, err)

			if err == nil && ap.ws == ws && !pane.HasSoftware(ap.snap.Result.App) {
				ap.focus("topology")
			}
		})
	})
}

// remember adds a folder to the recent applications.
func (ap *applications) remember(dir string) {
	if remember := ap.cfg.Remember; remember != nil {
		ap.later(func() tea.Msg {
			if err := remember(dir); err != nil {
				return outcome(func() { ap.message = problem(err) })
			}
			return nil
		})
	}
}

// otherApplicationItems returns a list item for each open application except the current one.
func (ap *applications) others() []overlay.Item {
	var items []overlay.Item
	for _, ws := range ap.cfg.Group.Workspaces() {
		if ws == ap.ws {
			continue
		}

		items = append(items, overlay.Item{
			Title:  i18n.Raw(ws.Dir()),
			Detail: i18n.Raw(ws.Snapshot().Result.App.Descriptor.DisplayName),
			Do: func() []pane.Intent {
				ap.opened(ws, nil)
				ap.later(ap.texts.rescan(ws)) // an application that is not shown is not watched
				return nil
			},
		})
	}

	return items
}

// whyCannotSwitch returns the reason why no other application can be shown, or "" if one can.
func (ap *applications) switchOff() i18n.Text {
	if len(ap.cfg.Group.Workspaces()) < 2 {
		return "no other application is open"
	}
	return ap.dirtyOff()
}
