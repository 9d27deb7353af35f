package workspace

import (
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/textfile"
)

// view is a folder with its unsaved text, as the loader reads it. It is immutable and implements load.Snapshot.
type view struct {
	disk     *disk
	overlays map[string]overlay
	fresh    []string // files that exist only as unsaved text, sorted
	all      []string // see Snapshot.All
	settings []string // see Snapshot.Settings
	above    []string // see Workspace.projectFiles
}

// newView combines a disk with unsaved text. It reuses the list of files of the previous view if no file was added or
// removed.
func over(d *disk, overlays map[string]overlay, before view) view {
	v := view{disk: d, overlays: overlays}
	for name := range overlays {
		if d.files[name] == nil {
			v.fresh = append(v.fresh, name)
		}
	}

	slices.Sort(v.fresh)
	v.all = before.all
	v.settings = before.settings
	if d != before.disk || !slices.Equal(v.fresh, before.fresh) {
		v.all, v.settings = d.visible(v.fresh)
	}

	return v
}

// Paths returns the files of the folder without reading the disk.
func (v view) Paths() []string { return v.all }

// Text returns the text of a file. It returns false if the text cannot be read; opening the file then returns the
// reason.
func (v view) Text(name string) (string, bool) {
	if o, laid := v.overlays[name]; laid {
		return o.text, true
	}
	return v.disk.text(name)
}

// Form returns the form that a file has on the disk, or will have after saving.
func (v view) Form(name string) textfile.Form {
	form := v.disk.files[name].written()
	if o, laid := v.overlays[name]; laid && form != (textfile.Form{}) {
		_, form = form.Encode(o.text)
	}
	return form
}

// containsNewFiles reports whether a folder, which may not exist on the disk, contains new files that are not saved
// yet.
func (v view) leads(dir string) bool {
	for name := range v.overlays {
		if _, ok := inside(dir, name); ok && v.disk.files[name] == nil {
			return true
		}
	}
	return false
}

// isUnscanned reports whether a path is in a folder that was not scanned. Such a path is read from the disk directly.
func (v view) outside(name string) bool {
	for ; name != "."; name = path.Dir(name) {
		if v.disk.others[name] != nil {
			return true
		}
	}
	return false
}

func (v view) real() fs.FS { return os.DirFS(v.disk.dir) }

// ReadFile returns the text of a file.
func (v view) ReadFile(name string) ([]byte, error) {
	text, err := v.text("read", name)
	return []byte(text), err
}

// readText returns the text of a file. op is the operation that an error names.
func (v view) text(op, name string) (string, error) {
	if !v.valid(name) {
		return "", &fs.PathError{Op: op, Path: name, Err: fs.ErrInvalid}
	}

	if o, laid := v.overlays[name]; laid {
		return o.text, nil
	}

	if f := v.disk.files[name]; f != nil {
		text, err := f.content()
		if err != nil {
			return "", &fs.PathError{Op: op, Path: name, Err: reason(err)}
		}
		return text, nil
	}

	if v.outside(name) {
		text, _, err := textfile.Read(v.real(), v.disk.lies(name))
		return text, err
	}

	err := fs.ErrNotExist
	if v.isDir(name) {
		err = fs.ErrInvalid
	}

	return "", &fs.PathError{Op: op, Path: name, Err: err}
}

func (v view) isDir(name string) bool { return v.disk.dirs[name] != nil || v.leads(name) }

// Stat describes a file or folder.
func (v view) Stat(name string) (fs.FileInfo, error) {
	if !v.valid(name) {
		return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrInvalid}
	}

	f := v.disk.files[name]

	if o, laid := v.overlays[name]; laid {
		i := info{name: path.Base(name), size: int64(len(o.text)), mode: 0o644}
		if f != nil {
			i.mode = f.info.Mode()
			i.when = f.info.ModTime()
		}
		return i, nil
	}

	switch {
	case f != nil:
		return info{path.Base(name), f.info.Size(), f.info.Mode(), f.info.ModTime()}, nil
	case v.disk.dirs[name] != nil:
		d := v.disk.dirs[name]
		return info{path.Base(name), d.Size(), d.Mode(), d.ModTime()}, nil
	case v.outside(name):
		return fs.Stat(v.real(), v.disk.lies(name))
	case v.leads(name):
		return info{name: path.Base(name), mode: fs.ModeDir | 0o755}, nil
	}

	return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
}

