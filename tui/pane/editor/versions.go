package editor

import (
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui/pane"
)

// diskVersions records what other programs wrote to an open file, and which version each revision of the buffer
// includes. A revision from before a merge does not include the merged version, so saving it after an undo must ask
// first.
type diskVersions struct {
	all        []diskVersion // from the origin of the text to the version on disk; empty until another program writes
	byRevision map[int]int   // for a revision, the index of the version that it and its descendants include
	revision   int           // the revision to which current belongs
	current    int           // the index of the version that the current text includes
}

// diskVersion is a text that was on disk. If gone is true, the file did not exist.
type diskVersion struct {
	text string
	gone bool
}

// maxVersions limits the memory that versions use. Older versions are treated as the oldest version that is kept.
const maxVersions = 20

// add adds a version that another program wrote. The text does not include it yet.
func (v *diskVersions) add(c workspace.Change) {
	if v.all == nil {
		*v = diskVersions{all: []diskVersion{{text: c.Base}}, byRevision: map[int]int{0: 0}}
	}

	v.all = append(v.all, diskVersion{c.Text, c.Removed})
	if len(v.all) > maxVersions {
		v.all = v.all[1:]
		v.current = max(0, v.current-1)
		for r, n := range v.byRevision {
			v.byRevision[r] = max(0, n-1)
		}
	}
}

// newestIndex returns the index of the version on disk.
func (v *diskVersions) newestIndex() int { return len(v.all) - 1 }

// markIncluded marks the newest version as included in the current text.
func (v *diskVersions) markIncluded(b *text.Buffer) {
	v.revision = b.Revision()
	v.current = v.newestIndex()
	v.byRevision[v.revision] = v.current
}

// markOverridden marks the newest version as included in all revisions, because the user has chosen the editor's text
// over it.
func (v *diskVersions) markOverridden(b *text.Buffer) {
	v.byRevision = map[int]int{}
	v.markIncluded(b)
	v.byRevision[0] = v.current
}

// includedBy returns the index of the version that a revision includes. A revision without an entry inherits the
// version of its latest ancestor that has one.
func (v *diskVersions) includedBy(b *text.Buffer, revision int) int {
	latest := 0
	for r := range v.byRevision {
		if r > latest && b.Descends(revision, r) {
			latest = r
		}
	}
	return v.byRevision[latest]
}

// missingChange returns the change on disk that the current text does not include, or nil if there is none.
func (v *diskVersions) missingChange(file string) *workspace.Change {
	if v.current == v.newestIndex() {
		return nil
	}
	now := v.all[v.newestIndex()]
	return &workspace.Change{File: file, Text: now.text, Removed: now.gone, Base: v.all[v.current].text, Dirty: true}
}

// afterEdit returns the intents that report a changed text. If undo or redo has crossed a merge, it also tells the root
// model which disk version the text now includes, and updates the pending conflict of the tab.
func (p *Pane) afterEdit(t *tab) []pane.Intent {
	now := t.buf.String()
	intents := append([]pane.Intent{pane.Edited{File: t.file, Text: now}}, t.acts.takeToggledActs(t.buf)...)

	v := &t.versions
	if v.all == nil {
		return intents
	}

	was := v.current

	if r := t.buf.Revision(); r != v.revision {
		v.revision = r
		v.current = v.includedBy(t.buf, r)
	}

	if newest := v.all[v.newestIndex()]; v.current != v.newestIndex() && !newest.gone && now == newest.text {
		v.markIncluded(t.buf)
	}

	if v.current == was {
		return intents
	}

	t.conflict = v.missingChange(t.file)
	return append(intents, pane.Rebased{File: t.file, Base: v.all[v.current].text, Gone: v.all[v.current].gone})
}

// handleSaved records that a text of this editor is on disk. If the text did not include the previous version on disk,
// the user has chosen to overwrite that version.
func (p *Pane) handleSaved(s pane.Saved) {
	t := p.findTab(s.File)
	if t == nil || t.versions.all == nil {
		return
	}

	v := &t.versions
	v.all[v.newestIndex()] = diskVersion{text: s.Text}
	if v.current != v.newestIndex() {
		v.markOverridden(t.buf)
		t.conflict = nil
	}
}
