package manager

import (
	"fmt"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/message"
)

// Takeover tells a manager that its journal comes from a backup, so that machines and agents may be ahead of it.
type Takeover struct {
	Count    int // number of restores of the deployment; the manager takes over once for each
	Machines []FoundMachine
	Lost     bool // no machine of the journal is taken over
}

// FoundMachine is a machine that existed at a takeover.
type FoundMachine struct {
	App  string `json:"app"`
	Path string `json:"path"`
	Gen  int    `json:"gen"`
	ID   string `json:"id"`
}

// TakeoverNote is an effect: a takeover did or found something that users must know.
type TakeoverNote struct {
	App  string
	Text i18n.Text
}

// revisionFloor returns a number above all revisions and generations of earlier managers, because agents ignore lower
// numbers.
func (t Takeover) floor() int { return t.Count * 1_000_000 }

func (c *coder) takeover(t *Takeover) {
	codec.Number(c.Coder, &t.Count)
	c.Flags(&t.Lost)
	codec.List(c.Coder, &t.Machines, func(f *FoundMachine) {
		c.about(&f.App, &f.Path, &f.Gen)
		c.Text(&f.ID)
	})
}

// findTakenOver returns the newest machine that the takeover found for an instance, and whether it found any.
func (m *Manager) found(a *app, k int32) (newest FoundMachine, there bool) {
	for _, f := range m.settings.takeover.Machines {
		isSameInstance := f.App == a.name && f.Path == a.nodes[a.hosts[k].node].path
		if isSameInstance && f.Gen > newest.Gen && m.strayOf(f.App, f.Path, f.Gen) < 0 {
			newest = f
			there = true
		}
	}

	return newest, there
}

// findUnclaimed is like findTakenOver, but only succeeds for an instance that was added after the takeover and has had
// no machine yet.
func (m *Manager) unclaimed(a *app, k int32) (FoundMachine, bool) {
	f, there := m.found(a, k)
	return f, there && a.hosts[k].made == 0
}

// takeOver adapts the state from a backup to the machines that exist. It drops all unfinished work, because the
// previous manager has completed or revoked that work since the backup.
func (m *Manager) takeOver() {
	t := m.settings.takeover
	m.asking = newAskIDs(fmt.Sprint(m.asking.origin, " ", t.Count), 0) // agents know the ids that followed the backup
	m.withdrawals = nil

	for _, name := range m.names() {
		a := m.apps[name]
		a.gens = max(a.gens, t.floor())
		m.holdAutomation(a)
		m.dropWork(a)

		for k := range a.hosts {
			if a.hosts[k].node >= 0 {
				m.takeMachineOver(a, int32(k))
			}
		}

		for _, f := range t.Machines {
			if _, known := a.paths[f.Path]; f.App == name && !known {
				m.noteUnknown(a, i18n.Textf("the machine %s (%s)", f.Path, f.ID))
			}
		}
	}
}

// reportNotInBackup tells users about a machine or an instance that exists, but is not in the backup.
func (m *Manager) noteUnknown(a *app, what i18n.Text) {
	const text = "%s is not in the backup and stays as it is; a plan or an operation that adds it takes it over"
	m.do(TakeoverNote{a.name, i18n.Textf(text, what)})
}

// suspendAutomation keeps rules and jobs from acting on a model that may be out of date.
func (m *Manager) holdAutomation(a *app) {
	frozen := i18n.Textf("the rules are frozen until %s", "roboconf do thaw rules")
	suspended := i18n.Textf("the jobs are suspended until %s", "roboconf do resume jobs")
	if m.settings.takeover.Lost { // the deployment resumes them
		frozen = "the rules are frozen until everything is started again"
		suspended = "the jobs are suspended until everything is started again"
	}

	if a.auto.Freeze() {
		m.do(TakeoverNote{a.name, frozen})
	}

	if a.auto.HasActiveJobs() {
		_ = m.automate(a, SetJob{Suspend: true}) // only a name can be wrong
		m.do(TakeoverNote{a.name, suspended})
	}

	for _, ended := range a.auto.DropCommands(a.name, m.now) {
		m.do(ended)
		text := i18n.Textf("the command %s ran at the time of the backup, and is not continued", ended.Command)
		m.do(TakeoverNote{a.name, text})
	}
}

