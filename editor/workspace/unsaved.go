package workspace

import (
	"cmp"
	"slices"
)

// Unsaved is a text that is not saved yet.
type Unsaved struct {
	File    string // relative to the folder of the application
	Text    string
	Base    string // the saved text when the editing began
	Had     bool   // the file existed
	Program bool   // the file is new and executable
}

// Unsaved returns all unsaved texts, sorted by name.
func (w *Workspace) Unsaved() []Unsaved {
	w.mu.Lock()
	defer w.mu.Unlock()

	all := make([]Unsaved, 0, len(w.overlays))
	for name, o := range w.overlays {
		all = append(all, Unsaved{File: name, Text: o.text, Base: o.base, Had: o.existed, Program: o.executable})
	}

	slices.SortFunc(all, func(a, b Unsaved) int { return cmp.Compare(a.File, b.File) })
	return all
}
