package plan

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// StartReason returns why a start must be requested for an instance, or "" if the instance is started or will start
// automatically. An instance that is being stopped or undeployed needs a request too.
func StartReason(s manager.Status) i18n.Text {
	failed := s.Failure != nil && s.Failure.Operation == lifecycle.Start.String()
	switch s.State {
	case lifecycle.NotDeployed, lifecycle.DeployedStopped:
		switch {
		case s.Failure == nil:
			return i18n.Textf("[[instance]]it is %s", s.State.Words())
		case !s.Failure.Next.IsZero():
			return "" // The start is tried again automatically.
		}
		return i18n.Textf("it is %s after a failure (%s)", s.State.Words(), s.Failure.Words())
	case lifecycle.Stopping, lifecycle.Undeploying:
		return i18n.Textf("it is %s: it starts after that", s.State.Words())
	case lifecycle.Unresolved, lifecycle.WaitingForAncestor:
		if failed && s.Failure.Next.IsZero() {
			return i18n.Textf("its start failed (%s)", s.Failure.Words())
		}
	case lifecycle.Problem:
		if s.SetupFailed && s.Failure != nil {
			return i18n.Textf("its set-up failed (%s)", s.Failure.Message)
		}
		return "its agent does not answer"
	}

	return ""
}

// startUnstarted adds steps that start the instances that are not started, if Want.Resume is set and no other step
// starts them. It returns the number of instances that no step affects.
func (p *planner) startUnstarted() (unchanged int) {
	// steps has the number of the step for each path and kind.
	steps := map[string][Watch + 1]int{}
	for _, s := range p.steps {
		numbers := steps[s.Path]
		numbers[s.Kind] = s.Number
		steps[s.Path] = numbers
	}

	for _, s := range p.have.Statuses {
		var addSteps []int
		affected := false
		started := false
		for at := len(s.Path); at > 0; at = strings.LastIndexByte(s.Path[:at], '/') {
			for kind, number := range steps[s.Path[:at]] {
				switch {
				case number == 0 || Kind(kind) == Files || Kind(kind) == Values:
					// There is no such step, or it changes nothing before the next recipe runs.
				case Kind(kind) == Add:
					addSteps = append(addSteps, number)
				default:
					affected = true
					started = started || Kind(kind) == Start
				}
			}
		}

		reason := StartReason(s)
		switch {
		case started, affected && addSteps == nil:
		// Other steps decide its state. A replaced instance gets its state back, but has none after a failure.
		case addSteps != nil && !p.steps[addSteps[0]-1].addsInstance(s.Path):
		// The instance is removed with its replaced parent.
		case p.isUntouched(s.Path):
			unchanged++
		case p.restartAt[s.Path] && manager.IsBroken(s.State, s.Failure):
			// Its restart repairs the instance.
		case p.want.Resume && reason != "":
			p.addStartStep(s.Path, reason, addSteps...)
		case p.want.Resume && p.delaysRestarts(s):
			p.addStartStep(s.Path, i18n.Textf("it keeps failing; the others of %s wait until it runs", s.Component))
		case !p.isRestarted(s.Path) && !p.upgraded[s.Path]:
			unchanged++
		}
	}

	return unchanged
}

// isUntouched reports whether an instance is one of Want.Untouched, or is on one of them.
func (p *planner) isUntouched(path string) bool {
	return slices.ContainsFunc(p.want.Untouched, func(machine string) bool { return model.Within(path, machine) })
}

// delaysRestarts reports whether an instance keeps failing while other instances of its component are going to be
// restarted.
func (p *planner) delaysRestarts(s manager.Status) bool {
	return isRetrying(s) && !p.isRestarted(s.Path) &&
		slices.ContainsFunc(p.restarts, func(r restart) bool { return r.old.Component == s.Component })
}

// isRetrying reports whether an instance has failed, and its agent keeps trying to start it.
func isRetrying(s manager.Status) bool {
	if s.Failure == nil {
		return false
	}

	retryScheduled := manager.IsBroken(s.State, s.Failure) && !s.Failure.Next.IsZero()
	return s.State == lifecycle.Starting || retryScheduled
}

// addsInstance reports whether a step adds an instance at path, directly or as part of a tree.
func (s Step) addsInstance(path string) bool {
	op, ok := s.Op.(manager.Add)
	return ok && model.Find([]*model.Instance{op.Instance}, strings.TrimPrefix(path, op.Parent)) != nil
}
