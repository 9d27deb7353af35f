package editor

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/widget"
)

// completer is the list of completions at the cursor.
type completer struct {
	// pending means that the list opens when a snapshot of the current text arrives.
	pending bool
	// explicit means that the user requested the list, and atPlaceholder that the cursor is at an empty placeholder. In
	// both cases the list opens without a typed prefix.
	explicit, atPlaceholder bool
	// enterAccepts is true if Enter accepts the selected item, because the user requested the list, moved in it, or
	// typed letters of a name. Otherwise Enter inserts a line break, as it does without a list.
	enterAccepts bool
	validFor     editState
	items        []langquery.Item // the matching items, with the best first
	list         widget.List
	width        int       // width of the rows in cells
	listArea     cell.Rect // position of the rows on the screen
	docArea      cell.Rect // position of the documentation on the screen
}

// editState identifies a version of a text and a position of the cursor. A completion list is valid for one editState,
// and closes when the text or the cursor changes.
type editState struct {
	tab           *tab
	version, head int
}

func (p *Pane) currentEditState() editState {
	t := p.currentTab()
	if t == nil {
		return editState{}
	}
	return editState{t, t.buf.Version(), t.buf.Cursor().Head}
}

func (c *completer) isOpen() bool { return len(c.items) > 0 }

func (c *completer) close() { *c = completer{} }

// closeStaleCompletions closes the list if the text or the cursor has changed since it was requested.
func (p *Pane) closeStaleCompletions() {
	c := &p.completer
	switch now := p.currentEditState(); {
	case !c.pending && !c.isOpen():
	case c.validFor == editState{}:
		c.validFor = now
	case c.validFor != now:
		c.close()
	}
}

// requestCompletions opens the list at the user's request, or shows a message if there are no completions.
func (p *Pane) requestCompletions() []pane.Intent {
	p.completer = completer{pending: true, explicit: true}
	p.buildCompletions()
	if !p.completer.isOpen() {
		p.completer.close()
		return []pane.Intent{pane.ShowStatus{Text: "there are no completions here"}}
	}

	return nil
}

// afterTyping requests the list after a character was typed. A letter, or a character that precedes names, opens the
// list. It stays closed after a character that cannot be part of a name. before is the state of the list before the
// key.
func (c *completer) afterTyping(before completer, s string) {
	r, _ := utf8.DecodeLastRuneInString(s)
	opens := unicode.IsLetter(r) || strings.ContainsRune("_.$/", r)
	goesOn := before.isOpen() && (unicode.IsDigit(r) || r == '-')
	if opens || goesOn {
		*c = completer{pending: true, explicit: before.explicit}
	}
}

// afterDeletion requests the list again after a character was deleted, if it was open before.
func (c *completer) afterDeletion(before completer) {
	if before.isOpen() {
		*c = completer{pending: true, explicit: before.explicit}
	}
}

// buildCompletions fills a requested list with the items for the cursor, once the snapshot has the current text.
func (p *Pane) buildCompletions() {
	t := p.currentTab()

	c := &p.completer
	if !c.pending {
		return
	}

	if t == nil || t.readOnly != "" || !t.buf.Cursor().Empty() || p.finder.open || p.askingConflict {
		c.close()
		return
	}

	language := assist.Of(t.file)
	if language == nil || p.snap == nil || p.snap.Result == nil || p.snap.Result.App == nil {
		c.close()
		return
	}

	snapshot := p.snap.QuerySnapshot(p.options.Language)
	s := t.buf.String()
	if text, ok := snapshot.Text(t.file); !ok || text != s {
		return // wait for the snapshot of this text
	}

	now := p.currentEditState()
	before, _ := utf8.DecodeLastRuneInString(s[:now.head])
	*c = completer{explicit: c.explicit, atPlaceholder: c.atPlaceholder, validFor: now}

	items := language.Complete(snapshot, t.file, now.head).Items
	c.items = rankCompletions(items, s, now.head, c.explicit || c.atPlaceholder)
	named := unicode.IsLetter(before) || unicode.IsDigit(before) || before == '_'
	c.enterAccepts = c.explicit || (!c.atPlaceholder && named && !hasCompleteItem(items, s, now.head))
	c.width = completionWidth(c.items)
	c.list.Resize(len(c.items))
}

