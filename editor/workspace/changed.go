package workspace

import (
	"io/fs"
	"maps"
	"slices"

	"github.com/roboconf/workbench/model/load"
)

var _ load.Successor = view{}

// Changed returns the files whose text differs from an earlier view of the folder, sorted. A file that was never read
// counts as changed if it was written since.
func (v view) Changed(since fs.FS) (names []string, known bool) {
	old, ok := since.(view)
	if !ok || old.disk.dir != v.disk.dir {
		return nil, false
	}

	changed := map[string]bool{}
	for _, pair := range [][2]map[string]overlay{{v.overlays, old.overlays}, {old.overlays, v.overlays}} {
		for name, o := range pair[0] {
			if other, hasOverlay := pair[1][name]; !hasOverlay || other.text != o.text {
				changed[name] = true
			}
		}
	}

	if v.disk != old.disk {
		for _, pair := range [][2]map[string]*file{{v.disk.files, old.disk.files}, {old.disk.files, v.disk.files}} {
			for name, f := range pair[0] {
				if other := pair[1][name]; other != f && !(other != nil && sameText(f, other)) {
					changed[name] = true
				}
			}
		}
	}

	return slices.Sorted(maps.Keys(changed)), true
}

// sameText reports whether two states of a file certainly have the same text.
func sameText(a, b *file) bool {
	text, read, _ := a.cachedText()
	other, both, _ := b.cachedText()
	return read && both && text == other
}
