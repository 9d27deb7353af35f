package editor

import (
	"path"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/vim"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// Actions returns what a user can do in the editor.
func (p *Pane) Actions() []pane.Action {
	all := append(p.fileActions(), p.textActions()...)
	all = append(append(all, p.searchActions()...), p.cursorActions()...)
	if p.vim != nil && p.vim.Mode() != vim.Insert {
		for i := range all {
			switch all[i].ID {
			case "editor.redo":
				all[i].Key = "ctrl+r"
			case "editor.replace":
				all[i].Key = ""
			}
		}
	}

	return all
}

// noFile is the reason why most actions are disabled when no file is open.
const noFile i18n.Text = "no file is open: ^O opens one"

// fileActions returns the actions that save, close and switch files, and that resolve a conflict with the file on disk.
// An action that is unavailable has the reason in Off.
func (p *Pane) fileActions() []pane.Action {
	t := p.currentTab()
	none := reasonIf(t == nil, noFile)
	single := reasonIf(len(p.tabs) < 2, "only one file is open")
	asked := reasonIf(p.pendingConflict() == nil, "the file did not change on disk")

	clean := none
	if t != nil && !p.isDirty(t.file) {
		clean = "everything is saved"
		if p.snap != nil && len(p.snap.Dirty) > 0 {
			clean = "this file is saved; ^K s saves the others"
		}
	}

	choose := asked
	if p.askingConflict {
		choose = "the question is already open"
	}

	gone := asked
	if c := p.pendingConflict(); c != nil && c.Removed {
		gone = "the file was deleted: there is nothing to merge"
	}

	acts := []pane.Action{
		{
			ID:    "editor.save",
			Key:   "ctrl+s",
			Title: "Save the file",
			Off:   clean,
			Do:    func() []pane.Intent { return []pane.Intent{pane.Save{File: p.File()}} },
		},
		{ID: "editor.close", Key: "ctrl+w", Title: "Close the file", Off: none, Do: p.closeTab},
		{
			ID:    "editor.next-file",
			Key:   "ctrl+pgdown",
			Title: "Next open file",
			Off:   single,
			Do:    func() []pane.Intent { return p.cycleTab(1) },
		},
		{
			ID:    "editor.previous-file",
			Key:   "ctrl+pgup",
			Title: "Previous open file",
			Off:   single,
			Do:    func() []pane.Intent { return p.cycleTab(-1) },
		},
		{ID: "editor.keep-mine", Title: "Changed on disk: keep my version", Off: asked, Do: p.keepMine},
		{ID: "editor.take-theirs", Title: "Changed on disk: use the version on disk", Off: asked, Do: p.takeTheirs},
		{ID: "editor.merge", Title: "Changed on disk: merge with conflict markers", Off: gone, Do: p.mergeWithMarkers},
		{ID: "editor.compare", Title: "Changed on disk: compare both versions", Off: gone, Do: p.previewResolutions},
	}

	if p.pendingConflict() != nil {
		acts = append(acts, pane.Action{
			ID:    "editor.choose",
			Key:   "esc",
			Title: "Choose between my version and the one on disk",
			Off:   choose,
			Do: func() []pane.Intent {
				p.askingConflict = true
				return nil
			},
		})
	}

	return acts
}

// reasonIf returns reason if cond is true, and "" otherwise.
func reasonIf(cond bool, reason i18n.Text) i18n.Text {
	if cond {
		return reason
	}
	return ""
}

// notEditableReason returns the reason why the text cannot be changed, or "" if it can.
func (p *Pane) notEditableReason() i18n.Text {
	t := p.currentTab()
	if t == nil {
		return noFile
	}
	return t.readOnly
}

// textActions returns the actions that edit the current text, such as undo, paste, completion and quick fix. An action
// that is unavailable has the reason in Off.
func (p *Pane) textActions() []pane.Action {
	off := p.notEditableReason()
	none := reasonIf(p.currentTab() == nil, noFile)

	fix := off
	if fix == "" && p.fixTitles() == nil {
		fix = "there is no quick fix for this line"
	}

	edit := func(id, key string, title i18n.Text, do func(*text.Buffer) bool) pane.Action {
		return pane.Action{ID: "editor." + id, Key: key, Title: title, Off: off, Do: func() []pane.Intent {
			return p.edit(func(b *text.Buffer) { do(b) })
		}}
	}

	return []pane.Action{
		edit("undo", "ctrl+z", "Undo", (*text.Buffer).Undo),
		edit("redo", "ctrl+y", "Redo", (*text.Buffer).Redo),
		{ID: "editor.cut", Key: "ctrl+x", Title: "Cut the selection, or the line", Off: off, Do: p.cutSelection},
		{ID: "editor.copy", Key: "ctrl+c", Title: "Copy the selection, or the line", Off: none, Do: p.copySelection},
		edit("paste", "ctrl+v", "Paste", func(b *text.Buffer) bool { return b.Paste(p.clipboard) }),
		{ID: "editor.select-all", Key: "ctrl+a", Title: "Select everything", Off: none, Do: func() []pane.Intent {
			return p.withTab(func(t *tab) { t.buf.SelectAll() })
		}},
		edit("comment", "ctrl+/", "Comment or uncomment lines", (*text.Buffer).ToggleComment),
		edit("indent", "tab", "Indent lines", (*text.Buffer).Indent),
		edit("dedent", "shift+tab", "Dedent lines", (*text.Buffer).Dedent),
		edit("delete-lines", "", "Delete lines", (*text.Buffer).DeleteLines),
		edit("duplicate-lines", "", "Duplicate lines", (*text.Buffer).DuplicateLines),
		edit("lines-up", "", "Move lines up", (*text.Buffer).MoveLinesUp),
		edit("lines-down", "", "Move lines down", (*text.Buffer).MoveLinesDown),
		{ID: "editor.complete", Key: "ctrl+space", Title: "Suggest completions", Off: off, Do: p.requestCompletions},
		{ID: "editor.hints", Title: "Show or hide hints at line ends", Off: none, Do: p.toggleHints},
		{ID: "editor.fix", Key: "f7", Title: "Quick fix", Off: fix, Do: p.quickFix},
	}
}

// searchActions returns the actions that find, replace and go to a line in the current file. An action that is
// unavailable has the reason in Off.
func (p *Pane) searchActions() []pane.Action {
	none := reasonIf(p.currentTab() == nil, noFile)
	idle := none
	if idle == "" && p.finder.query().Text == "" {
		idle = "nothing to search for yet: press ^F"
	}

	return []pane.Action{
		{
			ID:    "editor.find",
			Key:   "ctrl+f",
			Title: "Find",
			Off:   none,
			Do:    func() []pane.Intent { return p.finder.openBar(p, false) },
		},
		{
			ID:    "editor.replace",
			Key:   "ctrl+r",
			Title: "Replace",
			Off:   p.notEditableReason(),
			Do:    func() []pane.Intent { return p.finder.openBar(p, true) },
		},
		{
			ID:    "editor.find-next",
			Key:   "f3",
			Title: "Find next",
			Off:   idle,
			Do:    func() []pane.Intent { return p.finder.nextMatch(p) },
		},
		{
			ID:    "editor.find-previous",
			Key:   "shift+f3",
			Title: "Find previous",
			Off:   idle,
			Do:    func() []pane.Intent { return p.finder.previousMatch(p) },
		},
		{ID: "editor.go-to-line", Key: "ctrl+g", Title: "Go to line", Off: none, Do: p.askLine},
	}
}

func (p *Pane) copySelection() []pane.Intent {
	t := p.currentTab()
	if t == nil {
		return nil
	}

	p.clipboard = t.buf.Copy()
	return []pane.Intent{pane.Copy{Text: p.clipboard.String()}}
}

func (p *Pane) cutSelection() []pane.Intent {
	var copied []pane.Intent
	intents := p.edit(func(b *text.Buffer) {
		p.clipboard = b.Cut()
		copied = []pane.Intent{pane.Copy{Text: p.clipboard.String()}}
	})
	return append(intents, copied...)
}

// askLine asks for a line number, with an optional column, and moves the cursor there.
func (p *Pane) askLine() []pane.Intent {
	t := p.currentTab()
	if t == nil {
		return nil
	}

	lines := t.buf.Text().Lines()
	return []pane.Intent{pane.Ask{
		Title: "Go to line",
		Hint:  i18n.Textf("line of %s, 1 to %d, or line:column", path.Base(t.file), lines),
		Then: func(answer string) []pane.Intent {
			at, ok := parsePosition(answer)
			if !ok {
				problem := i18n.Textf("%q is not a line: enter a number from 1 to %d.", answer, lines)
				return []pane.Intent{pane.ShowStatus{Text: problem, Problem: true}}
			}
			return p.withTab(func(t *tab) { t.buf.SetCursors(text.At(t.buf.Text().Offset(at))) })
		},
	}}
}

// parsePosition parses a position such as "12" or "12:4".
func parsePosition(s string) (source.Position, bool) {
	line, column, _ := strings.Cut(strings.TrimSpace(s), ":")
	l, err := strconv.Atoi(line)
	if err != nil || l < 1 {
		return source.Position{}, false
	}

	c, err := strconv.Atoi(column)
	if err != nil {
		c = 1
	}

	return source.Position{Line: l, Column: c}, true
}
