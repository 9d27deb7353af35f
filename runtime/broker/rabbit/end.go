//go:build unix

package rabbit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
)

// End stops what a killed process left running in a folder. It starts nothing and succeeds if nothing runs. It
// returns ErrBusy if a running Server uses the folder.
func End(ctx context.Context, dir string, log *slog.Logger) error {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}

	lock, err := lockFolder(dir)
	if err != nil {
		return fmt.Errorf("end RabbitMQ in %s: %w", dir, err)
	}
	defer lock.Close()

	if err := stopOrphans(ctx, &home{dir: dir}, log); err != nil {
		return fmt.Errorf("end RabbitMQ in %s: %w", dir, err)
	}

	return nil
}
