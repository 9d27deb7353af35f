// Package repoint directs the program of an image in a cluster to the ready replicas of the services that it imports.
//
// The DNS of a cluster also lists replicas that are starting or stopping, and its answers are cached. So the agent
// writes the names of the ready ones into /etc/hosts. nginx, HAProxy and Apache resolve a name only once, so it also
// reloads them (ADR 0065).
package repoint

import (
	"context"
	"log/slog"
	"maps"
	"net"
	"net/netip"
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
	askTimeout     = time.Second

	// Delay is how long callers may still use a replica after its exports were withdrawn. Go programs, such as Caddy,
	// cache /etc/hosts for 5 seconds (cacheMaxAge in net/hosts.go).
	Delay = 5*time.Second + 2*pollInterval
)

// Container is what a Watcher uses of its container.
type Container struct {
	HostsFile string
	// Lookup resolves a name.
	Lookup func(ctx context.Context, name string) ([]string, error)
	// AskNames returns the host names of the machine at an address. It fails unless that machine is ready.
	AskNames func(ctx context.Context, address string) ([]string, error)
	// FindProxy returns the function that reloads the proxy of this container, or nil if none runs.
	FindProxy func() (reload func() error)
}

// ThisContainer returns the container of this process. readinessPort is that of all machines.
func ThisContainer(self Identity, readinessPort int) Container {
	return Container{
		HostsFile: "/etc/hosts",
		Lookup:    net.DefaultResolver.LookupHost,
		AskNames: func(ctx context.Context, address string) ([]string, error) {
			return self.askNames(ctx, net.JoinHostPort(address, strconv.Itoa(readinessPort)), askTimeout)
		},
		FindProxy: findProxy,
	}
}

// Exporter is an instance that the container imports.
type Exporter struct {
	Path    string
	Address netip.Addr // is invalid if the import has no IP address
}

// Watcher follows the addresses of the machines that a container imports from. The zero value is ready for use. It must
// not be copied.
type Watcher struct {
	mu        sync.Mutex
	exporters []Exporter
	// machines has the names of the imported machines. A name stays after its import has gone, because its machine has
	// its next address before it exports anything again.
	machines []string
}

// SetExporters sets the instances that the container imports now. It does not block.
func (w *Watcher) SetExporters(exporters []Exporter) {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.exporters = exporters

	for _, exporter := range exporters {
		name, _, _ := strings.Cut(strings.TrimPrefix(exporter.Path, "/"), "/")
		if !slices.Contains(w.machines, name) {
			w.machines = append(w.machines, name)
		}
	}
}

func (w *Watcher) imports() (exporters []Exporter, machines []string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	return w.exporters, slices.Clone(w.machines)
}

// Run updates the hosts file and reloads the proxy after each change, until ctx is canceled.
func (w *Watcher) Run(ctx context.Context, c Container, log *slog.Logger) {
	var (
		directory  = newDirectory()
		reload     func() error
		lastSearch time.Time
		loaded     addressBook // what the names meant at the last reload
		warnOnce   sync.Once
	)

	for retry.Sleep(ctx, pollInterval) == nil {
		if reload != nil || time.Since(lastSearch) >= searchInterval {
			reload = c.FindProxy()
			lastSearch = time.Now()
		}

		exporters, machines := w.imports()
		directory.update(ctx, exporters, c)

		pinned := directory.pinned(reload != nil)
		if err := writeHosts(c.HostsFile, pinned); err != nil {
			warnOnce.Do(func() { log.Warn("list the ready replicas in the hosts file", "error", err) })
			pinned = nil
		}

		if reload == nil {
			continue
		}

		current := resolve(ctx, c, machines, pinned)
		if current.hasNewsFor(loaded) {
			log.Info("reloading the proxy of this container, because a machine that it may call has changed")
			if err := reload(); err != nil {
				log.Warn("reload the proxy of this container", "error", err)
			}
		}

		loaded = current
	}
}

// addressBook holds the addresses of host names.
type addressBook map[string][]string

// hasNewsFor reports whether a name has other addresses than in an earlier book. A proxy refuses to reload while a name
// is missing, so a name that returns counts even with its last address, and one that has gone does not.
func (b addressBook) hasNewsFor(earlier addressBook) bool {
	for name, addresses := range b {
		if !slices.Equal(addresses, earlier[name]) {
			return true
		}
	}

	return false
}

// resolve returns the pinned names, and those of the others that resolve.
func resolve(ctx context.Context, c Container, names []string, pinned addressBook) addressBook {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	book := addressBook{}
	maps.Copy(book, pinned)

	for _, name := range names {
		if book[name] != nil {
			continue
		}

		if addresses, err := c.Lookup(ctx, name); err == nil {
			book[name] = slices.Sorted(slices.Values(addresses))
		}
	}

	return book
}
