package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

// settleTimeout is how long a scenario may take to settle, in virtual time, if it sets no limit.
const settleTimeout = 24 * time.Hour

// Unmet is an instance that is not in the requested state.
type Unmet struct {
	Path  string
	Want  lifecycle.State
	State lifecycle.State
	Why   string // the reason in words
	// Answer is the full explanation with advice. Only the first unmet instances have it.
	Answer explain.Answer

	reason i18n.Text
}

// maxExplained is the number of unmet instances that get a full explanation.
const maxExplained = 20

// Report is the result of a run.
type Report struct {
	Seed    uint64
	Events  int           // number of events that the state machines handled
	Virtual time.Duration // virtual time at the end of the run
	Trace   *trace.Trace
	Hash    string // hash of the trace

	Machines []Usage // how long each machine existed

	Settled bool // false if the world did not settle before the limit
	Unmet   []Unmet
	Broken  []property.Broken
	Failed  []string // failed expectations and faults of the scenario, with file and line
	// Failures holds the same failures as Failed, as structured values.
	Failures []Failure
}

// Failure is a step of a scenario that has failed.
type Failure struct {
	Step scenario.Step
	Text i18n.Text
}

// OK reports whether all requested states are reached and no property is violated.
func (r *Report) OK() bool {
	return r.Settled && len(r.Unmet) == 0 && len(r.Broken) == 0 && len(r.Failed) == 0
}

// ProblemWords says why a run is not OK.
func (r *Report) ProblemWords() (list []i18n.Text) {
	if !r.Settled {
		list = append(list, i18n.Textf("still running after %s", r.Virtual))
	}

	for _, u := range r.Unmet {
		reason := i18n.Merge(u.Why, u.reason)
		list = append(list, i18n.Textf("%s is %s instead of %s: it %s", u.Path, u.State, u.Want, reason))
	}

	for _, b := range r.Broken {
		list = append(list, i18n.Textf("violated: %s", b))
	}

	for _, f := range r.Failures {
		list = append(list, f.Text)
	}

	return list
}

// Summary returns the last line of a run.
func (r *Report) Summary() string {
	return fmt.Sprintf("seed=%d events=%d virtual=%s trace=%s", r.Seed, r.Events, r.Virtual, r.Hash)
}

// Run executes a scenario in a new world to its end, and checks the world at rest.
func Run(app *model.Application, o Options) *Report {
	w := New(app, o)
	story := o.Scenario
	if story == nil {
		story = scenario.Default()
	}

	return w.Tell(story)
}

// Tell executes a scenario in this world and returns a report.
func (w *World) Tell(story *scenario.Story) *Report {
	sr := w.newScenarioRun(story)
	for _, act := range story.Acts {
		if sr.isPastDeadline() {
			break
		}
		sr.runAct(act)
	}

	return sr.buildReport()
}

// scenarioRun executes one scenario.
type scenarioRun struct {
	*World
	settled bool
	// skipFinalCheck means that the scenario ends with an expectation about automation. Faults may then still be
	// active, and rules may still be working, so the final states do not count.
	skipFinalCheck bool
	failed         []Failure
	counted        []runKey   // recipes whose number of runs the scenario checks
	checkpoint     checkpoint // taken at the last Do or Break
}

// runKey identifies a recipe of an instance.
type runKey struct {
	path string
	op   lifecycle.Operation
}

// checkpoint is the moment from which expectations count, which is the last Do or Break.
type checkpoint struct {
	trace, refused int
	runs           map[runKey]int // number of runs before that moment
}

func (w *World) newScenarioRun(story *scenario.Story) *scenarioRun {
	sr := &scenarioRun{World: w, settled: true}
	for _, a := range story.Acts {
		if s, ok := a.Step.(scenario.ExpectRuns); ok {
			sr.counted = append(sr.counted, runKey{s.Path, s.Op})
		}
		w.Prepare(a.Step)
	}

	sr.checkpoint = sr.takeCheckpoint()
	return sr
}

func (sr *scenarioRun) takeCheckpoint() checkpoint {
	m := checkpoint{trace: sr.trace.Len(), refused: sr.refusedCount, runs: map[runKey]int{}}
	for _, k := range sr.counted {
		m.runs[k] = sr.Runs(k.path, k.op)
	}
	return m
}

