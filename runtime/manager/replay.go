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
type replays struct {
	disks []string  // disks of the agents that were replaced; see message.DiskOf
	count int       // number of replays with less than an hour between them
	at    time.Time // when the last replay began, or will begin
	held  bool      // the requests of the replay wait until startTime
	moved bool      // the agent shut down in order and had no work left, so the next replay does not count
}

func (c *coder) replays(r *replays) {
	c.Texts(&r.disks)
	codec.Number(c.Coder, &r.count)
	c.Time(&r.at)
	c.Flags(&r.held, &r.moved)
}

// fenceAgent records that the current agent of a machine was replaced, so that its messages are refused.
func (h *host) fence() {
	const kept = 32
	disk := message.DiskOf(h.epoch)
	r := &h.replays
	if disk != "" {
		r.disks = append(slices.Clip(r.disks[max(0, len(r.disks)-kept+1):]), disk)
	}
}

// isFenced reports whether a process belongs to an agent that was replaced.
func (h *host) fenced(epoch string) bool {
	return len(h.replays.disks) > 0 && slices.Contains(h.replays.disks, message.DiskOf(epoch))
}

// hasOtherDisk reports whether a process has a different journal than the current process.
func (h *host) otherDisk(epoch string) bool {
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

	i, ok := a.paths[to.Path]
	if !ok {
		return ""
	}

	return message.DiskOf(a.hostOf(i).epoch)
}

// dismissAgent answers the heartbeat of a replaced agent with a reset. The replaced agent now reads the queue, so its
// successor may miss messages. They are repeated at the next heartbeat of the successor.
func (m *Manager) dismiss(a *app, k int32, epoch string) {
	h := &a.hosts[k]

	m.publish(a.agent(k), &message.AgentReset{
		Reason:   "another agent has its machine",
		Epoch:    epoch,
		Replaced: true,
	}, "")

	if h.model == "" {
		return
	}

	resyncs := func(w waiting) bool {
		b, ok := w.body.(*message.ExportsResync)
		return ok && b.Imports
	}

	if !slices.ContainsFunc(h.waiting, resyncs) {
		m.enqueue(h, waiting{body: &message.ExportsResync{Imports: true}})
		m.noteMachine(a, k, "an agent that was replaced is back: it is told to stop its instances")
	}

	h.unsure = true
	h.revision++ // the successor may have missed a model that differs only in its generation
	m.touch(a)
}

// reportMachineNote tells users something about a machine without changing its state.
func (m *Manager) noteMachine(a *app, k int32, text i18n.Text) {
	n := &a.nodes[a.hosts[k].node]
	m.do(Changed{App: a.name, Path: n.path, From: n.state, To: n.state, Cause: text})
}

// replayInstances requests the instances of a machine again. It is called when the agent has no journal, and no model
// yet.
func (m *Manager) replay(a *app, k int32) {
	h := &a.hosts[k]
	list := a.scope(k)[1:]
	wanted := a.toReplay(list)
	lost := false
	open := m.takeRequests(a, k)
	m.setDrain(a, k, nil)

	for _, i := range list {
		n := &a.nodes[i]
		lost = lost || n.state != lifecycle.NotDeployed
		n.failure = nil
		n.dying = n.dying || n.removing
		n.readings = automation.Readings{}
	}

	a.loseDatabases(a.nodes[h.node].path, false)
	m.clear(a, list, ending{reason: "its machine came back with an empty disk"})
	m.executeRemovals(a, h.node)

	for _, i := range list {
		if n := &a.nodes[i]; n.used && wanted[i] != lifecycle.NotDeployed {
			open = m.requestAgain(h, &message.InstanceRequest{Path: n.path, Status: wanted[i]}, open)
		}
	}

	for _, w := range open {
		outcome := message.Done // nothing is left to stop
		if w.body.(*message.InstanceRequest).Status == lifecycle.DeployedStarted {
			outcome = message.Cancelled
		}
		m.reportFinished(w.corr, a, w.about(), outcome, "its machine came back with an empty disk")
	}

	if lost && len(wanted) > 0 {
		m.paceReplay(a, k)
	}

	for _, w := range a.forgetAsked(k) {
		m.wakeWaiter(w)
	}

	m.continueDescents(a)
}

