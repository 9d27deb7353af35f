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
	disk         *disk
	overlays     map[string]overlay
	newFiles     []string // files that exist only as unsaved text, sorted
	all          []string // see Snapshot.All
	settings     []string // see Snapshot.Settings
	projectFiles []string // see Workspace.projectFiles
}

// newView combines a disk with unsaved text. It reuses the list of files of the previous view if no file was added or
// removed.
func newView(d *disk, overlays map[string]overlay, before view) view {
	v := view{disk: d, overlays: overlays}
	for name := range overlays {
		if d.files[name] == nil {
			v.newFiles = append(v.newFiles, name)
		}
	}

	slices.Sort(v.newFiles)
	v.all = before.all
	v.settings = before.settings
	if d != before.disk || !slices.Equal(v.newFiles, before.newFiles) {
		v.all, v.settings = d.visibleFiles(v.newFiles)
	}

	return v
}

// Paths returns the files of the folder without reading the disk.
func (v view) Paths() []string { return v.all }

// Text returns the text of a file. It returns false if the text cannot be read; opening the file then returns the
// reason.
func (v view) Text(name string) (string, bool) {
	if o, hasOverlay := v.overlays[name]; hasOverlay {
		return o.text, true
	}
	return v.disk.text(name)
}

// Form returns the form that a file has on the disk, or will have after saving.
func (v view) Form(name string) textfile.Form {
	form := v.disk.files[name].diskForm()
	if o, hasOverlay := v.overlays[name]; hasOverlay && form != (textfile.Form{}) {
		_, form = form.Encode(o.text)
	}
	return form
}

// containsNewFiles reports whether a folder, which may not exist on the disk, contains new files that are not saved
// yet.
func (v view) containsNewFiles(dir string) bool {
	for name := range v.overlays {
		if _, ok := firstElementBelow(dir, name); ok && v.disk.files[name] == nil {
			return true
		}
	}
	return false
}

// isUnscanned reports whether a path is in a folder that was not scanned. Such a path is read from the disk directly.
func (v view) isUnscanned(name string) bool {
	for ; name != "."; name = path.Dir(name) {
		if v.disk.unscanned[name] != nil {
			return true
		}
	}
	return false
}

func (v view) diskFS() fs.FS { return os.DirFS(v.disk.dir) }

// ReadFile returns the text of a file.
func (v view) ReadFile(name string) ([]byte, error) {
	text, err := v.readText("read", name)
	return []byte(text), err
}

// readText returns the text of a file. op is the operation that an error names.
func (v view) readText(op, name string) (string, error) {
	if !v.isValidName(name) {
		return "", &fs.PathError{Op: op, Path: name, Err: fs.ErrInvalid}
	}

	if o, hasOverlay := v.overlays[name]; hasOverlay {
		return o.text, nil
	}

	if f := v.disk.files[name]; f != nil {
		text, err := f.content()
		if err != nil {
			return "", &fs.PathError{Op: op, Path: name, Err: withoutPath(err)}
		}
		return text, nil
	}

	if v.isUnscanned(name) {
		text, _, err := textfile.Read(v.diskFS(), v.disk.nameOnDisk(name))
		return text, err
	}

	err := fs.ErrNotExist
	if v.isDir(name) {
		err = fs.ErrInvalid
	}

	return "", &fs.PathError{Op: op, Path: name, Err: err}
}

func (v view) isDir(name string) bool { return v.disk.dirs[name] != nil || v.containsNewFiles(name) }

// Stat describes a file or folder.
func (v view) Stat(name string) (fs.FileInfo, error) {
	if !v.isValidName(name) {
		return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrInvalid}
	}

	f := v.disk.files[name]

	if o, hasOverlay := v.overlays[name]; hasOverlay {
		i := fileInfo{name: path.Base(name), size: int64(len(o.text)), mode: 0o644}
		if f != nil {
			i.mode = f.info.Mode()
			i.modTime = f.info.ModTime()
		}
		return i, nil
	}

	switch {
	case f != nil:
		return fileInfo{path.Base(name), f.info.Size(), f.info.Mode(), f.info.ModTime()}, nil
	case v.disk.dirs[name] != nil:
		d := v.disk.dirs[name]
		return fileInfo{path.Base(name), d.Size(), d.Mode(), d.ModTime()}, nil
	case v.isUnscanned(name):
		return fs.Stat(v.diskFS(), v.disk.nameOnDisk(name))
	case v.containsNewFiles(name):
		return fileInfo{name: path.Base(name), mode: fs.ModeDir | 0o755}, nil
	}

	return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
}

