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
	wanted bool
	// explicit means that the user requested the list, and atPlaceholder that the cursor is at an empty placeholder. In
	// both cases the list opens without a typed prefix.
	asked, bare bool
	// enterAccepts is true if Enter accepts the selected item, because the user requested the list, moved in it, or
	// typed letters of a name. Otherwise Enter inserts a line break, as it does without a list.
	chosen bool
	made   moment
	shown  []langquery.Item // the matching items, with the best first
	list   widget.List
	width  int       // width of the rows in cells
	box    cell.Rect // position of the rows on the screen
	doc    cell.Rect // position of the documentation on the screen
}

// editState identifies a version of a text and a position of the cursor. A completion list is valid for one editState,
// and closes when the text or the cursor changes.
type moment struct {
	tab           *tab
	version, head int
}

func (p *Pane) moment() moment {
	t := p.tab()
	if t == nil {
		return moment{}
	}
	return moment{t, t.buf.Version(), t.buf.Cursor().Head}
}

func (c *completer) open() bool { return len(c.shown) > 0 }

func (c *completer) close() { *c = completer{} }

// closeStaleCompletions closes the list if the text or the cursor has changed since it was requested.
func (p *Pane) expire() {
	c := &p.complete
	switch now := p.moment(); {
	case !c.wanted && !c.open():
	case c.made == moment{}:
		c.made = now
	case c.made != now:
		c.close()
	}
}

// requestCompletions opens the list at the user's request, or shows a message if there are no completions.
func (p *Pane) suggest() []pane.Intent {
	p.complete = completer{wanted: true, asked: true}
	p.offer()
	if !p.complete.open() {
		p.complete.close()
		return []pane.Intent{pane.ShowStatus{Text: "there are no completions here"}}
	}

	return nil
}

// afterTyping requests the list after a character was typed. A letter, or a character that precedes names, opens the
// list. It stays closed after a character that cannot be part of a name. before is the state of the list before the
// key.
func (c *completer) typed(before completer, s string) {
	r, _ := utf8.DecodeLastRuneInString(s)
	opens := unicode.IsLetter(r) || strings.ContainsRune("_.$/", r)
	goesOn := before.open() && (unicode.IsDigit(r) || r == '-')
	if opens || goesOn {
		*c = completer{wanted: true, asked: before.asked}
	}
}

// afterDeletion requests the list again after a character was deleted, if it was open before.
func (c *completer) erased(before completer) {
	if before.open() {
		*c = completer{wanted: true, asked: before.asked}
	}
}

