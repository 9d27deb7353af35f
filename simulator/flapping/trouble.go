package flapping

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

// always is more failures of a recipe than a simulation has time for.
const always = 100_000

// software returns the path of one instance of each component that is not a machine, and the machines of these.
func (s *search) software() (paths, machines []string) {
	seen, machine := map[string]bool{}, ""
	for path, i := range model.Walk(s.app.Instances) {
		switch {
		case model.Parent(path) == "":
			machine = path
		case !seen[i.Component] && !s.app.Graph.IsMachine(s.app.Graph.Component(i.Component)):
			seen[i.Component] = true
			paths, machines = append(paths, path), append(machines, machine)
		}
	}
	return paths, slices.Compact(machines)
}

// failedStarts returns the cases in which an instance never starts again, whatever rules do.
func (s *search) failedStarts() (list [][]scenario.Step) {
	paths, _ := s.software()
	for _, path := range paths {
		list = append(list, []scenario.Step{
			scenario.Break{Fault: fault.Fail{Op: lifecycle.Start, Path: path, Times: always}},
			scenario.Do{Op: manager.Request{Path: path, State: lifecycle.DeployedStopped}},
			scenario.Do{Op: manager.Request{Path: path, State: lifecycle.DeployedStarted}},
		})
	}
	return list
}

// disturbed returns the cases in which a machine crashes, or a push restarts its software, while the rules adapt to the lowest or the
// highest load. The first of the components shares the load.
func (s *search) disturbed(q quantity, components []string) (list [][]scenario.Step) {
	values := levels(q.checks, shared)
	if len(values) == 0 {
		return nil
	}
	component := ""
	if len(components) > 0 {
		component = components[0]
	}
	_, machines := s.software()
	pause := scenario.Run{For: time.Minute}
	for _, value := range []float64{values[0], values[len(values)-1]} {
		load := s.load(q, value, component)
		for _, path := range machines {
			list = append(list, []scenario.Step{load, pause, scenario.Break{Fault: fault.Crash{Machine: path}}}, []scenario.Step{
				load, pause, steer(manager.Hold),
				scenario.Do{Op: manager.StopAll{Path: path}},
				pause,
				scenario.Do{Op: manager.DeployAndStart{Path: path}},
				steer(manager.Release),
			})
		}
	}
	return list
}

// starts returns how often instances began to start, from an entry of the trace on.
func starts(w *simulator.World, from int) (count int) {
	for e := range w.Trace().Since(from) {
		if e.Kind == trace.State && e.To == lifecycle.Starting.String() {
			count++
		}
	}
	return count
}

// restarts returns how many of the starts of a case are due to rules, and not to jobs or to agents that try again. Under a load there are
// none, because a restart does not change a simulated value as it would a real one.
func (s *search) restarts(app *model.Application, steps []scenario.Step, all int) int {
	if all < often || slices.ContainsFunc(steps, func(step scenario.Step) bool { _, is := step.(scenario.Load); return is }) {
		return 0
	}
	w := s.play(app, append([]scenario.Step{steer(manager.Freeze)}, steps...))
	if w == nil {
		return 0
	}
	from := w.Trace().Len()
	w.Run(w.Now() + observePeriod)
	return all - starts(w, from)
}
