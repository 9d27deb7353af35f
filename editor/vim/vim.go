// Package vim implements the key commands of vim for a text buffer.
package vim

import (
	"github.com/roboconf/workbench/editor/text"
)

// Mode is the mode of the editor, as in vim.
type Mode uint8

// The modes.
const (
	Normal Mode = iota // letters are commands
	Insert             // letters are typed
	Visual             // letters apply to the selection
	Lines              // like Visual, with whole lines selected
)

// String returns the name of the mode as vim shows it.
func (m Mode) String() string { return [...]string{"NORMAL", "INSERT", "VISUAL", "V-LINE"}[m] }

// Request is an action that the caller must execute, because it needs more than the buffer.
type Request uint8

// The requested actions.
const (
	Nothing  Request = iota
	Copied           // Clip has new content, for example for the system clipboard
	Ask              // open a command line; ReadLine parses its text
	Find             // ask for a text and search for it from the cursor
	Next             // go to the next match
	Previous         // go to the previous match
	Word             // search for the word at the cursor
	Leave            // save and close the text
	Refused          // the command would change a locked text
)

// Keys is the state of the key commands. The zero value is in normal mode. One value can be used for several texts.
// Commands apply to every cursor.
type Keys struct {
	// Clip is the last copied or deleted text; p inserts it.
	Clip text.Clip
	// Locked is true if the text must not change.
	Locked bool

	mode       Mode
	pending    string
	lastSearch command // the last f, t, F or T
	lastChange command // the last change, which the dot repeats
	lastTyped  string  // the text that was typed with the last change
	session    insertSession
}

// insertSession is one period in insert mode.
type insertSession struct {
	buf           *text.Buffer
	startRevision int  // the revision before the command that started insert mode
	repeatable    bool // the dot command can repeat this session
	typedFrom     int  // the start of the typed text
	head          int
	version       int
}

// Mode returns the current mode.
func (k *Keys) Mode() Mode { return k.mode }

// Pending returns the keys of an incomplete command.
func (k *Keys) Pending() string { return k.pending }

// Type processes a key in a mode in which keys are commands.
func (k *Keys) Type(b *text.Buffer, key string) Request {
	k.pending += key
	c, s := parseKeys(k.pending, k.isSelecting())
	if s == unfinished {
		return Nothing
	}

	k.pending = ""

	if s == unknown {
		return Nothing
	}
	if k.Locked && c.changesText() {
		return Refused
	}

	since := b.Revision()
	repeatable := c.changesText() && c.action != "." && c.action != "u" && !k.isSelecting()
	if repeatable {
		k.lastChange = c
		k.lastTyped = ""
	}

	request := k.execute(b, c)

	if k.mode == Insert {
		head := b.Cursor().Head
		k.session = insertSession{b, since, repeatable, head, head, b.Version()}
	} else {
		b.Join(since)
	}

	k.clampCursors(b)
	return request
}

// Escape cancels an incomplete command, or ends insert mode or a selection. It reports whether there was one.
func (k *Keys) Escape(b *text.Buffer) bool {
	switch {
	case k.mode == Insert:
		k.leaveInsertMode()
	case k.isSelecting():
		k.endSelection(b)
	case k.pending == "":
		return false
	}

	k.pending = ""
	return true
}

func (k *Keys) isSelecting() bool { return k.mode == Visual || k.mode == Lines }

// leaveInsertMode ends insert mode. The typed text and the command that started it become one undo step.
func (k *Keys) leaveInsertMode() {
	s := k.session
	b := s.buf
	k.SyncWithBuffer(b)
	if head := b.Cursor().Head; s.repeatable && head > k.session.typedFrom {
		k.lastTyped = newMotionText(b).s[k.session.typedFrom:head]
		b.Insert(repeatCapped(k.lastTyped, k.lastChange.insertCount()-1))
	}

	b.Join(s.startRevision)
	k.session = insertSession{}
	k.returnToNormalMode(b)
}

// returnToNormalMode switches to normal mode and puts the cursor on the last typed character.
func (k *Keys) returnToNormalMode(b *text.Buffer) {
	k.mode = Normal

	cursors := b.Cursors()
	txt := newMotionText(b)
	for i, c := range cursors {
		cursors[i] = text.At(max(txt.Prev(c.Head), txt.lineStart(c.Head)))
	}

	b.SetCursors(cursors...)
	k.clampCursors(b)
}

// SyncWithBuffer updates the state to match the buffer. Callers must call it after other code has changed the text or
// its cursors.
func (k *Keys) SyncWithBuffer(b *text.Buffer) {
	s := &k.session
	switch head := b.Cursor().Head; {
	case k.mode != Insert:
		k.adoptSelection(b)
	case s.buf != b:
		k.leaveInsertMode()
		k.adoptSelection(b)
	case s.version == b.Version() && s.head != head: // the cursor was moved, so the typed text starts here
		s.typedFrom = head
		s.head = head
	default:
		s.typedFrom = min(s.typedFrom, head)
		s.head = head
		s.version = b.Version()
	}
}

// adoptSelection enters or leaves visual mode when other code has made or removed a selection.
func (k *Keys) adoptSelection(b *text.Buffer) {
	selected := false
	for _, c := range b.Cursors() {
		selected = selected || !c.Empty()
	}

	switch {
	case selected && k.mode == Normal:
		k.mode = Visual
		k.pending = ""
	case !selected && k.mode != Normal:
		k.mode = Normal
		k.pending = ""
	}

	k.clampCursors(b)
}

// ClearSelection removes the selection, puts the cursor at its start and returns to normal mode. Callers use it after
// an undo or a search.
func (k *Keys) ClearSelection(b *text.Buffer) {
	cursors := b.Cursors()
	for i, c := range cursors {
		cursors[i] = text.At(c.Span().Start)
	}

	b.SetCursors(cursors...)
	k.mode = Normal
	k.pending = ""
	k.clampCursors(b)
}

// clampCursors keeps cursors on characters in normal mode, so none is after the end of a line.
func (k *Keys) clampCursors(b *text.Buffer) {
	if k.mode != Normal {
		return
	}

	cursors := b.Cursors()
	g := b.Text()
	moved := false
	for i, c := range cursors {
		if line := g.LineSpan(g.LineOf(c.Head)); c.Empty() && c.Head == line.End && line.Len() > 0 {
			cursors[i].Head = g.Prev(c.Head)
			cursors[i].Anchor = cursors[i].Head
			moved = true
		}
	}

	if moved {
		b.SetCursors(cursors...)
	}
}

// CharOffset returns the offset of the character under a cursor. For a forward selection this is the last selected
// character.
func (k *Keys) CharOffset(t text.Text, c text.Cursor) int {
	if k.isSelecting() && c.Head > c.Anchor {
		return t.Prev(c.Head)
	}
	return c.Head
}

// endSelection removes the selections and returns to normal mode.
func (k *Keys) endSelection(b *text.Buffer) {
	cursors := b.Cursors()
	for i, c := range cursors {
		cursors[i] = text.At(k.CharOffset(b.Text(), c))
	}

	k.mode = Normal
	b.SetCursors(cursors...)
	k.clampCursors(b)
}
