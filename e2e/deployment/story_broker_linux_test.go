//go:build e2e

package deployment_test

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/simulator/simulatortest"
)

// Conformance scenario 2 of messaging.md 19: the broker restarts while everything starts, and while the database
// stops. Agents come back by themselves, and each recipe runs as often as without that, in a simulated order.
func TestStoryOfABrokerThatRestarts(t *testing.T) {
	t.Parallel()

	eachBroker(t, func(t *testing.T, broker brokers.Choice) {
		s := recounted(t, "lamp", broker)
		story := simulatortest.Lamp(true)
		s.open(t)
		for i, c := range story {
			if i > 0 { // open has requested the first one
				for _, op := range c.Ops {
					s.do(t, op)
				}
			}

			if c.Restart {
				s.awaitRuns(t, "the first recipe", func(list []fixture.Recipe) bool { return len(list) > 0 })
				s.broken(t, "broker restart")
			}

			c.Await(t, s.events)

			if size := map[int]string{0: "2", 1: "3", 2: "2", 6: "2"}[i]; size != "" {
				s.awaitGuestBooks(t, size)
			}
		}

		simulatortest.CheckLampRecipes(t, s.recipes)
		simulatortest.Simulate(t, "lamp", story...).Check(t, simulatortest.RecipeMoves(s.recipes))
		s.down(t)
	})
}

// awaitGuestBooks waits until the last recipe of HAProxy knows a number of guest books.
func (s *story) awaitGuestBooks(t *testing.T, size string) {
	t.Helper()
	s.awaitRuns(t, "HAProxy to know "+size+" guest books", func(list []fixture.Recipe) bool {
		list = slices.DeleteFunc(slices.Clone(list), func(r fixture.Recipe) bool { return r.Path != "/front/haproxy" })
		return len(list) > 1 && list[len(list)-1].Variables["GuestBook_size"] == size // the first one deploys
	})
}