// ReadDir lists a folder by name.
func (v view) ReadDir(name string) ([]fs.DirEntry, error) {
	if !fs.ValidPath(name) {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrInvalid}
	}

	if !v.isDir(name) {
		if v.isUnscanned(name) {
			return fs.ReadDir(v.diskFS(), v.disk.nameOnDisk(name))
		}

		_, err := v.Stat(name)
		if err == nil {
			err = &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrInvalid}
		}

		return nil, err
	}

	entries := slices.Clone(v.disk.lists[name])
	for file := range v.overlays {
		first, ok := firstElementBelow(name, file)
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
func firstElementBelow(dir, name string) (first string, ok bool) {
	if dir != "." {
		name, ok = strings.CutPrefix(name, dir+"/")
		if !ok {
			return "", false
		}
	}

	first, _, _ = strings.Cut(name, "/")
	return first, true
}

// dirEntries returns the entries of a folder.
func (v view) dirEntries(name string, names []string) []fs.DirEntry {
	entries := make([]fs.DirEntry, 0, len(names))
	for _, n := range names {
		full := path.Join(name, n)
		if d := v.disk.unscanned[full]; d != nil {
			mode := d.Mode()
			if !isHidden(n) {
				mode = fs.ModeSymlink // so that a walk does not follow links to folders
			}
			entries = append(entries, fs.FileInfoToDirEntry(fileInfo{n, d.Size(), mode, d.ModTime()}))
			continue
		}

		if f := v.disk.files[full]; f != nil && f.link {
			entries = append(entries,
				fs.FileInfoToDirEntry(fileInfo{n, f.info.Size(), fs.ModeSymlink, f.info.ModTime()}))
		} else if i, err := v.Stat(full); err == nil {
			entries = append(entries, fs.FileInfoToDirEntry(i))
		}
	}

	return entries
}

// Open opens a file or folder.
func (v view) Open(name string) (fs.File, error) {
	if fs.ValidPath(name) && v.isUnscanned(name) {
		return v.diskFS().Open(v.disk.nameOnDisk(name))
	}

	i, err := v.Stat(name)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: withoutPath(err)}
	}

	if i.IsDir() {
		entries, err := v.ReadDir(name)
		return &openDir{info: i, entries: entries}, err
	}

	text, err := v.readText("open", name)
	if err != nil {
		return nil, err
	}

	return &openFile{Reader: strings.NewReader(text), info: i}, nil
}

// fileInfo describes a file or folder of a view.
type fileInfo struct {
	name    string
	size    int64
	mode    fs.FileMode
	modTime time.Time
}

func (i fileInfo) Name() string       { return i.name }
func (i fileInfo) Size() int64        { return i.size }
func (i fileInfo) Mode() fs.FileMode  { return i.mode }
func (i fileInfo) ModTime() time.Time { return i.modTime }
func (i fileInfo) IsDir() bool        { return i.mode.IsDir() }
func (i fileInfo) Sys() any           { return nil }

type openFile struct {
	*strings.Reader
	info fs.FileInfo
}

func (f *openFile) Stat() (fs.FileInfo, error) { return f.info, nil }
func (f *openFile) Close() error               { return nil }

type openDir struct {
	info    fs.FileInfo
	entries []fs.DirEntry
	next    int
}

func (d *openDir) Stat() (fs.FileInfo, error) { return d.info, nil }
func (d *openDir) Close() error               { return nil }

func (d *openDir) Read([]byte) (int, error) {
	return 0, &fs.PathError{Op: "read", Path: d.info.Name(), Err: fs.ErrInvalid}
}

// ReadDir returns the next n entries, or all remaining ones if n is not positive.
func (d *openDir) ReadDir(n int) ([]fs.DirEntry, error) {
	rest := d.entries[d.next:]
	if n > 0 && len(rest) == 0 {
		return nil, io.EOF
	}

	if n > 0 {
		rest = rest[:min(n, len(rest))]
	}

	d.next += len(rest)
	return rest, nil
}
