package manager

import (
	"cmp"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/automation"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/message"
)

// A replay deploys the instances of a machine again when the machine comes back with an empty disk. The machine keeps
// its key; only its exports get a new generation.

// replayState is what the manager knows about the lost disks of a machine.
type replayState struct {
	fencedDisks []string  // disks of the agents that were replaced; see message.DiskOf
	count       int       // number of replays with less than an hour between them
	startTime   time.Time // when the last replay began, or will begin
	paused      bool      // the requests of the replay wait until startTime
	cleanExit   bool      // the agent shut down in order and had no work left, so the next replay does not count
}

func (c *coder) codeReplayState(r *replayState) {
	c.Texts(&r.fencedDisks)
	codec.Number(c.Coder, &r.count)
	c.Time(&r.startTime)
	c.Flags(&r.paused, &r.cleanExit)
}

// fenceAgent records that the current agent of a machine was replaced, so that its messages are refused.
func (h *host) fenceAgent() {
	const maxDisks = 32
	disk := message.DiskOf(h.epoch)
	r := &h.replay
	if disk != "" {
		r.fencedDisks = append(slices.Clip(r.fencedDisks[max(0, len(r.fencedDisks)-maxDisks+1):]), disk)
	}
}

// isFenced reports whether a process belongs to an agent that was replaced.
func (h *host) isFenced(epoch string) bool {
	return len(h.replay.fencedDisks) > 0 && slices.Contains(h.replay.fencedDisks, message.DiskOf(epoch))
}

// hasOtherDisk reports whether a process has a different journal than the current process.
func (h *host) hasOtherDisk(epoch string) bool {
	return h.epoch != "" && message.DiskOf(epoch) != message.DiskOf(h.epoch)
}

// diskFor returns the disk of the agent that a message is meant for, or "" if it is not meant for a particular disk.
// Messages name the disk because all incarnations of a machine share one queue.
func (m *Manager) diskFor(to message.Target, body message.Body) string {
	_, isReset := body.(*message.AgentReset)
	a := m.apps[to.App]
	if isReset || to.Kind != message.ToAgent || a == nil {
		return ""
	}

	i, ok := a.byPath[to.Path]
	if !ok {
		return ""
	}

	return message.DiskOf(a.hostOf(i).epoch)
}

// dismissAgent answers the heartbeat of a replaced agent with a reset. The replaced agent now reads the queue, so its
// successor may miss messages. They are repeated at the next heartbeat of the successor.
func (m *Manager) dismissAgent(a *app, hostIdx int32, epoch string) {
	h := &a.hosts[hostIdx]

	m.publish(a.agentTarget(hostIdx), &message.AgentReset{
		Reason:   "another agent has its machine",
		Epoch:    epoch,
		Replaced: true,
	}, "")

	if h.modelEpoch == "" {
		return
	}

	isImportsResync := func(entry queueEntry) bool {
		b, ok := entry.body.(*message.ExportsResync)
		return ok && b.Imports
	}

	if !slices.ContainsFunc(h.queue, isImportsResync) {
		m.enqueue(h, queueEntry{body: &message.ExportsResync{Imports: true}})
		m.reportMachineNote(a, hostIdx, "an agent that was replaced is back: it is told to stop its instances")
	}

	h.needsResend = true
	h.modelRevision++ // the successor may have missed a model that differs only in its generation
	m.markChanged(a)
}

// reportMachineNote tells users something about a machine without changing its state.
func (m *Manager) reportMachineNote(a *app, hostIdx int32, text i18n.Text) {
	n := &a.nodes[a.hosts[hostIdx].node]
	m.emit(Changed{App: a.name, Path: n.path, From: n.state, To: n.state, Cause: text})
}

// replayInstances requests the instances of a machine again. It is called when the agent has no journal, and no model
// yet.
func (m *Manager) replayInstances(a *app, hostIdx int32) {
	h := &a.hosts[hostIdx]
	list := a.agentScope(hostIdx)[1:]
	wanted := a.statesToReplay(list)
	hadDeployed := false
	open := m.takeOpenRequests(a, hostIdx)
	m.setDrain(a, hostIdx, nil)

	for _, i := range list {
		n := &a.nodes[i]
		hadDeployed = hadDeployed || n.state != lifecycle.NotDeployed
		n.failure = nil
		n.removalDeferred = n.removalDeferred || n.removing
		n.readings = automation.Readings{}
	}

	a.markDatabasesLost(a.nodes[h.node].path, false)
	m.markNotDeployed(a, list, undeployCause{reason: "its machine came back with an empty disk"})
	m.executeRemovals(a, h.node)

	for _, i := range list {
		if n := &a.nodes[i]; n.inUse && wanted[i] != lifecycle.NotDeployed {
			open = m.requestAgain(h, &message.InstanceRequest{Path: n.path, Status: wanted[i]}, open)
		}
	}

	for _, entry := range open {
		outcome := message.Done // nothing is left to stop
		if entry.body.(*message.InstanceRequest).Status == lifecycle.DeployedStarted {
			outcome = message.Cancelled
		}
		m.reportFinished(entry.corrID, a, entry.instancePath(), outcome, "its machine came back with an empty disk")
	}

	if hadDeployed && len(wanted) > 0 {
		m.throttleReplay(a, hostIdx)
	}

	for _, w := range a.dropUnanswered(hostIdx) {
		m.resumeWaiter(w)
	}

	m.continueOrderedStops(a)
}

