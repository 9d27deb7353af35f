// Package repoint reloads a reverse proxy in a container when the machines that it calls get other addresses.
//
// nginx, HAProxy and Apache resolve the names of their upstream servers once. On one server, a replaced container keeps
// its address. In a cluster it never does, so such a proxy would call a dead address for ever (ADR 0065).
package repoint

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strconv"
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
	// Lookup resolves a name. IsReady reports whether the programs at an address are ready. FindProxy returns the
	// function that reloads the proxy of this container, or nil if none runs. nil selects the real functions.
	Lookup    func(ctx context.Context, name string) ([]string, error)
	IsReady   func(ctx context.Context, address string) bool
	FindProxy func() (reload func() error)

	mu sync.Mutex
	// names are those of the imported machines. A name stays after its import has gone, because its machine has its
	// next address before it exports anything again.
	names []string

	// addresses holds the sorted addresses with which the proxy was last reloaded, by name. starting has those of
	// replicas that were not ready then. Only Run uses them.
	addresses map[string][]string
	starting  map[string]bool
}

// AddExporters adds the paths of instances that the container imports. It does not block.
func (w *Watcher) AddExporters(paths []string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, exporter := range paths {
		name, _, _ := strings.Cut(strings.TrimPrefix(exporter, "/"), "/")
		if !slices.Contains(w.names, name) {
			w.names = append(w.names, name)
		}
	}
}

// Run reloads the proxy after each change, until ctx is canceled. readinessPort is that of all machines.
func (w *Watcher) Run(ctx context.Context, readinessPort int, log *slog.Logger) {
	if w.IsReady == nil {
		w.IsReady = func(ctx context.Context, address string) bool { return answersProbe(ctx, address, readinessPort) }
	}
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
func (w *Watcher) takeChanges(ctx context.Context) (hasChanged bool) {
	w.mu.Lock()
	names := slices.Clone(w.names)
	w.mu.Unlock()

	current := map[string][]string{}
	starting := map[string]bool{}

	for _, name := range names {
		addresses := w.resolve(ctx, name)
		current[name] = addresses

		// A proxy refuses to reload while a name is missing, so a name that returns counts even with its last address.
		hasChanged = hasChanged || (addresses != nil && !slices.Equal(addresses, w.addresses[name]))

		for _, address := range addresses {
			isNew := !slices.Contains(w.addresses[name], address)
			if len(addresses) > 1 && (isNew || w.starting[address]) {
				starting[address] = true
			}
		}
	}

	// nginx avoids a replica for ten seconds after it has refused a connection, as a starting one does. A reload ends
	// that before the next replica is stopped.
	for address := range starting {
		if w.IsReady(ctx, address) {
			delete(starting, address)
			hasChanged = true
		}
	}

	w.addresses = current
	w.starting = starting

	return hasChanged
}

// answersProbe reports whether the agent at an address keeps its readiness port open.
func answersProbe(ctx context.Context, address string, port int) bool {
	dialer := net.Dialer{Timeout: pollInterval}

	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(address, strconv.Itoa(port)))
	return err == nil && conn.Close() == nil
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
