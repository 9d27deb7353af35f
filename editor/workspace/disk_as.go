package workspace

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// withMoves returns the disk as it will be after the moves. Files are still read from their current location. Moves
// that are no longer possible, because the disk has changed, are skipped.
func (d *disk) withMoves(moves []source.Move) *disk {
	if len(moves) == 0 {
		return d
	}

	next := &disk{
		dir:       d.dir,
		files:     maps.Clone(d.files),
		dirs:      maps.Clone(d.dirs),
		names:     maps.Clone(d.names),
		lists:     maps.Clone(d.lists),
		unscanned: maps.Clone(d.unscanned),
		moves:     slices.Clone(d.moves),
	}

	for _, m := range moves {
		if next.has(m.From) && (m.To == "" || !next.has(m.To)) {
			next.move(m)
		}
	}

	return next
}

func (d *disk) has(name string) bool {
	return d.files[name] != nil || d.dirs[name] != nil || d.unscanned[name] != nil
}

// move renames a file or folder, in place.
func (d *disk) move(m source.Move) {
	d.moves = append(d.moves, m)
	rekey(d.files, m)
	rekey(d.dirs, m)
	rekey(d.unscanned, m)
	rekey(d.names, m)
	rekey(d.lists, m)

	from := path.Dir(m.From)
	d.names[from] = slices.DeleteFunc(slices.Clone(d.names[from]), func(n string) bool {
		return n == path.Base(m.From)
	})
	d.rebuildList(from)

	if m.To != "" {
		d.addToParents(m.To)
	}
}

// addToParents adds a name to the lists of its parent folders. Missing folders are created when the file is saved.
func (d *disk) addToParents(name string) {
	for ; name != "."; name = path.Dir(name) {
		parent := path.Dir(name)
		base := path.Base(name)
		if d.dirs[parent] == nil {
			d.dirs[parent] = fileInfo{name: path.Base(parent), mode: fs.ModeDir | 0o755}
		}

		if at, found := slices.BinarySearch(d.names[parent], base); !found {
			d.names[parent] = slices.Insert(slices.Clone(d.names[parent]), at, base)
		}

		d.rebuildList(parent)
	}
}

// rebuildList rebuilds the list of a folder.
func (d *disk) rebuildList(dir string) { d.lists[dir] = view{disk: d}.dirEntries(dir, d.names[dir]) }

// rekey changes the keys of a moved file or folder.
func rekey[T any](all map[string]T, m source.Move) {
	renamed := map[string]T{}
	for name, what := range all { // any order: each name has one new name
		if name == m.From || strings.HasPrefix(name, m.From+"/") {
			delete(all, name)
			if m.To != "" {
				renamed[m.To+name[len(m.From):]] = what
			}
		}
	}

	maps.Copy(all, renamed)
}

// nameOnDisk returns the name that a file has on the disk, before the unsaved moves.
func (d *disk) nameOnDisk(name string) string {
	for _, m := range slices.Backward(d.moves) {
		if rest, below := strings.CutPrefix(name+"/", m.To+"/"); m.To != "" && below {
			name = strings.TrimSuffix(m.From+"/"+rest, "/")
		}
	}
	return name
}
