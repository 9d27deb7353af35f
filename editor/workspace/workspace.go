// Package workspace holds an open application with its unsaved text.
package workspace

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/textfile"
)

// Snapshot is the state of the application at one moment, including unsaved text. It is immutable.
type Snapshot struct {
	Version  int
	Result   *load.Result
	Problems []diag.Problem
	// Dirty marks the files whose text differs from the disk, the files and folders that will be moved, and the files
	// that will be deleted.
	Dirty map[string]bool
	// All lists the paths of all regular files of the folder, except hidden ones, sorted.
	All []string
	// Settings lists the paths of the files in .roboconf, sorted. They are not in All.
	Settings []string
	// FS is the folder, with unsaved text in place of the saved files.
	FS fs.FS

	workspace *Workspace
}

// Workspace is an open application folder. It is safe for concurrent use.
//
// Unsaved text is kept in memory until it is saved. If another program writes a file meanwhile, the change is reported,
// and the file is not overwritten without a confirmation.
type Workspace struct {
	dir     string
	analyse analyser
	group   *Group // nil for a single application

	// ioMu is locked while the disk is read or written. It is locked before mu.
	ioMu sync.Mutex
	// projectFiles lists the files outside of the folder that were read, see IsAbove. Changing it requires ioMu and mu.
	projectFiles []string
	// mu guards the fields below. An edit needs no other lock.
	mu       sync.Mutex
	scanned  *disk              // the last scan
	disk     *disk              // the last scan, with the unsaved moves applied
	actions  []pendingAction    // changes that are saved together; no file is in two of them
	saving   pendingAction      // the action that is being saved
	overlays map[string]overlay // never changed in place, because snapshots share it
	view     view               // the view of the latest snapshot
	snap     *Snapshot
	memo     check.Memo
	epoch    int // epoch of the group when snap was made
}

// overlay is the unsaved text of a file.
type overlay struct {
	text       string
	base       string        // the saved text when the editing began
	existed    bool          // the file existed
	executable bool          // the file is new and executable
	form       textfile.Form // the form that the saved file will have
}

// analyser builds the model of a folder with its findings.
type analyser func(fsys fs.FS, prev *load.Result, o check.Options) (*load.Result, []diag.Problem)

func loadAndCheck(fsys fs.FS, prev *load.Result, o check.Options) (*load.Result, []diag.Problem) {
	r := load.Dir(fsys, check.Loading(fsys, load.Options{}), prev)
	return r, check.With(r, fsys, o)
}

// Open opens a folder.
func Open(dir string) (*Workspace, error) { return open(dir, loadAndCheck) }

func open(dir string, a analyser) (*Workspace, error) { return openIn(dir, a, nil) }

// openIn reads the folder of an application from disk, and returns its workspace with a first snapshot. The workspace
// uses the analyser a, and refers to the group g. It fails if dir is not a folder that can be read.
func openIn(dir string, a analyser, g *Group) (*Workspace, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return nil, i18n.Errorf("open %s: %w", dir, err)
	}

	info, err := os.Stat(abs)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, i18n.Errorf("open %s: there is no such folder: %w", dir, err)
	case err != nil:
		return nil, i18n.Errorf("open %s: %w", dir, err)
	case !info.IsDir():
		return nil, i18n.Errorf("open %s: it is a file; give the folder of the application", dir)
	}

	d, err := scan(abs, nil)
	if err != nil {
		return nil, err
	}

	w := &Workspace{dir: abs, analyse: a, scanned: d, disk: d, group: g}
	w.takeSnapshot()
	return w, nil
}

