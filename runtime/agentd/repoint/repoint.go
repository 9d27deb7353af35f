// Package repoint reloads a reverse proxy in a container when the machines that it calls get other addresses.
//
// nginx, HAProxy and Apache resolve the names of their upstream servers once. On one server, a replaced container keeps
// its address. In a cluster it never does, so such a proxy would call a dead address for ever (ADR 0065).
package repoint

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/retry"
)

const (
	// pollInterval is shorter than the start of a machine, whose name resolves before its program runs.
	pollInterval = 500 * time.Millisecond
	// searchInterval is the pause between two searches for a proxy, while there is none.
	searchInterval = 2 * time.Second
	lookupTimeout  = 2 * time.Second
)

// Watcher follows the addresses of the machines that a container imports from. It must not be copied.
type Watcher struct {
	// Lookup resolves a name. FindProxy returns the function that reloads the proxy of this container, or nil if none
	// runs. Both may be nil, which selects the real ones.
	Lookup    func(ctx context.Context, name string) ([]string, error)
	FindProxy func() (reload func() error)

	mu sync.Mutex
	// addresses holds the sorted addresses with which the proxy was last reloaded, by name. A name stays after its
	// import has gone, because its machine has its next address before it exports anything again.
	addresses map[string][]string
	exporters []string
	// hasNewReplica is set until the proxy is reloaded for it.
	hasNewReplica bool
}

// SetExporters sets the paths of the started instances that the container imports. It does not block.
func (w *Watcher) SetExporters(paths []string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.addresses == nil {
		w.addresses = map[string][]string{}
	}

	for _, exporter := range paths {
		name, _, _ := strings.Cut(strings.TrimPrefix(exporter, "/"), "/")
		if _, isKnown := w.addresses[name]; !isKnown {
			w.addresses[name] = nil
		}

		// nginx avoids a server for ten seconds after it has refused a connection, as a starting one does. The reload
		// ends that before the next replica is stopped.
		w.hasNewReplica = w.hasNewReplica || (!slices.Contains(w.exporters, exporter) && len(paths) > 1)
	}

	w.exporters = paths
}

// Run reloads the proxy after each change, until ctx is canceled.
func (w *Watcher) Run(ctx context.Context, log *slog.Logger) {
	if w.Lookup == nil {
		w.Lookup = net.DefaultResolver.LookupHost
	}
	if w.FindProxy == nil {
		w.FindProxy = findProxy
	}

	for pause := pollInterval; retry.Sleep(ctx, pause) == nil; {
		reload := w.FindProxy()
		if reload == nil {
			pause = searchInterval
			continue
		}

		pause = pollInterval
		if !w.takeChanges(ctx) {
			continue
		}

		log.Info("reloading the proxy of this container, because a machine that it may call has changed")
		if err := reload(); err != nil {
			log.Warn("reload the proxy of this container", "error", err)
		}
	}
}

// takeChanges reports whether anything has changed since its last call.
func (w *Watcher) takeChanges(ctx context.Context) bool {
	w.mu.Lock()
	names := slices.Collect(maps.Keys(w.addresses))
	w.mu.Unlock()

	current := map[string][]string{}
	for _, name := range names {
		current[name] = w.resolve(ctx, name)
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	hasChanged := w.hasNewReplica
	w.hasNewReplica = false

	// A proxy refuses to reload while a name is missing, so a name that returns counts even with its previous address.
	for name, addresses := range current {
		hasChanged = hasChanged || (addresses != nil && !slices.Equal(addresses, w.addresses[name]))
		w.addresses[name] = addresses
	}

	return hasChanged
}

// resolve returns the sorted addresses of a name, or nil if it has none.
func (w *Watcher) resolve(ctx context.Context, name string) []string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	addresses, err := w.Lookup(ctx, name)
	if err != nil {
		return nil
	}

	return slices.Sorted(slices.Values(addresses))
}
