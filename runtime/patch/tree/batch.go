package tree

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/patch"
)

const (
	// tempName is the name of a file until it is complete. File watchers take it for the backup of an editor.
	tempName = ".roboconf-patch~"
	// pythonCache has the compiled modules of a folder, as NAME.TAG.pyc (PEP 3147).
	pythonCache = "__pycache__"
)

// batch applies the changes of one Apply or Reset to a Tree. It implements patch.Batch.
type batch struct {
	*Tree
	mounts    []string
	inherited map[string]bool
	owners    map[string]owner
	emptied   map[string]bool // the folders from which something was removed
	result    patch.Result
	err       error
}

// Add gives a path its wanted state, and records the outcome for End.
func (b *batch) Add(f patch.File, content io.Reader, size int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.recordOutcome(f.Path, b.apply(f, node{mode: f.Mode &^ fs.ModeType, content: content, size: size}))
}

// apply removes the path of f, or writes a link or the node n there, with the owner that f names. It fails if the path
// is not absolute and clean. It returns errEqual, errMounted or errWritten for a path that it leaves unchanged.
func (b *batch) apply(f patch.File, n node) (err error) {
	switch {
	case !path.IsAbs(f.Path) || path.Clean(f.Path) != f.Path || f.Path == "/":
		return i18n.Errorf("it is not the absolute path of a file")
	case f.Kind == patch.Removed:
		return b.remove(f.Path)
	case f.Kind == patch.Link:
		n = node{mode: fs.ModeSymlink, target: f.Target}
	}

	if f.Owner != "" {
		o, known := b.owners[f.Owner]
		if !known {
			if o, err = lookUpOwner(f.Owner); err != nil {
				return err
			}
		}

		n.owner = &o
		b.owners[f.Owner] = o
	}

	return b.putNode(f.Path, n)
}

// recordOutcome adds a path to the list of the result that err calls for, or keeps err if it is the first failure.
func (b *batch) recordOutcome(name string, err error) {
	switch r := &b.result; {
	case err == nil:
		r.Changed = append(r.Changed, name)
	case errors.Is(err, errMounted):
		r.Mounted = append(r.Mounted, name)
	case errors.Is(err, errWritten):
		r.Written = append(r.Written, name)
	case !errors.Is(err, errEqual):
		b.err = cmp.Or(b.err, i18n.Errorf("write %s: %w", name, err))
	}
}

// End removes the folders that have become empty, and returns the result with the first error.
func (b *batch) End() (patch.Result, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	for _, dir := range slices.Sorted(maps.Keys(b.emptied)) {
		// A folder that cannot be removed harms nothing.
		for _, info := b.locate(dir); info != nil && info.IsDir() && b.remove(dir) == nil; {
			dir = path.Dir(dir)
		}
	}

	return b.result, b.err
}

// remove removes a file or an empty folder, unless it has to stay.
func (b *batch) remove(name string) error {
	name, old := b.locate(name)
	switch {
	case b.isMounted(name):
		return errMounted
	case old == nil || (old.IsDir() && b.mustKeepFolder(name)):
		return errEqual
	}

	if err := b.checkRemovable(name); err != nil {
		return err
	}

	b.emptied[path.Dir(name)] = true
	return b.deleteAll(name)
}

// mustKeepFolder reports whether a folder has to stay. A folder that contains only Python's cache counts as empty,
// because Python would import it as a package (PEP 420).
func (b *batch) mustKeepFolder(dir string) bool {
	source, _ := b.options.Source(dir)

	f, err := os.Open(dir)
	if err != nil {
		return true
	}
	defer f.Close()

	names, _ := f.Readdirnames(2) // io.EOF for none
	return len(names) > 1 || (len(names) == 1 && names[0] != pythonCache) || dir == source ||
		slices.Contains(b.options.Keep, dir) || (path.Dir(dir) == "/" && b.ledger.entries[dir].Origin != originAdded)
}

