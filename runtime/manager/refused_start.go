package manager

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// StartRefused returns the event to apply when the caller decides not to publish a request to start an instance. The
// manager answers the request in place of the agent, which never sees it.
func StartRefused(request fsm.Publish, reason i18n.Text) fsm.Event {
	result := &message.RequestResult{Request: request.Msg.ID, Outcome: message.Rejected}
	result.SetReason(reason)

	answer := *request.Msg
	answer.Type = result.Type()
	answer.Body = result
	answer.From.App = request.To.App

	return fsm.Delivered{Msg: &answer}
}

// handleRefusedStart handles the event that StartRefused returns. The reason becomes the failure of the instance, so
// that statuses, rules and waiting commands treat it like any other failed start.
func (m *Manager) handleRefusedStart(a *app, answer *message.Envelope) {
	refusal, isResult := answer.Body.(*message.RequestResult)
	if !isResult {
		return
	}

	request, isOpen := a.unanswered[refusal.Request]
	start, isStart := request.body.(*message.InstanceRequest)
	if !isOpen || !isStart {
		return
	}

	m.cause = answer
	m.corrID = request.corrID
	m.markChanged(a)

	if i, exists := a.byPath[start.Path]; exists && a.nodes[i].state != lifecycle.DeployedStarted {
		n := &a.nodes[i]
		n.failure = m.newFailure(lifecycle.Start.String(), refusal.Words())
		n.failure.Kind = lifecycle.Refused
		m.emit(Changed{
			App:     a.name,
			Path:    n.path,
			From:    n.state,
			To:      n.state,
			Cause:   "its start is refused",
			Failure: n.failure,
			ID:      m.corrID,
		})
	}

	result := *refusal
	result.Path = start.Path
	m.handleRequestResult(a, request.host, &result)
}

func (n *node) isRefused() bool { return n.failure != nil && n.failure.Kind == lifecycle.Refused }

// failureAfter returns the failure that an instance has after a report. A refusal is kept, because the agent does not
// know about it.
func (n *node) failureAfter(report *message.InstanceChanged) *lifecycle.Failure {
	if n.isRefused() && report.Problem == nil && report.Status != lifecycle.DeployedStarted {
		return n.failure
	}

	return report.Problem
}

// forgetRefusal clears the refusal of an instance when another request is sent for the instance.
func (m *Manager) forgetRefusal(a *app, request *message.InstanceRequest) {
	if i, exists := a.byPath[request.Path]; exists && !request.DryRun && a.nodes[i].isRefused() {
		a.nodes[i].failure = nil
		m.markChanged(a)
	}
}
