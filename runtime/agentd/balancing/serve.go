package balancing

import (
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/runtime/plugin/balancer"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// Flag makes the agent's program run Serve. The next argument is the folder.
const Flag = "--balance-1"

// reloadSignal makes the load balancer read its pools again.
const reloadSignal = "SIGHUP"

// rereadInterval is the time after which the load balancer reads its pools without a signal. It then notices a deleted
// folder, and tries again to open an address that was taken.
const rereadInterval = 2 * time.Second

// Serve runs the load balancer of a folder until the context ends or no pool is left. It reads the pools again after
// each value of reload. It returns an error if another process serves the folder.
func Serve(ctx context.Context, dir string, reload <-chan os.Signal, log *slog.Logger) error {
	lock, err := filelock.Open(filepath.Join(dir, lockFile))
	if err != nil {
		return err
	}
	defer lock.Close()

	s := server{dir: dir, log: log, balancer: balancer.New(log)}
	defer s.balancer.Close()

	ticker := time.NewTicker(rereadInterval)
	defer ticker.Stop()

	for s.reload() {
		select {
		case <-ctx.Done():
			return nil
		case <-reload:
		case <-ticker.C:
		}
	}

	return nil
}

// server is the state of Serve.
type server struct {
	dir      string
	log      *slog.Logger
	balancer *balancer.Balancer
	reported map[netip.AddrPort]string // see status.Errors; nil until the status is written
}

// reload applies the pools in the folder, and reports whether the load balancer is still needed. If the file cannot be
// read, the previous pools stay.
func (s *server) reload() (isNeeded bool) {
	entries, err := readEntries(s.dir)
	if err != nil {
		s.log.Warn("read the pools", "error", err)
		return s.reported != nil
	}

	if len(entries) == 0 {
		return false
	}

	failed := s.balancer.Apply(poolsOf(entries))
	errors := map[netip.AddrPort]string{}
	for _, e := range entries {
		errors[e.Listen] = ""
		if err := failed[e.Listen]; err != nil {
			errors[e.Listen] = err.Error()
		}
	}

	if maps.Equal(errors, s.reported) {
		return true
	}

	if err := writeJSON(filepath.Join(s.dir, statusFile), status{Process: process.OwnID(), Errors: errors}); err != nil {
		s.log.Warn("write the status", "error", err)
		return true
	}

	s.reported = errors

	return true
}
