package automation

import (
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/manager/schedule"
	"github.com/roboconf/workbench/runtime/status"
)

// State is the scripts of an application, the memory of its rules, its commands and its alarms. Its invariants:
//   - Only a rule that a user has accepted in its present form begins a run.
//   - A command waits for all earlier ones, or if it is urgent for those of its rule. No two that have begun have the
//     same name.
//   - A job has at most one command in the queue.
//   - Each channel has at most one message under way, and maxAlarms that wait.
//   - An Outside or a Notify is repeated only with the same id.
//   - Code keeps all on which a decision depends.
type State struct {
	scripts []model.Script // replaced, never changed
	rules   reaction.State
	runs    []run     // in the order of their arrival, see mayBegin
	dead    []string  // machines that ended by themselves and were not deployed again
	looked  time.Time // when the events of the platform were repeated last
	jobs    schedule.State
	ran     map[string]time.Time // the last run of each job, by ID

	suspended []string             // IDs of jobs; replaced, never changed
	held      map[string]time.Time // when each condition that holds was raised last
	repair    repair
	results   map[string]results // by resultKey
	trends    map[string]trend   // by the key of a probeCheck
	outboxes  [len(Channels)]outbox

	parsed     *scripts // derived from scripts; nil until it is needed
	proceeding bool     // commands are being executed
}

// New returns the state of a new application.
func New(scripts []model.Script) State { return State{scripts: scripts} }

// Clone returns an independent copy.
func (x *State) Clone() State {
	c := *x
	c.rules, c.runs, c.jobs, c.ran = x.rules.Clone(), cloneRuns(x.runs), x.jobs.Clone(), maps.Clone(x.ran)
	c.held = maps.Clone(x.held)
	c.results = maps.Clone(x.results)
	c.trends = maps.Clone(x.trends)

	return c
}

// Scripts returns the files. The caller must not change them.
func (x *State) Scripts() []model.Script { return x.scripts }

// RolloutLines returns the lines of the rollout file.
func (x *State) RolloutLines() []rollout.Line { return x.files().lines }

// Invariants returns those of the RolloutLines that also hold between rollouts.
func (x *State) Invariants() []rollout.Line { return x.files().invariants }

// Dead reports whether a machine has ended by itself and was not deployed again.
func (x *State) Dead(path string) bool { return slices.Contains(x.dead, path) }

// Busy reports whether a command runs or waits that is a user's, or can change instances. Others may recur for ever.
func (x *State) Busy() bool {
	return slices.ContainsFunc(x.runs, func(r run) bool {
		all := x.files().commands
		return r.origin == status.FromUser || all[r.command] == nil || command.Changes(all[r.command], all)
	})
}

// BeginPush holds the rules that add, remove or repair instances.
func (x *State) BeginPush(now time.Time) { x.rules.Push.Begin(now) }

// EndPush lets them run again as soon as all instances are stable. It reports whether a push held them.
func (x *State) EndPush(now time.Time) bool {
	held := x.rules.Push.Running
	x.rules.Push.End(now)
	return held
}

// PushEnded reports whether Engine.ExpirePush may have something to do.
func (x *State) PushEnded() bool { return x.rules.Push.Ended() }

// Freeze stops all rules. It reports whether there are some that were not frozen.
func (x *State) Freeze() bool {
	if len(x.files().rules) == 0 || x.rules.Frozen {
		return false
	}
	x.rules.Frozen = true
	return true
}

// HasActiveJobs reports whether a job is not suspended.
func (x *State) HasActiveJobs() bool { return len(x.files().jobs) > len(x.suspended) }

// DropCommands empties the queue, and returns its commands as cancelled.
func (x *State) DropCommands(app string, now time.Time) (ended []CommandEnded) {
	for _, r := range x.runs {
		ended = append(ended, r.end(app, now, errCancelled))
	}
	x.runs = nil
	return ended
}