// statesToReplay returns the states that a replay requests for the given instances. Parents must come first in the
// list. The goal alone does not decide, because it remains after a cancellation.
func (a *app) toReplay(list []int32) map[int32]lifecycle.State {
	wanted := map[int32]lifecycle.State{}
	for _, i := range list {
		n := &a.nodes[i]
		p := &a.nodes[n.parent]

		goal := n.goal
		state, open := a.requested(i)
		if open && n.restarting { // a restart sets no goal
			goal = state
		}

		begun := open || n.state != lifecycle.NotDeployed || n.failure != nil || p.state == lifecycle.NotDeployed
		_, isParentReplayed := wanted[n.parent]
		hasParent := isParentReplayed || p.machine
		if begun && hasParent && goal != lifecycle.NotDeployed {
			wanted[i] = goal
		}
	}

	return wanted
}

// takeOpenRequests removes the open state requests from the queue of a machine, and returns them together with the
// state requests that are not answered yet. It drops the queued changes of the model, because the next model contains
// them.
func (m *Manager) takeRequests(a *app, k int32) (open []waiting) {
	for _, id := range a.askedOf(k) {
		m.known(id) // a late result is ignored
		if r := a.asked[id]; !r.own && (waiting{body: r.body}).asks() {
			open = append(open, waiting{order: r.order, body: r.body, corr: r.corr})
		}
	}

	h := &a.hosts[k]
	h.waiting = slices.DeleteFunc(slices.Clone(h.waiting), func(w waiting) bool {
		switch w.body.(type) {
		case *message.InstanceRequest:
			open = append(open, w)
			return true
		case *message.InstanceAdd, *message.InstanceRemove:
			return true
		}

		return false
	})

	slices.SortFunc(open, func(x, y waiting) int { return cmp.Compare(x.order, y.order) })
	return open
}

// requestAgain queues a request once for each client that is waiting for the same request, or once if no client is. It
// returns the other open requests.
func (m *Manager) requestAgain(h *host, r *message.InstanceRequest, open []waiting) (others []waiting) {
	for _, w := range open {
		if old := w.body.(*message.InstanceRequest); old.Path == r.Path && old.Status == r.Status {
			m.enqueue(h, waiting{body: r, corr: w.corr})
		} else {
			others = append(others, w)
		}
	}

	if len(others) == len(open) {
		m.enqueue(h, waiting{body: r})
	}

	return others
}

// throttleReplay delays repeated replays by the same pauses as repairs, because a recipe may be what brings the machine
// down.
func (m *Manager) paceReplay(a *app, k int32) {
	r := &a.hosts[k].replays
	if r.moved || m.now.Sub(r.at) > time.Hour {
		r.count = 0
	}

	wait := max(0, r.at.Add(reaction.Pause(r.count)).Sub(m.now))
	r.at = m.now.Add(wait)
	r.held = wait > 0

	if !r.moved {
		r.count++
	}

	if r.held {
		const text = "it has lost its disk %d times: its instances are deployed again in %s"
		m.noteMachine(a, k, i18n.Textf(text, r.count, wait.Round(time.Second)))
	} else {
		m.noteMachine(a, k, "it came back with an empty disk: its instances are deployed again")
	}
}

// resumeReplay ends the pause of a replay at the first heartbeat after the pause has expired.
func (m *Manager) resumeReplay(a *app, k int32) {
	if r := &a.hosts[k].replays; r.held && !m.now.Before(r.at) {
		r.held = false
		m.touch(a)
	}
}

// skipReplayPause ends the pause of a replay immediately. It is called for a new request.
func (m *Manager) hurryReplay(a *app, k int32) {
	if r := &a.hosts[k].replays; r.held {
		r.held = false
		r.at = m.now
		m.flush(a, k)
	}
}

// explainSilence puts a silent machine in PROBLEM with the given reason, or replaces the reason if the machine is in
// PROBLEM already.
func (m *Manager) explainSilence(a *app, k int32, kind lifecycle.FailureKind, text i18n.Text) {
	failure := m.failure("heartbeat", text)
	failure.Kind = kind

	i := a.hosts[k].node
	switch n := &a.nodes[i]; {
	case n.state != lifecycle.Problem:
		m.moveMachine(a, i, lifecycle.Problem, text, failure)
	case n.failure == nil || n.failure.Message != failure.Message:
		n.failure = failure
		m.touch(a)
		m.do(Changed{App: a.name, Path: n.path, From: n.state, To: n.state, Cause: text, Failure: n.failure})
	}
}

// isUnplaced reports whether the engine last said that it does not run a machine.
func (n *node) unplaced() bool {
	return n.state == lifecycle.Problem && n.failure != nil && n.failure.Kind == lifecycle.Unplaced
}
