package workspace

import (
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// Form returns the current form of a file on the disk.
func (w *Workspace) Form(file string) textfile.Form {
	w.mu.Lock()
	d := w.disk
	w.mu.Unlock()
	return d.files[file].diskForm()
}

// Recode immediately converts a file to UTF-8 with standard line endings. Unsaved text stays unsaved. undo restores the
// previous bytes, unless another program has changed the file.
func (w *Workspace) Recode(file string) (next *Snapshot, undo func() (*Snapshot, error), err error) {
	w.ioMu.Lock()
	defer w.ioMu.Unlock()

	w.mu.Lock()
	lies := w.disk.nameOnDisk(file)
	w.mu.Unlock()

	before, text, err := w.recode(lies)
	if err != nil {
		return w.Snapshot(), nil, i18n.Errorf("save %s as UTF-8: %w", file, withoutPath(err))
	}

	return w.rescanFile(lies), func() (*Snapshot, error) {
		w.ioMu.Lock()
		defer w.ioMu.Unlock()

		path, err := resolveLinks(w.path(lies))
		if err != nil {
			return w.Snapshot(), err
		}

		info, err := os.Stat(path)
		if err == nil {
			var now []byte
			if now, err = os.ReadFile(path); err == nil && string(now) != text {
				err = ErrChanged
			}
		}

		if err == nil {
			err = writeAtomically(path, string(before), info)
		}

		if err != nil {
			return w.Snapshot(), i18n.Errorf("save %s as it was: %w", file, withoutPath(err))
		}

		return w.rescanFile(lies), nil
	}, nil
}

// recode converts a file on the disk, and returns its previous bytes and its text.
func (w *Workspace) recode(file string) (before []byte, text string, err error) {
	path, err := resolveLinks(w.path(file))
	if err != nil {
		return nil, "", err
	}

	info, err := os.Stat(path)
	if err == nil {
		err = textfile.Refusal(info)
	}
	if err == nil {
		before, err = os.ReadFile(path)
	}

	text, form := textfile.Decode(before)
	switch {
	case err != nil:
		return nil, "", err
	case !form.Readable():
		return nil, "", ErrEncoding
	case info.Mode().Perm()&0o222 == 0:
		return nil, "", ErrReadOnly
	}

	return before, text, writeAtomically(path, text, info)
}

// rescanFile reads a file again after it was written, and returns the new snapshot. The caller holds ioMu.
func (w *Workspace) rescanFile(file string) *Snapshot {
	text, form, err := textfile.ReadFile(w.path(file))

	w.mu.Lock()
	defer w.mu.Unlock()

	if err == nil {
		w.setScan(w.scanned.withWrittenFile(file, text, form))
	}

	return w.takeSnapshot()
}
