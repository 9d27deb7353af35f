package platform

import (
	"sync"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// factsAtOnce limits the open requests of ReadFacts.
const factsAtOnce = 8

// ReadFacts asks for several machines at once, and leaves out facts without a kind. Docker 20.10 takes up to a second
// for the statistics of each container.
func ReadFacts(machines []manager.Status, read func(manager.Status) api.MachineFacts) map[string]api.MachineFacts {
	found := make([]api.MachineFacts, len(machines))
	slots := make(chan struct{}, factsAtOnce)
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
