//go:build e2e && unix

package trouble_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func plain(s bus.Settings) bus.Opener { return amqp.Opener(amqp.Config{Settings: s}) }

// The broker is killed during 1,000 exports.
func TestABrokerDiesAmongAThousandExports(t *testing.T) {
	onBoth(t, func(t *testing.T, s *server) {
		const machines, shops = 5, 200
		w := newWorld(t, s.settings, plain, machines, shops)
		w.do(manager.DeployAndStart{})
		w.waitRuns("a third of the shops start", func() bool {
			started := 0
			for what := range w.runs {
				if strings.HasPrefix(what, "start /vm") {
					started++
				}
			}
			return started > machines*shops/3
		})

		s.kill()
		s.start()
		w.reach(lifecycle.DeployedStarted, "/")
		w.agree(machines * shops)
		w.once(nil)
	})
}

// The manager and the agents start before the broker.
func TestABrokerComesLate(t *testing.T) {
	onBoth(t, func(t *testing.T, s *server) {
		s.kill()
		w := newWorld(t, s.settings, plain, 2, 5)
		w.do(manager.DeployAndStart{})
		w.waitRuns("four machines", func() bool { return len(w.up) == 4 })
		s.start()
		w.reach(lifecycle.DeployedStarted, "/")
		w.agree(10)
		w.once(nil)
	})
}
