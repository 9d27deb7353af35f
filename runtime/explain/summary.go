package explain

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// Present explains the instances of an application at one moment. It is not safe for concurrent use.
type Present struct {
	now      time.Time
	graph    *model.Graph
	statuses []manager.Status
	// indexByPath has the index of each status. It is built on first use.
	indexByPath map[string]int
	// busyByMachine has the instance whose recipe runs on each machine. It is built on first use.
	busyByMachine map[string]*manager.Status
}

// At returns the explanations for a moment on the clock of the manager. If now is the zero time, they have no
// durations. statuses must contain all instances of the application.
func At(now time.Time, g *model.Graph, statuses []manager.Status) *Present {
	return &Present{now: now, graph: g, statuses: statuses}
}

// findStatus returns the status of the instance at path, or nil if there is none.
func (p *Present) findStatus(path string) *manager.Status {
	if p.indexByPath == nil {
		p.indexByPath = make(map[string]int, len(p.statuses))
		for i := range p.statuses {
			p.indexByPath[p.statuses[i].Path] = i
		}
	}

	if i, ok := p.indexByPath[path]; ok {
		return &p.statuses[i]
	}

	return nil
}

// machineAbove returns the machine that an instance runs on, or nil if there is none.
func (p *Present) machineAbove(s *manager.Status) *manager.Status {
	for path := model.Parent(s.Path); path != ""; path = model.Parent(path) {
		if above := p.findStatus(path); above != nil && above.Machine {
			return above
		}
	}
	return nil
}

// blockingInstance returns the instance whose recipe keeps the agent from handling the open request of s, or nil if
// there is none.
func (p *Present) blockingInstance(s *manager.Status) *manager.Status {
	if p.busyByMachine == nil {
		p.busyByMachine = map[string]*manager.Status{}
		for i := range p.statuses {
			if o := &p.statuses[i]; runningRecipe(o) != "" {
				if machine := p.machineAbove(o); machine != nil {
					p.busyByMachine[machine.Path] = o
				}
			}
		}
	}

	if machine := p.machineAbove(s); machine != nil && p.busyByMachine[machine.Path] != s {
		return p.busyByMachine[machine.Path]
	}

	return nil
}

// runningRecipe returns the name of the recipe that runs for an instance, or "" if none runs. A service that is
// starting does not occupy its agent.
func runningRecipe(s *manager.Status) string {
	switch {
	case s.Machine:
		// Machines have no recipes.
	case s.State == lifecycle.Deploying:
		return lifecycle.Deploy.String()
	case s.State == lifecycle.Starting && !s.Service:
		return lifecycle.Start.String()
	case s.State == lifecycle.Stopping:
		return lifecycle.Stop.String()
	case s.State == lifecycle.Undeploying:
		return lifecycle.Undeploy.String()
	}

	return ""
}

// timeInState returns how long an instance has been in its state, in whole seconds, or 0 if that is not known.
func (p *Present) timeInState(s *manager.Status) time.Duration {
	if p.now.IsZero() || s.Since.IsZero() {
		return 0
	}
	return max(0, p.now.Sub(s.Since).Truncate(time.Second))
}

// IsFailing reports whether the failure of an instance describes its current state. A status also keeps the failure of
// an earlier try while the next try runs, and the failure of a stop after the next start. A service whose process has
// exited counts as failing until it is ready again, because its retries may follow each other within a second.
func IsFailing(s manager.Status) bool {
	f := s.Failure
	switch {
	case f == nil:
		return s.State == lifecycle.Problem
	case s.Machine:
		return true
	case f.Operation == lifecycle.Unready:
		return s.State == lifecycle.Starting
	case isRestartingAfterExit(s):
		return true
	case s.State.Transitive(), f.Kind == lifecycle.Cancelled:
		return false
	case s.State == lifecycle.DeployedStarted:
		return f.Operation == lifecycle.Update.String() || f.Operation == lifecycle.Deploy.String()
	}

	return true
}

// isRestartingAfterExit reports whether a service is starting automatically after its process has exited. A requested
// start resets Crashes.
func isRestartingAfterExit(s manager.Status) bool {
	if !s.Service || s.State != lifecycle.Starting || s.Crashes <= 0 {
		return false
	}

	f := s.Failure
	hasExited := f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Start.String()
	return hasExited && !f.Next.IsZero()
}

// NeededUpgrade returns the upgrade that an outdated instance needs to run what the model says, or UpToDate if it is
// not outdated.
func NeededUpgrade(s manager.Status) message.Upgrade {
	if s.Outdated != "" {
		return max(s.Upgrade, message.Restart)
	}
	return s.Upgrade
}

// HasPendingRequest reports whether an instance has not begun to follow its last request.
func HasPendingRequest(s manager.Status) bool {
	r := s.Requested
	if r == nil || *r == s.State {
		return false
	}

	waitsToStart := *r == lifecycle.DeployedStarted && s.State.Waits()
	return s.State.Stable() && !waitsToStart
}

// Summary is the state of an instance in one line.
type Summary struct {
	// Word is the result of the function Word.
	Word i18n.Text
	// Reasons are short sentences, the most important first.
	Reasons []i18n.Text
	// Output is the last line that a failed recipe or service printed.
	Output string
}

// Reason joins the reasons and the output. The output follows the first reason, because it says more than the counts
// that come next.
func (s Summary) Reason() i18n.Text {
	return i18n.Join(", ", slices.Insert(slices.Clone(s.Reasons), min(1, len(s.Reasons)), i18n.Raw(s.Output))...)
}

// Words returns the word and the reason, such as "crashed: exit 1, no such table, next try in 4s".
func (s Summary) Words() i18n.Text { return i18n.Join(": ", s.Word, s.Reason()) }

// String returns Words in English.
func (s Summary) String() string { return s.Words().String() }

// Summary returns the word for the state of an instance, and the reasons for that state.
func (p *Present) Summary(s manager.Status) Summary {
	sum := Summary{Word: Word(s)}
	isUnreachable := s.Unreachable != nil && !s.Machine

	switch {
	case s.Unknown || isUnreachable:
		sum.Reasons = []i18n.Text{DescribeDoubt(s)}
	case IsFailing(s) && s.Failure != nil:
		sum.Reasons = p.failureWords(s)
		sum.Output = s.Failure.Output()
	default:
		sum.Reasons = p.progressWords(&s)
	}

	return sum
}
