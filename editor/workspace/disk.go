package workspace

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// disk is the content of a folder at the time of a scan. It is immutable, except that texts are read on first use.
type disk struct {
	dir   string
	files map[string]*file       // by path; folders are in dirs
	dirs  map[string]fs.FileInfo // by path: the scanned folders
	names map[string][]string    // sorted names in each of these folders
	lists map[string][]fs.DirEntry
	// unscanned holds the folders that are not scanned: hidden folders, and links to folders.
	unscanned map[string]fs.FileInfo
	// moves lists the unsaved moves that withMoves has applied to this disk.
	moves []source.Move
}

// file is one file on the disk.
type file struct {
	path string
	info fs.FileInfo // for a link, describes the target
	link bool

	mu     sync.Mutex
	isRead bool
	text   string
	form   textfile.Form // the encoding and the line endings
	err    error
	readAt time.Time // when the text was read
}

// mtimePrecision is how old a file must be when it is read, so that an unchanged stat later proves an unchanged text.
// Some file systems store times with a precision of two seconds.
const mtimePrecision = 2 * time.Second

// content returns the text of the file. It is read only once.
func (f *file) content() (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if !f.isRead {
		f.isRead = true
		f.readAt = time.Now()
		f.text, f.form, f.err = textfile.ReadFile(f.path)
	}

	return f.text, f.err
}

// cachedText returns the text if it was already read. reliable means that a file with an equal stat still has this
// text.
func (f *file) cachedText() (text string, read, reliable bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.text, f.isRead && f.err == nil, !f.isRead ||
		(f.err == nil && f.readAt.Sub(f.info.ModTime()) > mtimePrecision)
}

func sameStat(a, b fs.FileInfo) bool {
	return a.Size() == b.Size() && a.Mode() == b.Mode() && a.ModTime().Equal(b.ModTime()) && os.SameFile(a, b)
}

// isHidden reports whether a name is ignored because it starts with a dot or belongs to an editor. The folder with the
// project's settings is not ignored.
func isHidden(name string) bool { return textfile.IsHidden(name) && name != ".roboconf" }

// scan reads a folder. Unchanged files are reused from prev.
func scan(dir string, prev *disk) (*disk, error) {
	d := &disk{
		dir:       dir,
		files:     map[string]*file{},
		dirs:      map[string]fs.FileInfo{},
		names:     map[string][]string{},
		lists:     map[string][]fs.DirEntry{},
		unscanned: map[string]fs.FileInfo{},
	}

	info, err := os.Stat(dir)
	if err != nil {
		return nil, i18n.Errorf("read folder %s: %w", dir, withoutPath(err))
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, i18n.Errorf("read folder %s: %w", dir, withoutPath(err))
	}

	d.addFolder(".", info, entries, prev)
	return d, nil
}

// addFolder adds the content of a folder. A folder that cannot be read counts as empty. An entry that was deleted in
// the meantime is skipped.
func (d *disk) addFolder(name string, info fs.FileInfo, entries []fs.DirEntry, prev *disk) {
	d.dirs[name] = info

	for _, e := range entries {
		full := path.Join(name, e.Name())
		real := filepath.Join(d.dir, filepath.FromSlash(full))

		info, err := e.Info()
		if err != nil {
			continue
		}

		link := info.Mode()&fs.ModeSymlink != 0
		if link {
			if target, err := os.Stat(real); err == nil {
				info = target
			}
		}

		d.names[name] = append(d.names[name], e.Name())

		switch {
		case info.IsDir() && (link || isHidden(e.Name())):
			d.unscanned[full] = info
		case info.IsDir():
			inside, _ := os.ReadDir(real)
			d.addFolder(full, info, inside, prev)
		default:
			d.files[full] = d.reuseFile(full, &file{path: real, info: info, link: link}, prev)
		}
	}

	d.lists[name] = view{disk: d}.dirEntries(name, d.names[name])
}

// reuseFile returns the file of the previous scan if it has not changed, and otherwise f.
func (d *disk) reuseFile(name string, f *file, prev *disk) *file {
	if prev == nil || prev.files[name] == nil {
		return f
	}

	old := prev.files[name]
	text, read, sure := old.cachedText()
	if sure && sameStat(old.info, f.info) && old.link == f.link {
		return old
	}
	if !read {
		return f
	}

	if now, err := f.content(); err == nil && now == text {
		f.text = text // shares the memory
	}

	return f
}

