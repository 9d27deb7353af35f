// Package editor implements the text editor pane.
package editor

import (
	"path"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/vim"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// Options are the options of the pane.
type Options struct {
	// Now returns the time, which is used to group undo steps and to detect double clicks. If Now is nil, time stands
	// still.
	Now func() time.Time
	// Language is the language of messages.
	Language diag.Language
	// Manner contains the user's editing preferences.
	Manner pane.EditorSettings
}

// Pane edits texts. It reports each change to the root model with pane.Edited. The next snapshot contains the new
// colours and problems.
type Pane struct {
	options        Options
	snap           *workspace.Snapshot
	tabs           []*tab
	activeTab      int             // index of the current tab
	closed         map[string]*tab // closed files, with their undo history
	clipboard      text.Clip
	finder         finder
	askingConflict bool // keys answer the question about a conflicting change on disk
	lastClick      click
	fixes          pane.Fixes
	completer      completer
	snippet        activeSnippet // the placeholders of the current snippet
	layout         screenLayout  // positions of the last frame
	showHints      bool          // show hints at the ends of lines
	wrap           bool          // wrap long lines
	vim            *vim.Keys     // nil if vim keys are disabled
	goalColumns    goalColumns
	wrapCache      wrapCache
	lastShared     string // the object that was last sent as the shared selection
}

// New returns an editor without files.
func New(o Options) *Pane {
	if o.Now == nil {
		o.Now = func() time.Time { return time.Time{} }
	}

	p := &Pane{options: o, closed: map[string]*tab{}}
	p.applySettings(o.Manner)
	return p
}

// tab is an open file.
type tab struct {
	file         string
	buf          *text.Buffer
	readOnly     i18n.Text         // why the text cannot be changed
	top          int               // the first visible line
	skippedRows  int               // the number of rows of that line above the window, if lines are wrapped
	left         int               // first visible column
	needsScroll  bool              // scroll to the cursor in the next frame
	scrollTarget source.Span       // with several selections, the selection to scroll to; empty for the cursor
	conflict     *workspace.Change // the change on disk that the text does not include; nil if there is none
	versions     diskVersions
	acts         actTracker
	highlights   highlightCache
	problemCache problemCache
}

// ID returns the name of the pane.
func (p *Pane) ID() string { return "editor" }

// Typing always returns true, because the editor uses letter keys itself.
func (p *Pane) Typing() bool { return true }

// Inserting reports whether a letter would be inserted into the text now.
func (p *Pane) Inserting() bool {
	return p.currentTab() != nil && !p.finder.open && !p.askingConflict && (p.vim == nil || p.vim.Mode() == vim.Insert)
}

// Title returns the name of the file.
func (p *Pane) Title() i18n.Text {
	t := p.currentTab()
	if t == nil {
		return "Editor"
	}
	return i18n.Raw(t.file)
}

// State returns the text for the status bar: the vim mode, the position of the cursor, and whether the file is
// read-only or unsaved.
func (p *Pane) State() i18n.Text {
	t := p.currentTab()
	if t == nil {
		return ""
	}

	c := t.buf.Cursor()
	at := t.buf.Text().Position(c.Head)
	s := i18n.Textf("Ln %d Col %d", at.Line, at.Column)
	if n := c.Span().Len(); n > 0 {
		s = i18n.Textf("Ln %d Col %d (%d selected)", at.Line, at.Column, n)
	}

	if n := len(t.buf.Cursors()); n > 1 {
		s = i18n.Join("  ", s, i18n.Textf("%d cursors", n))
	}

	switch {
	case t.readOnly != "":
		s = i18n.Join("  ", s, "read-only")
	case p.isDirty(t.file):
		s = i18n.Join("  ", s, "unsaved")
	}

	if p.vim != nil {
		s = i18n.Join("  ", i18n.Join(" ", i18n.Raw(p.vim.Mode().String()), i18n.Raw(p.vim.Pending())), s)
	}

	return s
}

// File returns the current file; "" if there is none.
func (p *Pane) File() string {
	if t := p.currentTab(); t != nil {
		return t.file
	}
	return ""
}

// Place returns the position of the cursor, with the selection.
func (p *Pane) Place() source.Place {
	t := p.currentTab()
	if t == nil {
		return source.Place{}
	}
	return source.Place{File: t.file, Span: t.buf.Cursor().Span()}
}

func (p *Pane) currentTab() *tab {
	if p.activeTab >= len(p.tabs) {
		return nil
	}
	return p.tabs[p.activeTab]
}

func (p *Pane) isDirty(file string) bool { return p.snap != nil && p.snap.Dirty[file] }

// Update handles keys, the mouse and notifications from the root model.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	before := p.currentEditState()
	finding := p.finder.open
	intents := p.dispatch(msg)
	p.syncVimState(before, finding)
	p.closeStaleCompletions()

	return intents
}

