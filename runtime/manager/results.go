package manager

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// remindAfter is the shortest time between two alarms about a command that keeps failing.
const remindAfter = time.Hour

// results is what is kept of the commands of a rule or a job.
type results struct {
	last    Result
	failed  string    // the command that has not succeeded since it failed; "" for none
	alarm   i18n.Text // about that
	alarmed time.Time
}

func resultKey(origin Origin, name string) string { return origin.String() + " " + name }

func (e CommandEnded) result(now time.Time) Result {
	r := Result{Command: e.Command, At: now, Ending: CommandFailed, ReasonText: shortened(e.Error)}
	switch {
	case e.Skipped:
		r.Ending = CommandSkipped
	case e.Error == "":
		r.Ending = CommandDone
	case e.Cancelled:
		r.Ending, r.ReasonText = CommandCancelled, ""
	}
	r.Reason = r.ReasonText.String()
	return r
}

// commandEnded keeps the result of a command, and tells of a failure. A command of a user raises no alarm.
func (m *Manager) commandEnded(e CommandEnded) {
	a := m.apps[e.App]
	if a == nil || !m.settings.since(formatBrakes) || e.Origin == FromCommand {
		return
	}
	m.touch(a)
	result, key := e.result(m.now), resultKey(e.Origin, e.By)
	if result.Ending == CommandDone {
		m.succeeded(a, key, e.Command)
	}
	e.Error = result.ReasonText
	// A rule that reports failures would otherwise run again for its own.
	eventless := e.Origin == FromRule && a.auto.files().reportsFailures(e.By)
	if a.auto.files().hasCaller(key) {
		kept := a.auto.results[key]
		if kept.last = result; result.Ending == CommandFailed {
			if kept.failed != e.Command || m.now.Sub(kept.alarmed) >= remindAfter {
				kept.alarmed = m.now
				m.do(Alarm{App: a.name, Text: e.Words(), eventless: eventless})
			}
			kept.failed, kept.alarm = e.Command, e.Words()
		}
		if a.auto.results == nil {
			a.auto.results = map[string]results{}
		}
		a.auto.results[key] = kept
	}
	if result.Ending == CommandFailed && !eventless {
		m.raiseWith(a, "", rule.CommandFailed, e.Words(), e.Command)
	}
}

// succeeded ends the alarms about a command. For a file, the success of any caller counts.
func (m *Manager) succeeded(a *app, caller, name string) {
	for key, kept := range a.auto.results { // the order does not matter
		if kept.failed == name && (key == caller || a.auto.files().commands[name] != nil) {
			a.auto.results[key] = results{last: kept.last}
		}
	}
	if name == TestAlarm {
		m.channelsWork(a)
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
	if of, is := strings.CutPrefix(key, resultKey(FromRule, "")); is {
		r := p.rule(of)
		return r != nil && (name == "" || r.Scale != nil ||
			slices.ContainsFunc(r.Commands, func(c rule.Word) bool { return c.Text == name }))
	}
	return slices.ContainsFunc(p.jobs, func(j job.Job) bool {
		return resultKey(FromSchedule, j.Name) == key && (name == "" || j.Command == name)
	})
}

// forgetResults drops what is kept about rules, jobs and checks that are not in the scripts any more.
func (x *automation) forgetResults() {
	p := x.files()
	maps.DeleteFunc(x.results, func(key string, kept results) bool { return !p.calls(key, kept.failed) })
	maps.DeleteFunc(x.trends, func(key string, _ trend) bool {
		return !slices.ContainsFunc(p.probes, func(c probeCheck) bool { return c.key == key })
	})
}

// obstacle returns the failure that keeps an instance from reaching a state: its own, or that of an instance that it
// runs on. Failures from before a time do not count, nor those that a request is about to end.
func (a *app) obstacle(i int32, state lifecycle.State, since time.Time) (err error) {
	var chain []string
	for ; i >= 0 && state != lifecycle.NotDeployed; i = a.nodes[i].parent {
		n := &a.nodes[i]
		chain = append(chain, n.path)
		switch {
		case n.gaveUpSince(since) && (n.state == lifecycle.NotDeployed || state == lifecycle.DeployedStarted):
			err = n.failureError()
		case !n.machine || n.since.Before(since):
		case n.state == lifecycle.NotDeployed && slices.Contains(a.auto.dead, n.path):
			return i18n.Errorf("%s: its machine is dead", n.path)
		case n.failure == nil:
		case n.state == lifecycle.NotDeployed, n.state == lifecycle.Problem && a.hosts[n.host].setupFailed():
			return n.failureError()
		}
	}
	if err != nil {
		if pending := a.pending(); slices.ContainsFunc(chain, func(path string) bool { return pending[path] }) {
			return nil
		}
	}
	return err
}

func (n *node) failureError() error {
	if n.failure.Output() == "" {
		return i18n.Errorf("%s: %s", n.path, n.failure)
	}
	return i18n.Errorf("%s: %s; %s", n.path, n.failure, n.failure.Cause.Output)
}

// lastKnown reports whether the state of deployed software is only the last one that its silent machine has reported.
func (a *app) lastKnown(i int32) bool {
	n := &a.nodes[i]
	return !n.machine && n.state != lifecycle.NotDeployed && a.nodes[a.hostOf(i).node].state == lifecycle.Problem
}
