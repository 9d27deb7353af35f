package edit

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// overlayFS is a file system that shows the folder base with the writes and deletions that are kept in memory.
type overlayFS struct {
	base fs.FS
	// listed holds the files of base that the loader looks at. They are listed only once, because a source folder can
	// be large.
	listed  []string
	written fstest.MapFS
	deleted map[string]bool
}

// newOverlayFS returns an overlay without changes on top of base. It walks base immediately to list its files, and
// leaves out hidden files and folders.
func newOverlayFS(base fs.FS) *overlayFS {
	f := &overlayFS{base: base, written: fstest.MapFS{}, deleted: map[string]bool{}}

	// Errors are ignored here, because the loader reports the files that it cannot read.
	_ = fs.WalkDir(base, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case textfile.IsHidden(d.Name()) && d.IsDir():
			return fs.SkipDir
		case !textfile.IsHidden(d.Name()) && !d.IsDir():
			f.listed = append(f.listed, name)
		}

		return nil
	})

	return f
}

// List returns the paths of all files that are not hidden, with the pending changes applied. It implements load.Lister.
func (f *overlayFS) List(string, string) []string {
	all := slices.DeleteFunc(slices.Clone(f.listed), func(name string) bool {
		return f.deleted[name] || f.written[name] != nil
	})
	for _, name := range slices.Sorted(maps.Keys(f.written)) {
		if !slices.ContainsFunc(strings.Split(name, "/"), textfile.IsHidden) {
			all = append(all, name)
		}
	}

	return all
}

// Open opens a file, preferring the version in memory. A deleted file does not exist.
func (f *overlayFS) Open(name string) (fs.File, error) {
	if f.written[name] != nil {
		return f.written.Open(name)
	}
	if f.deleted[name] {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}

	file, err := f.base.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return f.written.Open(name) // a new folder
	}

	return file, err
}

// Stat returns information about a file without opening it, because opening a named pipe would block.
func (f *overlayFS) Stat(name string) (fs.FileInfo, error) {
	info, err := fs.Stat(f.base, name)
	if f.written[name] != nil || f.deleted[name] || errors.Is(err, fs.ErrNotExist) {
		return f.written.Stat(name)
	}
	return info, err
}

// ReadDir returns the entries of a folder with the pending changes applied, sorted by name.
func (f *overlayFS) ReadDir(dir string) ([]fs.DirEntry, error) {
	old, err := fs.ReadDir(f.base, dir)
	list, missing := f.written.ReadDir(dir)
	if err != nil && missing != nil {
		return nil, err
	}

	for _, e := range old {
		name := path.Join(dir, e.Name())
		if !f.deleted[name] &&
			!slices.ContainsFunc(list, func(have fs.DirEntry) bool { return have.Name() == e.Name() }) {
			list = append(list, e)
		}
	}

	slices.SortFunc(list, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return list, nil
}

func (f *overlayFS) write(name string, data []byte, mode fs.FileMode) {
	f.written[name] = &fstest.MapFile{Data: data, Mode: mode}
	delete(f.deleted, name)
}

func (f *overlayFS) remove(name string) {
	delete(f.written, name)
	f.deleted[name] = true
}

// removeAll removes all files below a folder, including hidden ones.
func (f *overlayFS) removeAll(dir string) {
	_ = fs.WalkDir(f, dir, func(name string, d fs.DirEntry, err error) error { // a missing folder has none
		if err == nil && !d.IsDir() {
			f.remove(name)
		}
		return nil
	})
}

func (f *overlayFS) exists(name string) bool {
	_, err := f.Stat(name)
	return err == nil
}

// move renames a file, or the files of a folder.
func (f *overlayFS) move(m source.Move) error {
	return fs.WalkDir(f, m.From, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		info, err := d.Info()
		to := m.To + name[len(m.From):]
		if err != nil || !info.Mode().IsRegular() || f.exists(to) {
			return i18n.Errorf("%s cannot be moved to %s; rename it in the text, with F2", name, to)
		}

		data, err := fs.ReadFile(f, name)
		f.write(to, data, info.Mode().Perm())
		f.remove(name)

		return err
	})
}