func (p *Pane) dispatch(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		return p.handleKey(msg)
	case tea.PasteMsg:
		return p.paste(msg.Content)
	case tea.MouseMsg:
		return p.handleMouse(msg)
	default:
		return p.handleNotice(msg)
	}
}

// handleNotice handles a notification from the root model, such as a new snapshot.
func (p *Pane) handleNotice(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Snapshot:
		p.snap = msg.Now
		p.buildCompletions()
		if t := p.currentTab(); t != nil {
			return p.shareSelection(t)
		}

	case pane.Show:
		return p.showFile(msg)

	case pane.Replace:
		return p.replaceText(msg)

	case pane.EditorSettings:
		p.applySettings(msg)

	case pane.ShowFileHistory:
		return p.showHistory()

	case pane.Saved:
		p.handleSaved(msg)

	case pane.Moved:
		p.renameFiles(msg.Moves)
		p.forgetFiles(msg.Gone)

	case pane.Disk:
		var intents []pane.Intent
		for _, c := range msg.Changes {
			intents = append(intents, p.handleDiskChange(c)...)
		}
		return intents
	}

	return nil
}

// applySettings applies the user's editing preferences.
func (p *Pane) applySettings(m pane.EditorSettings) {
	if m.Wrap != p.wrap {
		for _, t := range p.tabs {
			t.skippedRows = 0
			t.left = 0
			t.needsScroll = true
		}
	}

	p.wrap = m.Wrap

	if m.Vim != (p.vim != nil) {
		p.vim = nil
		if m.Vim {
			p.vim = &vim.Keys{}
		}
	}
}

// showFile opens or activates a file and moves the cursor.
func (p *Pane) showFile(msg pane.Show) []pane.Intent {
	i := p.tabIndex(msg.File)
	if i < 0 {
		readOnly := pane.FirstReason(msg.ReadOnly, p.snap.Packaged(msg.File))
		t := p.closed[msg.File]
		delete(p.closed, msg.File)
		if t == nil || t.readOnly != readOnly {
			t = &tab{file: msg.File, buf: text.NewBuffer(msg.Text), readOnly: readOnly}
		}

		t.buf.ReplaceText(msg.Text)
		p.tabs = append(p.tabs, t)
		i = len(p.tabs) - 1
	}

	p.activeTab = i
	p.askingConflict = false

	t := p.tabs[i]
	if msg.Span != (source.Span{}) {
		t.buf.SetCursors(text.At(msg.Span.Start))
		t.needsScroll = true
	}

	return p.shareSelection(t)
}

// renameFiles updates the names of open and closed files after they were moved.
func (p *Pane) renameFiles(moves []source.Move) {
	for _, t := range p.tabs {
		t.file = applyMoves(t.file, moves)
	}

	closed := make(map[string]*tab, len(p.closed))
	for _, t := range p.closed { // file names are unique, so the order does not matter
		t.file = applyMoves(t.file, moves)
		closed[t.file] = t
	}

	p.closed = closed
}

// forgetFiles removes the tabs of files that no longer exist.
func (p *Pane) forgetFiles(files []string) {
	for _, file := range files {
		delete(p.closed, file)
		if i := p.tabIndex(file); i >= 0 {
			p.tabs = append(p.tabs[:i:i], p.tabs[i+1:]...)
			if p.activeTab > i {
				p.activeTab--
			}
		}
	}

	p.activeTab = max(0, min(p.activeTab, len(p.tabs)-1))
}

