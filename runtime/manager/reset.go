package manager

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// ErrSilentAgent is the error for a ResetAgent on a machine that was in PROBLEM.
var ErrSilentAgent = i18n.Errorf("its agent does not answer")

// resetAgent sends a reset to the agent of a machine that is being undeployed.
func (m *Manager) resetAgent(a *app, path string) error {
	i, ok := a.byPath[path]
	if !ok || !a.nodes[i].isMachine || a.nodes[i].state != lifecycle.Undeploying {
		return i18n.Errorf("reset the agent of %s: it is no machine that is being undeployed", path)
	}

	hostIdx := a.nodes[i].host
	if a.hosts[hostIdx].previousState == lifecycle.Problem {
		return ErrSilentAgent
	}

	m.cancelStarts(a, hostIdx)
	m.publish(a.agentTarget(hostIdx), &message.AgentReset{
		Reason: "its machine is undeployed",
		Epoch:  a.hosts[hostIdx].epoch,
	}, m.corrID)
	return nil
}

// cancelStarts cancels the open start requests on a machine that is being undeployed, because a start that hangs would
// delay the undeployment.
func (m *Manager) cancelStarts(a *app, hostIdx int32) {
	var ids []string
	for id, r := range a.unanswered {
		b, ok := r.body.(*message.InstanceRequest)
		isStart := ok && b.Status == lifecycle.DeployedStarted
		if isStart && r.host == hostIdx && !r.internal {
			ids = append(ids, id)
		}
	}

	slices.Sort(ids)
	for _, id := range ids {
		m.publish(a.agentTarget(hostIdx), &message.OperationCancel{Request: id}, m.corrID)
	}
}
