package tui

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// welcomeScreen lists the user's applications and the samples. It is shown while no application is open.
type firstScreen struct {
	*shared
	sessions *sessions
	apps     *applications
	lessons  *lessons
}

// welcome is the state of the welcome screen.
type welcome struct {
	recent  []Recent
	samples []Sample
	list    widget.List // the recent applications, followed by the samples
	moved   bool        // the user has moved the selection

	lines widget.List // the lines of the last frame, including headings
	items []int       // for each line, its index in list, or -1 for a heading or a blank line
	area  cell.Rect   // where the lines are drawn
}

// show shows the welcome screen, and adds the recent applications as soon as they are known.
func (fs *firstScreen) show() {
	w := &welcome{samples: fs.cfg.Samples}
	w.list.Resize(len(w.samples))
	fs.apps.welcome = w

	if list := fs.cfg.Recent; list != nil {
		fs.later(func() tea.Msg {
			recent := list()
			return outcome(func() {
				w.recent = recent
				w.list.Resize(len(recent) + len(w.samples))
				if w.moved {
					w.list.Move(len(recent))
				}
			})
		})
	}
}

// welcomed handles keys and the mouse on the welcome screen.
func (fs *firstScreen) welcomed(msg tea.Msg) {
	w := fs.apps.welcome
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		intents, ok := pane.PressInMenu(fs.welcomeActions(), msg.String())
		fs.doAll(intents)
		if !ok && w.list.Key(msg.String()) {
			w.moved = true
		}
	case tea.MouseWheelMsg:
		w.list.Move(pane.Wheel(msg))
		w.moved = true
	case tea.MouseClickMsg:
		line := w.lines.Top + msg.Y - w.area.Y
		if w.area.Contains(msg.X, msg.Y) && line < len(w.items) && w.items[line] >= 0 {
			w.list.Select(w.items[line])
			fs.openSelected()
		}
	}
}

// welcomeActions returns the actions of the welcome screen.
func (fs *firstScreen) welcomeActions() []pane.Action {
	var none i18n.Text
	if fs.apps.welcome.list.Len == 0 {
		none = "the list is empty"
	}

	actions := []pane.Action{
		act("welcome.sample", "enter", "Open", none, fs.openSelected),
		actionWithIntent("welcome.new", "n", "New application", fs.apps.createOff(), fs.apps.askNew()),
		act("welcome.init", "i", "Init a project", fs.apps.initOff(), fs.apps.askInit),
		actionWithIntent("welcome.folder", "o", "Open a folder", "", pane.Ask{
			Title: "Open a folder",
			Hint:  "its path",
			Then: func(dir string) []pane.Intent {
				fs.apps.openFolder(dir)
				return nil
			},
		}),
		act("welcome.learn", "l", "Learn with exercises", fs.lessons.learnOff(), fs.lessons.exercises),
		act("welcome.tour", "t", "Take the tour", fs.lessons.tourActions()[0].Off, fs.lessons.beginTour),
		act("welcome.quit", "q", "Quit", "", fs.sessions.quitNow),
		act("welcome.leave", "ctrl+q", "Quit", "", func() { fs.later(tea.Quit) }),
	}

	if fs.ws != nil {
		actions = append(actions, act("welcome.back", "esc", "Go back", "", func() { fs.apps.welcome = nil }))
	}

	return actions
}

// openSelected opens the recent application or the sample that is selected.
func (fs *firstScreen) openSelected() {
	w := fs.apps.welcome
	if at := w.list.At; at < len(w.recent) {
		fs.apps.openFolder(w.recent[at].Dir)
	} else {
		fs.openSample(w.samples[at-len(w.recent)])
	}
}

// openSample copies a sample and opens it.
func (fs *firstScreen) openSample(s Sample) {
	group := fs.cfg.Group
	fs.message = pane.ShowStatus{Text: i18n.Textf("Opening %s…", s.Name)}
	fs.later(func() tea.Msg {
		dir, err := s.Open()
		if err != nil {
			return outcome(func() { fs.apps.opened(nil, i18n.Errorf("open the sample %s: %w", s.Name, err)) })
		}

		ws, err := group.Add(dir)
		return outcome(func() {
			fs.message = pane.ShowStatus{}
			fs.apps.opened(ws, err)
		})
	})
}

// welcomeWidth is the largest width of the welcome screen.
const welcomeWidth = 100

