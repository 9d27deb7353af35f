package editor

import (
	"path"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// handleDiskChange applies a change on disk to an open text. It merges the change with unsaved edits, or asks the user
// if they conflict. Undo restores the previous text.
func (p *Pane) handleDiskChange(c workspace.Change) []pane.Intent {
	t := p.findTab(c.File)
	switch {
	case t == nil:
		return nil
	case t.readOnly != "" && c.Removed:
		p.forgetFiles([]string{c.File})
		return nil
	case t.readOnly != "":
		if t.readOnly == p.snap.Packaged(c.File) { // the package was upgraded
			t.buf.ReplaceText(c.Text)
		}
		return nil
	}

	mine := t.buf.String()
	name := path.Base(c.File)
	t.versions.add(c)
	switch {
	case c.Removed && !c.Dirty:
		t.versions.markOverridden(t.buf)
		problem := i18n.Textf("%s was deleted on disk. Its text is still open here; to write it again, edit it and press ^S.",
			name)
		return []pane.Intent{pane.ShowStatus{Text: problem, Problem: true}}

	case c.Removed:
		t.conflict = &c
		return []pane.Intent{
			pane.ShowStatus{
				Text:    i18n.Textf("%s was deleted on disk; your unsaved changes are kept.", name),
				Problem: true,
			},
		}

	case mine == c.Text:
		t.conflict = nil
		t.versions.markIncluded(t.buf)
		return nil

	case !c.Dirty && mine == c.Base:
		t.conflict = nil
		t.buf.ReplaceText(c.Text)
		t.versions.markIncluded(t.buf)
		if p.tabIndex(c.File) < 0 {
			return nil
		}
		return []pane.Intent{pane.ShowStatus{Text: i18n.Textf("%s changed on disk and was reloaded.", name)}}
	}

	merged := text.Merge(c.Base, mine, c.Text)
	if merged.Conflicts > 0 {
		t.conflict = &c
		return []pane.Intent{
			pane.Rebased{File: c.File, Base: c.Base},
			pane.ShowStatus{
				Text: i18n.Textf("%s changed on disk, in the same lines as here. Your text is kept; press Esc to choose.",
					name),
				Problem: true,
			},
		}
	}

	return p.resolveDiskChange(t, c, merged.Text,
		i18n.Textf("%s changed on disk; both changes were merged. ^Z undoes it.", name))
}

// resolveDiskChange replaces the text of a tab with newText, records that it includes the change on disk, and shows a
// status message.
func (p *Pane) resolveDiskChange(t *tab, c workspace.Change, newText string, status i18n.Text) []pane.Intent {
	t.conflict = nil
	p.askingConflict = false
	t.buf.ReplaceText(newText)
	t.versions.markIncluded(t.buf)
	t.needsScroll = true

	return []pane.Intent{
		pane.Edited{File: t.file, Text: t.buf.String()},
		pane.Rebased{File: t.file, Base: c.Text, Gone: c.Removed},
		pane.ShowStatus{Text: status},
	}
}

// pendingConflict returns the change on disk that the user has to decide about, or nil.
func (p *Pane) pendingConflict() *workspace.Change {
	if t := p.currentTab(); t != nil {
		return t.conflict
	}
	return nil
}

// keepMine resolves a conflict in favour of the text in the editor.
func (p *Pane) keepMine() []pane.Intent {
	t := p.currentTab()

	if p.pendingConflict() == nil {
		return nil
	}

	t.versions.markOverridden(t.buf)
	return p.resolveDiskChange(t, *t.conflict, t.buf.String(), "Your version is kept; ^S overwrites the file on disk.")
}

// takeTheirs resolves a conflict in favour of the file on disk.
func (p *Pane) takeTheirs() []pane.Intent {
	t := p.currentTab()
	switch {
	case p.pendingConflict() == nil:
		return nil
	case t.conflict.Removed:
		return p.acceptDeletion()
	}

	return p.resolveDiskChange(t, *t.conflict, t.conflict.Text, "Loaded the version on disk; ^Z restores yours.")
}

// acceptDeletion closes the tab of a file that was deleted on disk. The text comes back if a file of this name is
// opened again before the program exits.
func (p *Pane) acceptDeletion() []pane.Intent {
	t := p.currentTab()
	t.conflict = nil
	p.closeTab()
	return []pane.Intent{pane.Revert{File: t.file}}
}

// mergeWithMarkers resolves a conflict by merging both versions with conflict markers.
func (p *Pane) mergeWithMarkers() []pane.Intent {
	t := p.currentTab()

	if c := p.pendingConflict(); c == nil || c.Removed {
		return nil
	}

	merged := text.Merge(t.conflict.Base, t.buf.String(), t.conflict.Text)
	return p.resolveDiskChange(t, *t.conflict, merged.Text,
		"Merged with the conflict markers <<<<<<< and >>>>>>>; ^Z undoes it.")
}

// previewResolutions shows what each way of resolving the conflict would do to the text.
func (p *Pane) previewResolutions() []pane.Intent {
	t := p.currentTab()

	c := p.pendingConflict()
	if c == nil || c.Removed {
		return nil
	}

	p.askingConflict = false
	mine := t.buf.String()

	sight := func(title, detail i18n.Text, from, to string, take func() []pane.Intent) pane.PreviewItem {
		return pane.PreviewItem{
			Title:  title,
			Detail: detail,
			Rows:   func() []text.Row { return text.Compare(from, to, 3) },
			Take: func() []pane.Intent {
				if p.pendingConflict() != c {
					return []pane.Intent{
						pane.ShowStatus{Text: "The file changed on disk again: compare again.", Problem: true},
					}
				}
				return take()
			},
		}
	}

	return []pane.Intent{pane.Preview{
		Title: i18n.Textf("Changed on disk: %s", path.Base(t.file)),
		Hint:  "You and another program changed the same lines.",
		Sights: []pane.PreviewItem{
			sight("Merge with conflict markers", "both versions of each conflict",
				mine, text.Merge(c.Base, mine, c.Text).Text, p.mergeWithMarkers),
			sight("Use the version on disk", "how your text changes", mine, c.Text, p.takeTheirs),
			sight("Keep my version", "your changes", c.Base, mine, p.keepMine),
		},
	}}
}