// applyMoves returns the name that a file has after the given moves of files and folders.
func applyMoves(name string, moves []source.Move) string {
	for _, m := range moves {
		if rest, below := strings.CutPrefix(name+"/", m.From+"/"); below {
			name = strings.TrimSuffix(m.To+"/"+rest, "/")
		}
	}
	return name
}

func (p *Pane) tabIndex(file string) int {
	for i, t := range p.tabs {
		if t.file == file {
			return i
		}
	}
	return -1
}

// findTab returns the tab of a file that is or was open, or nil.
func (p *Pane) findTab(file string) *tab {
	if i := p.tabIndex(file); i >= 0 {
		return p.tabs[i]
	}
	return p.closed[file]
}

// replaceText replaces the text of a file in one undo step. If the file is not open, it is opened in a tab, so that the
// change can be undone.
func (p *Pane) replaceText(msg pane.Replace) []pane.Intent {
	t := p.findTab(msg.File)
	if t == nil {
		old, ok := p.snapshotText(msg.File)
		if !ok {
			return []pane.Intent{pane.Edited{File: msg.File, Text: msg.Text}}
		}
		t = &tab{file: msg.File, buf: text.NewBuffer(old)}
		p.tabs = append(p.tabs, t)
	}

	if !t.buf.ReplaceText(msg.Text) {
		return nil
	}

	if msg.Act != 0 {
		t.acts.record(t.buf, msg.Act)
	}

	return p.afterEdit(t)
}

// snapshotText returns the text of a file in the snapshot.
func (p *Pane) snapshotText(file string) (string, bool) {
	if p.snap == nil || p.snap.Result == nil {
		return "", false
	}

	f := p.snap.Result.Files[file]
	if f == nil {
		return "", false
	}

	return f.Text, true
}

// withTab calls do to edit the current text or move its cursor. It then scrolls to the cursor and returns the resulting
// intents.
func (p *Pane) withTab(do func(*tab)) []pane.Intent {
	t := p.currentTab()
	if t == nil {
		return nil
	}

	version := t.buf.Version()
	t.buf.Tick(p.options.Now())
	do(t)
	p.snippet.trackEdit(t.buf)
	t.needsScroll = true

	if t.buf.Version() != version {
		return p.afterEdit(t) // the selection is determined when the snapshot of the new text arrives
	}

	return p.shareSelection(t)
}

// edit is like withTab, but for edits only. If the text is read-only, it shows the reason instead.
func (p *Pane) edit(do func(*text.Buffer)) []pane.Intent {
	if t := p.currentTab(); t != nil && t.readOnly != "" {
		return []pane.Intent{pane.ShowStatus{Text: t.readOnly, Problem: true}}
	}
	return p.withTab(func(t *tab) { do(t.buf) })
}

func (p *Pane) paste(s string) []pane.Intent {
	if p.finder.open {
		return p.finder.paste(p, s)
	}
	return p.edit(func(b *text.Buffer) { b.Insert(s) })
}

// cycleTab activates the tab that is by positions away from the current tab.
func (p *Pane) cycleTab(by int) []pane.Intent {
	if n := len(p.tabs); n > 0 {
		p.activeTab = (p.activeTab + by + n) % n
		p.askingConflict = false
		return p.shareSelection(p.tabs[p.activeTab])
	}
	return nil
}

// closeTab closes the tab. Its text and undo history are kept for the next time that the file is opened.
func (p *Pane) closeTab() []pane.Intent {
	t := p.currentTab()
	if t == nil {
		return nil
	}

	p.closed[t.file] = t
	p.tabs = append(p.tabs[:p.activeTab:p.activeTab], p.tabs[p.activeTab+1:]...)
	p.activeTab = max(0, min(p.activeTab, len(p.tabs)-1))
	p.askingConflict = false

	if p.isDirty(t.file) {
		return []pane.Intent{
			pane.ShowStatus{
				Text: i18n.Textf("%s has unsaved changes: open it and press ^S to save them.", path.Base(t.file)),
			},
		}
	}

	return nil
}
