package editor

import (
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/tui/pane"
)

// motionKeys maps keys to movements of the cursor. With Shift they extend the selection.
var motionKeys = map[string]text.Motion{
	"left": text.Left, "right": text.Right, "up": text.Up, "down": text.Down,
	"ctrl+left": text.WordLeft, "ctrl+right": text.WordRight, "alt+left": text.WordLeft, "alt+right": text.WordRight,
	"home": text.LineStart, "end": text.LineEnd, "ctrl+home": text.Top, "ctrl+end": text.Bottom,
}

// editKeys maps keys to edits that are not listed as actions.
var editKeys = map[string]func(*text.Buffer) bool{
	"enter": (*text.Buffer).Newline, "kpenter": (*text.Buffer).Newline, "shift+enter": (*text.Buffer).Newline,
	"backspace": (*text.Buffer).Backspace, "shift+backspace": (*text.Buffer).Backspace,
	"ctrl+h": (*text.Buffer).Backspace, // some terminals send this for backspace
	"delete": (*text.Buffer).Delete, "ctrl+delete": (*text.Buffer).DeleteWord,
	"ctrl+backspace": (*text.Buffer).BackspaceWord, "alt+backspace": (*text.Buffer).BackspaceWord,
}

// keyAliases maps substitute keys to the keys that they stand for, which some terminals cannot send.
var keyAliases = map[string]string{
	"ctrl+_":       "ctrl+/",
	"ctrl+7":       "ctrl+/",
	"ctrl+insert":  "ctrl+c",
	"shift+insert": "ctrl+v",
	"shift+delete": "ctrl+x",
	"ctrl+@":       "ctrl+space",
}

func keyOf(msg tea.KeyPressMsg) string {
	key := msg.Keystroke()
	if other, ok := keyAliases[key]; ok {
		return other
	}
	return key
}

// handleKey passes a key to the first part of the editor that takes it, and returns the resulting intents. The order is
// the conflict question, the search bar, Vim mode, the completion list, the snippet, and plain editing.
func (p *Pane) handleKey(msg tea.KeyPressMsg) []pane.Intent {
	key := keyOf(msg)

	if p.askingConflict {
		return p.handleConflictKey(key)
	}

	if p.finder.open {
		if intents, done := p.finder.handleKey(p, key, msg.Text); done {
			return intents
		}
	}

	if intents, done := p.handleVimKey(key, typedText(msg)); done {
		return intents
	}

	if p.completer.isOpen() {
		if intents, done := p.handleCompletionKey(key); done {
			return intents
		}
	}

	if intents, done := p.handleSnippetKey(key, msg.Text); done {
		return intents
	}

	return p.handlePlainKey(key, msg)
}

// handleSnippetKey handles a key while a snippet is being filled in. Tab moves to the next placeholder, as does typing
// the character that already follows. Enter leaves the placeholder as it is and moves on. After the last placeholder,
// it starts a new line.
func (p *Pane) handleSnippetKey(key, typed string) (intents []pane.Intent, done bool) {
	if p.snippet.placeholders == nil {
		return nil, false
	}

	b := p.currentTab().buf
	switch {
	case key == "tab", p.snippet.overtypeLength(b, typed) > 0:
		p.completer.close()
		return p.nextPlaceholder(), true

	case key == "esc":
		p.snippet = activeSnippet{}
		return []pane.Intent{pane.KeyHandled{}}, true

	case (key == "enter" || key == "kpenter") && p.snippet.newlineWouldSplit(b):
		p.completer.close()

		ends := p.snippet.endsLine(b)
		intents = p.nextPlaceholder()
		if ends {
			p.completer.close()
			intents = append(intents, p.edit(func(b *text.Buffer) { b.Newline() })...)
		}

		return intents, true
	}

	return nil, false
}

// handlePlainKey handles a key that neither the completion list nor a snippet uses.
func (p *Pane) handlePlainKey(key string, msg tea.KeyPressMsg) []pane.Intent {
	before := p.completer
	p.completer.close()

	if intents, ok := pane.Press(p.Actions(), key); ok {
		return intents
	}

	if edit, ok := editKeys[key]; ok {
		if key == "backspace" || key == "ctrl+h" {
			p.completer.afterDeletion(before)
		}
		return p.edit(func(b *text.Buffer) { edit(b) })
	}

	if intents, ok := p.handleMotionKey(key); ok {
		return intents
	}

	if typed := typedText(msg); typed != "" {
		p.completer.afterTyping(before, typed)
		return p.edit(func(b *text.Buffer) { b.Type(typed) })
	}

	return nil
}

// typedText returns the text that a key types, or "" for a command key.
func typedText(msg tea.KeyPressMsg) string {
	if msg.Mod&(tea.ModCtrl|tea.ModAlt|tea.ModMeta|tea.ModSuper) != 0 {
		return ""
	}
	return msg.Text
}

// handleMotionKey moves the cursor for a navigation key. It returns false for other keys.
func (p *Pane) handleMotionKey(key string) ([]pane.Intent, bool) {
	extend := false
	plain := key
	if i := len("shift+"); len(key) > i && key[:i] == "shift+" {
		extend = true
		plain = key[i:]
	} else if i := len("ctrl+shift+"); len(key) > i && key[:i] == "ctrl+shift+" {
		extend = true
		plain = "ctrl+" + key[i:]
	}

	if m, ok := motionKeys[plain]; ok {
		return p.withTab(func(t *tab) {
			switch {
			case p.wrap && m == text.Up:
				p.moveRows(t, -1, extend)
			case p.wrap && m == text.Down:
				p.moveRows(t, 1, extend)
			default:
				t.buf.Move(m, extend)
			}
		}), true
	}

	page := max(1, p.layout.rows-2)
	switch plain {
	case "pgup":
		return p.movePages(-page, extend), true
	case "pgdown":
		return p.movePages(page, extend), true
	case "ctrl+up":
		return p.scrollWindow(-1), true
	case "ctrl+down":
		return p.scrollWindow(1), true
	}

	return nil, false
}

// movePages moves the cursor and the window by pages.
func (p *Pane) movePages(n int, extend bool) []pane.Intent {
	return p.withTab(func(t *tab) {
		top := rowPos{t.top, t.skippedRows}
		to := p.advanceRows(t, top, n)
		end := p.maxTopRow(t)
		if n < 0 || to.isAbove(end) {
			t.top = to.line
			t.skippedRows = to.index
		} else if top.isAbove(end) {
			t.top = end.line
			t.skippedRows = end.index
		}

		if p.wrap {
			p.moveRows(t, n, extend)
			return
		}

		t.buf.MoveLines(n, extend)
	})
}

// scrollWindow scrolls by n lines without moving the cursor.
func (p *Pane) scrollWindow(n int) []pane.Intent {
	if t := p.currentTab(); t != nil {
		to := p.advanceRows(t, rowPos{t.top, t.skippedRows}, n)
		t.top = to.line
		t.skippedRows = to.index
	}
	return nil
}

// handleConflictKey handles a key while the user is asked about a conflicting change on disk.
func (p *Pane) handleConflictKey(key string) []pane.Intent {
	if p.pendingConflict() == nil {
		p.askingConflict = false
		return nil
	}

	switch strings.TrimPrefix(key, "shift+") {
	case "k":
		return p.keepMine()
	case "t":
		return p.takeTheirs()
	case "m":
		return p.mergeWithMarkers()
	case "c":
		return p.previewResolutions()
	case "esc":
		p.askingConflict = false
		return []pane.Intent{pane.KeyHandled{}}
	}

	return nil
}
