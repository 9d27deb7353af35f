package editor

import (
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/tui/pane"
)

// motions maps keys to movements of the cursor. With Shift they extend the selection.
var motions = map[string]text.Motion{
	"left": text.Left, "right": text.Right, "up": text.Up, "down": text.Down,
	"ctrl+left": text.WordLeft, "ctrl+right": text.WordRight, "alt+left": text.WordLeft, "alt+right": text.WordRight,
	"home": text.LineStart, "end": text.LineEnd, "ctrl+home": text.Top, "ctrl+end": text.Bottom,
}

// edits maps keys to edits that are not listed as actions.
var edits = map[string]func(*text.Buffer) bool{
	"enter": (*text.Buffer).Newline, "kpenter": (*text.Buffer).Newline, "shift+enter": (*text.Buffer).Newline,
	"backspace": (*text.Buffer).Backspace, "shift+backspace": (*text.Buffer).Backspace,
	"ctrl+h": (*text.Buffer).Backspace, // some terminals send this for backspace
	"delete": (*text.Buffer).Delete, "ctrl+delete": (*text.Buffer).DeleteWord,
	"ctrl+backspace": (*text.Buffer).BackspaceWord, "alt+backspace": (*text.Buffer).BackspaceWord,
}

// keyAliases maps substitute keys to the keys that they stand for, which some terminals cannot send.
var aliases = map[string]string{
	"ctrl+_":       "ctrl+/",
	"ctrl+7":       "ctrl+/",
	"ctrl+insert":  "ctrl+c",
	"shift+insert": "ctrl+v",
	"shift+delete": "ctrl+x",
	"ctrl+@":       "ctrl+space",
}

func keyOf(msg tea.KeyPressMsg) string {
	key := msg.Keystroke()
	if other, ok := aliases[key]; ok {
		return other
	}
	return key
}

func (p *Pane) key(msg tea.KeyPressMsg) []pane.Intent {
	key := keyOf(msg)

	if p.choose {
		return p.answer(key)
	}

	if p.find.open {
		if intents, done := p.find.key(p, key, msg.Text); done {
			return intents
		}
	}

	if intents, done := p.modal(key, typedText(msg)); done {
		return intents
	}

	if p.complete.open() {
		if intents, done := p.completeKey(key); done {
			return intents
		}
	}

	if intents, done := p.stopKey(key, msg.Text); done {
		return intents
	}

	return p.plainKey(key, msg)
}

// handleSnippetKey handles a key while a snippet is being filled in. Tab moves to the next placeholder, as does typing
// the character that already follows. Enter leaves the placeholder as it is and moves on. After the last placeholder,
// it starts a new line.
func (p *Pane) stopKey(key, typed string) (intents []pane.Intent, done bool) {
	if p.stops.places == nil {
		return nil, false
	}

	b := p.tab().buf
	switch {
	case key == "tab", p.stops.past(b, typed) > 0:
		p.complete.close()
		return p.nextStop(), true

	case key == "esc":
		p.stops = stops{}
		return []pane.Intent{pane.Taken{}}, true

	case (key == "enter" || key == "kpenter") && p.stops.splits(b):
		p.complete.close()

		ends := p.stops.endsLine(b)
		intents = p.nextStop()
		if ends {
			p.complete.close()
			intents = append(intents, p.change(func(b *text.Buffer) { b.Newline() })...)
		}

		return intents, true
	}

	return nil, false
}

// handlePlainKey handles a key that neither the completion list nor a snippet uses.
func (p *Pane) plainKey(key string, msg tea.KeyPressMsg) []pane.Intent {
	before := p.complete
	p.complete.close()

	if intents, ok := pane.Press(p.Actions(), key); ok {
		return intents
	}

	if edit, ok := edits[key]; ok {
		if key == "backspace" || key == "ctrl+h" {
			p.complete.erased(before)
		}
		return p.change(func(b *text.Buffer) { edit(b) })
	}

	if intents, ok := p.move(key); ok {
		return intents
	}

	if typed := typedText(msg); typed != "" {
		p.complete.typed(before, typed)
		return p.change(func(b *text.Buffer) { b.Type(typed) })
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
func (p *Pane) move(key string) ([]pane.Intent, bool) {
	extend := false
	plain := key
	if i := len("shift+"); len(key) > i && key[:i] == "shift+" {
		extend = true
		plain = key[i:]
	} else if i := len("ctrl+shift+"); len(key) > i && key[:i] == "ctrl+shift+" {
		extend = true
		plain = "ctrl+" + key[i:]
	}

	if m, ok := motions[plain]; ok {
		return p.act(func(t *tab) {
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

	page := max(1, p.shape.rows-2)
	switch plain {
	case "pgup":
		return p.page(-page, extend), true
	case "pgdown":
		return p.page(page, extend), true
	case "ctrl+up":
		return p.scroll(-1), true
	case "ctrl+down":
		return p.scroll(1), true
	}

	return nil, false
}

// page moves the cursor and the window by pages.
func (p *Pane) page(n int, extend bool) []pane.Intent {
	return p.act(func(t *tab) {
		top := spot{t.top, t.skip}
		to := p.walk(t, top, n)
		end := p.lastTop(t)
		if n < 0 || to.before(end) {
			t.top = to.line
			t.skip = to.k
		} else if top.before(end) {
			t.top = end.line
			t.skip = end.k
		}

		if p.wrap {
			p.moveRows(t, n, extend)
			return
		}

		t.buf.MoveLines(n, extend)
	})
}

// scrollWindow scrolls by n lines without moving the cursor.
func (p *Pane) scroll(n int) []pane.Intent {
	if t := p.tab(); t != nil {
		to := p.walk(t, spot{t.top, t.skip}, n)
		t.top = to.line
		t.skip = to.k
	}
	return nil
}

// handleConflictKey handles a key while the user is asked about a conflicting change on disk.
func (p *Pane) answer(key string) []pane.Intent {
	if p.pending() == nil {
		p.choose = false
		return nil
	}

	switch strings.TrimPrefix(key, "shift+") {
	case "k":
		return p.keepMine()
	case "t":
		return p.takeTheirs()
	case "m":
		return p.mergeMarked()
	case "c":
		return p.compare()
	case "esc":
		p.choose = false
		return []pane.Intent{pane.Taken{}}
	}

	return nil
}
