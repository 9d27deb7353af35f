package explore

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// endlessFailures is a number of recipe failures that no story has time to exhaust.
const endlessFailures = 100_000

// faultTargets returns the instances of a component into which faults are injected. These are the first and the last,
// because commands tend to copy the first and remove the last.
func (s *subject) faultTargets(component string) []string {
	paths := s.paths[component]
	if len(paths) == 0 {
		return nil
	}
	return appendUnique([]string{paths[0]}, paths[len(paths)-1])
}

// faultMachines returns the machines of the fault targets of all software components.
func (s *subject) faultMachines() (list []string) {
	for _, component := range s.software {
		for _, path := range s.faultTargets(component) {
			list = appendUnique(list, s.machineOf(path))
		}
	}
	return list
}

// canRestore reports whether the commands of a rule are meant to bring the instance at path back. That is the case if
// they act on the instance of their event, or name a machine with the same software.
func (s *subject) canRestore(r ruleInfo, path string) bool {
	if !r.starts && !r.adds {
		return false
	}

	for _, i := range model.Walk([]*model.Instance{s.instance(path)}) {
		if !s.isMachine(i) &&
			slices.ContainsFunc(r.namedPaths, func(named string) bool { return s.sharesRootWith(named, i.Component) }) {
			return true
		}
	}

	return r.followsEvent && (!r.adds || len(r.namedPaths) == 0)
}

// hasRepairFor reports whether a rule is meant to repair the instance at path after one of the given platform events.
func (s *subject) hasRepairFor(path string, events ...string) bool {
	awaited := func(e rule.Word) bool {
		_, dead := rule.DeadFor(e.Text)
		return slices.Contains(events, e.Text) || (dead && slices.Contains(events, rule.MachineDead))
	}
	return slices.ContainsFunc(s.rules, func(r ruleInfo) bool {
		return slices.ContainsFunc(r.Events, awaited) && s.canRestore(r, path)
	})
}

// outage returns an episode in which a fault lasts for the given time, and is then healed.
func outage(f fault.Fault, lasts time.Duration) episode {
	return episodeOf(scenario.Break{Fault: f}, scenario.Run{For: lasts}, scenario.Break{Fault: fault.Heal{}})
}

// death returns an episode in which a machine crashes and stays off.
func (s *subject) death(machine string) episode {
	e := episodeOf(scenario.Break{Fault: fault.Crash{Machine: machine}})
	e.hopeless = !s.hasRepairFor(machine, rule.MachineDead, rule.Problem)
	return e
}

// destruction returns an episode in which a machine is lost together with its disk.
func (s *subject) destruction(machine string) episode {
	e := episodeOf(scenario.Break{Fault: fault.Destroy{Machine: machine}})
	e.hopeless = !s.hasRepairFor(machine, rule.MachineDead)
	return e
}

// diskLossEpisodes returns the episodes in which a machine comes back with an empty disk. It returns none for a machine
// that contains other machines, because those would not come back.
func (s *subject) diskLossEpisodes(machine string) []episode {
	for _, i := range model.Walk(s.instance(machine).Children) {
		if s.isMachine(i) {
			return nil
		}
	}

	return []episode{
		episodeOf(scenario.Break{Fault: fault.Wipe{Machine: machine}}),
		episodeOf(scenario.Break{Fault: fault.Evict{Machine: machine}}),
		outage(fault.Split{Machine: machine}, 2*time.Minute),
	}
}

// failuresToGiveUp returns the number of failed starts after which the agent stops retrying an instance, or 1 if it
// retries forever.
func (s *subject) failuresToGiveUp(path string) int {
	if retries := s.app.Graph.Policy(s.instance(path).Component).Retries; retries != model.Unlimited {
		return min(retries+1, endlessFailures)
	}
	return 1
}

// failStartStep returns the step that makes the next starts of an instance fail the given number of times.
func failStartStep(path string, times int) scenario.Step {
	return scenario.Break{Fault: fault.Fail{Op: lifecycle.Start, Path: path, Times: times}}
}

// failedStart returns an episode that restarts an instance, and makes its start fail the given number of times.
func (s *subject) failedStart(path string, times int) episode {
	e := episodeOf(failStartStep(path, times), scenario.Do{Op: manager.Restart{Path: path}})
	e.hopeless = times == endlessFailures || !s.hasRepairFor(path, rule.StartFailed, rule.Problem)
	return e
}

// unhealthyEpisodes returns the episodes in which the probes of one instance call for a repair, which then cures the
// instance.
func (s *subject) unhealthyEpisodes() (list []episode) {
	for _, r := range s.rules {
		for _, component := range s.app.Graph.Components() {
			for _, path := range s.faultTargets(component.Name) {
				if e := s.unhealthyEpisode(r, path); s.isRepairRule(r) && e.steps != nil {
					list = append(list, e)
				}
			}
		}
	}

	return list
}

// isRepairRule reports whether a rule is meant as a repair, because it restarts instances or is the only response to a
// failed health check.
func (s *subject) isRepairRule(r ruleInfo) bool {
	if r.restarts() {
		return true
	}

	c, ok := s.causeOf(r)
	if !ok || !r.followsEvent || r.adds || r.removes {
		return false
	}

	_, health := c.triggers[0].healthyValue()
	return health && !slices.ContainsFunc(s.rules, func(o ruleInfo) bool {
		return o.Name != r.Name && o.starts && o.reactsTo(c.triggers[0].check)
	})
}

// unhealthyEpisode returns an episode that raises the probe events of a rule at the instance at path, until that
// instance is repaired. It has no steps if the instance has no such probe.
func (s *subject) unhealthyEpisode(r ruleInfo, path string) (e episode) {
	events := map[string]bool{}
	for _, q := range s.quantities {
		k := slices.IndexFunc(q.checks, r.reactsTo)
		if k < 0 || q.component != s.instance(path).Component {
			continue
		}

		l := q.raisingLoad(q.checks[k])
		l.Of = path
		l.Curable = true

		if fitsInScenario(l) {
			e.steps = append(e.steps, l)
			events[q.checks[k].Event] = true
		}
	}

	raised := 0
	for _, event := range r.Events {
		if events[event.Text] {
			raised++
		}
	}

	e.hopeless = (r.restarts() && !s.canRestore(r, path)) || raised == 0 || (!r.Any && raised < len(r.Events))
	return e
}

// probeOutage returns an episode in which the checks of a quantity fail for the given time.
func (s *subject) probeOutage(q *quantity, lasts time.Duration) episode {
	l := s.constantLoad(q, 0)
	l.Fails = true
	return episodeOf(l, scenario.Run{For: lasts}, s.constantLoad(q, q.low()))
}
