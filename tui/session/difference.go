package session

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// acceptedPlan is a plan that the manager executes as a rollout.
type acceptedPlan struct {
	want     *model.Application // the application after the plan
	steps    int
	reported bool  // Applied has returned the result
	err      error // why an abort could not roll back to the previous files
}

// Difference returns the plan that updates the run to want, like the plan for a deployment.
func (s *Session) Difference(want *model.Application) plan.Plan {
	return s.makePlan(plan.Want{App: want})
}

// makePlan computes a plan from the current state of the run. The plan starts new instances, and instances that an
// unfinished rollout may have stopped.
func (s *Session) makePlan(want plan.Want) plan.Plan {
	want.Start = true
	if r := s.world.Rollout(); r.ID > 0 && r.State != manager.RolloutDone && !r.Settling() {
		want.Resume = slices.ContainsFunc(s.world.Statuses(), func(st manager.Status) bool {
			return st.State == lifecycle.DeployedStopped
		})
	}
	return plan.Make(want, s.currentState())
}

func (s *Session) currentState() plan.Have {
	return plan.Have{
		Descriptor: s.descriptor,
		Graph:      s.world.Graph(),
		Instances:  s.world.Instances(),
		Statuses:   s.world.Statuses(),
		Scripts:    s.world.Automation().Scripts,
		Files:      s.declaredInstances,
	}
}

// comparisonKey holds the inputs of the latest comparison. Its result is reused as long as they do not change.
type comparisonKey struct {
	want *model.Application
	have *manager.Status // identifies the list of statuses, because the manager creates a new one for each change
	len  int
	idle bool
}

// Compare stores the application as it is currently edited, so that views can report whether the run is outdated.
func (s *Session) Compare(want *model.Application) {
	now := comparisonKey{want: want, idle: (s.atRest && !s.waitsForUser()) || s.isRolloutOver()}
	if list := s.world.Statuses(); len(list) > 0 {
		now.have = &list[0]
		now.len = len(list)
	}

	if now == s.lastComparison {
		return
	}

	s.lastComparison = now
	behind := (now.idle || s.accepted.want != want) && plan.Differs(plan.Want{App: want}, s.currentState())
	if behind != s.behind {
		s.behind = behind
		s.view = nil
	}
}

// mergeInstances returns the union of two trees of instances. If an instance is in both, the declaration in the first
// tree wins.
func mergeInstances(list, other []*model.Instance) []*model.Instance {
	all := slices.Clone(list)
	at := make(map[string]int, len(list))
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
		same.Children = mergeInstances(same.Children, one.Children)
		all[i] = &same
	}

	return all
}

// Apply starts a plan, which replaces any unfinished plan. The run then counts as up to date with want.
func (s *Session) Apply(want *model.Application, p plan.Plan) {
	s.accepted = acceptedPlan{want: want, steps: countShownSteps(p)}
	previous := s.app
	if r := s.world.Rollout(); r.State != manager.RolloutDone && r.NoReturn == "" {
		previous = cmp.Or(s.rollbackTargets[r.ID], previous)
	}

	s.world.Do(p.Rollout())
	s.rollbackTargets[s.world.Rollout().ID] = previous
	s.descriptor.Description = want.Descriptor.Description
	s.app = want
	s.declaredInstances = mergeInstances(want.Instances, s.declaredInstances)
	s.wake()
	s.Compare(want)
}

// rollBackIfAborted applies the previous files after an aborted rollout, as the owner of a deployment does.
func (s *Session) rollBackIfAborted() {
	r := s.world.Rollout()
	previous := s.rollbackTargets[r.ID]
	if !r.Back || r.ID == s.lastRolledBack || previous == nil || previous == s.app {
		return
	}

	s.lastRolledBack = r.ID

	p := s.makePlan(plan.Want{App: previous, Back: true, Restart: true})
	if p.Conflict != nil {
		s.accepted = acceptedPlan{want: s.app, err: i18n.Errorf("no rollback: %s", p.Conflict.Headline())}
		return
	}

	text := cmp.Or(s.lastComparison.want, s.app)
	s.Apply(previous, p)
	s.Compare(text)
}

// waitsForUser reports whether the rollout is at a gate, or is paused without a failure.
func (s *Session) waitsForUser() bool {
	r := s.world.Rollout()
	return r.Open() && !r.Failed && (r.Stage != "" || r.State == manager.RolloutPaused)
}

// isAtTimedGate reports whether the rollout is at a gate that opens automatically.
func (s *Session) isAtTimedGate() bool {
	r := s.world.Rollout()
	return r.State == manager.RolloutRunning && !r.Until.IsZero()
}

// isRolloutOver reports whether the latest rollout has finished, failed or stalled.
func (s *Session) isRolloutOver() bool {
	return s.world.Rollout().State != manager.RolloutRunning && !s.waitsForUser()
}

// Applied returns the result of the latest accepted plan, but only once. over is false while the steps are in progress,
// and after the result has been returned.
func (s *Session) Applied() (steps int, over bool, err error) {
	if s.accepted.want == nil || s.accepted.reported || (!s.isRolloutOver() && !s.world.Rollout().Settling()) {
		return 0, false, nil
	}

	s.accepted.reported = true

	if r := s.world.Rollout(); r.State != manager.RolloutDone && !r.Settling() {
		err = i18n.Errorf(r.Headline())
	}

	return s.accepted.steps, true, cmp.Or(s.accepted.err, err)
}
