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

// applications opens folders and switches between open ones.
type applications struct {
	*shared
	texts    *texts
	runs     *runs
	sessions *sessions

	welcome *welcome             // nil while an application is open
	anew    *workspace.Workspace // its files were replaced, so its session is not restored

	designing bool       // a change of the application is computed or written
	designs   []editFunc // those that wait for it

	adding     *overlay.Form // the last form for a new service
	typedAhead []tea.Msg     // see handleInTurn
}

func (ap *applications) dirtyOff() i18n.Text {
	if len(ap.snap.Dirty) > 0 {
		return "save first"
	}
	return ""
}

// settled calls then once the current application can be closed: everything is saved, and the user has decided about a
// running lab.
func (ap *applications) settled(then func()) {
	if ap.ws == nil {
		then()
		return
	}
	ap.runs.confirmLeave(func() { ap.texts.savedAll(then) })
}

// opened shows an application, or the reason why it could not be opened.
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
	group, projects, dir := ap.cfg.Group, ap.cfg.Projects, ap.expand(typed)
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

// expand returns the folder that the user typed, with the home folder in place of a leading ~.
func (ap *applications) expand(typed string) string {
	dir := strings.TrimSpace(typed)
	home := ap.cfg.Getenv("HOME")
	if home != "" && (dir == "~" || strings.HasPrefix(dir, "~/")) {
		dir = home + dir[1:]
	}

	return filepath.Clean(dir)
}

// createOff explains why no application can be created; "" if one can.
func (ap *applications) createOff() i18n.Text {
	if ap.cfg.Create == nil {
		return "this is not possible here"
	}
	return ""
}

// askNew returns the question for the folder of a new application.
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
	group, create, dir := ap.cfg.Group, ap.cfg.Create, ap.expand(typed)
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

// others returns the other open applications.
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

// switchOff explains why no other application can be shown; "" if one can.
func (ap *applications) switchOff() i18n.Text {
	if len(ap.cfg.Group.Workspaces()) < 2 {
		return "no other application is open"
	}
	return ap.dirtyOff()
}
