package manager

import (
	"errors"
	"fmt"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// ResetAgent is an operation: the agent of a machine that is being undeployed stops and undeploys its instances,
// children first (LC-106). The caller of the target requests it where the host outlives the machine (LC-82).
type ResetAgent struct{ Path string }

func (ResetAgent) op() {}

// ErrSilentAgent refuses a ResetAgent for a machine that was in PROBLEM.
var ErrSilentAgent = errors.New("its agent does not answer")

func (m *Manager) resetAgent(a *app, path string) error {
	i, ok := a.paths[path]
	if !ok || !a.nodes[i].machine || a.nodes[i].state != lifecycle.Undeploying {
		return fmt.Errorf("reset the agent of %s: it is no machine that is being undeployed", path)
	}
	k := a.nodes[i].host
	if a.hosts[k].before == lifecycle.Problem {
		return ErrSilentAgent
	}
	for _, id := range a.open() { // a start that hangs must not hold up the reset
		r, is := a.asked[id].body.(*message.InstanceRequest)
		if is && a.asked[id].host == k && r.Status == lifecycle.DeployedStarted {
			m.publish(a.agent(k), &message.OperationCancel{Request: id}, m.corr)
		}
	}
	m.publish(a.agent(k), &message.AgentReset{Reason: "its machine is undeployed", Epoch: a.hosts[k].epoch}, m.corr)
	return nil
}
