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

// always is more failures of a recipe than a story has time for.
const always = 100_000

// victims returns the instances of a component that get faults. Commands tend to copy the first and remove the last.
func (s *subject) victims(component string) []string {
	paths := s.paths[component]
	if len(paths) == 0 {
		return nil
	}
	return union([]string{paths[0]}, paths[len(paths)-1])
}

// machines returns those of all victims.
func (s *subject) machines() (list []string) {
	for _, component := range s.software {
		for _, path := range s.victims(component) {
			list = union(list, s.machineOf(path))
		}
	}
	return list
}

// covers reports whether the commands of a rule are meant to bring an instance back: they follow their event, or they
// name a machine with the same software.
func (s *subject) covers(r reaction, path string) bool {
	if !r.starts && !r.adds {
		return false
	}

	for _, i := range model.Walk([]*model.Instance{s.instance(path)}) {
		if !s.isMachine(i) &&
			slices.ContainsFunc(r.named, func(named string) bool { return s.beside(named, i.Component) }) {
			return true
		}
	}

	return r.follows && (!r.adds || len(r.named) == 0)
}

// repaired reports whether a rule is meant to repair an instance after one of these events of the platform.
func (s *subject) repaired(path string, events ...string) bool {
	awaited := func(e rule.Word) bool {
		_, dead := rule.DeadFor(e.Text)
		return slices.Contains(events, e.Text) || (dead && slices.Contains(events, rule.MachineDead))
	}
	return slices.ContainsFunc(s.rules, func(r reaction) bool {
		return slices.ContainsFunc(r.Events, awaited) && s.covers(r, path)
	})
}

// outage returns a fault that ends.
func outage(f fault.Fault, lasts time.Duration) episode {
	return episodeOf(scenario.Break{Fault: f}, scenario.Run{For: lasts}, scenario.Break{Fault: fault.Heal{}})
}

// death returns the crash of a machine that stays off.
func (s *subject) death(machine string) episode {
	e := episodeOf(scenario.Break{Fault: fault.Crash{Machine: machine}})
	e.hopeless = !s.repaired(machine, rule.MachineDead, rule.Problem)
	return e
}

// destruction returns the loss of a machine with its disk.
func (s *subject) destruction(machine string) episode {
	e := episodeOf(scenario.Break{Fault: fault.Destroy{Machine: machine}})
	e.hopeless = !s.repaired(machine, rule.MachineDead)
	return e
}

// lostDisks returns the ways in which a machine comes back with an empty disk. Machines in it do not come back.
func (s *subject) lostDisks(machine string) []episode {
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

// tries returns how many failures make the agent of an instance give up its start.
func (s *subject) tries(path string) int {
	if retries := s.app.Graph.Policy(s.instance(path).Component).Retries; retries != model.Unlimited {
		return min(retries+1, always)
	}
	return 1
}

func failing(path string, times int) scenario.Step {
	return scenario.Break{Fault: fault.Fail{Op: lifecycle.Start, Path: path, Times: times}}
}

// failedStart returns a restart whose start fails some times.
func (s *subject) failedStart(path string, times int) episode {
	e := episodeOf(failing(path, times), scenario.Do{Op: manager.Restart{Path: path}})
	e.hopeless = times == always || !s.repaired(path, rule.StartFailed, rule.Problem)
	return e
}

// illnesses returns the episodes in which the probes of one instance ask for a repair, which cures it.
func (s *subject) illnesses() (list []episode) {
	for _, r := range s.rules {
		for _, component := range s.app.Graph.Components() {
			for _, path := range s.victims(component.Name) {
				if e := s.illness(r, path); s.heals(r) && e.steps != nil {
					list = append(list, e)
				}
			}
		}
	}

	return list
}

// heals reports whether a rule is meant as a repair: it restarts, or it is the only answer to a failed health check.
func (s *subject) heals(r reaction) bool {
	if r.restarts() {
		return true
	}

	c, ok := s.causeOf(r)
	if !ok || !r.follows || r.adds || r.removes {
		return false
	}

	_, health := c.triggers[0].healthy()
	return health && !slices.ContainsFunc(s.rules, func(o reaction) bool {
		return o.Name != r.Name && o.starts && o.awaits(c.triggers[0].check)
	})
}

func (s *subject) illness(r reaction, path string) (e episode) {
	events := map[string]bool{}
	for _, q := range s.quantities {
		k := slices.IndexFunc(q.checks, r.awaits)
		if k < 0 || q.component != s.instance(path).Component {
			continue
		}

		l := q.raising(q.checks[k])
		l.Of = path
		l.Curable = true

		if writable(l) {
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

	e.hopeless = (r.restarts() && !s.covers(r, path)) || raised == 0 || (!r.Any && raised < len(r.Events))
	return e
}

// blindness returns the episode in which the checks of a quantity fail for some time.
func (s *subject) blindness(q *quantity, lasts time.Duration) episode {
	l := s.even(q, 0)
	l.Fails = true
	return episodeOf(l, scenario.Run{For: lasts}, s.even(q, q.low()))
}