// isPastDeadline reports whether the virtual time has reached Options.Until.
func (sr *scenarioRun) isPastDeadline() bool {
	return sr.options.Until > 0 && sr.now >= sr.options.Until
}

// deadlineAfter returns the virtual time at which a step of the given duration must end.
func (sr *scenarioRun) deadlineAfter(duration time.Duration) time.Duration {
	if sr.options.Until > 0 {
		return min(sr.now+duration, sr.options.Until)
	}
	return sr.now + duration
}

// Apply executes an operation, a fault, a load or a push. It ignores other steps. A refused operation is not an error.
func (w *World) Apply(s scenario.Step) error {
	switch s := s.(type) {
	case scenario.Do:
		w.Do(s.Op)
	case scenario.Break:
		return w.Break(s.Fault)
	case scenario.Load:
		return w.Load(s)
	case scenario.Push:
		return w.pushRelease(s)
	}

	return nil
}

// runAct executes one step of a scenario: it applies a change after taking a checkpoint, advances the virtual time, or
// checks an expectation. A step that fails is recorded as a failure of the run.
func (sr *scenarioRun) runAct(a scenario.Act) {
	switch s := a.Step.(type) {
	case scenario.Do, scenario.Break, scenario.Load, scenario.Push:
		sr.checkpoint = sr.takeCheckpoint()
		sr.skipFinalCheck = false
		if err := sr.Apply(s); err != nil {
			sr.recordFailure(a, i18n.FromError(err))
		}
	case scenario.Run:
		sr.Run(sr.deadlineAfter(s.For))
	case scenario.Settle:
		sr.runUntilSettled(s.Limit)
	default:
		if words := sr.checkExpectation(a.Step); words != "" {
			sr.recordFailure(a, words)
		}
	}
}

func (sr *scenarioRun) runUntilSettled(duration time.Duration) {
	if duration == 0 {
		duration = settleTimeout
	}

	limit := sr.deadlineAfter(duration)
	if !sr.Settle(limit) && limit != sr.options.Until {
		sr.settled = false
	}
}

func (sr *scenarioRun) recordFailure(a scenario.Act, words i18n.Text) {
	words = i18n.Textf("[[failed step]]%s: %s", a.Step.String(), words)
	sr.failed = append(sr.failed, Failure{a.Step, i18n.Textf("line %d: %s", a.Line, words)})
	sr.addTrace(trace.Entry{Kind: trace.Note, Words: words, Problem: true})
}

// checkExpectation checks an expectation of a scenario. It returns "" if the expectation is met, and what is wrong
// otherwise.
func (sr *scenarioRun) checkExpectation(s scenario.Step) i18n.Text {
	switch s := s.(type) {
	case scenario.Expect:
		return sr.expectState(s)
	case scenario.ExpectGone:
		if sr.lookupInstance(s.Path) != nil {
			return "it is still there"
		}
	case scenario.ExpectRuns:
		k := runKey{s.Path, s.Op}
		if n := sr.Runs(s.Path, s.Op) - sr.checkpoint.runs[k]; n != s.Times {
			return i18n.Textf("it ran %d times", n)
		}
	case scenario.ExpectImports:
		return sr.expectImports(s)
	case scenario.ExpectQuiet:
		return sr.expectQuiet()
	case scenario.ExpectRefused:
		if sr.refusedCount == sr.checkpoint.refused {
			return "nothing was refused"
		}
	case scenario.ExpectAtLeast:
		return sr.Check(s).Text
	default:
		return sr.checkAutomationExpectation(s)
	}

	return ""
}

// checkAutomationExpectation returns why an expectation about automation, invariants or data is not met, or "" if it is
// met. Expectations with a duration advance the virtual time. It also turns off the check of the final states, except
// after ExpectSteady in a run without faults.
func (sr *scenarioRun) checkAutomationExpectation(s scenario.Step) i18n.Text {
	sr.skipFinalCheck = true
	switch s := s.(type) {
	case scenario.ExpectSteady:
		sr.skipFinalCheck = slices.ContainsFunc(sr.deeds, func(d Deed) bool { return d.Fault != nil })
		return sr.expectSteady(s.For)
	case scenario.ExpectBounded:
		return sr.expectBounded(s.For)
	case scenario.ExpectRecovered:
		return sr.RecoveryWords(sr.deadlineAfter(s.For)-sr.now, sr.Runaway)
	case scenario.ExpectInvariants:
		return sr.BrokenInvariantWords()
	case scenario.ExpectData:
		if s.Component == "" {
			return sr.LostDataWords(sr.options.Stateful(sr.files)...)
		}
		if sr.graph.Component(s.Component) == nil {
			return i18n.FromError(sr.unknownComponentError(s.Component))
		}
		return sr.LostDataWords(s.Component)
	}

	return sr.Check(s).Text
}