// handleCompletionKey handles a key while the list is open. done is false if the list does not use the key.
func (p *Pane) handleCompletionKey(key string) (intents []pane.Intent, done bool) {
	switch c := &p.completer; key {
	case "esc":
		c.close()
		return []pane.Intent{pane.KeyHandled{}}, true

	case "enter", "kpenter":
		if !c.enterAccepts {
			return nil, false
		}

		it := c.items[c.list.At]
		whole := p.isFullyTyped(it)
		intents = p.acceptCompletion(it)
		if whole { // the name was complete, so Enter also ends the line
			more, done := p.handleSnippetKey(key, "")
			if !done {
				more = p.edit(func(b *text.Buffer) { b.Newline() })
			}
			intents = append(intents, more...)
		}

		return intents, true

	case "tab":
		return p.acceptCompletion(c.items[c.list.At]), true

	case "up", "down", "pgup", "pgdown":
		c.list.Key(key)
		c.enterAccepts = true
		return nil, true
	}

	return nil, false
}

// isFullyTyped reports whether the name of an item is already typed, so that accepting it only adds what follows the
// name.
func (p *Pane) isFullyTyped(it langquery.Item) bool {
	t := p.currentTab()
	word := t.buf.Text().Slice(source.Span{Start: it.Replace.Start, End: t.buf.Cursor().Head})
	return !it.Snippet && word != "" && word == cmp.Or(it.Filter, it.Label)
}

// handleCompletionMouse handles the mouse while the list is open. A click on a row accepts it, the wheel scrolls, and a
// click elsewhere closes the list.
func (p *Pane) handleCompletionMouse(m tea.Mouse, click, wheel bool) (intents []pane.Intent, done bool) {
	c := &p.completer
	on := c.listArea.Contains(m.X, m.Y)
	switch {
	case click && on && m.Button == tea.MouseLeft && c.list.Click(m.Y-c.listArea.Y):
		return p.acceptCompletion(c.items[c.list.At]), true
	case wheel && on && m.Button == tea.MouseWheelUp:
		c.list.Scroll(-1)
		return nil, true
	case wheel && on && m.Button == tea.MouseWheelDown:
		c.list.Scroll(1)
		return nil, true
	case on || c.docArea.Contains(m.X, m.Y):
		return nil, true
	case click || wheel:
		c.close()
	}

	return nil, false
}

// acceptCompletion replaces the typed prefix by an item. It opens the next list if another name follows, or if the
// cursor is at an empty placeholder.
func (p *Pane) acceptCompletion(it langquery.Item) []pane.Intent {
	p.completer.close()
	return p.withTab(func(t *tab) {
		at := t.buf.Cursor().Head
		s := snippet{text: it.Text}
		if it.Snippet {
			s = parseSnippet(it.Text)
		}

		line := t.buf.Text().Line(t.buf.Text().LineOf(it.Replace.Start))
		s = s.indented(syntax.LineEnd(t.buf.String()), indentation(line))
		start := it.Replace.Start
		place := source.Span{Start: it.Replace.Start, End: max(it.Replace.End, at)}

		edits := editAtAllCursors(t.buf, place, s.text)
		many := p.hasSeveralCursors()
		for _, e := range it.Also {
			edits = append(edits, e)
			if e.Place.Span.End <= it.Replace.Start {
				start += len(e.With) - e.Place.Span.Len()
			}
		}

		inside := p.snippet.placeholders != nil && len(s.stops) == 0 && len(it.Also) == 0

		if !t.buf.Apply(edits) || many {
			return // with several cursors, each stays after its text
		}

		if inside {
			// A plain word inside a placeholder keeps the surrounding snippet active.
			t.buf.SetCursors(text.At(start + len(s.text)))
		} else {
			p.snippet = s.activateAt(start)
			p.snippet.selectCurrent(t.buf)
		}

		p.completer.pending = strings.HasSuffix(s.text, "/") || strings.HasSuffix(s.text, ".")
		p.completeAtPlaceholder(t)
	})
}

// completeAtPlaceholder requests the list if the current placeholder is empty.
func (p *Pane) completeAtPlaceholder(t *tab) {
	if p.snippet.placeholders != nil && t.buf.Cursor().Empty() && p.snippet.placeholders[p.snippet.current].Len() == 0 {
		p.completer = completer{pending: true, atPlaceholder: true}
	}
}

// nextPlaceholder moves to the next placeholder of a snippet.
func (p *Pane) nextPlaceholder() []pane.Intent {
	intents := p.withTab(func(t *tab) {
		p.snippet.next(t.buf)
		p.completeAtPlaceholder(t)
	})
	p.buildCompletions()
	return intents
}

func indentation(line string) string { return line[:len(line)-len(strings.TrimLeft(line, " \t"))] }
