package weak

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// Play returns the steps that cause a loss in a run, and the steps that undo it. With real machines it protects data,
// including data in memory, so a machine that has data is only paused.
func (s *Subject) Play(l Loss, real bool) (begin, end []scenario.Step, err error) {
	switch {
	case l.Unwatched:
		return nil, nil, i18n.Errorf("no agent knows this process; play the loss of its machine")
	case !real:
	case l.Kind == Process && l.Data != nil:
		return nil, nil, i18n.Errorf("a crash could lose data; play the loss of its machine, which is only paused")
	case l.Loses(SinceReplication):
		return nil, nil, i18n.Errorf("a failover would lose recent writes; play it in a simulation")
	case s.Accepted != nil && l.Kind != Process && slices.ContainsFunc(l.Data, s.lacksVolume):
		return nil, nil, i18n.Errorf("a rule could replace the machine with its data; freeze the rules first")
	}

	for _, at := range s.faultTargets(l) {
		f := fault.Fault(fault.Crash{Machine: at})
		undo := scenario.Step(scenario.Break{Fault: fault.Heal{Machine: at}})
		if l.Kind == Process {
			undo = scenario.Do{Op: manager.Request{Path: at, State: lifecycle.DeployedStarted}}
		} else if real && l.Data != nil {
			f = fault.Pause{Machine: at}
		}

		begin = append(begin, scenario.Break{Fault: f})

		if l.Kind != Process || !s.Restarts(l) {
			end = append(end, undo)
		}
	}

	return begin, end, nil
}

// PlayTime returns how long requests must be sent to a real run in order to see the effect of a loss. That includes the
// recovery, if one is predicted and comes soon.
func (l Loss) PlayTime() time.Duration {
	const (
		usual   = 8 * time.Second
		longest = 90 * time.Second
	)

	outage := time.Duration(l.Seconds * float64(time.Second))
	if needed := (outage*3/2 + usual/2).Round(time.Second); !l.Lasting && needed <= longest {
		return max(usual, needed)
	}

	return usual
}

func (s *Subject) lacksVolume(d Data) bool { return s.HasBareData(*s.Services.Named(d.Service)) }