// deleteAll removes a path with everything below it, and records the changes in the ledger. The caller must have called
// checkRemovable.
func (b *batch) deleteAll(name string) error {
	old, err := os.Lstat(name)
	if err != nil {
		return err
	}

	if old.IsDir() {
		_ = os.RemoveAll(path.Join(name, pythonCache)) // the removal of the folder reports these errors
		below, _ := os.ReadDir(name)
		for _, e := range below {
			if err := b.deleteAll(path.Join(name, e.Name())); err != nil {
				return err
			}
		}
	}

	if err := b.recordChange(name, old, Stamp{}); err != nil {
		return err
	}

	removeCompiled(name)

	if err := os.Remove(name); err != nil || b.ledger.entries[name].Origin != originAdded {
		return err
	}

	return b.ledger.set(Entry{Path: name, Origin: originForgotten})
}

// putNode writes a node at a path, and creates the missing folders above it. It leaves mounted and equal files alone,
// as well as files that the program has written.
func (b *batch) putNode(name string, n node) error {
	name, old := b.locate(name)
	if b.isMounted(name) {
		return errMounted
	}

	n.inheritFrom(old)

	if old == nil {
		if _, above := b.locate(path.Dir(name)); above == nil || !above.IsDir() {
			if err := b.putNode(path.Dir(name), node{mode: fs.ModeDir | 0o755, owner: n.owner}); err != nil {
				return err
			}
		}
		return b.replaceAtomically(name, nil, n)
	}

	return withNode(name, func(has node) error {
		if n.mode.IsRegular() && has.mode.IsRegular() && b.isWrittenByProgram(name, old) {
			n.mode = has.mode
			if !n.equals(has) {
				return errWritten
			}
			return b.adopt(name, old)
		}

		if n.equals(has) {
			return errEqual
		}

		err := b.checkRemovable(name)
		if err == nil && (old.IsDir() || n.mode.IsDir()) { // rename(2) does not swap these
			err = b.deleteAll(name)
			old = nil
		}

		if err != nil {
			return err
		}

		return b.replaceAtomically(name, old, n)
	})
}

// adopt makes a file that the program has written count as copied, because the client has the same content.
func (b *batch) adopt(name string, info fs.FileInfo) error {
	if lstat(name+"-wal") != nil { // see isWrittenByProgram
		return errEqual
	}
	e := Entry{
		Path:   name,
		Origin: cmp.Or(b.ledger.entries[name].Origin, originAdopted),
		Stamps: [2]Stamp{stampOf(info)},
	}
	return errors.Join(b.recordFolder(path.Dir(name)), b.ledger.set(e))
}

// replaceAtomically writes a node beside a path, and then renames it to the path.
func (b *batch) replaceAtomically(name string, old fs.FileInfo, n node) error {
	next := path.Join(path.Dir(name), tempName)
	defer os.Remove(next)

	err := n.write(next)

	// Python keeps a compiled module for a source with the same second and size (PEP 552), and nginx its ETag.
	if now := lstat(next); err == nil && now != nil && old != nil && n.mode.IsRegular() {
		if last := old.ModTime().Unix(); now.ModTime().Unix() <= last {
			err = os.Chtimes(next, time.Time{}, time.Unix(last+1, 0))
		}
	}

	if err == nil {
		err = b.recordChange(name, old, stampOf(lstat(next)))
	}

	if err != nil {
		return err
	}

	removeCompiled(name)
	return os.Rename(next, name)
}

// removeCompiled removes what Python has compiled from a file, because Python does not check all compiled modules
// against their source (PEP 552).
func removeCompiled(name string) {
	if path.Ext(name) != ".py" {
		return
	}

	cache := path.Join(path.Dir(name), pythonCache)
	all, _ := os.ReadDir(cache) // it may be missing
	for _, e := range all {
		if strings.HasPrefix(e.Name(), strings.TrimSuffix(path.Base(name), "py")) {
			_ = os.Remove(path.Join(cache, e.Name()))
		}
	}
}
