package platform

import (
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// maxParallelFacts limits the concurrent calls that ReadFacts makes.
const maxParallelFacts = 8

// ReadFacts calls read for each machine, and returns the facts by path, except for those without a kind. The calls are
// concurrent, because Docker 20.10 takes up to a second for the statistics of each container.
func ReadFacts(machines []manager.Status, read func(manager.Status) api.MachineFacts) map[string]api.MachineFacts {
	found := make([]api.MachineFacts, len(machines))
	slots := make(chan struct{}, maxParallelFacts)
	var work sync.WaitGroup
	for k, st := range machines {
		slots <- struct{}{}
		work.Go(func() {
			found[k] = read(st)
			<-slots
		})
	}

	work.Wait()
	facts := map[string]api.MachineFacts{}
	for k, f := range found {
		if f.Kind != "" {
			facts[machines[k].Path] = f
		}
	}

	return facts
}
