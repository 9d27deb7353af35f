package repoint

import (
	"cmp"
	"context"
	"hash/maphash"
	"maps"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// recheckInterval is how often a ready replica is asked again. Its exports do not show whether it is ready, because
	// an image may publish them as soon as its program runs.
	recheckInterval = 3 * time.Second
	// silenceLimit is how long a replica stays listed without an answer. While the manager is away, nothing else shows
	// that it is gone.
	silenceLimit = 10 * time.Second
	// replacementTime is how long after the loss of a replica its replacement may be starting.
	replacementTime = 10 * time.Minute
)

// directory knows the host names of the replicas that are ready.
type directory struct {
	replicas map[Exporter]replica
	// lastLoss holds when each name has last lost a replica.
	lastLoss map[string]time.Time
	// seed gives each container its own order of the addresses, because many programs only use the first one.
	seed maphash.Seed
}

// replica is what an exporter has answered. It is the zero value unless the exporter is ready.
type replica struct {
	names    []string
	answered time.Time
}

func newDirectory() *directory {
	return &directory{
		replicas: map[Exporter]replica{},
		lastLoss: map[string]time.Time{},
		seed:     maphash.MakeSeed(),
	}
}

// update asks the exporters whether they are ready, and forgets all other replicas.
func (d *directory) update(ctx context.Context, exporters []Exporter, c Container) {
	answers := make([]replica, len(exporters))

	var questions sync.WaitGroup
	for i, exporter := range exporters {
		answers[i] = d.replicas[exporter]
		if exporter.Address.IsValid() && time.Since(answers[i].answered) >= recheckInterval {
			questions.Go(func() { answers[i] = ask(ctx, c, exporter, answers[i]) })
		}
	}
	questions.Wait()

	current := map[Exporter]replica{}
	for i, exporter := range exporters {
		current[exporter] = answers[i]
	}

	for exporter, before := range d.replicas {
		for _, name := range before.names {
			if !slices.Contains(current[exporter].names, name) {
				d.lastLoss[name] = time.Now()
			}
		}
	}

	d.replicas = current
}

// ask returns the answer of an exporter. One that is only slow keeps its last answer.
func ask(ctx context.Context, c Container, exporter Exporter, last replica) replica {
	names, err := c.AskNames(ctx, exporter.Address.String())

	switch {
	case os.IsTimeout(err) && time.Since(last.answered) < silenceLimit:
		return last
	case err != nil:
		return replica{}
	}

	return replica{names: names, answered: time.Now()}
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
