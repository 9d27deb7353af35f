package saves

import (
	"cmp"
	"context"
	"hash/maphash"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/build/route"
)

// fileStamp identifies a version of a file.
type fileStamp struct {
	size, time int64
	mode       fs.FileMode
	hash       uint64 // a hash of the content; 0 until the file changes, and for a large file
	emptied    bool   // the file had content, and is empty now
}

func stampOf(info fs.FileInfo) fileStamp {
	return fileStamp{size: info.Size(), time: info.ModTime().UnixNano(), mode: info.Mode()}
}

// maxHashedSize is the size in bytes of the largest file whose content is hashed.
const maxHashedSize = 4 << 20

var hashSeed = maphash.MakeSeed()

// restamp returns the current stamp of a file, and whether the file differs from s. It compares the content where both
// hashes are known, because two saves can have the same time, and editors save unchanged text.
func (s fileStamp) restamp(file string, info fs.FileInfo) (now fileStamp, changed bool) {
	now = stampOf(info)
	if info.Mode().IsRegular() && now.size <= maxHashedSize {
		if content, err := os.ReadFile(file); err == nil {
			now.hash = maphash.Bytes(hashSeed, content) | 1
		}
	}

	now.emptied = now.size == 0 && (s.size > 0 || s.emptied)

	if s.hash != 0 && now.hash != 0 {
		return now, s.hash != now.hash || s.mode != now.mode
	}

	return now, !s.matches(info)
}

// matches reports whether a file still has the size, time and mode of the stamp.
func (s fileStamp) matches(info fs.FileInfo) bool {
	s.hash = 0
	s.emptied = false
	return s == stampOf(info)
}

// sourceTree tracks the files of a source, which may be a single file. Its names are relative, with slashes.
type sourceTree struct {
	route.Source
	isSingleFile bool                 // the source is one of route.Route.Files
	files        map[string]fileStamp // nil before the first scan
	folders      map[string]int64     // the modification time of the newest file in each folder
	// admits reports whether a file or folder belongs to the source.
	admits     func(name string, folder bool) bool
	scanFailed bool // the last scan has failed
	// lastSaveByFile has the number of the last save of each file that has changed.
	lastSaveByFile map[string]int
}

func (t *sourceTree) path(name string) string { return filepath.Join(t.Dir, filepath.FromSlash(name)) }

// update applies a burst of events, and returns the files that have changed and whether the whole source was scanned. A
// single change of a known file needs no scan.
func (t *sourceTree) update(ctx context.Context, b watch.Burst) (changed []string, scanned bool, err error) {
	scanned = b.All || t.scanFailed
	for _, file := range b.Paths {
		scanned = scanned ||
			(t.Git && slices.Contains([]string{".gitignore", gitfiles.IgnoreFile, "HEAD"}, filepath.Base(file)))

		name, inside := route.Inside(t.Dir, file)
		if _, above := route.Inside(file, t.Dir); !inside {
			scanned = scanned || above
			continue
		}

		info, err := t.stat(file)
		old, known := t.files[name]
		_, wasFolder := t.folders[name]
		switch {
		case known && err != nil:
			delete(t.files, name)
			changed = append(changed, name)
		case known && isFile(info.Mode()):
			var differs bool
			t.files[name], differs = old.restamp(file, info)
			if differs {
				changed = append(changed, name)
			}
		case !scanned:
			isNew := err == nil &&
				(name == "." || (t.admits(name, info.IsDir()) && (info.IsDir() || !tempFilePattern.MatchString(name))))
			scanned = known || wasFolder || isNew
		}
	}

	if scanned || len(changed) > 1 { // git may also have added a tracked file that it ignores
		var more []string
		more, err = t.scan(ctx)
		return append(changed, more...), true, err
	}

	return changed, false, nil
}

func (t *sourceTree) stat(file string) (fs.FileInfo, error) {
	if t.isSingleFile {
		return os.Stat(file)
	}
	return os.Lstat(file)
}

func isFile(mode fs.FileMode) bool { return mode.IsRegular() || mode&fs.ModeSymlink != 0 }

// tempFilePattern matches the files that sed, GNOME's editors and others write before they replace the saved file.
var tempFilePattern = regexp.MustCompile(`(^|/)(sed\w{6}|4913|\.goutputstream-\w+)$|\.tmp([.\d]\w*\d\w*)*$|___jb_\w+___$`)

