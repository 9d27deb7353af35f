package session

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// doing is an accepted plan in progress. Each step starts when the steps that it depends on are done.
type doing struct {
	holds   bool               // the rules are held
	want    *model.Application // the application after the plan
	plan    plan.Plan
	next    int   // index of the next step to request
	failure error // why the manager rejected a step; the following ones are skipped
	told    bool  // Applied has returned the result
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
	s.doing = doing{want: want, plan: p, holds: s.doing.holds}
	if s.world.Automation().Acts() {
		s.doing.holds = true
		s.world.Do(manager.SetRule{Do: manager.Hold})
	}
	s.app, s.files = want, merged(want.Instances, s.files)
	s.touch()
	s.proceed()
	s.Compare(want)
}

// proceed requests the steps whose prerequisites are done.
func (s *Session) proceed() {
	d := &s.doing
	for ; d.failure == nil && d.next < len(d.plan.Steps); d.next++ {
		step, now := d.plan.Steps[d.next], s.world.Statuses()
		if slices.ContainsFunc(step.After, func(n int) bool { return !d.plan.Steps[n-1].Reached(now) }) {
			return
		}
		if step.Op == nil {
			continue
		}
		if refused := s.world.Refused(s.world.Do(step.Op)); len(refused) > 0 {
			d.failure = fmt.Errorf("step %d: %w", step.Number, errors.Join(refused...))
		} else if op, is := step.Op.(manager.Describe); is {
			s.descriptor.Description = op.Description
		}
	}
	if d.holds {
		d.holds = false
		s.world.Do(manager.SetRule{Do: manager.Release})
	}
}

// over reports whether a plan is finished.
func (s *Session) over() bool {
	d := &s.doing
	if d.failure != nil {
		return true
	}
	now := s.world.Statuses()
	if slices.ContainsFunc(now, func(st manager.Status) bool { return st.Restarting }) {
		return false
	}
	return d.next == len(d.plan.Steps) && !slices.ContainsFunc(d.plan.Steps, func(step plan.Step) bool {
		return step.Kind == plan.Remove && !s.back(step) && !step.Reached(now)
	})
}

// back reports whether the plan adds another instance at the path of a removed one.
func (s *Session) back(removed plan.Step) bool {
	return slices.ContainsFunc(s.doing.plan.Steps, func(step plan.Step) bool { return step.Kind == plan.Add && step.Path == removed.Path })
}

// Applied returns once how the last accepted plan ended; over is false while it is in progress.
func (s *Session) Applied() (steps int, over bool, err error) {
	if s.doing.want == nil || s.doing.told || !s.over() {
		return 0, false, nil
	}
	s.doing.told = true
	return len(s.doing.plan.Steps), true, s.doing.failure
}

// follow processes events up to a moment, and requests the steps of a plan in between, so that they occur at the same
// event at any speed.
func (s *Session) follow(until time.Duration) {
	for s.doing.next < len(s.doing.plan.Steps) && s.doing.failure == nil {
		if at, some := s.world.Next(); !some || at > until {
			return
		}
		s.world.Step()
		s.proceed()
	}
}
