package removal

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
)

// Suffix is appended to the name of a folder that is being removed, so that it no longer counts as a deployment.
const Suffix = ".removed"

// RemoveFolder removes the folder of a deployment. It renames the folder first, so that other programs see it disappear
// atomically. After a crash, the next down removes the rest.
func RemoveFolder(dir string) error {
	gone := dir + Suffix
	if err := os.RemoveAll(gone); err != nil {
		return i18n.Errorf("remove what an earlier down left: %w", err)
	}

	if err := os.Rename(dir, gone); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("remove the state of the deployment: %w", err)
	}

	if err := os.RemoveAll(gone); err != nil {
		return i18n.Errorf("remove the state of the deployment: %w", err)
	}

	return nil
}

// RemoveLeftovers removes the folders below root that an interrupted down has left.
func RemoveLeftovers(root string) error {
	left, err := filepath.Glob(filepath.Join(root, "*"+Suffix))
	if err != nil {
		return err
	}

	for _, dir := range left {
		if err := os.RemoveAll(dir); err != nil {
			return i18n.Errorf("remove what an earlier down left: %w", err)
		}
	}

	return nil
}