// dropUnfinishedWork discards the requests, removals, restarts, ordered stops, drains and the rollout that were in
// progress at the time of the backup.
func (m *Manager) dropWork(a *app) {
	a.asked = map[string]asked{}
	a.askedByHost = nil
	a.descents = nil

	for i := range a.nodes {
		n := &a.nodes[i]
		n.dying = false
		n.removing = false
		n.restarting = false
	}

	for k := range a.hosts {
		h := &a.hosts[k]
		h.waiting = nil
		h.renewed = 0
		h.corr = ""

		if h.drain != nil {
			m.enqueue(h, waiting{body: &message.InstanceDrain{Path: h.drain.path, Undo: true}})
			m.setDrain(a, int32(k), nil)
		}
	}

	if m.rolling(a).Discard() {
		m.do(TakeoverNote{a.name, "a rollout was open at the time of the backup, and is not continued"})
	}
}

// takeOverMachine gives an instance the machine that exists now. It neither creates nor terminates a machine.
func (m *Manager) takeMachineOver(a *app, k int32) {
	const reason = "the manager was restored from a backup"

	h := &a.hosts[k]
	state := a.nodes[h.node].state
	f, there := m.found(a, k)
	there = there && f.Gen >= h.made
	isInSetup := state == lifecycle.Deploying || h.needsSetup

	switch {
	case there && f.Gen == h.made && isInSetup:
		// The setup of this machine is continued.

	case there:
		if h.choice == nil {
			h.choice, _ = m.choose(a, h.node) // without a target, each later call for the machine reports the error
		}

		h.made = f.Gen
		h.machineID = f.ID
		h.gen = max(h.gen, a.gens)
		h.acquired = true
		h.ready = true
		h.creating = false
		h.ending = false
		h.needsSetup = false

		if h.model == "" {
			h.model = "unknown"
		}
		if state != lifecycle.DeployedStarted {
			m.moveMachine(a, h.node, lifecycle.DeployedStarted, reason, nil)
		}

	case state == lifecycle.NotDeployed:
		// There is no machine to take over.

	case m.settings.takeover.Lost || h.model == "":
		h.creating = false
		m.release(a, k, ending{reason: reason + ", without this machine"})

	case state == lifecycle.Undeploying: // the target will say whether the machine is gone
		h.ending = false
		m.moveMachine(a, h.node, lifecycle.DeployedStarted, reason, nil)
	}
}

// catchUpAfterTakeover handles the first heartbeat of an agent after a takeover. The agent gets the model, which stops
// nothing and lets the agent keep the instances that the model lacks (LC-101). Then the agent reports all states.
func (m *Manager) catchUp(a *app, k int32) {
	h := &a.hosts[k]
	floor := m.settings.takeover.floor()
	if h.revision >= floor || h.made >= floor {
		return
	}

	h.revision = floor
	h.gen = max(h.gen, floor)
	h.reporting = true

	for _, i := range a.scope(k) {
		a.nodes[i].stateSeq = 0 // the instance may have been removed and added again
	}

	h.waiting = slices.Insert(slices.Clip(h.waiting), 0, waiting{body: &message.InstancesSend{}})
	m.touch(a)
}

// updateAwaitingReports ends the wait that catchUpAfterTakeover began, once every instance of a machine has been
// reported.
func (a *app) endReporting(k int32) {
	h := &a.hosts[k]
	h.reporting = h.reporting && slices.ContainsFunc(a.scope(k), func(i int32) bool {
		return a.nodes[i].stateSeq == 0 && !a.nodes[i].removing
	})
}

// handleUnknownInstance handles a report about an instance that the model lacks.
func (m *Manager) reportedUnknown(a *app, k int32, b *message.InstanceChanged) {
	if h := &a.hosts[k]; h.reporting && b.Why.Kind == message.WhyReport {
		m.once(fmt.Sprint(m.asking.origin, a.name, b.Path), func() {
			h.ahead = true
			m.noteUnknown(a, i18n.Textf("%s (%s)", b.Path, b.Status.Word()))
		})
	}
}
