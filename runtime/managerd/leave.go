package managerd

import (
	"context"
	"sync"

	"github.com/roboconf/workbench/runtime/message"
)

// maxLeaveRequests is more than the 110 pods that a node of Kubernetes has by default.
const maxLeaveRequests = 256

// serveLeaveRequests answers the machines that ask to leave, all at the same time, until ctx is canceled.
func (m *Manager) serveLeaveRequests(ctx context.Context) {
	var answers sync.WaitGroup
	defer answers.Wait()

	for {
		select {
		case <-ctx.Done():
			return
		case request := <-m.leaveRequests:
			answers.Go(func() { m.allowLeave(ctx, request) })
		}
	}
}

// allowLeave calls Config.BeforeLeave for the machine of a message.LeaveRequest, and then lets that machine stop.
func (m *Manager) allowLeave(ctx context.Context, request *message.Envelope) {
	from := request.From
	if from.Kind != message.FromAgent {
		return
	}

	if m.cfg.BeforeLeave != nil {
		m.cfg.BeforeLeave(ctx, from.App, from.Scope)
	}

	err := m.publishTransient(message.Agent(from.App, from.Scope), randomUUID(), &message.LeaveAllow{})
	if err != nil { // The agent stops after a timeout.
		m.log.Warn("let a machine stop", "machine", from.Scope, "error", err)
	}
}
