package agent

import (
	"fmt"
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// serviceStory adds services, upgrades, drains and new models to a random story.
type serviceStory struct {
	processes map[string]bool // by path: whether it is ready
	open      map[string]bool // requests without a result
}

// serviceMoves are the transitions that services and upgrades add.
var serviceMoves = map[[2]lifecycle.State]bool{
	{lifecycle.Starting, lifecycle.Stopping}:               true,
	{lifecycle.DeployedStarted, lifecycle.Starting}:        true,
	{lifecycle.DeployedStarted, lifecycle.Unresolved}:      true,
	{lifecycle.DeployedStarted, lifecycle.DeployedStopped}: true,
	{lifecycle.DeployedStopped, lifecycle.Deploying}:       true,
	{lifecycle.Unresolved, lifecycle.Deploying}:            true,
	{lifecycle.WaitingForAncestor, lifecycle.Deploying}:    true,
}

// policies makes most components services, some of them with few retries.
func (p *storyGenerator) policies() map[string]model.Policy {
	if p.services == nil {
		return nil
	}

	all := map[string]model.Policy{}
	for k := range 6 {
		policy := model.ServicePolicy
		policy.Run = "serve"
		policy.Retries = []int{0, 2, model.Unlimited}[p.chance.IntN(3)]
		if p.chance.IntN(3) > 0 {
			all[fmt.Sprintf("C%d", k)] = policy
		}
	}

	return all
}

func (p *storyGenerator) serviceMove() {
	paths := slices.Sorted(maps.Keys(p.services.processes))
	switch n := p.chance.IntN(19); {
	case n < 9 && len(paths) > 0:
		state := []ServiceState{
			ServiceReady, ServiceReady, ServiceReady, ServiceUnready, ServiceExited,
		}[p.chance.IntN(5)]
		p.step(ServiceChanged{Path: paths[p.chance.IntN(len(paths))], State: state, Error: "why"})

	case n < 12:
		part := func() uint32 { return 2 + uint32(p.chance.IntN(4)/3) }
		p.send(&message.InstanceRequest{
			Path: p.path(), Status: lifecycle.DeployedStarted, Files: p.files(), Upgrade: true,
			Version: message.InstanceVersion{Deploy: part(), Start: part(), Run: 2, Config: part(), Files: part()},
		})

	case n == 12 && p.chance.IntN(3) == 0:
		p.send(&message.InstanceWeight{Path: p.path(), Weight: p.chance.IntN(2), Reset: p.chance.IntN(3) == 0})

	case n == 12:
		p.send(&message.InstanceDrain{Path: p.path(), Undo: p.chance.IntN(3) == 0})

	case n == 13:
		next := *p.a.model
		next.Graph = p.world().Graph
		next.Revision = p.a.revision + 1
		next.KeepValues = true
		next.KeepVersions = true
		next.Coordinated = true
		p.send(&next)

	case n == 14 && len(p.a.postponed) > 0:
		p.send(&message.OperationCancel{Request: p.a.postponed[0].ID})

	case n == 16:
		steps := []message.RestartStep{message.RestartWait, message.RestartWithdraw, message.RestartNow}
		p.send(&message.InstanceRestart{Path: p.path(), Step: steps[p.chance.IntN(len(steps))]})

	case n == 17:
		p.send(&message.ImportsSync{
			Versions: []message.ExportVersion{{App: "app", Prefix: "P1", Path: "/other/0", Gen: 1, Seq: 2}},
		})

	case n == 18 && p.a.runsRecipe(p.a.running.inst, lifecycle.Update) && p.a.running.upgrade == message.UpToDate:
		p.step(Ended{ID: p.a.running.id, NeedsRestart: p.a.defersRestart(p.a.running.inst)})

	default:
		p.step(fsm.Woken{Timer: timerSupersede})
	}
}

// before applies an event to the processes and requests, before the agent gets it.
func (s *serviceStory) before(a *Agent, ev fsm.Event) {
	if s == nil {
		return
	}

	switch ev := ev.(type) {
	case Ended:
		switch path := a.instances[a.running.inst].path; {
		case a.running.op == lifecycle.Stop:
			delete(s.processes, path)
		case a.running.op == lifecycle.Start && !ev.Failed() && a.policyOf(a.running.inst).Service():
			s.processes[path] = false
		}
	case ServiceChanged:
		s.processes[ev.Path] = ev.State == ServiceReady
		if ev.State == ServiceExited {
			delete(s.processes, ev.Path)
		}
	case fsm.Delivered:
		switch ev.Msg.Body.(type) {
		case *message.InstanceRequest, *message.InstanceDrain, *message.InstanceWeight:
			s.open[ev.Msg.ID] = s.open[ev.Msg.ID] || !a.Knows(ev.Msg.ID)
		}
	}
}

// adopt reports the processes that a new agent asks for and that do not exist.
func (p *storyGenerator) adopt() {
	if p.services == nil {
		return
	}

	unwatched := maps.Clone(p.services.processes)
	for _, e := range p.a.Start(p.now) {
		if e, ok := e.(Adopt); ok {
			if _, exists := unwatched[e.View.Path]; !exists {
				p.step(ServiceChanged{Path: e.View.Path, State: ServiceExited})
			}
			delete(unwatched, e.View.Path)
		}
	}

	if len(unwatched) > 0 {
		p.t.Errorf("processes are not adopted: %v", unwatched)
	}
}

func (p *storyGenerator) watchService(e fsm.Effect) {
	if p.services == nil {
		return
	}

	switch e := e.(type) {
	case Respawn:
		p.services.processes[e.View.Path] = false
	case fsm.Publish:
		if r, ok := e.Msg.Body.(*message.RequestResult); ok {
			delete(p.services.open, r.Request)
		}
	case Run:
		i := p.a.slotByPath[e.View.Path]
		inst := &p.a.instances[i]
		_, exists := p.services.processes[inst.path]
		switch {
		case exists && e.Op != lifecycle.Update && e.Op != lifecycle.Stop:
			p.t.Errorf("%s of %s while its process runs", e.Op, inst.path)
		case e.Op == lifecycle.Update && !inst.isActive():
			p.t.Errorf("LC-25: update of %s, which is %s", inst.path, inst.state)
		case (e.Op == lifecycle.Start || e.Op == lifecycle.Update) && p.a.missingPrefixes(i) != "":
			p.t.Errorf("LC-50: %s of %s without %s", e.Op, inst.path, p.a.missingPrefixes(i))
		case e.Op == lifecycle.Start && (inst.version.Deploy == 1 || inst.version.Start == 1): // see Interrupted
			p.t.Errorf("%s starts half upgraded", inst.path)
		}
	}
}

// serviceInvariants checks an agent that has nothing to do.
func (p *storyGenerator) serviceInvariants() {
	if p.services == nil {
		return
	}

	for _, i := range p.a.order {
		inst := &p.a.instances[i]
		ready, exists := p.services.processes[inst.path]
		if exists != (inst.isActive() && p.a.policyOf(i).Service()) ||
			(exists && ready != (inst.state == lifecycle.DeployedStarted)) {
			p.t.Errorf("%s is %s; its process exists: %v, is ready: %v", inst.path, inst.state, exists, ready)
		}

		if inst.state == lifecycle.NotDeployed && !inst.version.IsZero() {
			p.t.Errorf("%s is not deployed and has a version", inst.path)
		}
	}

	for id, open := range p.services.open {
		if open && !slices.ContainsFunc(p.a.postponed, func(w postponedStart) bool { return w.ID == id }) {
			p.t.Errorf("LC-13: request %s has no result", id)
		}
	}
}
