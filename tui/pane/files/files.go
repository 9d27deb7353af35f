// Package files implements the pane with the tree of files.
package files

import (
	"fmt"
	"path"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/problems"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Pane is the tree. Create it with New.
type Pane struct {
	snap          *workspace.Snapshot
	rows          []row
	collapsed     map[string]bool
	problemCounts map[string]problemCount
	list          widget.List
}

// row is a visible folder or file.
type row struct {
	path  string
	depth int
	dir   bool
}

// problemCount is the number of problems of each level in a file or a folder.
type problemCount [3]int

// New returns an empty tree.
func New() *Pane { return &Pane{collapsed: map[string]bool{}} }

// ID returns "files".
func (p *Pane) ID() string { return "files" }

// Title returns "Files".
func (p *Pane) Title() i18n.Text { return "Files" }

// Update handles keys, the mouse and new snapshots.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Snapshot:
		if p.snap == nil {
			p.collapseRecipes(msg.Now)
		}

		old := p.snap
		p.collapsePackages(msg.Now)

		p.snap = msg.Now
		p.problemCounts = countProblems(msg.Now.Problems)
		if old == nil || !slices.Equal(old.All, p.snap.All) || !slices.Equal(old.Settings, p.snap.Settings) {
			p.refresh()
		}

	case pane.Show:
		p.reveal(msg.File)

	case pane.Reveal:
		delete(p.collapsed, msg.Path)
		p.reveal(msg.Path)

	case tea.KeyPressMsg:
		if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
			return intents
		}

		if msg.String() == "delete" {
			intents, _ := pane.Press(p.Actions(), "d")
			return intents
		}

		p.list.Key(msg.String())

	case tea.MouseWheelMsg:
		p.list.Scroll(pane.WheelRows(msg))

	case tea.MouseClickMsg:
		if p.list.Click(msg.Y) {
			return p.activateSelected()
		}
	}

	return nil
}

// countProblems counts the problems of each file, and adds them to the folders above the file.
func countProblems(found []diag.Problem) map[string]problemCount {
	all := map[string]problemCount{}
	for i := 0; i < len(found); {
		file := found[i].Place.File
		n := problemCount{}
		for ; i < len(found) && found[i].Place.File == file; i++ {
			n[found[i].Level()]++
		}

		for at := file; at != "" && at != "."; at = path.Dir(at) {
			c := all[at]
			for level := range c {
				c[level] += n[level]
			}
			all[at] = c
		}
	}

	return all
}

// collapseRecipes collapses the folders of recipes initially, because they contain many files.
func (p *Pane) collapseRecipes(snap *workspace.Snapshot) {
	if snap.Result == nil {
		return
	}

	for name := range snap.Result.Resources {
		p.collapsed[path.Join(snap.Result.Base, "graph", name)] = true
	}

	for name := range snap.Result.Files {
		p.expandParents(name)
	}
}

// collapsePackages collapses the folders of new packages, because they are not the user's files. When the first package
// appears, it also collapses the folder that contains all packages.
func (p *Pane) collapsePackages(snap *workspace.Snapshot) {
	if snap.Result == nil {
		return
	}

	var had []load.Package
	if p.snap != nil && p.snap.Result != nil {
		had = p.snap.Result.Packages
	}

	for _, now := range snap.Result.Packages {
		if !slices.ContainsFunc(had, func(old load.Package) bool { return old.Dir == now.Dir }) {
			p.collapsed[now.Dir] = true
		}
		if len(had) == 0 {
			p.collapsed[path.Dir(now.Dir)] = true
		}
	}
}

// refresh updates the visible rows and keeps the selection.
func (p *Pane) refresh() {
	chosen := p.Chosen()
	p.rows = p.rows[:0]
	if p.snap != nil {
		p.rows = appendEntries(p.rows, p.snap.Files(), "", 0, p.collapsed)
	}

	p.list.Resize(len(p.rows))
	p.selectPath(chosen)
}

// appendEntries appends the visible rows for the contents of a folder. all contains the sorted paths below that folder.
func appendEntries(rows []row, all []string, dir string, depth int, collapsed map[string]bool) []row {
	for i := 0; i < len(all); {
		rest := strings.TrimPrefix(all[i], dir)
		name, _, below := strings.Cut(rest, "/")
		if !below {
			rows = append(rows, row{path: all[i], depth: depth})
			i++
			continue
		}

		sub := dir + name
		end := i
		for end < len(all) && strings.HasPrefix(all[end], sub+"/") {
			end++
		}

		rows = append(rows, row{path: sub, depth: depth, dir: true})
		if !collapsed[sub] {
			rows = appendEntries(rows, all[i:end], sub+"/", depth+1, collapsed)
		}

		i = end
	}

	return rows
}

// Chosen returns the selected path; "" if there is none.
func (p *Pane) Chosen() string {
	if p.list.At >= len(p.rows) {
		return ""
	}
	return p.rows[p.list.At].path
}

