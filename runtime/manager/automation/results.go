package automation

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// remindAfter is the shortest time between two alarms about a command that keeps failing.
const remindAfter = time.Hour

// results is what is kept of the commands of a rule or a job.
type results struct {
	last    status.Result
	failed  string    // the command that has not succeeded since it failed; "" for none
	alarm   i18n.Text // about that
	alarmed time.Time
}

func resultKey(origin status.Origin, name string) string { return origin.String() + " " + name }

func (e CommandEnded) result(now time.Time) status.Result {
	r := status.Result{Command: e.Command, At: now, Ending: status.CommandFailed, ReasonText: shortened(e.Error)}
	switch {
	case e.Skipped:
		r.Ending = status.CommandSkipped
	case e.Error == "":
		r.Ending = status.CommandDone
	case e.Cancelled:
		r.Ending = status.CommandCancelled
		r.ReasonText = ""
	}

	r.Reason = r.ReasonText.String()
	return r
}

// CommandEnded keeps the result of a command, and tells of a failure. A command of a user raises no alarm.
func (x *Engine) CommandEnded(e CommandEnded) {
	if !x.Has.Brakes || e.Origin == status.FromCommand {
		return
	}

	x.Host.Mark(Shown)

	result := e.result(x.Now)
	key := resultKey(e.Origin, e.By)
	if result.Ending == status.CommandDone {
		x.succeeded(key, e.Command)
	}

	e.Error = result.ReasonText

	// A rule that reports failures would otherwise run again for its own.
	eventless := e.Origin == status.FromRule && x.files().reportsFailures(e.By)
	if x.files().hasCaller(key) {
		kept := x.results[key]
		kept.last = result

		if result.Ending == status.CommandFailed {
			if kept.failed != e.Command || x.Now.Sub(kept.alarmed) >= remindAfter {
				kept.alarmed = x.Now
				x.Host.Emit(Alarm{App: x.App, Text: e.Words(), eventless: eventless})
			}
			kept.alarm = e.Words()
			kept.failed = e.Command
		}

		if x.results == nil {
			x.results = map[string]results{}
		}

		x.results[key] = kept
	}

	if result.Ending == status.CommandFailed && !eventless {
		x.raiseWith("", rule.CommandFailed, e.Words(), e.Command)
	}
}

// succeeded ends the alarms about a command. For a file, the success of any caller counts.
func (x *Engine) succeeded(caller, name string) {
	for key, kept := range x.results { // the order does not matter
		if kept.failed == name && (key == caller || x.files().commands[name] != nil) {
			x.results[key] = results{last: kept.last}
		}
	}

	if name == operation.TestAlarm {
		x.channelsWork()
	}
}

func (p *scripts) reportsFailures(name string) bool {
	r := p.rule(name)
	return r != nil && slices.ContainsFunc(r.Events, func(e rule.Word) bool { return momentary(e.Text) })
}

// hasCaller reports whether the rule or the job with a resultKey exists.
func (p *scripts) hasCaller(key string) bool { return p.calls(key, "") }

// calls reports whether the rule or the job with a resultKey runs a command; "" for any.
func (p *scripts) calls(key, name string) bool {
	if of, ok := strings.CutPrefix(key, resultKey(status.FromRule, "")); ok {
		r := p.rule(of)
		return r != nil && (name == "" || r.Scale != nil ||
			slices.ContainsFunc(r.Commands, func(c rule.Word) bool { return c.Text == name }))
	}

	return slices.ContainsFunc(p.jobs, func(j job.Job) bool {
		return resultKey(status.FromSchedule, j.Name) == key && (name == "" || j.Command == name)
	})
}

// forgetResults drops what is kept about rules, jobs and checks that are not in the scripts any more.
func (x *State) forgetResults() {
	p := x.files()
	maps.DeleteFunc(x.results, func(key string, kept results) bool { return !p.calls(key, kept.failed) })
	maps.DeleteFunc(x.trends, func(key string, _ trend) bool {
		return !slices.ContainsFunc(p.probes, func(c probeCheck) bool { return c.key == key })
	})
}

// obstacle returns the failure that keeps an instance from reaching a state: its own, or that of an instance that it
// runs on. Failures from before a time do not count, nor those that a request is about to end.
func (x *Engine) obstacle(i int32, state lifecycle.State, since time.Time) (err error) {
	var chain []string
	for ; i >= 0 && state != lifecycle.NotDeployed; i = x.Tree.At(i).Parent {
		n := x.Tree.At(i)
		chain = append(chain, n.Path)
		switch {
		case n.gaveUpSince(since) && (n.State == lifecycle.NotDeployed || state == lifecycle.DeployedStarted):
			err = n.failureError()
		case !n.Machine || n.Since.Before(since):
		case n.State == lifecycle.NotDeployed && x.Dead(n.Path):
			return i18n.Errorf("%s: its machine is dead", n.Path)
		case n.Failure == nil:
		case n.State == lifecycle.NotDeployed, n.State == lifecycle.Problem && x.Tree.Is(i, SetupFailed):
			return n.failureError()
		}
	}

	if err != nil {
		if pending := x.Tree.Requested(); slices.ContainsFunc(chain, func(path string) bool { return pending[path] }) {
			return nil
		}
	}

	return err
}

func (n Instance) failureError() error {
	if n.Failure.Output() == "" {
		return i18n.Errorf("%s: %s", n.Path, n.Failure)
	}
	return i18n.Errorf("%s: %s; %s", n.Path, n.Failure, n.Failure.Cause.Output)
}

// lastKnown reports whether the state of deployed software is only the last one that its silent machine has reported.
func (x *Engine) lastKnown(i int32) bool {
	n := x.Tree.At(i)
	return !n.Machine && n.State != lifecycle.NotDeployed && x.Tree.At(x.Tree.At(i).Host).State == lifecycle.Problem
}
