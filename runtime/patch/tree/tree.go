// Package tree changes the files of a container so that the changes can be undone.
package tree

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/patch"
)

// InheritedPrefix begins the names of the files that list what the program wrote in an earlier container, separated by
// zero bytes. The lists are needed because the times of the listed files do not distinguish them from the files of the
// image.
const InheritedPrefix = "/.roboconf/inherited-"

// Options configure a Tree.
type Options struct {
	Dir       string // the folder with the ledger and the originals
	Inherited string // the prefix of the inherited lists (see InheritedPrefix), or ""
	// Mounts returns all mount points except the root.
	Mounts func() ([]string, error)
	// Source returns the folder of a recipe's source that contains a path, and when it was written. It returns "" for a
	// path of the image.
	Source func(name string) (folder string, written time.Time)
	// Keep are folders that stay when they are empty, because programs run in them.
	Keep []string
}

// Tree changes the files of a container, and implements patch.Files. It keeps the original of each changed path, and
// stores an entry in its ledger before each change.
type Tree struct {
	options Options
	// firstAgentStart is when the first agent process started, which was before any program.
	firstAgentStart time.Time

	mu     sync.Mutex
	ledger ledger
}

// Open returns a Tree that continues with what an earlier process has left in Options.Dir.
func Open(o Options) (*Tree, error) {
	first := path.Join(o.Dir, "began")
	if err := cmp.Or(os.MkdirAll(path.Join(o.Dir, "originals"), 0o700), createIfMissing(first)); err != nil {
		return nil, err
	}

	info, err := os.Stat(first)
	if err != nil {
		return nil, err
	}

	t := &Tree{options: o, firstAgentStart: info.ModTime()}
	return t, t.ledger.open(path.Join(o.Dir, LedgerFile))
}

// createIfMissing creates an empty file, unless it exists.
func createIfMissing(name string) error {
	f, err := os.OpenFile(name, os.O_RDONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return f.Close()
}

// originalPath returns where the original of a path is kept.
func (t *Tree) originalPath(name string) string {
	return fmt.Sprintf("%s/originals/%x", t.options.Dir, sha256.Sum256([]byte(name)))
}

// Begin starts a batch of changes.
func (t *Tree) Begin() patch.Batch { return t.newBatch() }

// newBatch starts a batch, for which it reads the current mount points and the lists of inherited files. If the mount
// points cannot be read, the batch keeps that error and treats the root as mounted.
func (t *Tree) newBatch() *batch {
	b := &batch{Tree: t, inherited: map[string]bool{}, emptied: map[string]bool{}, owners: map[string]owner{}}
	b.mounts, b.err = t.options.Mounts()
	if b.err != nil {
		b.mounts = []string{"/"}
	}

	if t.options.Inherited != "" {
		lists, _ := filepath.Glob(t.options.Inherited + "*") // the pattern is valid
		for _, list := range lists {
			text, _ := os.ReadFile(list) // it is never removed
			for name := range strings.SplitSeq(string(text), "\x00") {
				b.inherited[name] = true
			}
		}
	}

	return b
}

// Copied returns the sorted paths that the tree has changed, and that are still as it left them.
func (t *Tree) Copied() (names []string) {
	t.mu.Lock()
	defer t.mu.Unlock()

	for name, e := range t.ledger.entries {
		if info, err := os.Lstat(name); err == nil && e.Has(stampOf(info)) {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

// Reset restores the originals below a folder and removes the added files. changed tells whether there were any. For a
// folder other than the root it also forgets the files, because the caller replaces them.
func (t *Tree) Reset(folder string) (changed bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	entries := t.ledger.entries
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(entries)), func(name string) bool {
		return !isWithin(name, folder)
	})
	if len(names) == 0 {
		return false, nil
	}

	b := t.newBatch()
	for _, name := range slices.Backward(names) {
		if entries[name].Origin == originAdded {
			b.recordOutcome(name, b.remove(name))
		}
	}

	for _, name := range names {
		if entries[name].Origin == originSaved {
			b.recordOutcome(name, withNode(t.originalPath(name), func(n node) error { return b.putNode(name, n) }))
		}
	}

	if b.err == nil {
		b.err = t.dropOriginals(names, folder != "/")
	}

	return len(b.result.Changed) > 0, b.err
}

// dropOriginals finishes a reset by rewriting the ledger and deleting the saved originals of names. It also removes the
// file patch.Marker if no path has a change left to undo. The entries stay unless forget is set, because engines list
// restored files as changed.
func (t *Tree) dropOriginals(names []string, forget bool) error {
	for _, name := range names {
		if e, ok := t.ledger.entries[name]; !ok || forget {
			delete(t.ledger.entries, name)
		} else if e.Origin != originAdopted {
			t.ledger.entries[name] = Entry{Path: name, Stamps: e.Stamps}
		}
	}

	err := t.ledger.rewrite()
	if err != nil {
		return err
	}

	for _, name := range names {
		err = cmp.Or(err, os.RemoveAll(t.originalPath(name)))
	}

	for _, e := range t.ledger.entries {
		if e.Origin != originSame && e.Origin != originAdopted {
			return err
		}
	}

	return cmp.Or(err, os.RemoveAll(path.Join(t.options.Dir, patch.Marker)))
}

// recordChange prepares a change of a path by writing its entry to the ledger. For the first change of the path, it
// also creates the file patch.Marker, saves the original and records the folder. old is nil if the path is missing now,
// and next is zero if it will be missing.
func (t *Tree) recordChange(name string, old fs.FileInfo, next Stamp) error {
	e := Entry{Path: name, Origin: t.ledger.entries[name].Origin, Stamps: [2]Stamp{next, stampOf(old)}}
	if e.Origin != originSame {
		return t.ledger.set(e)
	}

	err := createIfMissing(path.Join(t.options.Dir, patch.Marker))
	e.Origin = originAdded
	if old != nil {
		e.Origin = originSaved
		err = errors.Join(err, withNode(name, func(n node) error { return n.write(t.originalPath(name)) }))
	}

	if err = errors.Join(err, t.recordFolder(path.Dir(name))); err != nil {
		return err
	}

	return t.ledger.set(e)
}

// recordFolder notes the folder of a changed path, because engines list it as changed from now on.
func (t *Tree) recordFolder(dir string) error {
	if _, ok := t.ledger.entries[dir]; ok {
		return nil
	}
	return t.ledger.set(Entry{Path: dir, Stamps: [2]Stamp{{Folder: true}}})
}

// isWithin reports whether a path is the given folder or is below it.
func isWithin(name, folder string) bool {
	return name == folder || folder == "/" || strings.HasPrefix(name, folder+"/")
}