// takeSnapshot makes a snapshot of the current state. The caller holds mu, or is the only user.
func (w *Workspace) takeSnapshot() *Snapshot {
	w.view = newView(w.disk, w.overlays, w.view)
	w.view.projectFiles = w.projectFiles
	next := &Snapshot{
		Version:   1,
		Dirty:     make(map[string]bool, len(w.overlays)),
		All:       w.view.all,
		FS:        w.view,
		workspace: w,
	}
	next.Settings = w.view.settings

	var prev *load.Result
	if w.snap != nil {
		next.Version = w.snap.Version + 1
		prev = w.snap.Result
	}

	for name := range w.overlays {
		next.Dirty[name] = true
	}

	for _, name := range w.movedNames() {
		next.Dirty[name] = true
	}

	others, epoch := w.group.neighbours(w)
	o := check.Options{Memo: &w.memo}
	for _, other := range others {
		o.Beside = append(o.Beside, other.Result.App)
	}

	next.Result, next.Problems = w.analyse(next.FS, prev, o)
	w.epoch = w.group.publish(w, next.Result, epoch)
	w.snap = next

	return next
}

// isStale reports whether another open application changed its external exports since the latest snapshot.
func (w *Workspace) isStale() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.isStaleLocked()
}

// isStaleLocked works like isStale, for callers that hold mu.
func (w *Workspace) isStaleLocked() bool {
	return w.group != nil && w.group.currentEpoch() != w.epoch
}

// Dir returns the folder of the application.
func (w *Workspace) Dir() string { return w.dir }

// Snapshot returns the latest snapshot. If another open application has changed its external exports since, it makes a
// new snapshot.
func (w *Workspace) Snapshot() *Snapshot {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.isStaleLocked() {
		return w.takeSnapshot()
	}

	return w.snap
}

// Edit sets the unsaved text of a file and returns the next snapshot. It does not write to the disk.
func (w *Workspace) Edit(file, text string) *Snapshot {
	w.mu.Lock()
	defer w.mu.Unlock()

	o, hasOverlay := w.overlays[file]
	onDisk, had := w.disk.text(file)
	switch {
	case !w.view.isValidName(file) || file == "." ||
		(hasOverlay && o.text == text) || (!hasOverlay && had && onDisk == text):
		return w.snap
	case !hasOverlay:
		o.base = onDisk
		o.existed = had
	}

	o.text = text

	if had && onDisk == text {
		return w.removeOverlay(file)
	}

	return w.setOverlay(file, o)
}

// setOverlay sets the unsaved text of a file and returns the next snapshot.
func (w *Workspace) setOverlay(file string, o overlay) *Snapshot {
	overlays := maps.Clone(w.overlays)
	if overlays == nil {
		overlays = map[string]overlay{}
	}

	overlays[file] = o
	w.overlays = overlays
	return w.takeSnapshot()
}

// removeOverlay drops the unsaved text of a file and returns the next snapshot.
func (w *Workspace) removeOverlay(file string) *Snapshot {
	overlays := maps.Clone(w.overlays)
	delete(overlays, file)
	w.overlays = overlays
	return w.takeSnapshot()
}

// Revert discards the unsaved text of a file.
func (w *Workspace) Revert(file string) *Snapshot {
	w.mu.Lock()
	defer w.mu.Unlock()

	if _, hasOverlay := w.overlays[file]; !hasOverlay {
		return w.snap
	}

	return w.removeOverlay(file)
}

// Rebase sets the saved text that the unsaved text of a file is based on, or no file if gone is set. Callers use it
// after the user has merged the text on the disk, or has decided to replace it. Save refuses to overwrite any newer
// text.
func (w *Workspace) Rebase(file, base string, gone bool) *Snapshot {
	w.mu.Lock()
	defer w.mu.Unlock()

	o, hasOverlay := w.overlays[file]
	if !hasOverlay {
		return w.snap
	}

	overlays := maps.Clone(w.overlays)
	o.base = base
	o.existed = !gone
	overlays[file] = o
	w.overlays = overlays // the texts are the same, so the snapshot is still valid

	return w.snap
}

// maxEditableSize is the size in bytes of the largest text that can be edited.
const maxEditableSize = 4 << 20

// previewSize is how many bytes of a longer text are displayed.
const previewSize = 256 << 10

// Doc is the text of a file for an editor.
type Doc struct {
	Text     string
	ReadOnly i18n.Text // a sentence that says why it cannot be changed; "" if it can
}