// buildCompletions fills a requested list with the items for the cursor, once the snapshot has the current text.
func (p *Pane) offer() {
	t := p.tab()

	c := &p.complete
	if !c.wanted {
		return
	}

	if t == nil || t.readOnly != "" || !t.buf.Cursor().Empty() || p.find.open || p.choose {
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

	now := p.moment()
	before, _ := utf8.DecodeLastRuneInString(s[:now.head])
	*c = completer{asked: c.asked, bare: c.bare, made: now}

	items := language.Complete(snapshot, t.file, now.head).Items
	c.shown = fitting(items, s, now.head, c.asked || c.bare)
	named := unicode.IsLetter(before) || unicode.IsDigit(before) || before == '_'
	c.chosen = c.asked || (!c.bare && named && !written(items, s, now.head))
	c.width = widthOf(c.shown)
	c.list.Resize(len(c.shown))
}

// handleCompletionKey handles a key while the list is open. done is false if the list does not use the key.
func (p *Pane) completeKey(key string) (intents []pane.Intent, done bool) {
	switch c := &p.complete; key {
	case "esc":
		c.close()
		return []pane.Intent{pane.Taken{}}, true

	case "enter", "kpenter":
		if !c.chosen {
			return nil, false
		}

		it := c.shown[c.list.At]
		whole := p.typedWhole(it)
		intents = p.accept(it)
		if whole { // the name was complete, so Enter also ends the line
			more, done := p.stopKey(key, "")
			if !done {
				more = p.change(func(b *text.Buffer) { b.Newline() })
			}
			intents = append(intents, more...)
		}

		return intents, true

	case "tab":
		return p.accept(c.shown[c.list.At]), true

	case "up", "down", "pgup", "pgdown":
		c.list.Key(key)
		c.chosen = true
		return nil, true
	}

	return nil, false
}

// isFullyTyped reports whether the name of an item is already typed, so that accepting it only adds what follows the
// name.
func (p *Pane) typedWhole(it langquery.Item) bool {
	t := p.tab()
	word := t.buf.Text().Slice(source.Span{Start: it.Replace.Start, End: t.buf.Cursor().Head})
	return !it.Snippet && word != "" && word == cmp.Or(it.Filter, it.Label)
}

// handleCompletionMouse handles the mouse while the list is open. A click on a row accepts it, the wheel scrolls, and a
// click elsewhere closes the list.
func (p *Pane) completeMouse(m tea.Mouse, click, wheel bool) (intents []pane.Intent, done bool) {
	c := &p.complete
	on := c.box.Contains(m.X, m.Y)
	switch {
	case click && on && m.Button == tea.MouseLeft && c.list.Click(m.Y-c.box.Y):
		return p.accept(c.shown[c.list.At]), true
	case wheel && on && m.Button == tea.MouseWheelUp:
		c.list.Scroll(-1)
		return nil, true
	case wheel && on && m.Button == tea.MouseWheelDown:
		c.list.Scroll(1)
		return nil, true
	case on || c.doc.Contains(m.X, m.Y):
		return nil, true
	case click || wheel:
		c.close()
	}

	return nil, false
}

// acceptCompletion replaces the typed prefix by an item. It opens the next list if another name follows, or if the
// cursor is at an empty placeholder.
func (p *Pane) accept(it langquery.Item) []pane.Intent {
	p.complete.close()
	return p.act(func(t *tab) {
		at := t.buf.Cursor().Head
		s := snippet{text: it.Text}
		if it.Snippet {
			s = parseSnippet(it.Text)
		}

		line := t.buf.Text().Line(t.buf.Text().LineOf(it.Replace.Start))
		s = s.indented(syntax.LineEnd(t.buf.String()), indentation(line))
		start := it.Replace.Start
		place := source.Span{Start: it.Replace.Start, End: max(it.Replace.End, at)}

		edits := everywhere(t.buf, place, s.text)
		many := p.several()
		for _, e := range it.Also {
			edits = append(edits, e)
			if e.Place.Span.End <= it.Replace.Start {
				start += len(e.With) - e.Place.Span.Len()
			}
		}

		inside := p.stops.places != nil && len(s.stops) == 0 && len(it.Also) == 0

		if !t.buf.Apply(edits) || many {
			return // with several cursors, each stays after its text
		}

		if inside {
			// A plain word inside a placeholder keeps the surrounding snippet active.
			t.buf.SetCursors(text.At(start + len(s.text)))
		} else {
			p.stops = s.at(start)
			p.stops.show(t.buf)
		}

		p.complete.wanted = strings.HasSuffix(s.text, "/") || strings.HasSuffix(s.text, ".")
		p.offerAtStop(t)
	})
}

// offerAtStop requests the list if the current placeholder is empty.
func (p *Pane) offerAtStop(t *tab) {
	if p.stops.places != nil && t.buf.Cursor().Empty() && p.stops.places[p.stops.at].Len() == 0 {
		p.complete = completer{wanted: true, bare: true}
	}
}

// nextStop moves to the next placeholder of a snippet.
func (p *Pane) nextStop() []pane.Intent {
	intents := p.act(func(t *tab) {
		p.stops.next(t.buf)
		p.offerAtStop(t)
	})
	p.offer()
	return intents
}

func indentation(line string) string { return line[:len(line)-len(strings.TrimLeft(line, " \t"))] }
