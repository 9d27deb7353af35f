package editor

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// finder is the bar for finding and replacing.
type finder struct {
	open      bool
	replacing bool // the bar shows the field for the replacement
	second    bool // the field for the replacement has the focus
	brief     bool // Enter closes the bar
	what      *text.Buffer
	with      *text.Buffer
	cases     bool // the search is case-sensitive
	from      int  // the offset at which the search started
	// matches caches the matches for matchesKey, which is one query in one version of one text.
	matches []source.Span
	of      matchKey
}

type matchKey struct {
	tab     *tab
	version int
	query   text.Query
}

func (f *finder) query() text.Query {
	if f.what == nil {
		return text.Query{}
	}
	return text.Query{Text: f.what.String(), Case: f.cases}
}

// start opens the bar. Text selected in one line becomes the query.
func (f *finder) start(p *Pane, replacing bool) []pane.Intent {
	t := p.tab()
	if t == nil {
		return nil
	}

	if f.what == nil {
		f.what = text.NewBuffer("")
		f.with = text.NewBuffer("")
	}

	selected := t.buf.Text().Slice(t.buf.Cursor().Span())
	if selected != "" && !strings.Contains(selected, "\n") {
		f.what = text.NewBuffer(selected)
	}

	f.what.SelectAll()
	f.open = true
	f.replacing = replacing
	f.second = false
	f.brief = false
	f.from = t.buf.Cursor().Span().Start

	return nil
}

func (f *finder) field() *text.Buffer {
	if f.second {
		return f.with
	}
	return f.what
}

// handleKey handles a key while the bar is open. done is false if the bar does not use the key.
func (f *finder) key(p *Pane, key, typed string) (intents []pane.Intent, done bool) {
	switch key {
	case "esc":
		f.open = false
		return []pane.Intent{pane.Taken{}}, true

	case "enter":
		if f.second {
			return f.replaceOne(p), true
		}

		f.open = !f.brief

		if f.brief && p.tab().buf.Cursor().Span().Start != f.from {
			return nil, true // the match was selected while the query was typed
		}

		return f.next(p), true

	case "shift+enter", "shift+f3":
		return f.previous(p), true

	case "f3":
		return f.next(p), true

	case "tab", "shift+tab":
		if !f.replacing && key == "shift+tab" {
			return f.previous(p), true
		}
		f.second = f.replacing && !f.second

	case "ctrl+l":
		f.cases = !f.cases
		return f.selectFirstMatch(p), true

	case "ctrl+r":
		if f.replacing {
			return f.replaceAll(p), true
		}
		f.replacing = true
		f.second = true

	default:
		return f.edit(p, key, typed)
	}

	return nil, true
}

// editField applies a key to the focused field. It returns false if the field does not use the key.
func (f *finder) edit(p *Pane, key, typed string) ([]pane.Intent, bool) {
	field := f.field()
	version := field.Version()

	m, moves := motions[strings.TrimPrefix(key, "shift+")]
	do, edits := edits[key]
	switch {
	case moves && m != text.Up && m != text.Down:
		field.Move(m, strings.HasPrefix(key, "shift+"))
	case edits:
		do(field)
	case key == "ctrl+a":
		field.SelectAll()
	case key == "ctrl+z":
		field.Undo()
	case key == "ctrl+v":
		return f.paste(p, p.clip.String()), true
	case typed != "" && !strings.HasPrefix(key, "ctrl+") && !strings.HasPrefix(key, "alt+"):
		field.Type(typed)
	default:
		return nil, false
	}

	if field.Version() != version && !f.second {
		return f.selectFirstMatch(p), true
	}

	return nil, true
}

// paste inserts the first line of a text into the field.
func (f *finder) paste(p *Pane, s string) []pane.Intent {
	line, _, _ := strings.Cut(strings.ReplaceAll(s, "\r", "\n"), "\n")
	f.field().Insert(line)

	if f.second {
		return nil
	}

	return f.selectFirstMatch(p)
}

// selectFirstMatch selects the first match after the start of the search.
func (f *finder) selectFirstMatch(p *Pane) []pane.Intent {
	return f.goTo(p, func(q text.Query, s string, _ source.Span) (source.Span, bool) { return q.Next(s, f.from) })
}

func (f *finder) next(p *Pane) []pane.Intent {
	return f.goTo(p, func(q text.Query, s string, now source.Span) (source.Span, bool) { return q.Next(s, now.End) })
}

func (f *finder) previous(p *Pane) []pane.Intent {
	return f.goTo(p, func(q text.Query, s string, now source.Span) (source.Span, bool) {
		return q.Previous(s, now.Start)
	})
}

// goToMatch selects the match that search finds from the current selection. With vim keys and a closed bar, it only
// moves the cursor there.
func (f *finder) goTo(p *Pane, search func(text.Query, string, source.Span) (source.Span, bool)) []pane.Intent {
	t := p.tab()
	if t == nil {
		return nil
	}

	found, ok := search(f.query(), t.buf.String(), p.standing(t))
	if !ok {
		return nil
	}

	if p.vim != nil && !f.open {
		return p.act(func(t *tab) { t.buf.SetCursors(text.At(found.Start)) })
	}

	return p.act(func(t *tab) { t.buf.Select(found) })
}

// replaceOne replaces the selected match and selects the next one.
func (f *finder) replaceOne(p *Pane) []pane.Intent {
	intents := p.change(func(b *text.Buffer) { b.ReplaceSelection(f.query(), f.with.String()) })
	return append(intents, f.next(p)...)
}

func (f *finder) replaceAll(p *Pane) []pane.Intent {
	n := 0
	intents := p.change(func(b *text.Buffer) { n = b.ReplaceAll(f.query(), f.with.String()) })
	return append(intents, pane.ShowStatus{Text: i18n.Textf("%d replaced; ^Z undoes it.", n)})
}

// matchLimit is the maximum number of matches that are counted.
const matchLimit = 10_000

// all returns the matches in a text. They are cached for each version of the text.
func (f *finder) all(t *tab) []source.Span {
	key := matchKey{t, t.buf.Version(), f.query()}
	if f.of != key {
		f.matches = key.query.All(t.buf.String(), matchLimit)
		f.of = key
	}
	return f.matches
}

// matchCountText returns a text with the number of matches and the position of the selected match.
func (f *finder) count(t *tab) i18n.Text {
	all := f.all(t)
	switch {
	case f.query().Text == "":
		return ""
	case len(all) == 0:
		return "no matches"
	}

	now := "?"
	total := fmt.Sprint(len(all))
	if len(all) == matchLimit {
		total += "+"
	}

	for i, m := range all {
		if m == t.buf.Cursor().Span() {
			now = fmt.Sprint(i + 1)
		}
	}

	if now == "?" {
		return i18n.Textf("%s found", total)
	}

	return i18n.Textf("%s of %s", now, total)
}