// Read returns the text of any file of the folder, including unsaved text. If the file is too long, it returns only the
// beginning. A text in an unknown encoding is read-only (DSL-1), because it could not be written back unchanged.
func (w *Workspace) Read(file string) (Doc, error) {
	if err := w.trackProjectFile(file); err != nil {
		return Doc{}, i18n.Errorf("read %s: %w", file, withoutPath(err))
	}

	snap := w.Snapshot()
	fsys := snap.FS
	info, err := fs.Stat(fsys, file)
	if err != nil {
		return Doc{}, i18n.Errorf("read %s: %w", file, withoutPath(err))
	}
	if info.Size() > maxEditableSize && info.Mode().IsRegular() {
		return w.readPreview(file, info.Size())
	}

	text, form, err := textfile.Read(fsys, file)
	if err != nil {
		return Doc{}, i18n.Errorf("read %s: %w", file, withoutPath(err))
	}

	doc := newDoc(text, form)
	doc.ReadOnly = cmp.Or(doc.ReadOnly, snap.Packaged(file))
	return doc, nil
}

// Packaged returns a sentence that says why a file of a package is read-only, or "" for any other file.
func (s *Snapshot) Packaged(file string) i18n.Text {
	if s == nil || s.Result == nil {
		return ""
	}

	if p := s.Result.PackageOf(file); p != nil {
		return i18n.Textf("The package %s is read-only. Set variables in your instances, or extend its components.",
			p.Name)
	}

	return ""
}

const (
	notText = "This file is not text, so it is not shown."
	notUTF8 = "This file is not in UTF-8, so it cannot be changed here without damage: convert it first, with iconv for example."
)

// newDoc returns the Doc for a text, which is read-only if the text is binary or its encoding is unknown.
func newDoc(text string, form textfile.Form) Doc {
	switch form.Encoding {
	case textfile.Binary:
		return Doc{ReadOnly: notText}
	case textfile.Unknown:
		return Doc{Text: text, ReadOnly: notUTF8}
	}
	return Doc{Text: text}
}

// readPreview reads the first lines of a file that is too long.
func (w *Workspace) readPreview(file string, size int64) (Doc, error) {
	f, err := os.Open(w.path(w.Snapshot().FS.(view).disk.nameOnDisk(file)))
	if err != nil {
		return Doc{}, i18n.Errorf("read %s: %w", file, withoutPath(err))
	}
	defer f.Close()

	data, err := io.ReadAll(io.LimitReader(f, previewSize))
	if err != nil {
		return Doc{}, i18n.Errorf("read %s: %w", file, withoutPath(err))
	}

	text, form := textfile.Decode(data[:bytes.LastIndexByte(data, '\n')+1])
	doc := newDoc(text, form)
	if form.Encoding != textfile.Binary {
		doc.ReadOnly = i18n.Textf("Only the beginning is shown, and it cannot be changed here: the file has %d "+
			"MiB, the editor takes up to %d.", size>>20, maxEditableSize>>20)
	}

	return doc, nil
}

// withoutPath removes the path from an error of the file system, because the callers add the name of the file.
func withoutPath(err error) error {
	var pe *fs.PathError
	if errors.As(err, &pe) {
		return pe.Err
	}
	return err
}

// Change is a change of a file on the disk.
type Change struct {
	File    string
	Text    string // the new text; "" if Removed
	Base    string // the base of a merge: the previous saved text, or the text that the unsaved text is based on
	Removed bool
	Dirty   bool // the file has unsaved text, so the user must decide or merge
}

