package simulator

import (
	"cmp"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/property"
)

// service is the simulated process of an instance. It belongs to the machine, so it outlives the agent.
type service struct {
	serial  uint64        // identifies the service in events
	start   runningRecipe // the start that the profile drew for it
	due     time.Duration // when that start completes
	state   agent.ServiceState
	exit    int
	reason  i18n.Text
	watched bool // whether the current agent process started or adopted it

	reported   agent.ServiceState // the last state reported to that agent process
	restarting bool               // whether an update has started it, and it is not ready yet
}

// alive reports whether the process exists.
func (s *service) alive() bool { return s != nil && s.state != agent.ServiceExited }

// findService returns the process of an instance, or nil if there is none. A process that has exited is kept until its
// agent knows about the exit.
func (m *simMachine) findService(path string) *service {
	for _, s := range m.services {
		if s.start.path == path {
			return s
		}
	}
	return nil
}

func (m *simMachine) removeService(path string) {
	m.services = slices.DeleteFunc(m.services, func(s *service) bool { return s.start.path == path })
}

func (w *World) addService(c *client, s *service) {
	c.machine.removeService(s.start.path)
	c.machine.lastSerial++
	s.serial = c.machine.lastSerial
	s.watched = true
	c.machine.services = append(c.machine.services, s)
}

// spawnService starts the process of a service. The process becomes ready or fails at the time when a start script
// would have finished.
func (w *World) spawnService(c *client, start runningRecipe, took time.Duration) *service {
	s := &service{start: start, due: w.now + took}
	w.addService(c, s)
	w.scheduleEvent(c, onService, took, s.serial)
	return s
}

// respawnService starts a service again while the recipe of another instance is running.
func (w *World) respawnService(c *client, e agent.Respawn) {
	r := agent.Run{Op: lifecycle.Start, View: e.View}
	run, took := w.drawRun(c, w.prepareInstance(c, r), r)
	w.noteBegin(run, took, "")
	w.spawnService(c, run, took)
}

// adoptService lets a new agent process watch a service.
func (w *World) adoptService(c *client, e agent.Adopt) {
	s := c.machine.findService(e.View.Path)
	if s == nil {
		s = &service{
			start:  runningRecipe{path: e.View.Path},
			state:  agent.ServiceExited,
			exit:   -1,
			reason: "it is gone",
		}
	}

	s.reported = 0
	w.addService(c, s)
	w.scheduleEvent(c, onService, s.due-w.now, s.serial)
}

// handleServiceEvent completes the start of a service if its time has come, and reports its state to the agent that
// watches it.
func (w *World) handleServiceEvent(c *client, serial uint64) {
	at := slices.IndexFunc(c.machine.services, func(s *service) bool { return s.serial == serial })
	if at < 0 {
		return
	}

	s := c.machine.services[at]
	w.lastActivity = w.now
	w.truth.markSubtree(s.start.path)

	if s.restarting { // The trace shows the end of the update instead.
		s.state = cmp.Or(s.state, agent.ServiceReady)
		s.restarting = false
	} else if s.state == 0 {
		s.state = agent.ServiceReady
		s.exit, s.reason = s.start.result()
		if s.exit != 0 {
			s.state = agent.ServiceExited
		}
		w.noteEnd(s.start, s.exit, s.reason)
	}

	if !s.watched || s.state == s.reported {
		return
	}

	s.reported = s.state

	if !s.alive() {
		c.machine.removeService(s.start.path)
	}

	w.stepClient(c, agent.ServiceChanged{Path: s.start.path, State: s.state, ExitCode: s.exit, Error: s.reason})
}

// crashService kills the process of an instance.
func (w *World) crashService(f fault.Crash, i *instance) error {
	if c := w.agentOf(&i.Instance); c != nil {
		if s := c.machine.findService(i.Path); s.alive() {
			s.reason = i18n.Textf("killed by %s", "SIGKILL")
			s.state = agent.ServiceExited
			s.exit = 137
			s.due = w.now
			w.scheduleEvent(c, onService, 0, s.serial)
			return nil
		}
	}

	return i18n.Errorf("%s: no service runs at %s now", f.Fault(), i.Path)
}

// checkProcess checks that a recipe is allowed while the process of its instance is running.
func (w *World) checkProcess(c *client, r agent.Run) {
	switch s := c.machine.findService(r.View.Path); {
	case !s.alive():
		// Any recipe may run without a process.
	case r.Op == lifecycle.Start:
		w.reportViolation("no process twice", r.View.Path, "is started while its process runs")
	case r.Op != lifecycle.Update && r.Op != lifecycle.Stop:
		w.reportViolation(property.ProcessMatchesState, r.View.Path,
			i18n.Textf("runs %s while its process runs", r.Op.String()))
	}
}

// checkAdoption checks a status from a new agent process. An instance whose process is alive must still be reported as
// running.
func (w *World) checkAdoption(c *client, i *instance, b *message.InstanceChanged) {
	restored := b.Why.Kind == message.WhyReport ||
		b.Why.Kind == message.WhyInterrupted || b.Why.Kind == message.WhyReboot
	ran := i.State == lifecycle.DeployedStarted || i.State == lifecycle.Starting
	if restored && ran && c.machine.findService(b.Path).alive() {
		w.reportViolation("no service ends with its agent", b.Path,
			i18n.Textf("is %s although its process runs", b.Status.String()))
	}
}

// runsProcess reports whether an instance has a running process.
func (w *World) runsProcess(i *property.Instance) bool {
	c := w.agentOf(i)
	return c != nil && c.machine.findService(i.Path).alive()
}
