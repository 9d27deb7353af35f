package scaffold

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

// lockModel waits until no other process generates the model in a folder, and keeps the others out until unlock is
// called. It then rolls back a change that a killed process has left unfinished.
//
// The lock is on the folder of the project, because the model may not exist yet, and because a folder leaves no file
// behind. On a file system that cannot lock folders, only the check of each file before it is replaced remains.
func lockModel(ctx context.Context, model string) (unlock func(), err error) {
	dir := model
	if filepath.Base(model) == workspace.ModelFolder {
		dir = filepath.Dir(model)
	}

	folder, err := os.Open(dir)
	if err != nil {
		return nil, i18n.Errorf("open %s: %w", dir, errors.Unwrap(err))
	}

	lock := &filelock.File{File: folder}
	unlock = func() { _ = lock.Close() } // nothing was written to it

	isFree := retry.Until(ctx, func() bool {
		if errors.Is(filelock.TryLock(folder), filelock.ErrLocked) {
			return false
		}

		err = edit.Recover(model)
		return !errors.Is(err, filelock.ErrLocked)
	})
	if !isFree || err != nil {
		unlock()
		return nil, cmp.Or(ctx.Err(), err)
	}

	return unlock, nil
}
