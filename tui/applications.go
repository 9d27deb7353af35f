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
type appController struct {
	*shared
	files    *fileController
	runs     *runController
	sessions *sessionController

	// welcome is the state of the welcome screen. It is nil while an application is shown.
	welcome *welcomeState
	// resetWorkspace is a workspace whose files were replaced, so that its stored session must not be restored.
	resetWorkspace *workspace.Workspace

	// editInProgress is true while a change of the application is being computed or written.
	editInProgress bool
	// pendingEdits wait for the edit in progress.
	pendingEdits []editFunc

	// serviceForm is the form for a new service that was opened last.
	serviceForm *overlay.Form
	// typedAhead contains the input that arrived during an edit. See handleOrQueue.
	typedAhead []tea.Msg
}

// whyUnsaved returns a reason to disable an action if there are unsaved changes, and "" otherwise.
func (ap *appController) whyUnsaved() i18n.Text {
	if len(ap.snap.Dirty) > 0 {
		return "save first"
	}
	return ""
}

// whenReadyToClose calls then once the current application can be closed, which is when everything is saved and the
// user has decided what happens to a running lab.
func (ap *appController) whenReadyToClose(then func()) {
	if ap.ws == nil {
		then()
		return
	}
	ap.runs.confirmLeave(func() { ap.files.saveAllThen(then) })
}

// handleOpened shows the application that was just read, or the reason why it could not be opened.
func (ap *appController) handleOpened(ws *workspace.Workspace, err error) {
	switch {
	case err == nil && ap.ws != nil && len(ap.snap.Dirty) > 0: // the user typed while the folder was being read
		ap.message = pane.ShowStatus{Text: i18n.Textf("did not open %s: save first", ws.Dir()), Problem: true}

	case err == nil:
		ap.runs.confirmLeave(func() {
			ap.sessions.saveState()
			ap.showApplication(ws)

			if ws != ap.resetWorkspace {
				ap.sessions.loadState(ws)
			}
			if ap.files.watched {
				ap.queueCmd(ap.cfg.Watch(ws))
			}
		})

	default:
		ap.message = errorStatus(err)
	}
}

// openFolder opens a folder in addition to the open ones, whose exports can satisfy its external imports. If the
// folder does not exist, it offers to create an application there.
func (ap *appController) openFolder(typed string) {
	group := ap.cfg.Group
	projects := ap.cfg.Projects
	dir := ap.expandPath(typed)

	ap.queueCmd(func() tea.Msg {
		if projects != nil && projects.LacksModel(dir) {
			return callbackMsg(func() { ap.offerInit(dir) })
		}

		ws, err := group.Add(workspace.ModelOf(dir))
		return callbackMsg(func() {
			if !errors.Is(err, fs.ErrNotExist) || ap.whyCannotCreate() != "" {
				ap.handleOpened(ws, err)
				return
			}

			ap.dispatch(pane.Confirm{
				Title: "New application",
				Yes:   true,
				Lines: []i18n.Text{i18n.Textf("%s does not exist.", dir), "Create an application there?"},
				Then: func() []pane.Intent {
					ap.createApplication(typed)
					return nil
				},
			})
		})
	})
}

// expandPath cleans a path that the user typed, and replaces a leading ~ with the home folder.
func (ap *appController) expandPath(typed string) string {
	dir := strings.TrimSpace(typed)
	home := ap.cfg.Getenv("HOME")
	startsWithTilde := dir == "~" || strings.HasPrefix(dir, "~/")
	if home != "" && startsWithTilde {
		dir = home + dir[1:]
	}

	return filepath.Clean(dir)
}

// whyCannotCreate returns the reason why no application can be created, or "" if one can.
func (ap *appController) whyCannotCreate() i18n.Text {
	if ap.cfg.Create == nil {
		return "this is not possible here"
	}
	return ""
}

// newApplicationPrompt returns the dialog that asks for the folder of a new application.
func (ap *appController) newApplicationPrompt() pane.Ask {
	return pane.Ask{
		Title: "New application",
		Hint:  "its name, or the path of its new folder",
		Then: func(dir string) []pane.Intent {
			ap.createApplication(dir)
			return nil
		},
	}
}

// createApplication creates an application and opens it.
func (ap *appController) createApplication(typed string) {
	group := ap.cfg.Group
	create := ap.cfg.Create
	dir := ap.expandPath(typed)

	ap.queueCmd(func() tea.Msg {
		if err := create(dir); err != nil {
			return callbackMsg(func() { ap.handleOpened(nil, err) })
		}

		ws, err := group.Add(dir)
		return callbackMsg(func() {
			if err == nil {
				ap.message = pane.ShowStatus{Text: i18n.Textf("created %s", ws.Dir())}
			}

			ap.handleOpened(ws, err)
		})
	})
}

// addToRecent adds a folder to the recent applications.
func (ap *appController) addToRecent(dir string) {
	if remember := ap.cfg.Remember; remember != nil {
		ap.queueCmd(func() tea.Msg {
			if err := remember(dir); err != nil {
				return callbackMsg(func() { ap.message = errorStatus(err) })
			}
			return nil
		})
	}
}

// otherApplicationItems returns a list item for each open application except the current one.
func (ap *appController) otherApplicationItems() []overlay.Item {
	var items []overlay.Item
	for _, ws := range ap.cfg.Group.Workspaces() {
		if ws == ap.ws {
			continue
		}

		items = append(items, overlay.Item{
			Title:  i18n.Raw(ws.Dir()),
			Detail: i18n.Raw(ws.Snapshot().Result.App.Descriptor.DisplayName),
			Do: func() []pane.Intent {
				ap.handleOpened(ws, nil)
				ap.queueCmd(ap.files.rescanCmd(ws)) // an application that is not shown is not watched
				return nil
			},
		})
	}

	return items
}

// whyCannotSwitch returns the reason why no other application can be shown, or "" if one can.
func (ap *appController) whyCannotSwitch() i18n.Text {
	if len(ap.cfg.Group.Workspaces()) < 2 {
		return "no other application is open"
	}
	return ap.whyUnsaved()
}
