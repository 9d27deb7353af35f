package session

import (
	"errors"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// doing is an accepted plan, which the manager executes as a rollout.
type doing struct {
	want  *model.Application // the application after the plan
	steps int
	told  bool // Applied has returned the result
}

// Difference returns the plan that updates the run to the text, as for a deployment.
func (s *Session) Difference(want *model.Application) plan.Plan {
	return plan.Make(plan.Want{App: want, Start: true}, plan.Have{
		Descriptor: s.descriptor, Graph: s.world.Graph(), Instances: s.world.Instances(), Statuses: s.world.Statuses(),
		Scripts: s.world.Automation().Scripts, Files: s.files,
	})
}

// compared contains the arguments of the last comparison. While they are the same, its result is reused.
type compared struct {
	want *model.Application
	have *manager.Status // identifies the list of statuses, because the manager creates a new one for each change
	len  int
	idle bool
}

// Compare stores the newest text, so that views can report whether the run is outdated.
func (s *Session) Compare(want *model.Application) {
	now := compared{want: want, idle: s.rest || s.over()}
	if list := s.world.Statuses(); len(list) > 0 {
		now.have, now.len = &list[0], len(list)
	}
	if now == s.compared {
		return
	}
	s.compared = now
	behind := (now.idle || s.doing.want != want) && !s.Difference(want).Empty()
	if behind != s.behind {
		s.behind, s.view = behind, nil
	}
}

// merged returns the instances of two lists, with everything below them. For an instance in both, the first list counts.
func merged(list, other []*model.Instance) []*model.Instance {
	all, at := slices.Clone(list), make(map[string]int, len(list))
	for i, one := range list {
		at[one.Name] = i
	}
	for _, one := range other {
		i, both := at[one.Name]
		if !both {
			all = append(all, one)
			continue
		}
		same := *all[i]
		same.Children = merged(same.Children, one.Children)
		all[i] = &same
	}
	return all
}

// Apply starts a plan, and replaces an unfinished one. The run then counts as up to date with the text.
func (s *Session) Apply(want *model.Application, p plan.Plan) {
	s.doing = doing{want: want, steps: len(p.Steps)}
	s.world.Do(p.Rollout())
	s.descriptor.Description = want.Descriptor.Description
	s.app, s.files = want, merged(want.Instances, s.files)
	s.touch()
	s.Compare(want)
}

// over reports whether the last plan makes no more progress by itself.
func (s *Session) over() bool { return s.world.Rollout().State != manager.RolloutRunning }

// Applied returns once how the last accepted plan ended; over is false while it is in progress.
func (s *Session) Applied() (steps int, over bool, err error) {
	if s.doing.want == nil || s.doing.told || !s.over() {
		return 0, false, nil
	}
	s.doing.told = true
	if r := s.world.Rollout(); r.State != manager.RolloutDone {
		err = errors.New(manager.RolloutChanged{Rollout: r}.Words())
	}
	return s.doing.steps, true, err
}
