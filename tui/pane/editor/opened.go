package editor

import (
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/tui/pane"
)

// Opened is an open file, with the cursor and the scroll position. Offsets are in bytes.
type Opened struct {
	File   string `json:"file"`
	Anchor int    `json:"anchor,omitempty"` // start of the selection
	Head   int    `json:"head,omitempty"`   // position of the cursor
	Top    int    `json:"top,omitempty"`    // the first visible line
	Front  bool   `json:"front,omitempty"`  // it is the current tab
}

// Opened returns the open files in the order of their tabs.
func (p *Pane) Opened() []Opened {
	var all []Opened
	for i, t := range p.tabs {
		c := t.buf.Cursor()
		all = append(all, Opened{t.file, c.Anchor, c.Head, t.top, i == p.activeTab})
	}
	return all
}

// Return restores the cursor and the scroll position of a file. Positions beyond the end of the text are moved to its
// end.
func (p *Pane) Return(o Opened) []pane.Intent {
	t := p.currentTab()
	if t == nil || t.file != o.File {
		return nil
	}

	t.buf.SetCursors(text.Cursor{Anchor: o.Anchor, Head: o.Head})
	t.top = max(0, min(o.Top, t.buf.Text().Lines()-1))
	t.needsScroll = true

	return p.shareSelection(t)
}
