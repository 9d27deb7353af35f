//go:build linux

package story

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Benchmark measures how long it takes until the agents of 20 new machines are connected, and compares that with the
// time that startBare takes. startBare starts the same number of containers from the same image without agents, and
// returns when they are running. The manager is already running during the measurement, and the nodes already have the
// image. Benchmark uses only the fields Bed, Env, Flags and Target of c.
func Benchmark(b *testing.B, c Cluster, startBare func(b *testing.B, count int) (remove func())) {
	const machines = 20
	// /vm1 is never undeployed, because a manager without machines exits.
	u := c.newUser(b, Machines(b, "Crowd", 1+machines, ""))
	u.Run(b, "", "push", "--yes")

	var agentTime, bareTime time.Duration
	for b.Loop() {
		for n := range machines {
			u.Run(b, "", "do", "undeploy", "all", fmt.Sprint("/vm", n+2))
		}

		u.Await(b, "the end of the machines", func(st api.Status) bool {
			return !slices.ContainsFunc(st.Instances, func(i api.Instance) bool {
				return i.Path != "/vm1" && i.State != lifecycle.NotDeployed
			})
		})

		startTime := time.Now()
		remove := startBare(b, machines)
		took := time.Since(startTime)
		bareTime += took
		remove()

		startTime = time.Now()
		u.Run(b, "", "do", "deploy", "all")

		// Polling the status starts programs that compete with the nodes for the CPUs, so wait first. This does not
		// distort the result, which comes from the timestamps in the status.
		if err := retry.Sleep(b.Context(), 2*took); err != nil {
			b.Fatal(err)
		}

		all := u.Await(b, "the agents", Started).Instances // The bed shares the clock of this host.
		agentTime += slices.MaxFunc(all, func(x, y api.Instance) int {
			return x.Since.Compare(y.Since)
		}).Since.Sub(startTime)
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(agentTime.Seconds()/float64(b.N), "s/agents")
	b.ReportMetric(bareTime.Seconds()/float64(b.N), "s/bare")
	b.ReportMetric(float64(agentTime)/float64(bareTime), "ratio")
}
