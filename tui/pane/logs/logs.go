// Package logs implements the pane with the output of instances.
package logs

import (
	"slices"
	"strconv"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/widget"
)

// Pane lists the lines. Create it with New.
type Pane struct {
	snap     *workspace.Snapshot
	view     *live.View
	log      *live.Log // the log that rows refers to
	nextLine int       // index of the next line to filter
	rows     []int     // indexes of the matching lines, in order

	project pane.Project
	folding live.ServiceCache
	labels  map[string]string // the short names of the instances of the rows, by path

	noWrap          bool  // long lines are cut instead of wrapped
	scrollX         int   // the number of columns that are scrolled out on the left
	hasCutLines     bool  // the last frame had lines that are wider than the pane
	extraVisibleRow int   // a row after the selected row that the next frame should show too
	drawnRows       []int // the row at each line of the last frame

	seeking   bool // an unread error was requested, and its first line is not listed yet
	errorLine int  // the line that showError has selected

	selectedPath string
	wholeService bool // onlySelected extends to all replicas of the selected service
	onlySelected bool // show only the selected instance and everything below it
	filter       present.LogFilter
	typing       bool
	input        widget.Input
	list         widget.List
	follow       bool
	anchor       int // the line that was selected before the filter was edited, so that partial filters do not lose it
	longestPath  int // width of the longest path so far; it only grows, so that columns do not move
}

// New returns an empty log that follows new lines.
func New() *Pane { return &Pane{follow: true, errorLine: -1, labels: map[string]string{}} }

// ID returns "logs".
func (p *Pane) ID() string { return "logs" }

// Typing reports whether the filter has the focus.
func (p *Pane) Typing() bool { return p.typing }

// Title returns the title of the pane, with the filter and the number of unread errors.
func (p *Pane) Title() i18n.Text {
	var title i18n.Text = "Logs"
	if s := p.shownService(); s != nil {
		title = i18n.Textf("Logs of %s", s.Name)
	} else if p.onlySelected && p.selectedPath != "" {
		title = i18n.Textf("Logs of %s", p.selectedPath)
	}

	if p.filter.Text != "" {
		title = i18n.Textf("%s /%s", title, p.filter.Text)
	}

	if n := p.log.UnreadOf(p.inScope()); n > 0 {
		title = i18n.Textf("%s !%s", title, present.ShortCount(int64(n)))
	}

	return title
}

// Note returns the number of lines.
func (p *Pane) Note() i18n.Text {
	switch {
	case p.log == nil:
		return ""
	case !p.follow:
		return i18n.Textf("%d of %d, f: follow", p.list.At+1, len(p.rows))
	}
	return i18n.Raw(strconv.Itoa(len(p.rows)))
}

// Update handles keys, the mouse, pasted text, new views of the run and the selection.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Snapshot:
		p.snap = msg.Now

	case pane.Project:
		p.project = msg

	case pane.Running:
		read := p.nextLine
		p.setView(msg.View)
		p.seekUnreadError()
		p.followError(read)

	case pane.Selected:
		p.selectedPath = msg.Instance
		if p.onlySelected {
			p.refilter()
		}

	case pane.ReadLog:
		p.selectedPath = msg.Path
		p.wholeService = msg.Service
		p.onlySelected = true
		p.follow = true
		p.filter = present.LogFilter{}
		p.scrollX = 0
		p.refilter()
		p.seeking = p.log.UnreadOf(p.inScope()) > 0
		p.seekUnreadError()

	case tea.KeyPressMsg:
		return p.handleKey(msg)

	case tea.PasteMsg:
		p.editFilter(msg)

	case tea.MouseWheelMsg:
		p.list.Scroll(pane.WheelRows(msg))
		p.follow = p.atEnd()

	case tea.MouseClickMsg:
		if msg.Y >= 0 && msg.Y < len(p.drawnRows) {
			p.list.Select(p.drawnRows[msg.Y])
			p.follow = p.atEnd()
		}
	}

	return nil
}

func (p *Pane) atEnd() bool { return p.list.At >= p.list.Len-1 }

func (p *Pane) handleKey(msg tea.KeyPressMsg) []pane.Intent {
	if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
		return intents
	}

	if !p.editFilter(msg) && p.list.Key(msg.String()) {
		p.follow = p.atEnd()
	}

	return nil
}

// editFilter passes a message to the filter while the user edits it, and filters the lines again. It returns false if
// the message was not used.
func (p *Pane) editFilter(msg tea.Msg) bool {
	if !p.typing || !p.input.Update(msg) {
		return false
	}

	p.filter = present.ParseLogFilter(p.input.Text)
	p.refilter()
	return true
}

// setView reads the new lines of a view. A view of another run clears the list.
func (p *Pane) setView(v *live.View) {
	p.view = v
	var log *live.Log
	if v != nil {
		log = v.Log
	}

	if log != p.log {
		p.log = log
		p.nextLine = 0
		p.rows = nil
		p.longestPath = 0
		p.follow = true
		p.seeking = false
		p.errorLine = -1
		clear(p.labels)
	}

	if log == nil {
		p.list.Resize(0)
		return
	}

	forgotten, _ := slices.BinarySearch(p.rows, log.First())
	p.rows = p.rows[forgotten:]
	p.list.Move(-forgotten)
	p.list.Top = max(p.list.Top-forgotten, 0)

	scope := p.inScope()
	labelled := len(p.labels)
	for p.nextLine = max(p.nextLine, log.First()); p.nextLine < v.Printed; p.nextLine++ {
		if l := log.At(p.nextLine); p.matchesFilter(l, scope) {
			if _, known := p.labels[l.Path]; !known {
				p.labels[l.Path] = ""
			}
			p.rows = append(p.rows, p.nextLine)
			p.longestPath = max(p.longestPath, len(l.Path)+1+len(l.Source))
		}
	}

	if len(p.labels) > labelled {
		p.updateLabels()
	}

	p.list.Resize(len(p.rows))

	if p.follow {
		p.list.Select(len(p.rows) - 1)
	}
}

// refilter applies a changed filter to all lines. It keeps the selection, or moves it to the next matching line.
func (p *Pane) refilter() {
	at := p.anchor
	if !p.typing {
		at = p.selectedLineNumber()
	}

	p.rows = nil
	p.nextLine = 0
	clear(p.labels)
	p.setView(p.view)

	if !p.follow {
		row, _ := slices.BinarySearch(p.rows, at)
		p.list.Select(row)
	}
}

// selectedLineNumber returns the number of the selected line; -1 if there is none.
func (p *Pane) selectedLineNumber() int {
	if p.list.At >= len(p.rows) {
		return -1
	}
	return p.rows[p.list.At]
}

// selectedLine returns the selected line.
func (p *Pane) selectedLine() (live.Line, bool) {
	if p.log == nil || p.list.At >= len(p.rows) {
		return live.Line{}, false
	}
	return p.log.At(p.rows[p.list.At]), true
}
