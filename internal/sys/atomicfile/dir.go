package atomicfile

import (
	"errors"
	"io/fs"
	"os"
)

// ReplaceDir replaces the folder dir with the folder next, by renaming next. dir may be missing. Both must be on the
// same file system. After an error, dir and next are unchanged.
//
// It takes two renames. Between them, dir is missing and its previous content is in next + ".old".
func ReplaceDir(dir, next string) error {
	previous := next + ".old"
	if err := os.RemoveAll(previous); err != nil {
		return err
	}

	err := os.Rename(dir, previous)
	if errors.Is(err, fs.ErrNotExist) {
		return os.Rename(next, dir)
	}
	if err != nil {
		return err
	}

	if err := os.Rename(next, dir); err != nil {
		rollbackErr := os.Rename(previous, dir)
		return errors.Join(err, rollbackErr)
	}

	// dir has been replaced, so a leftover must not be reported as a failure.
	_ = os.RemoveAll(previous)

	return nil
}