// ReadDir lists a folder by name.
func (v view) ReadDir(name string) ([]fs.DirEntry, error) {
	if !fs.ValidPath(name) {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrInvalid}
	}

	if !v.isDir(name) {
		if v.outside(name) {
			return fs.ReadDir(v.real(), v.disk.lies(name))
		}

		_, err := v.Stat(name)
		if err == nil {
			err = &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrInvalid}
		}

		return nil, err
	}

	entries := slices.Clone(v.disk.lists[name])
	for file := range v.overlays {
		first, ok := inside(name, file)
		if !ok {
			continue
		}

		i, err := v.Stat(path.Join(name, first))
		if err != nil {
			continue
		}

		at, found := slices.BinarySearchFunc(entries, first, func(e fs.DirEntry, n string) int {
			return strings.Compare(e.Name(), n)
		})
		if !found {
			entries = slices.Insert(entries, at, nil)
		}
		if !found || !i.IsDir() {
			entries[at] = fs.FileInfoToDirEntry(i)
		}
	}

	return entries, nil
}

// firstElementBelow returns the first element of the path name below dir, or false if name is not in dir.
func inside(dir, name string) (first string, ok bool) {
	if dir != "." {
		name, ok = strings.CutPrefix(name, dir+"/")
		if !ok {
			return "", false
		}
	}

	first, _, _ = strings.Cut(name, "/")
	return first, true
}

// list returns the entries of a folder.
func (v view) list(name string, names []string) []fs.DirEntry {
	entries := make([]fs.DirEntry, 0, len(names))
	for _, n := range names {
		full := path.Join(name, n)
		if d := v.disk.others[full]; d != nil {
			mode := d.Mode()
			if !hidden(n) {
				mode = fs.ModeSymlink // so that a walk does not follow links to folders
			}
			entries = append(entries, fs.FileInfoToDirEntry(info{n, d.Size(), mode, d.ModTime()}))
			continue
		}

		if f := v.disk.files[full]; f != nil && f.link {
			entries = append(entries, fs.FileInfoToDirEntry(info{n, f.info.Size(), fs.ModeSymlink, f.info.ModTime()}))
		} else if i, err := v.Stat(full); err == nil {
			entries = append(entries, fs.FileInfoToDirEntry(i))
		}
	}

	return entries
}

// Open opens a file or folder.
func (v view) Open(name string) (fs.File, error) {
	if fs.ValidPath(name) && v.outside(name) {
		return v.real().Open(v.disk.lies(name))
	}

	i, err := v.Stat(name)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: reason(err)}
	}

	if i.IsDir() {
		entries, err := v.ReadDir(name)
		return &openDir{info: i, entries: entries}, err
	}

	text, err := v.text("open", name)
	if err != nil {
		return nil, err
	}

	return &openFile{Reader: strings.NewReader(text), info: i}, nil
}

// info describes a file or folder of a view.
type info struct {
	name string
	size int64
	mode fs.FileMode
	when time.Time
}

func (i info) Name() string       { return i.name }
func (i info) Size() int64        { return i.size }
func (i info) Mode() fs.FileMode  { return i.mode }
func (i info) ModTime() time.Time { return i.when }
func (i info) IsDir() bool        { return i.mode.IsDir() }
func (i info) Sys() any           { return nil }

type openFile struct {
	*strings.Reader
	info fs.FileInfo
}

func (f *openFile) Stat() (fs.FileInfo, error) { return f.info, nil }
func (f *openFile) Close() error               { return nil }

type openDir struct {
	info    fs.FileInfo
	entries []fs.DirEntry
	at      int
}

func (d *openDir) Stat() (fs.FileInfo, error) { return d.info, nil }
func (d *openDir) Close() error               { return nil }

func (d *openDir) Read([]byte) (int, error) {
	return 0, &fs.PathError{Op: "read", Path: d.info.Name(), Err: fs.ErrInvalid}
}

// ReadDir returns the next n entries, or all remaining ones if n is not positive.
func (d *openDir) ReadDir(n int) ([]fs.DirEntry, error) {
	rest := d.entries[d.at:]
	if n > 0 && len(rest) == 0 {
		return nil, io.EOF
	}

	if n > 0 {
		rest = rest[:min(n, len(rest))]
	}

	d.at += len(rest)
	return rest, nil
}
