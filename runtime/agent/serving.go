package agent

import (
	"slices"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// IsServing reports whether the machine should get requests: its programs are ready, and none of them is about to stop.
// A program that is not deployed does not count, unless the machine has no other one.
func (a *Agent) IsServing() bool {
	if a.model == nil || a.isTearingDown() {
		return false
	}

	programs := a.mainInstances()
	deployed := slices.DeleteFunc(slices.Clone(programs), func(i int32) bool {
		return a.instances[i].state == lifecycle.NotDeployed
	})
	isUnready := func(i int32) bool {
		return a.instances[i].state != lifecycle.DeployedStarted || a.instances[i].drained
	}

	return (len(deployed) > 0 || len(programs) == 0) && !slices.ContainsFunc(deployed, isUnready)
}

// mainInstances returns the instances that decide whether the machine serves. These are its services or, if it has
// none, the instances directly on it. A backup job beside a database therefore does not count.
func (a *Agent) mainInstances() []int32 {
	var services, topmost []int32
	for _, i := range a.order {
		switch {
		case a.instances[i].parent < 0:
			// This is the machine itself.
		case a.policyOf(i).Service() && !a.policyOf(i).Job:
			services = append(services, i)
		case a.instances[a.instances[i].parent].parent < 0:
			topmost = append(topmost, i)
		}
	}

	if services != nil {
		return services
	}

	return topmost
}
