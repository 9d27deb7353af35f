package editor

import (
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// cursorActions returns the actions for several cursors.
func (p *Pane) cursorActions() []pane.Action {
	none := reasonIf(p.currentTab() == nil, noFile)
	below := func(id string, title, reason i18n.Text, do func(*text.Buffer) bool) pane.Action {
		return pane.Action{ID: "editor." + id, Title: title, Off: none, Do: func() []pane.Intent {
			return p.changeCursors(func(b *text.Buffer) i18n.Text { return reasonIf(!do(b), reason) })
		}}
	}

	acts := []pane.Action{
		{
			ID:    "editor.next-same",
			Key:   "ctrl+d",
			Title: "Select the word, then its next occurrence",
			Off:   none,
			Do: func() []pane.Intent {
				return p.changeCursors(func(b *text.Buffer) i18n.Text {
					at, ok := b.AddNext()
					p.currentTab().scrollTarget = at
					return reasonIf(!ok, "every occurrence is selected")
				})
			},
		},
		{ID: "editor.all-same", Title: "Select every occurrence of the word", Off: none, Do: func() []pane.Intent {
			return p.changeCursors(func(b *text.Buffer) i18n.Text {
				return i18n.Textf("%d selected; Esc: single cursor", b.AddAll())
			})
		}},
		below("cursor-above", "Add a cursor above", "there is no line above", (*text.Buffer).AddAbove),
		below("cursor-below", "Add a cursor below", "there is no line below", (*text.Buffer).AddBelow),
	}

	if p.hasSeveralCursors() && p.pendingConflict() == nil {
		acts = append(acts, pane.Action{
			ID:    "editor.one-cursor",
			Key:   "esc",
			Title: "Single cursor",
			Do: func() []pane.Intent {
				return append(p.changeCursors(func(b *text.Buffer) i18n.Text {
					b.KeepFirstCursor()
					return ""
				}), pane.KeyHandled{})
			},
		})
	}

	return acts
}

// hasSeveralCursors reports whether there are several cursors.
func (p *Pane) hasSeveralCursors() bool {
	return p.currentTab() != nil && len(p.currentTab().buf.Cursors()) > 1
}

// changeCursors lets do change the cursors, and shows the message that it returns unless that is "".
func (p *Pane) changeCursors(do func(*text.Buffer) i18n.Text) []pane.Intent {
	var progress i18n.Text
	intents := p.withTab(func(t *tab) { progress = do(t.buf) })
	if progress != "" {
		intents = append(intents, pane.ShowStatus{Text: progress})
	}

	return intents
}

// editAtAllCursors returns an edit at the first cursor, repeated at the other cursors. It leaves out cursors that have
// a different text around them.
func editAtAllCursors(b *text.Buffer, replaced source.Span, with string) []source.Edit {
	cursors := b.Cursors()
	s := b.Text()
	head := cursors[0].Head
	edits := []source.Edit{{Place: source.Place{Span: replaced}, With: with}}
	for _, c := range cursors[1:] {
		span := source.Span{Start: c.Head + replaced.Start - head, End: c.Head + replaced.End - head}
		if c.Empty() && span.Start >= 0 && s.Slice(span) == s.Slice(replaced) {
			edits = append(edits, source.Edit{Place: source.Place{Span: span}, With: with})
		}
	}

	return edits
}
