package repoint

import (
	"cmp"
	"context"
	"hash/maphash"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
)

const (
	// maxAttempts limits how often an exporter is asked for its names. It may not have an agent at all.
	maxAttempts = 20
	// replacementTime is how long after the loss of a replica its replacement may be starting.
	replacementTime = 10 * time.Minute
)

// directory knows the host names of the replicas that are ready.
type directory struct {
	replicas map[agent.Exporter]*replica
	// lastLoss holds when each name has last lost a replica.
	lastLoss map[string]time.Time
	// seed gives each container its own order of the addresses, because many programs only use the first one.
	seed maphash.Seed
}

type replica struct {
	names        []string
	attemptsLeft int
}

func newDirectory() *directory {
	return &directory{
		replicas: map[agent.Exporter]*replica{},
		lastLoss: map[string]time.Time{},
		seed:     maphash.MakeSeed(),
	}
}

// update forgets the replicas that no longer export, and asks new ones for their names.
func (d *directory) update(
	ctx context.Context, exporters []agent.Exporter, askNames func(context.Context, string) ([]string, error),
) {
	for exporter, lost := range d.replicas {
		if slices.Contains(exporters, exporter) {
			continue
		}

		delete(d.replicas, exporter)
		for _, name := range lost.names {
			d.lastLoss[name] = time.Now()
		}
	}

	var questions sync.WaitGroup
	defer questions.Wait()

	for _, exporter := range exporters {
		if d.replicas[exporter] == nil {
			d.replicas[exporter] = &replica{attemptsLeft: maxAttempts}
		}

		r := d.replicas[exporter]
		if r.attemptsLeft == 0 || !exporter.Address.IsValid() {
			continue
		}

		r.attemptsLeft--
		questions.Go(func() {
			if names, err := askNames(ctx, exporter.Address.String()); err == nil {
				*r = replica{names: names}
			}
		})
	}
}

// pinned returns the names that belong into the hosts file.
//
// A proxy uses all addresses of a name. Other programs are only spread over several replicas by the changing order of
// DNS answers, so such a name is left to the DNS unless one of its replicas is being replaced.
func (d *directory) pinned(isProxy bool) addressBook {
	book := addressBook{}
	for exporter, r := range d.replicas {
		for _, name := range r.names {
			book[name] = append(book[name], exporter.Address.String())
		}
	}

	for name, addresses := range book {
		slices.SortFunc(addresses, func(a, b string) int {
			return cmp.Compare(maphash.String(d.seed, a), maphash.String(d.seed, b))
		})
		book[name] = slices.Compact(addresses)
	}

	maps.DeleteFunc(book, func(name string, addresses []string) bool {
		return !isProxy && len(addresses) > 1 && time.Since(d.lastLoss[name]) >= replacementTime
	})

	return book
}