// statesToReplay returns the states that a replay requests for the given instances. Parents must come first in the
// list. The goal alone does not decide, because it remains after a cancellation.
func (a *app) statesToReplay(list []int32) map[int32]lifecycle.State {
	wanted := map[int32]lifecycle.State{}
	for _, i := range list {
		n := &a.nodes[i]
		p := &a.nodes[n.parent]

		goal := n.goal
		state, open := a.requestedState(i)
		if open && n.restarting { // a restart sets no goal
			goal = state
		}

		begun := open || n.state != lifecycle.NotDeployed || n.failure != nil || p.state == lifecycle.NotDeployed
		_, isParentReplayed := wanted[n.parent]
		hasParent := isParentReplayed || p.isMachine
		if begun && hasParent && goal != lifecycle.NotDeployed {
			wanted[i] = goal
		}
	}

	return wanted
}

// takeOpenRequests removes the open state requests from the queue of a machine, and returns them together with the
// state requests that are not answered yet. It drops the queued changes of the model, because the next model contains
// them.
func (m *Manager) takeOpenRequests(a *app, hostIdx int32) (open []queueEntry) {
	for _, id := range a.unansweredIDs(hostIdx) {
		m.checkAndRecordID(id) // a late result is ignored
		if r := a.unanswered[id]; !r.internal && (queueEntry{body: r.body}).requestsState() {
			open = append(open, queueEntry{order: r.order, body: r.body, corrID: r.corrID})
		}
	}

	h := &a.hosts[hostIdx]
	h.queue = slices.DeleteFunc(slices.Clone(h.queue), func(entry queueEntry) bool {
		switch entry.body.(type) {
		case *message.InstanceRequest:
			open = append(open, entry)
			return true
		case *message.InstanceAdd, *message.InstanceRemove:
			return true
		}

		return false
	})

	slices.SortFunc(open, func(x, y queueEntry) int { return cmp.Compare(x.order, y.order) })
	return open
}

// requestAgain queues a request once for each client that is waiting for the same request, or once if no client is. It
// returns the other open requests.
func (m *Manager) requestAgain(h *host, r *message.InstanceRequest, open []queueEntry) (others []queueEntry) {
	for _, entry := range open {
		if old := entry.body.(*message.InstanceRequest); old.Path == r.Path && old.Status == r.Status {
			m.enqueue(h, queueEntry{body: r, corrID: entry.corrID})
		} else {
			others = append(others, entry)
		}
	}

	if len(others) == len(open) {
		m.enqueue(h, queueEntry{body: r})
	}

	return others
}

// throttleReplay delays repeated replays by the same pauses as repairs, because a recipe may be what brings the machine
// down.
func (m *Manager) throttleReplay(a *app, hostIdx int32) {
	r := &a.hosts[hostIdx].replay
	if r.cleanExit || m.now.Sub(r.startTime) > time.Hour {
		r.count = 0
	}

	wait := max(0, r.startTime.Add(reaction.RepairPause(r.count)).Sub(m.now))
	r.startTime = m.now.Add(wait)
	r.paused = wait > 0

	if !r.cleanExit {
		r.count++
	}

	if r.paused {
		const text = "it has lost its disk %d times: its instances are deployed again in %s"
		m.reportMachineNote(a, hostIdx, i18n.Textf(text, r.count, wait.Round(time.Second)))
	} else {
		m.reportMachineNote(a, hostIdx, "it came back with an empty disk: its instances are deployed again")
	}
}

// resumeReplay ends the pause of a replay at the first heartbeat after the pause has expired.
func (m *Manager) resumeReplay(a *app, hostIdx int32) {
	if r := &a.hosts[hostIdx].replay; r.paused && !m.now.Before(r.startTime) {
		r.paused = false
		m.markChanged(a)
	}
}

// skipReplayPause ends the pause of a replay immediately. It is called for a new request.
func (m *Manager) skipReplayPause(a *app, hostIdx int32) {
	if r := &a.hosts[hostIdx].replay; r.paused {
		r.paused = false
		r.startTime = m.now
		m.flushQueue(a, hostIdx)
	}
}

// explainSilence puts a silent machine in PROBLEM with the given reason, or replaces the reason if the machine is in
// PROBLEM already.
func (m *Manager) explainSilence(a *app, hostIdx int32, kind lifecycle.FailureKind, text i18n.Text) {
	failure := m.newFailure("heartbeat", text)
	failure.Kind = kind

	i := a.hosts[hostIdx].node
	switch n := &a.nodes[i]; {
	case n.state != lifecycle.Problem:
		m.setMachineState(a, i, lifecycle.Problem, text, failure)
	case n.failure == nil || n.failure.Message != failure.Message:
		n.failure = failure
		m.markChanged(a)
		m.emit(Changed{App: a.name, Path: n.path, From: n.state, To: n.state, Cause: text, Failure: n.failure})
	}
}

// isUnplaced reports whether the engine last said that it does not run a machine.
func (n *node) isUnplaced() bool {
	return n.state == lifecycle.Problem && n.failure != nil && n.failure.Kind == lifecycle.Unplaced
}