// changedFiles returns the visible files whose text differs from an older scan. same means that nothing else differs
// either.
func (d *disk) changedFiles(old *disk) (names []string, same bool) {
	same = maps.EqualFunc(d.names, old.names, slices.Equal)
	for name, f := range d.files {
		was := old.files[name]
		if f == was {
			continue
		}
		if was != nil && f.link == was.link && f.equal(was) {
			continue
		}

		same = false

		if !isHiddenPath(name) || IsAbove(name) {
			names = append(names, name)
		}
	}

	for name := range old.files {
		if d.files[name] == nil && (!isHiddenPath(name) || IsAbove(name)) {
			same = false
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names, same
}

// diskForm returns the encoding and the line endings of the file, or the default form if the file cannot be read.
func (f *file) diskForm() textfile.Form {
	if f == nil {
		return textfile.Form{}
	}
	_, _ = f.content() // callers that need the text get the error
	return f.form
}

// equal reports whether two states of a file have the same text and form, as far as the older state was read.
func (f *file) equal(was *file) bool {
	text, read, _ := was.cachedText()
	if !read {
		return sameStat(f.info, was.info)
	}

	now, err := f.content()
	return err == nil && now == text && f.form == was.form && f.info.Mode() == was.info.Mode()
}

func isHiddenPath(name string) bool {
	for part := range strings.SplitSeq(name, "/") {
		if isHidden(part) {
			return true
		}
	}
	return false
}

// text returns the text of a file. ok is false if the file does not exist or cannot be read.
func (d *disk) text(name string) (text string, ok bool) {
	f := d.files[name]
	if f == nil {
		return "", false
	}

	text, err := f.content()
	return text, err == nil
}

// textIfRead returns the text of a file if it was ever read.
func (d *disk) textIfRead(name string) string {
	if f := d.files[name]; f != nil {
		text, _, _ := f.cachedText()
		return text
	}
	return ""
}

// textAfterChange returns the text of a changed file. A file that is too long for an editor is read only if it was read
// before.
func (d *disk) textAfterChange(name string) string {
	f := d.files[name]
	if f == nil {
		return ""
	}

	if _, read, _ := f.cachedText(); !read && f.info.Size() > maxEditableSize {
		return ""
	}

	text, _ := f.content()
	return text
}

// visibleFiles returns the regular files that are not hidden, including unsaved new files, sorted. The files in
// .roboconf are returned separately, as settings.
func (d *disk) visibleFiles(fresh []string) (all, settings []string) {
	all = make([]string, 0, len(d.files))
	show := func(name string) {
		switch {
		case isHiddenPath(name), IsAbove(name):
		case strings.HasPrefix(name, ".roboconf/"):
			settings = append(settings, name)
		default:
			all = append(all, name)
		}
	}

	for name, f := range d.files {
		if f.info.Mode().IsRegular() {
			show(name)
		}
	}

	for _, name := range fresh {
		show(name)
	}

	slices.Sort(all)
	slices.Sort(settings)
	return all, settings
}

// withWrittenFile returns the disk as it is after a text was written to a file.
func (d *disk) withWrittenFile(name, text string, form textfile.Form) *disk {
	real := filepath.Join(d.dir, filepath.FromSlash(name))
	info, err := os.Stat(real)
	if err != nil {
		return d // deleted again: the next scan reports it
	}

	next := &disk{
		dir:       d.dir,
		files:     maps.Clone(d.files),
		dirs:      maps.Clone(d.dirs),
		names:     maps.Clone(d.names),
		lists:     maps.Clone(d.lists),
		unscanned: d.unscanned,
	}

	link := d.files[name] != nil && d.files[name].link
	next.files[name] = &file{
		path:   real,
		info:   info,
		link:   link,
		isRead: true,
		text:   text,
		form:   form,
		readAt: time.Now(),
	}

	if IsAbove(name) {
		return next
	}

	for at := name; at != "."; at = path.Dir(at) {
		parent := path.Dir(at)
		base := path.Base(at)
		if at, found := slices.BinarySearch(next.names[parent], base); !found {
			next.names[parent] = slices.Insert(slices.Clone(next.names[parent]), at, base)
		}

		if info, err := os.Stat(filepath.Join(d.dir, filepath.FromSlash(parent))); err == nil &&
			next.dirs[parent] == nil {
			next.dirs[parent] = info
		}
	}

	for ; name != "."; name = path.Dir(name) {
		next.lists[path.Dir(name)] = view{disk: next}.dirEntries(path.Dir(name), next.names[path.Dir(name)])
	}

	return next
}
