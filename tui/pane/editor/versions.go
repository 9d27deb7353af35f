package editor

import (
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui/pane"
)

// diskVersions records what other programs wrote to an open file, and which version each revision of the buffer
// includes. A revision from before a merge does not include the merged version, so saving it after an undo must ask
// first.
type versions struct {
	all  []version   // from the origin of the text to the version on disk; empty until another program writes
	held map[int]int // for a revision, the index of the version that it and its descendants include
	rev  int         // the revision to which current belongs
	at   int         // the index of the version that the current text includes
}

// diskVersion is a text that was on disk. If gone is true, the file did not exist.
type version struct {
	text string
	gone bool
}

// maxVersions limits the memory that versions use. Older versions are treated as the oldest version that is kept.
const maxVersions = 20

// arrive adds a version that another program wrote. The text does not include it yet.
func (v *versions) arrive(c workspace.Change) {
	if v.all == nil {
		*v = versions{all: []version{{text: c.Base}}, held: map[int]int{0: 0}}
	}

	v.all = append(v.all, version{c.Text, c.Removed})
	if len(v.all) > maxVersions {
		v.all = v.all[1:]
		v.at = max(0, v.at-1)
		for r, n := range v.held {
			v.held[r] = max(0, n-1)
		}
	}
}

// last returns the index of the version on disk.
func (v *versions) last() int { return len(v.all) - 1 }

// markIncluded marks the newest version as included in the current text.
func (v *versions) take(b *text.Buffer) {
	v.rev = b.Revision()
	v.at = v.last()
	v.held[v.rev] = v.at
}

// markOverridden marks the newest version as included in all revisions, because the user has chosen the editor's text
// over it.
func (v *versions) prefer(b *text.Buffer) {
	v.held = map[int]int{}
	v.take(b)
	v.held[0] = v.at
}

// includedBy returns the index of the version that a revision includes. A revision without an entry inherits the
// version of its latest ancestor that has one.
func (v *versions) of(b *text.Buffer, revision int) int {
	latest := 0
	for r := range v.held {
		if r > latest && b.Descends(revision, r) {
			latest = r
		}
	}
	return v.held[latest]
}

// missingChange returns the change on disk that the current text does not include, or nil if there is none.
func (v *versions) missing(file string) *workspace.Change {
	if v.at == v.last() {
		return nil
	}
	now := v.all[v.last()]
	return &workspace.Change{File: file, Text: now.text, Removed: now.gone, Base: v.all[v.at].text, Dirty: true}
}

// afterEdit returns the intents that report a changed text. If undo or redo has crossed a merge, it also tells the root
// model which disk version the text now includes, and updates the pending conflict of the tab.
func (p *Pane) edited(t *tab) []pane.Intent {
	now := t.buf.String()
	intents := append([]pane.Intent{pane.Edited{File: t.file, Text: now}}, t.acts.crossed(t.buf)...)

	v := &t.versions
	if v.all == nil {
		return intents
	}

	was := v.at

	if r := t.buf.Revision(); r != v.rev {
		v.rev = r
		v.at = v.of(t.buf, r)
	}

	if newest := v.all[v.last()]; v.at != v.last() && !newest.gone && now == newest.text {
		v.take(t.buf)
	}

	if v.at == was {
		return intents
	}

	t.theirs = v.missing(t.file)
	return append(intents, pane.Rebased{File: t.file, Base: v.all[v.at].text, Gone: v.all[v.at].gone})
}

// handleSaved records that a text of this editor is on disk. If the text did not include the previous version on disk,
// the user has chosen to overwrite that version.
func (p *Pane) saved(s pane.Saved) {
	t := p.named(s.File)
	if t == nil || t.versions.all == nil {
		return
	}

	v := &t.versions
	v.all[v.last()] = version{text: s.Text}
	if v.at != v.last() {
		v.prefer(t.buf)
		t.theirs = nil
	}
}