func (sr *scenarioRun) expectState(s scenario.Expect) i18n.Text {
	i := sr.lookupInstance(s.Path)
	switch {
	case i == nil:
		return "there is no such instance"
	case i.State != s.State:
		return i18n.Textf("[[instance]]it is %s", i.State)
	}

	return ""
}

// expectImports returns "" if the instance has exactly the expected number of imports with the prefix, and otherwise a
// text that says what was found.
func (sr *scenarioRun) expectImports(s scenario.ExpectImports) i18n.Text {
	i := sr.lookupInstance(s.Path)
	if i == nil {
		return "there is no such instance"
	}

	n := 0
	for _, imp := range i.Imports {
		if imp.Prefix == s.Prefix {
			n++
		}
	}

	if n != s.Count {
		return i18n.Textf("it holds %d", n)
	}

	return ""
}

func (sr *scenarioRun) expectQuiet() i18n.Text {
	for e := range sr.trace.Since(sr.checkpoint.trace) {
		if e.Kind == trace.State || e.Kind == trace.Recipe {
			return i18n.Textf("something happened: %s", strings.TrimSpace(e.String()))
		}
	}
	return ""
}

// buildReport checks the world and builds the report.
func (sr *scenarioRun) buildReport() *Report {
	if sr.settled && !sr.skipFinalCheck && sr.isIdle() {
		sr.checkAtRest()
	}

	r := &Report{
		Seed:     sr.options.Seed,
		Events:   sr.steps,
		Virtual:  sr.now,
		Trace:    &sr.trace,
		Hash:     sr.trace.Hash(),
		Settled:  sr.settled,
		Broken:   sr.broken,
		Failures: sr.failed,
		Machines: sr.Usages(),
	}

	for _, f := range sr.failed {
		r.Failed = append(r.Failed, f.Text.String())
	}

	if sr.skipFinalCheck {
		return r
	}

	for _, i := range sr.unmetInstances() {
		u := Unmet{Path: i.Path, Want: sr.wanted[i.Path], State: i.State, reason: sr.explainState(i)}
		u.Why = u.reason.String()
		if len(r.Unmet) < maxExplained {
			u.Answer = explain.Why(sr.graph, sr.Statuses(), i.Path)
		}
		r.Unmet = append(r.Unmet, u)
	}

	return r
}

// isIdle reports whether the properties of a world at rest can be checked, which requires that nothing is in progress
// and no link has a fault.
func (w *World) isIdle() bool {
	isBrokerDown := w.brokerUnreachable || w.brokerStopped
	if w.queue.busy > 0 || w.hasMessagesInTransit() || isBrokerDown {
		return false
	}

	for _, c := range w.clients {
		if c.paused || c.link.cut || c.link.drop > 0 {
			return false
		}
	}

	return true
}

// checkAtRest checks the properties of a world at rest, both for the real state and for the state that the manager
// knows.
func (w *World) checkAtRest() {
	s := w.System()
	for _, b := range s.AtRest() {
		w.recordViolation(b)
	}

	known := map[string]lifecycle.State{}
	for _, status := range w.Statuses() {
		known[status.Path] = status.State
	}

	for _, b := range s.Same(known) {
		w.recordViolation(b)
	}
}

// explainState says why an instance is in its current state.
func (w *World) explainState(i *property.Instance) i18n.Text {
	if status, ok := w.manager.Status(w.app, i.Path); ok && status.Failure != nil {
		return i18n.Textf("[[instance]]failed to %s: %s", status.Failure.Operation, status.Failure.Reason())
	}

	switch {
	case i.State == lifecycle.Unresolved:
		missing := property.Missing(w.graph, i.Declared.Component, i.Holds)
		return i18n.Textf("waits for %s", strings.Join(missing, ", "))
	case i.State == lifecycle.WaitingForAncestor && i.Parent != nil:
		return i18n.Textf("waits for its parent %s", i.Parent.Path)
	}

	return i18n.Textf("[[instance]]is %s", i.State)
}