// scan reads the whole source, updates the stamps, and returns the files that differ from the previous scan.
func (t *sourceTree) scan(ctx context.Context) (changed []string, err error) {
	list, folders, err := t.listFiles(ctx)
	t.scanFailed = err != nil
	if t.scanFailed {
		return nil, err
	}

	before := t.files
	t.files = make(map[string]fileStamp, len(list))

	t.folders = make(map[string]int64, len(folders))
	for _, name := range folders {
		t.folders[name] = 0
	}

	for _, f := range list {
		s := before[f.Name]
		differs := false
		if before != nil && s == (fileStamp{}) && !f.Tracked && tempFilePattern.MatchString(f.Name) {
			continue
		}

		if before == nil {
			s = stampOf(f.Info)
		} else if !s.matches(f.Info) {
			s, differs = s.restamp(t.path(f.Name), f.Info)
		}

		t.files[f.Name] = s

		if differs {
			changed = append(changed, f.Name)
		}

		if dir := path.Dir(f.Name); f.Name != "." {
			t.folders[dir] = max(t.folders[dir], s.time)
		}

		delete(before, f.Name)
	}

	return slices.AppendSeq(changed, maps.Keys(before)), nil
}

// listFiles returns the files and folders of the source, from git if possible. It also sets t.admits.
func (t *sourceTree) listFiles(ctx context.Context) (files []gitfiles.File, folders []string, err error) {
	if info, err := t.stat(t.Dir); err != nil || !info.IsDir() || t.isSingleFile {
		t.admits = func(string, bool) bool { return false }
		if err == nil && isFile(info.Mode()) {
			files = []gitfiles.File{{Name: ".", Info: info}}
		}
		return files, nil, nil
	}

	if t.Git {
		view, err := gitfiles.Query{Dir: t.Dir, Also: t.Also, Without: t.Without}.View(ctx)
		if err == nil {
			t.admits = view.Admits
			return view.Files, view.Folders, nil
		} else if !os.IsPermission(err) || t.Also != "" { // a mount may have a folder that only a container can read
			return nil, nil, err
		}
	}

	return t.walkContext(ctx)
}

// toolFolders are folders that change without a save. They are only part of a build context because no ignore file
// names them.
var toolFolders = []string{
	".git", ".hg", ".idea", ".venv", "venv", "node_modules",
	"__pycache__", ".pytest_cache", ".mypy_cache", ".ruff_cache",
}

// walkContext lists the files and folders of the build context that are not ignored. It also sets t.admits.
func (t *sourceTree) walkContext(ctx context.Context) (files []gitfiles.File, folders []string, err error) {
	seen := dockerfile.Whole(t.Dir, "")
	if t.Dockerfile != "" {
		if seen, err = dockerfile.Open(t.Dir, t.Dockerfile); err != nil {
			return nil, nil, err
		}
	}

	t.admits = func(name string, folder bool) bool {
		base := path.Base(name)
		if slices.Contains(t.Without, name) ||
			(folder && slices.Contains(toolFolders, base)) || textfile.IsStray(base) {
			return false
		}
		return !seen.Ignores(name) || (folder && seen.MayKeepBelow(name))
	}

	err = fs.WalkDir(os.DirFS(t.Dir), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil: // the entry is gone or unreadable; a build reports that if it matters
		case len(files) > gitfiles.MaxFiles:
			return i18n.Errorf("%s has more than %d files; name those that no image needs in .dockerignore",
				t.Dir, gitfiles.MaxFiles)
		case d.IsDir() && name != "." && !t.admits(name, true):
			return fs.SkipDir
		case d.IsDir():
			folders = append(folders, name)
		case isFile(d.Type()) && t.admits(name, false):
			if info, err := d.Info(); err == nil {
				files = append(files, gitfiles.File{Name: name, Info: info})
			}
		}

		return ctx.Err()
	})

	return files, folders, err
}

// foldersToWatch returns the folders in which changes of the source appear. The folders with the newest files come
// first.
func (t *sourceTree) foldersToWatch() (list []string) {
	if len(t.folders) == 0 {
		dir := t.Dir
		for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if info, err := os.Stat(dir); err == nil && info.IsDir() {
				break
			}
		}
		return []string{dir}
	}

	newer := func(a, b string) int { return cmp.Or(cmp.Compare(t.folders[b], t.folders[a]), cmp.Compare(a, b)) }
	for _, name := range slices.SortedFunc(maps.Keys(t.folders), newer) {
		list = append(list, t.path(name))
	}

	if t.Git { // for HEAD
		list = append(list, filepath.Join(gitfiles.WorkTree(t.Dir), ".git"))
	}

	return list
}
