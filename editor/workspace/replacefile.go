package workspace

import (
	"errors"
	"io/fs"
	"os"

	"github.com/roboconf/workbench/internal/i18n"
)

// ReplaceFile writes a text to any file as Save does: atomically, through links, with the permissions and the owner of
// the existing file. It is for commands that have no open workspace.
func ReplaceFile(file, text string) error {
	path, err := resolveLinks(file)
	if err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}

	old, err := os.Stat(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("write %s: %w", file, withoutPath(err))
	}
	if err == nil && !old.Mode().IsRegular() {
		return i18n.Errorf("write %s: it is not a regular file: %s", file, old.Mode())
	}

	if err != nil {
		old = nil
	}

	if err := writeAtomically(path, text, old); err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}

	return nil
}
