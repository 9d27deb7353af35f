//go:build unix

package agentd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"
)

// tempDirKeeper returns a function that recreates the TMPDIR of recipes if it is gone, because systemd-tmpfiles removes
// old folders below /tmp (tmpfiles.d(5), "Age"). The function does nothing unless the folder belongs to this account
// when tempDirKeeper is called.
func tempDirKeeper(environ []string) func() error {
	dir := ""
	for _, variable := range environ {
		if value, ok := strings.CutPrefix(variable, "TMPDIR="); ok {
			dir = value
		}
	}

	original, err := os.Lstat(dir)
	if err != nil || !isOwnDir(original) {
		return func() error { return nil }
	}

	return func() error {
		current, err := os.Lstat(dir)
		if errors.Is(err, fs.ErrNotExist) {
			if err = os.Mkdir(dir, 0o700); err == nil {
				err = os.Chmod(dir, original.Mode()) // Restore the mode regardless of the umask.
			}
		} else if err == nil && !isOwnDir(current) { // Any user can take a free name in /tmp.
			err = fmt.Errorf("%s is not a folder of this account any more; remove it", dir)
		}

		if err != nil {
			return fmt.Errorf("make the folder for temporary files: %w", err)
		}

		return nil
	}
}

func isOwnDir(info fs.FileInfo) bool {
	stat, known := info.Sys().(*syscall.Stat_t)
	return known && info.IsDir() && int(stat.Uid) == os.Geteuid()
}
