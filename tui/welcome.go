package tui

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// welcomeScreen lists the user's applications and the samples. It is shown while no application is open.
type welcomeScreen struct {
	*shared
	sessions *sessionController
	apps     *appController
	lessons  *lessonController
}

// welcomeState is the state of the welcome screen.
type welcomeState struct {
	recent  []Recent
	samples []Sample
	list    widget.List // the recent applications, followed by the samples
	moved   bool        // the user has moved the selection

	lines widget.List // the lines of the last frame, including headings
	items []int       // for each line, its index in list, or -1 for a heading or a blank line
	area  cell.Rect   // where the lines are drawn
}

// show shows the welcome screen, and adds the recent applications as soon as they are known.
func (scr *welcomeScreen) show() {
	w := &welcomeState{samples: scr.cfg.Samples}
	w.list.Resize(len(w.samples))
	scr.apps.welcome = w

	if list := scr.cfg.Recent; list != nil {
		scr.queueCmd(func() tea.Msg {
			recent := list()
			return callbackMsg(func() {
				w.recent = recent
				w.list.Resize(len(recent) + len(w.samples))
				if w.moved {
					w.list.Move(len(recent))
				}
			})
		})
	}
}

// handleInput handles keys and the mouse on the welcome screen.
func (scr *welcomeScreen) handleInput(msg tea.Msg) {
	w := scr.apps.welcome
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		intents, ok := pane.PressInMenu(scr.welcomeActions(), msg.String())
		scr.dispatchAll(intents)
		if !ok && w.list.Key(msg.String()) {
			w.moved = true
		}
	case tea.MouseWheelMsg:
		w.list.Move(pane.WheelRows(msg))
		w.moved = true
	case tea.MouseClickMsg:
		line := w.lines.Top + msg.Y - w.area.Y
		if w.area.Contains(msg.X, msg.Y) && line < len(w.items) && w.items[line] >= 0 {
			w.list.Select(w.items[line])
			scr.openSelected()
		}
	}
}

// welcomeActions returns the actions of the welcome screen.
func (scr *welcomeScreen) welcomeActions() []pane.Action {
	var openOff i18n.Text
	if scr.apps.welcome.list.Len == 0 {
		openOff = "the list is empty"
	}

	actions := []pane.Action{
		newAction("welcome.sample", "enter", "Open", openOff, scr.openSelected),
		newIntentAction("welcome.new", "n", "New application",
			scr.apps.whyCannotCreate(), scr.apps.newApplicationPrompt()),
		newAction("welcome.init", "i", "Import a project", scr.apps.whyCannotInit(), scr.apps.askInit),
		newIntentAction("welcome.folder", "o", "Open a folder", "", pane.Ask{
			Title: "Open a folder",
			Hint:  "its path",
			Then: func(dir string) []pane.Intent {
				scr.apps.openFolder(dir)
				return nil
			},
		}),
		newAction("welcome.learn", "l", "Learn with exercises",
			scr.lessons.whyNoExercises(), scr.lessons.showExerciseList),
		newAction("welcome.tour", "t", "Take the tour", scr.lessons.tourActions()[0].Off, scr.lessons.beginTour),
		newAction("welcome.quit", "q", "Quit", "", scr.sessions.quitNow),
		newAction("welcome.leave", "ctrl+q", "Quit", "", func() { scr.queueCmd(tea.Quit) }),
	}

	if scr.ws != nil {
		actions = append(actions, newAction("welcome.back", "esc", "Go back", "", func() { scr.apps.welcome = nil }))
	}

	return actions
}

// openSelected opens the recent application or the sample that is selected.
func (scr *welcomeScreen) openSelected() {
	w := scr.apps.welcome
	if at := w.list.At; at < len(w.recent) {
		scr.apps.openFolder(w.recent[at].Dir)
	} else {
		scr.openSample(w.samples[at-len(w.recent)])
	}
}

