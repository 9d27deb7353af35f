package course

import (
	"slices"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

// rolloutLineCheck returns a check that is met if the rollout file has a line of the given kind for the type a[0].
func rolloutLineCheck(kind rollout.Kind) func(Now, []string) bool {
	return func(n Now, a []string) bool {
		return slices.ContainsFunc(rollout.Of(n.Model.App.Scripts), func(l rollout.Line) bool {
			return l.Kind == kind && n.hasType(a[0], l.Subject.Type)
		})
	}
}

// checkRolloutKeeps reports whether the rollout file keeps at least a[0] instances of the type a[1] in service.
func checkRolloutKeeps(n Now, a []string) bool {
	want, _ := strconv.Atoi(a[0])
	return slices.ContainsFunc(rollout.Of(n.Model.App.Scripts), func(l rollout.Line) bool {
		return l.Kind == rollout.AtLeast && l.Subject.Type == a[1] && l.Amount.Ceil(len(n.instancesOf(a[1]))) >= want
	})
}

func checkRolloutAtGate(n Now, _ []string) bool {
	return n.Run.Rollout.Open() && n.Run.Rollout.Stage != ""
}

// checkPromoted reports whether the latest rollout is done, and was promoted before it finished.
func checkPromoted(n Now, _ []string) bool {
	if n.Run.Rollout.State != manager.RolloutDone {
		return false
	}

	begin := operation.Text(manager.Rollout{})
	promote := operation.Text(manager.PromoteRollout{})
	done := manager.RolloutChanged{Rollout: n.Run.Rollout}.Words()
	asked := false
	for e := range n.Run.entries {
		switch {
		case e.Kind != trace.Operation:
		case e.Words == done:
			return asked
		case e.Words == begin:
			asked = false
		case e.Words == promote:
			asked = true
		}
	}

	return false
}

// newSimulation returns the simulation in which the story of the solution begins, or nil and the reasons why there is
// none. For a release, the initial project is already deployed and the rollout of the solution has begun.
func (e *Exercise) newSimulation(solution *model.Application, seed uint64) (w *simulator.World, failed []i18n.Text) {
	o := simulator.Options{Seed: seed}

	if !e.Release {
		return simulator.New(solution, o), nil
	}

	start, problems := check.Dir(Model(e.Start), load.Options{})
	if hasSevereProblem(problems) {
		return nil, []i18n.Text{"the start has errors, so it cannot run before the release"}
	}

	w = simulator.New(start.App, o)
	w.Tell(scenario.Default())
	p := plan.Make(plan.Want{App: solution, Start: true}, plan.Have{
		Descriptor: start.App.Descriptor,
		Graph:      w.Graph(),
		Instances:  w.Instances(),
		Statuses:   w.Statuses(),
		Scripts:    start.App.Scripts,
		Files:      start.App.Instances,
	})
	if p.Conflict != nil {
		return nil, []i18n.Text{p.Conflict.Headline()}
	}

	w.Do(p.Rollout())
	return w, nil
}
