package workspace

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// resolveLinks returns the path with its symbolic links resolved, or the path itself if the file does not exist.
func resolveLinks(path string) (string, error) {
	target, err := filepath.EvalSymlinks(path)
	if err == nil {
		return target, nil
	}

	if _, lost := os.Lstat(path); errors.Is(err, fs.ErrNotExist) && lost != nil {
		return path, nil
	}

	return "", i18n.Errorf("the target of the link does not exist: %w", withoutPath(err))
}

// writeAtomically replaces the text of a file so that after any failure the file has either the old or the new text.
// old describes the existing file, and is nil if there is none. A file with several hard links is overwritten instead.
func writeAtomically(path, text string, old fs.FileInfo) error {
	f, err := atomicfile.Create(filepath.Dir(path), 0o666)
	if err != nil {
		return i18n.Errorf("write a temporary file beside it: %w", withoutPath(err))
	}
	defer f.Discard()

	if old != nil && isHardLinked(old) {
		return withoutPath(overwrite(path, text, f.File, old))
	}

	_, err = f.WriteString(text)
	if err == nil && old != nil {
		copyOwner(f.File, old)
		err = f.Chmod(old.Mode())
	}

	if err == nil {
		err = f.Commit(path)
	}

	return withoutPath(err)
}

// overwrite writes a text into an existing file, because renaming would separate it from its other names. The text is
// written to spare first, so that a full disk leaves the file unchanged and a crash leaves a complete copy.
func overwrite(path, text string, spare *os.File, old fs.FileInfo) error {
	err := spare.Chmod(old.Mode())
	if err == nil {
		_, err = spare.WriteString(text)
	}

	if err = errors.Join(err, spare.Sync()); err != nil {
		return err
	}

	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	if _, err = f.WriteString(text); err == nil {
		err = f.Truncate(int64(len(text)))
	}

	return errors.Join(err, f.Sync(), f.Close())
}
