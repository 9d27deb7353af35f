package editor

import (
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/vim"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// These maps translate named keys to the vim commands that they act like. vimKeyAliases always applies, and
// vimSelectionAliases applies while text is selected.
var (
	vimKeyAliases       = map[string]string{"enter": "j", "backspace": "h", "delete": "x", "space": "l"}
	vimSelectionAliases = map[string]string{"left": "h", "right": "l", "up": "k", "down": "j", "home": "0", "end": "$"}
)

// handleVimKey handles a key if vim keys are enabled. done is false if the key keeps its usual meaning.
func (p *Pane) handleVimKey(key, typed string) (intents []pane.Intent, done bool) {
	t := p.currentTab()
	if p.vim == nil || t == nil {
		return nil, false
	}

	if key == "esc" {
		if p.vim.Mode() == vim.Normal && p.vim.Pending() == "" {
			return nil, false
		}
		p.completer.close()
		p.snippet = activeSnippet{}
		return append(p.withTab(func(t *tab) { p.vim.Escape(t.buf) }), pane.KeyHandled{}), true
	}

	if p.vim.Mode() == vim.Insert {
		return nil, false
	}

	if letter, ok := vimSelectionAliases[key]; ok && p.vim.Mode() != vim.Normal {
		typed = letter
	}

	if letter, ok := vimKeyAliases[key]; ok && p.vim.Pending() == "" {
		typed = letter
	}

	if typed == "" {
		return nil, key == "tab" && p.vim.Mode() == vim.Normal // Tab must not be typed in normal mode
	}

	request := vim.Nothing
	p.vim.Locked = t.readOnly != ""
	p.vim.Clip = p.clipboard
	intents = p.withTab(func(t *tab) { request = p.vim.Type(t.buf, typed) })
	p.clipboard = p.vim.Clip

	return append(intents, p.handleVimRequest(request)...), true
}

// handleVimRequest executes the request of a vim command that is not an edit.
func (p *Pane) handleVimRequest(w vim.Request) []pane.Intent {
	switch w {
	case vim.Copied:
		return []pane.Intent{pane.Copy{Text: p.clipboard.String()}}
	case vim.Ask:
		return []pane.Intent{
			pane.Ask{
				Title: ":",
				Hint:  "w: save, q: close, wq: both, 12: go to line 12, e FILE: open",
				Then:  p.runExCommand,
			},
		}
	case vim.Find:
		intents := p.finder.openBar(p, false)
		p.finder.closeOnEnter = true
		return intents
	case vim.Next:
		return p.finder.nextMatch(p)
	case vim.Previous:
		return p.finder.previousMatch(p)
	case vim.Word:
		t := p.currentTab()
		if word := t.buf.Text().Slice(t.buf.Text().WordAt(t.buf.Cursor().Head)); word != "" {
			p.finder.queryField = text.NewBuffer(word)
			p.finder.replaceField = text.NewBuffer("")
			p.finder.matchCase = true
			return p.finder.nextMatch(p)
		}
	case vim.Leave:
		return p.runExCommand("wq")
	case vim.Refused:
		return []pane.Intent{pane.ShowStatus{Text: p.currentTab().readOnly, Problem: true}}
	}

	return nil
}

// runExCommand executes a vim command line. Quitting the only open file also exits the workbench, as closing the last
// window exits vim.
func (p *Pane) runExCommand(line string) []pane.Intent {
	l, ok := vim.ReadLine(line)
	t := p.currentTab()
	if !ok || t == nil {
		problem := i18n.Textf("unknown command %s: use w, q, wq, x, wa, qa, a line number or e FILE", line)
		return []pane.Intent{pane.ShowStatus{Text: problem, Problem: true}}
	}

	l.All = l.All || (l.Leave && !l.Drop && len(p.tabs) == 1)
	switch {
	case l.File != "":
		return []pane.Intent{pane.Open{File: l.File}}

	case l.Swap.Old != "":
		told := pane.ShowStatus{}
		intents := p.edit(func(b *text.Buffer) { told.Text = i18n.Textf("%d replaced; ^Z undoes it.", l.Swap.Do(b)) })
		if told.Text == "" {
			return intents // the text is read-only
		}
		return append(intents, told)

	case l.Row != 0:
		s := t.buf.Text()
		row := min(l.Row, s.Lines()) - 1
		if l.Row < 0 {
			row = s.Lines() - 1
		}
		return p.withTab(func(t *tab) { t.buf.SetCursors(text.At(s.LineStart(row) + len(s.Indent(row)))) })

	case l.Drop:
		return p.acceptDeletion()

	case l.Save && l.Leave && l.All:
		return []pane.Intent{pane.Act{ID: "app.save-quit"}}

	case l.Leave && l.All:
		return []pane.Intent{pane.Act{ID: "app.quit"}}

	case l.All:
		return []pane.Intent{pane.Save{}}
	}

	var intents []pane.Intent
	if l.Save {
		intents = append(intents, pane.Save{File: t.file})
	}

	if l.Leave {
		intents = append(intents, p.closeTab()...)
	}

	return intents
}

// syncVimState updates vim's state after a change that did not come from its keys, such as an undo, a click or a
// search.
func (p *Pane) syncVimState(before editState, finding bool) {
	t := p.currentTab()
	if p.vim == nil || t == nil || p.finder.open {
		return
	}

	undone := before.tab == t && before.version != t.buf.Version() && p.vim.Mode() == vim.Normal
	if finding || undone {
		p.vim.ClearSelection(t.buf)
		return
	}

	p.vim.SyncWithBuffer(t.buf)
}

// currentMatch returns the span after which a search continues. That is the selection or, with vim keys, which leave
// nothing selected, the character at the cursor.
func (p *Pane) currentMatch(t *tab) source.Span {
	c := t.buf.Cursor()
	if p.vim != nil && c.Empty() {
		c.Anchor = t.buf.Text().Next(c.Head)
	}
	return c.Span()
}
