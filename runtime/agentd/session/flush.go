package session

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/redis"
)

// flushRedis serves the mode execwire.Flush. It makes the Redis servers of the machine save their data, and sends a
// report.
func (h *helper) flushRedis(ctx context.Context, dir string, instances []string) error {
	report, err := redis.Flush(ctx, sync.OnceValues(func() (list []redis.Command, err error) {
		for _, path := range instances {
			i, unknown := queryAgent(dir, path)
			list = append(list, redis.Command{Args: i.Args, Env: i.Env, Dir: i.Dir})
			err = cmp.Or(err, unknown)
		}
		return list, err
	}))
	if err != nil {
		return err
	}

	report.HasDataFolder = hasFile(filepath.Join(filepath.Dir(dir), "data"))

	text, err := i18n.Marshal(report)
	return errors.Join(err, h.Send(execwire.Ready, nil), h.Send(execwire.Output, text))
}

// hasFile reports whether a folder contains anything but empty folders.
func hasFile(folder string) bool {
	entries, _ := os.ReadDir(folder) // It may be missing.

	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return !e.IsDir() || hasFile(filepath.Join(folder, e.Name()))
	})
}
