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
	open           bool
	replacing      bool // the bar shows the field for the replacement
	inReplaceField bool // the field for the replacement has the focus
	closeOnEnter   bool // Enter closes the bar
	queryField     *text.Buffer
	replaceField   *text.Buffer
	matchCase      bool // the search is case-sensitive
	startOffset    int  // the offset at which the search started
	// matches caches the matches for matchesKey, which is one query in one version of one text.
	matches    []source.Span
	matchesKey matchKey
}

type matchKey struct {
	tab     *tab
	version int
	query   text.Query
}

func (f *finder) query() text.Query {
	if f.queryField == nil {
		return text.Query{}
	}
	return text.Query{Text: f.queryField.String(), Case: f.matchCase}
}

// openBar opens the bar. Text selected in one line becomes the query.
func (f *finder) openBar(p *Pane, replacing bool) []pane.Intent {
	t := p.currentTab()
	if t == nil {
		return nil
	}

	if f.queryField == nil {
		f.queryField = text.NewBuffer("")
		f.replaceField = text.NewBuffer("")
	}

	selected := t.buf.Text().Slice(t.buf.Cursor().Span())
	if selected != "" && !strings.Contains(selected, "\n") {
		f.queryField = text.NewBuffer(selected)
	}

	f.queryField.SelectAll()
	f.open = true
	f.replacing = replacing
	f.inReplaceField = false
	f.closeOnEnter = false
	f.startOffset = t.buf.Cursor().Span().Start

	return nil
}

func (f *finder) focusedField() *text.Buffer {
	if f.inReplaceField {
		return f.replaceField
	}
	return f.queryField
}

// handleKey handles a key while the bar is open. done is false if the bar does not use the key.
func (f *finder) handleKey(p *Pane, key, typed string) (intents []pane.Intent, done bool) {
	switch key {
	case "esc":
		f.open = false
		return []pane.Intent{pane.KeyHandled{}}, true

	case "enter":
		if f.inReplaceField {
			return f.replaceOne(p), true
		}

		f.open = !f.closeOnEnter

		if f.closeOnEnter && p.currentTab().buf.Cursor().Span().Start != f.startOffset {
			return nil, true // the match was selected while the query was typed
		}

		return f.nextMatch(p), true

	case "shift+enter", "shift+f3":
		return f.previousMatch(p), true

	case "f3":
		return f.nextMatch(p), true

	case "tab", "shift+tab":
		if !f.replacing && key == "shift+tab" {
			return f.previousMatch(p), true
		}
		f.inReplaceField = f.replacing && !f.inReplaceField

	case "ctrl+l":
		f.matchCase = !f.matchCase
		return f.selectFirstMatch(p), true

	case "ctrl+r":
		if f.replacing {
			return f.replaceAll(p), true
		}
		f.replacing = true
		f.inReplaceField = true

	default:
		return f.editField(p, key, typed)
	}

	return nil, true
}

// editField applies a key to the focused field. It returns false if the field does not use the key.
func (f *finder) editField(p *Pane, key, typed string) ([]pane.Intent, bool) {
	field := f.focusedField()
	version := field.Version()

	m, moves := motionKeys[strings.TrimPrefix(key, "shift+")]
	do, edits := editKeys[key]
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
		return f.paste(p, p.clipboard.String()), true
	case typed != "" && !strings.HasPrefix(key, "ctrl+") && !strings.HasPrefix(key, "alt+"):
		field.Type(typed)
	default:
		return nil, false
	}

	if field.Version() != version && !f.inReplaceField {
		return f.selectFirstMatch(p), true
	}

	return nil, true
}

// paste inserts the first line of a text into the field.
func (f *finder) paste(p *Pane, s string) []pane.Intent {
	line, _, _ := strings.Cut(strings.ReplaceAll(s, "\r", "\n"), "\n")
	f.focusedField().Insert(line)

	if f.inReplaceField {
		return nil
	}

	return f.selectFirstMatch(p)
}

// selectFirstMatch selects the first match after the start of the search.
func (f *finder) selectFirstMatch(p *Pane) []pane.Intent {
	return f.goToMatch(p, func(q text.Query, s string, _ source.Span) (source.Span, bool) {
		return q.Next(s, f.startOffset)
	})
}

func (f *finder) nextMatch(p *Pane) []pane.Intent {
	return f.goToMatch(p, func(q text.Query, s string, now source.Span) (source.Span, bool) {
		return q.Next(s, now.End)
	})
}

func (f *finder) previousMatch(p *Pane) []pane.Intent {
	return f.goToMatch(p, func(q text.Query, s string, now source.Span) (source.Span, bool) {
		return q.Previous(s, now.Start)
	})
}

// goToMatch selects the match that search finds from the current selection. With vim keys and a closed bar, it only
// moves the cursor there.
func (f *finder) goToMatch(p *Pane, search func(text.Query, string, source.Span) (source.Span, bool)) []pane.Intent {
	t := p.currentTab()
	if t == nil {
		return nil
	}

	found, ok := search(f.query(), t.buf.String(), p.currentMatch(t))
	if !ok {
		return nil
	}

	if p.vim != nil && !f.open {
		return p.withTab(func(t *tab) { t.buf.SetCursors(text.At(found.Start)) })
	}

	return p.withTab(func(t *tab) { t.buf.Select(found) })
}

// replaceOne replaces the selected match and selects the next one.
func (f *finder) replaceOne(p *Pane) []pane.Intent {
	intents := p.edit(func(b *text.Buffer) { b.ReplaceSelection(f.query(), f.replaceField.String()) })
	return append(intents, f.nextMatch(p)...)
}

func (f *finder) replaceAll(p *Pane) []pane.Intent {
	n := 0
	intents := p.edit(func(b *text.Buffer) { n = b.ReplaceAll(f.query(), f.replaceField.String()) })
	return append(intents, pane.ShowStatus{Text: i18n.Textf("%d replaced; ^Z undoes it.", n)})
}

// matchLimit is the maximum number of matches that are counted.
const matchLimit = 10_000

// allMatches returns the matches in a text. They are cached for each version of the text.
func (f *finder) allMatches(t *tab) []source.Span {
	key := matchKey{t, t.buf.Version(), f.query()}
	if f.matchesKey != key {
		f.matches = key.query.All(t.buf.String(), matchLimit)
		f.matchesKey = key
	}
	return f.matches
}

// matchCountText returns a text with the number of matches and the position of the selected match.
func (f *finder) matchCountText(t *tab) i18n.Text {
	all := f.allMatches(t)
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