// openSample copies a sample and opens it.
func (scr *welcomeScreen) openSample(s Sample) {
	group := scr.cfg.Group
	scr.message = pane.ShowStatus{Text: i18n.Textf("Opening %s…", s.Name)}
	scr.queueCmd(func() tea.Msg {
		dir, err := s.Open()
		if err != nil {
			return callbackMsg(func() {
				scr.apps.handleOpened(nil, i18n.Errorf("open the sample %s: %w", s.Name, err))
			})
		}

		ws, err := group.Add(dir)
		return callbackMsg(func() {
			scr.message = pane.ShowStatus{}
			scr.apps.handleOpened(ws, err)
		})
	})
}

// welcomeWidth is the largest width of the welcome screen.
const welcomeWidth = 100

// drawWelcome draws the title, the list, a message and the keys, each in its own rows. While an overlay is open, which
// gets all keys, it draws only the last row.
func (scr *welcomeScreen) drawWelcome() {
	t := scr.theme
	width, h := scr.grid.Size()
	area := cell.Rect{X: max(1, (width-welcomeWidth)/2), Y: 1, W: min(width-2, welcomeWidth), H: h - 1}
	g := scr.grid.Sub(area)

	role := theme.Text
	if scr.message.Problem {
		role = theme.Warning
	}

	if scr.topOverlay() != nil {
		text := scr.message.Text
		if _, list := scr.topOverlay().(*overlay.Palette); list && text == "" { // other overlays show their keys
			text = "Enter: OK, Esc: cancel"
		}
		g.Put(1, area.H-1, cell.Cut(t.Translate(text), area.W-1, t.Glyphs().Ellipsis), t.Style(role))
		return
	}

	top := scr.drawIntroduction(g)

	bottom := scr.drawKeys(g)
	message := cell.Wrap(t.Translate(scr.message.Text), area.W-1)
	message = message[:min(len(message), 3)]
	bottom -= len(message)
	for i, line := range message {
		g.Put(1, bottom+i, line, t.Style(role))
	}

	scr.apps.welcome.area = cell.Rect{X: area.X, Y: area.Y + top, W: area.W, H: max(bottom-top, 0)}
	scr.drawList(scr.grid.Sub(scr.apps.welcome.area))
}

// drawIntroduction draws the title and a note, and returns the first row of the list.
func (scr *welcomeScreen) drawIntroduction(g *cell.Grid) int {
	t := scr.theme
	y := 1
	w, _ := g.Size()
	x := g.Put(1, 0, "Roboconf Workbench", t.Style(theme.TitleFocused))
	g.Put(x+2, 0, cell.Cut(scr.cfg.Version, w-x-2, t.Glyphs().Ellipsis), t.Style(theme.Muted))

	paragraph := func(text i18n.Text, role theme.Role) {
		for _, line := range cell.Wrap(t.Translate(text), w-1) {
			g.Put(1, y, line, t.Style(role))
			y++
		}
	}

	paragraph("Design an application as a diagram, simulate it, run it, and deploy it.", theme.Text)

	switch {
	case scr.apps.welcome.list.Len == 0:
		paragraph("This program carries no sample; o opens a folder.", theme.Muted)
	case scr.cfg.Tour != nil && !scr.cfg.Tour.Taken:
		paragraph("New here? Press t for a tour of a few minutes.", theme.Link)
	}

	return y + 1
}

// drawKeys draws the enabled keys in the last rows, and returns the first row that it has used.
func (scr *welcomeScreen) drawKeys(g *cell.Grid) int {
	t := scr.theme
	w, h := g.Size()
	var rows [][]pane.Action
	x := w
	for _, a := range scr.welcomeActions() {
		if a.Off != "" || a.ID == "welcome.leave" { // it does the same as q
			continue
		}

		a.Key = t.Translate(overlay.KeyName(a.Key))
		n := cell.Width(a.Key + " " + t.Translate(a.Title))
		if x+n > w {
			rows = append(rows, nil)
			x = 1
		}

		rows[len(rows)-1] = append(rows[len(rows)-1], a)
		x = x + n + 3
	}

	for i, row := range rows {
		x := 1
		y := h - len(rows) + i
		for _, a := range row {
			x = g.Put(x, y, a.Key, t.Style(theme.Link)) + 1
			x = g.Put(x, y, t.Translate(a.Title), t.Style(theme.Text)) + 3
		}
	}

	return h - len(rows)
}