// selectPath selects the row of a path. It returns false if that path is not visible.
func (p *Pane) selectPath(at string) bool {
	for i, r := range p.rows {
		if r.path == at {
			p.list.Select(i)
			return true
		}
	}
	return false
}

// reveal selects a file, and expands the folders above it.
func (p *Pane) reveal(file string) {
	p.expandParents(file)
	p.refresh()
	p.selectPath(file)
}

func (p *Pane) expandParents(file string) {
	for dir := path.Dir(file); dir != "."; dir = path.Dir(dir) {
		delete(p.collapsed, dir)
	}
}

// Actions returns the actions of the tree.
func (p *Pane) Actions() []pane.Action {
	var none, folder i18n.Text
	if p.Chosen() == "" {
		none = "the folder is empty"
		folder = none
	} else if !p.rows[p.list.At].dir {
		folder = "a file cannot be expanded"
	}

	return []pane.Action{
		{ID: "files.open", Key: "enter", Title: "Open", Off: none, Do: p.activateSelected},
		{
			ID:    "files.unfold",
			Key:   "right",
			Title: "Expand",
			Off:   folder,
			Do:    func() []pane.Intent { return p.setCollapsed(false) },
		},
		{
			ID:    "files.fold",
			Key:   "left",
			Title: "Collapse",
			Off:   none,
			Do:    func() []pane.Intent { return p.setCollapsed(true) },
		},
		{ID: "files.new", Key: "n", Title: "New file", Do: p.chooseKind},
		{ID: "files.rename", Key: "r", Title: "Rename", Off: none, Do: p.askRename},
		{ID: "files.delete", Key: "d", Title: "Delete", Off: none, Do: func() []pane.Intent {
			return []pane.Intent{Delete{p.Chosen()}}
		}},
	}
}

// activateSelected opens the selected file, or toggles the selected folder.
func (p *Pane) activateSelected() []pane.Intent {
	if p.list.At >= len(p.rows) {
		return nil
	}

	r := p.rows[p.list.At]
	if r.dir {
		return p.setCollapsed(!p.collapsed[r.path])
	}

	return []pane.Intent{pane.Open{File: r.path}}
}

// setCollapsed collapses or expands the selected folder. For a file or an already collapsed folder, collapsing selects
// the parent.
func (p *Pane) setCollapsed(closed bool) []pane.Intent {
	r := p.rows[p.list.At]
	if closed && (!r.dir || p.collapsed[r.path]) {
		p.selectPath(path.Dir(r.path))
		return nil
	}

	if closed {
		p.collapsed[r.path] = true
	} else {
		delete(p.collapsed, r.path)
	}

	p.refresh()
	return nil
}

// Draw draws one line for each file and folder.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	if len(p.rows) == 0 {
		widget.Empty(g, f.Theme, "This folder is empty.", "Press n to create a file.")
		return
	}

	_, h := g.Size()
	from, to := p.list.Fit(h)
	for i := from; i < to; i++ {
		p.drawRow(g, i-from, p.rows[i], f.Theme)
		if i == p.list.At {
			widget.Row(g, i-from, f.Theme, f.Focused)
		}
	}

	p.list.Bar(g, f.Theme)
}

// drawRow draws a file or folder on line y, indented by its depth, with its status marks at the right edge.
func (p *Pane) drawRow(g *cell.Grid, y int, r row, t *theme.Theme) {
	w, _ := g.Size()
	marks, role := p.statusMarks(r, t)
	room := w - 1 - cell.Width(marks) - 1

	style := t.Style(theme.Text)
	sign := " "
	if r.dir {
		style = t.Style(theme.Strong)
		sign = t.Glyphs().Open
		if p.collapsed[r.path] {
			sign = t.Glyphs().Closed
		}
	}

	x := g.Put(2*r.depth, y, sign+" ", t.Style(theme.Muted))
	g.Put(x, y, cell.Cut(path.Base(r.path), room-x, t.Glyphs().Ellipsis), style)
	g.Put(w-1-cell.Width(marks), y, marks, t.Style(role))
}

// statusMarks returns the mark for unsaved changes and the number of problems. An expanded folder has no marks, because
// its files show them.
func (p *Pane) statusMarks(r row, t *theme.Theme) (string, theme.Role) {
	if r.dir && !p.collapsed[r.path] {
		return "", theme.Muted
	}

	text := ""
	role := theme.Muted
	for level, n := range p.problemCounts[r.path] {
		if n > 0 {
			role, text = problemMark(t, diag.Level(level), n)
			break
		}
	}

	if p.snap.Dirty[r.path] {
		text = strings.TrimLeft(t.Glyphs().Dirty+" "+text, " ")
	}

	return strings.TrimRight(text, " "), role
}

func problemMark(t *theme.Theme, l diag.Level, n int) (theme.Role, string) {
	role, sign := problems.Mark(t, l)
	return role, fmt.Sprintf("%s%d", sign, n)
}