// drawWelcome draws the title, the list, a message and the keys, each in its own rows. While an overlay is open, which
// gets all keys, it draws only the last row.
func (fs *firstScreen) drawWelcome() {
	t := fs.th
	width, h := fs.grid.Size()
	area := cell.Rect{X: max(1, (width-welcomeWidth)/2), Y: 1, W: min(width-2, welcomeWidth), H: h - 1}
	g := fs.grid.Sub(area)

	role := theme.Text
	if fs.message.Problem {
		role = theme.Warning
	}

	if fs.top() != nil {
		text := fs.message.Text
		if _, list := fs.top().(*overlay.Palette); list && text == "" { // other overlays show their keys
			text = "Enter: OK, Esc: cancel"
		}
		g.Put(1, area.H-1, cell.Cut(t.Translate(text), area.W-1, t.Glyphs().Ellipsis), t.Style(role))
		return
	}

	top := fs.drawIntroduction(g)

	bottom := fs.drawKeys(g)
	message := cell.Wrap(t.Translate(fs.message.Text), area.W-1)
	message = message[:min(len(message), 3)]
	bottom -= len(message)
	for i, line := range message {
		g.Put(1, bottom+i, line, t.Style(role))
	}

	fs.apps.welcome.area = cell.Rect{X: area.X, Y: area.Y + top, W: area.W, H: max(bottom-top, 0)}
	fs.drawList(fs.grid.Sub(fs.apps.welcome.area))
}

// drawIntroduction draws the title and a note, and returns the first row of the list.
func (fs *firstScreen) drawIntroduction(g *cell.Grid) int {
	t := fs.th
	y := 1
	w, _ := g.Size()
	x := g.Put(1, 0, "Roboconf Workbench", t.Style(theme.TitleFocused))
	g.Put(x+2, 0, cell.Cut(fs.cfg.Version, w-x-2, t.Glyphs().Ellipsis), t.Style(theme.Muted))

	paragraph := func(text i18n.Text, role theme.Role) {
		for _, line := range cell.Wrap(t.Translate(text), w-1) {
			g.Put(1, y, line, t.Style(role))
			y++
		}
	}

	paragraph("Design a distributed application, then simulate it before any machine exists.", theme.Text)

	switch {
	case fs.apps.welcome.list.Len == 0:
		paragraph("This program carries no sample; o opens a folder.", theme.Muted)
	case fs.cfg.Tour != nil && !fs.cfg.Tour.Taken:
		paragraph("New here? Press t for a tour of a few minutes.", theme.Link)
	}

	return y + 1
}

// drawKeys draws the enabled keys in the last rows, and returns the first row that it has used.
func (fs *firstScreen) drawKeys(g *cell.Grid) int {
	t := fs.th
	w, h := g.Size()
	var rows [][]pane.Action
	x := w
	for _, a := range fs.welcomeActions() {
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
func (fs *firstScreen) listLines() (lines []welcomeLine) {
	w := fs.apps.welcome
	t := fs.th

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
		home := fs.cfg.Getenv("HOME")
		if rest, below := strings.CutPrefix(dir, home+"/"); below && home != "" {
			dir = "~/" + rest
		}

		add(i, welcomeLine{name: filepath.Base(r.Dir), state: deployedIn(t, r), dir: dir})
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

// describeDeployments says where an application is deployed. It returns "" if it is deployed nowhere.
func deployedIn(t *theme.Theme, r Recent) string {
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
func (fs *firstScreen) drawList(g *cell.Grid) {
	w := fs.apps.welcome
	t := fs.th
	lines := fs.listLines()
	width, h := g.Size()

	// The last column is for the scroll bar.
	width--
	dots := t.Glyphs().Ellipsis

	names := 0
	for _, l := range lines {
		names = max(names, min(cell.Width(l.name), width/4))
	}

	selected := slices.Index(w.items, w.list.At)
	w.list.Fit(h) // sets the size of a page
	w.lines.Resize(len(lines))
	w.lines.Select(selected - 1) // first scroll to the line above, which may be its heading
	w.lines.Fit(h)
	w.lines.Select(selected)

	from, to := w.lines.Fit(h)
	for y, l := range lines[from:to] {
		g.Put(1, y, cell.Cut(l.heading, width-1, dots), t.Style(theme.Muted))
		g.Put(3, y, cell.Cut(l.name, names, dots), t.Style(theme.Strong))

		x := g.Put(names+5, y, cell.Cut(l.title, width-names-5, dots), t.Style(theme.Text))
		if l.state != "" {
			x = g.Put(x, y, cell.Cut(l.state, width-x, dots), t.Style(theme.Link)) + 2
		}

		g.Put(x, y, cell.CutStart(l.dir, width-x, dots), t.Style(theme.Muted))

		if from+y == selected {
			widget.Row(g.Sub(cell.Rect{W: width, H: h}), y, t, true)
		}
	}

	w.lines.Bar(g, t)
}