// welcomeLine is a line of the list: a heading, or a name with a state and a description or a folder.
type welcomeLine struct{ heading, name, state, title, dir string }

// listLines returns the lines of the list, and updates the items of the welcome screen.
func (scr *welcomeScreen) listLines() (lines []welcomeLine) {
	w := scr.apps.welcome
	t := scr.theme

	w.items = w.items[:0]
	add := func(item int, l welcomeLine) {
		w.items = append(w.items, item)
		lines = append(lines, l)
	}

	for i, r := range w.recent {
		if i == 0 {
			add(-1, welcomeLine{heading: t.Translate("Your applications")})
		}

		dir := r.Dir
		home := scr.cfg.Getenv("HOME")
		if rest, below := strings.CutPrefix(dir, home+"/"); below && home != "" {
			dir = "~/" + rest
		}

		add(i, welcomeLine{name: projectName(r.Dir), state: describeDeployments(t, r), dir: dir})
	}

	for i, s := range w.samples {
		if i == 0 && len(lines) > 0 {
			add(-1, welcomeLine{})
		}
		if i == 0 {
			add(-1, welcomeLine{heading: t.Translate("Samples: each opens as your own copy")})
		}
		add(len(w.recent)+i, welcomeLine{name: s.Name, title: t.Translate(s.Title)})
	}

	return lines
}

// projectName returns the name of a folder, or that of the project around it if the folder is the model of a project.
func projectName(dir string) string {
	if filepath.Base(dir) == workspace.ModelFolder {
		dir = filepath.Dir(dir)
	}
	return filepath.Base(dir)
}

// describeDeployments says where an application is deployed. It returns "" if it is deployed nowhere.
func describeDeployments(t *theme.Theme, r Recent) string {
	names := func(environments []string) string {
		var list []string
		for _, name := range environments {
			list = append(list, cmp.Or(name, t.Translate("lab")))
		}
		return strings.Join(list, ", ")
	}

	var parts []string
	if len(r.Running) > 0 {
		parts = append(parts, t.Glyphs().Started+" "+t.Translate("running: %s", names(r.Running)))
	}

	if len(r.Unknown) > 0 {
		parts = append(parts, t.Glyphs().Unsure+" "+t.Translate("deployed, state unknown: %s", names(r.Unknown)))
	}

	return strings.Join(parts, "  ")
}

// drawList draws the visible part of the list.
func (scr *welcomeScreen) drawList(g *cell.Grid) {
	w := scr.apps.welcome
	t := scr.theme
	lines := scr.listLines()
	width, h := g.Size()

	// The last column is for the scroll bar.
	width--
	ellipsis := t.Glyphs().Ellipsis

	nameWidth := 0
	for _, l := range lines {
		nameWidth = max(nameWidth, min(cell.Width(l.name), width/4))
	}

	selected := slices.Index(w.items, w.list.At)
	w.list.Fit(h) // sets the size of a page
	w.lines.Resize(len(lines))
	w.lines.Select(selected - 1) // first scroll to the line above, which may be its heading
	w.lines.Fit(h)
	w.lines.Select(selected)

	from, to := w.lines.Fit(h)
	for y, l := range lines[from:to] {
		g.Put(1, y, cell.Cut(l.heading, width-1, ellipsis), t.Style(theme.Muted))
		g.Put(3, y, cell.Cut(l.name, nameWidth, ellipsis), t.Style(theme.Strong))

		x := g.Put(nameWidth+5, y, cell.Cut(l.title, width-nameWidth-5, ellipsis), t.Style(theme.Text))
		if l.state != "" {
			x = g.Put(x, y, cell.Cut(l.state, width-x, ellipsis), t.Style(theme.Link)) + 2
		}

		g.Put(x, y, cell.CutStart(l.dir, width-x, ellipsis), t.Style(theme.Muted))

		if from+y == selected {
			widget.Row(g.Sub(cell.Rect{W: width, H: h}), y, t, true)
		}
	}

	w.lines.Bar(g, t)
}