// Rescan reads the disk again and returns the changes since the last scan, sorted by name. If the folder cannot be
// read, nothing changes.
func (w *Workspace) Rescan() (*Snapshot, []Change, error) {
	w.ioMu.Lock()
	defer w.ioMu.Unlock()

	real, err := w.scan() // only the holder of ioMu writes w.scanned
	if err != nil {
		return w.Snapshot(), nil, err
	}

	w.mu.Lock()
	was := w.disk
	moves := w.pendingMoves()
	w.mu.Unlock()

	next := real.withMoves(moves)
	names, same := next.changedFiles(was) // without mu, because it reads files and edits must not wait

	w.mu.Lock()
	defer w.mu.Unlock()

	w.setScan(real)

	if same {
		return w.snap, nil, nil
	}

	var changes []Change
	overlays := maps.Clone(w.overlays)
	for _, name := range names {
		c := Change{
			File:    name,
			Text:    next.textAfterChange(name),
			Removed: next.files[name] == nil,
			Base:    was.textIfRead(name),
		}
		if o, hasOverlay := overlays[name]; hasOverlay && !c.Removed && o.text == c.Text {
			delete(overlays, name) // the saved text now equals the unsaved one
		} else if hasOverlay {
			c.Base = o.base
			c.Dirty = true
		}
		changes = append(changes, c)
	}

	w.overlays = overlays
	return w.takeSnapshot(), changes, nil
}

// ErrChanged means that another program changed the file since the unsaved text was made.
var ErrChanged = i18n.Errorf("another program changed the file; compare it with the disk, then merge or replace it")

// ErrReadOnly means that the permissions of a file forbid writing.
var ErrReadOnly = i18n.Errorf("the file is read-only; allow writing with chmod u+w")

// Save writes the unsaved text of a file atomically and keeps the permissions of the file. It returns ErrChanged if the
// file was changed since the text was made, unless force is set. For a link it writes the target of the link.
//
// The changes of one action are saved together: the texts of other files, new files and moves (see Act).
func (w *Workspace) Save(file string, force bool) (*Snapshot, error) {
	w.ioMu.Lock()
	defer w.ioMu.Unlock()

	files, texts := w.beginSave(file)
	if len(files)+len(w.saving.moves) == 0 {
		return w.Snapshot(), nil
	}

	forced := ""
	if force {
		forced = file
	}

	written, left, problem := w.writeAction(files, texts, forced)
	snap, err := w.finishSave(written, left)
	return snap, errors.Join(problem, err)
}

// write replaces the file, after it has checked that no unseen text is overwritten. It keeps the encoding and the line
// ends of the file if they can hold the text, and returns the form that it used.
func (w *Workspace) write(file string, o overlay, force bool) (textfile.Form, error) {
	path, info, form, err := w.prepareWrite(file, o, force)
	if err != nil {
		return form, err
	}

	if info == nil {
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			return form, err
		}
	}

	data, form := form.Encode(o.text)
	if err := writeAtomically(path, string(data), info); err != nil || info != nil || !o.executable {
		return form, err
	}

	info, err = os.Stat(path)
	if err != nil {
		return form, withoutPath(err)
	}

	return form, os.Chmod(path, info.Mode()|info.Mode()&0o444>>2) // users who may read it may run it
}

// ErrEncoding means that a file cannot be written back, because its encoding is not known.
var ErrEncoding = i18n.Errorf("its encoding is not known, so saving would lose letters; convert it to UTF-8 first")

// prepareWrite returns the path to write to, and describes the existing file if there is one. It returns an error if
// text that the user has not seen would be overwritten.
func (w *Workspace) prepareWrite(
	file string, o overlay, force bool,
) (path string, info fs.FileInfo, form textfile.Form, err error) {
	path, err = resolveLinks(w.path(file))
	if err == nil && IsAbove(file) {
		err = w.Contains(file)
	}

	if err != nil {
		return "", nil, form, err
	}

	info, err = os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if o.existed && !force {
			return "", nil, form, ErrChanged
		}
		return path, nil, form, nil
	case err != nil:
		return "", nil, form, withoutPath(err)
	case info.Mode().IsRegular() && info.Mode().Perm()&0o222 == 0:
		return "", nil, form, ErrReadOnly
	}

	now, form, err := textfile.ReadFile(path)
	switch {
	case err != nil:
		return "", nil, form, withoutPath(err)
	case !force && now != o.text && (!o.existed || now != o.base):
		return "", nil, form, ErrChanged
	case !form.Readable():
		return "", nil, form, ErrEncoding
	}

	return path, info, form, nil
}
