package session

import (
	"strings"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/tui/live"
)

// activeFaults returns the injected faults that have not ended.
func (s *Session) activeFaults() (list []live.Fault) {
	for _, f := range s.world.Faults() {
		var end fault.Fault = fault.Heal{}
		if words := strings.Fields(f.Fault()); len(words) > 1 && words[1][0] == '/' {
			end = fault.Heal{Machine: words[1]}
		} else if f == (fault.StopBroker{}) {
			end = fault.StartBroker{}
		}
		list = append(list, live.Fault{Text: f.Fault(), Ends: end.Fault()})
	}

	return list
}
