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
const explained = 20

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
	t := w.scenarioRun(story)
	for _, act := range story.Acts {
		if t.over() {
			break
		}
		t.act(act)
	}

	return t.report()
}

// scenarioRun executes one scenario.
type scenarioRun struct {
	*World
	settled bool
	// skipFinalCheck means that the scenario ends with an expectation about automation. Faults may then still be
	// active, and rules may still be working, so the final states do not count.
	judged  bool
	failed  []Failure
	counted []runKey // recipes whose number of runs the scenario checks
	mark    mark     // taken at the last Do or Break
}

// runKey identifies a recipe of an instance.
type runKey struct {
	path string
	op   lifecycle.Operation
}

// checkpoint is the moment from which expectations count, which is the last Do or Break.
type mark struct {
	trace, refused int
	runs           map[runKey]int // number of runs before that moment
}

func (w *World) scenarioRun(story *scenario.Story) *scenarioRun {
	t := &scenarioRun{World: w, settled: true}
	for _, a := range story.Acts {
		if s, ok := a.Step.(scenario.ExpectRuns); ok {
			t.counted = append(t.counted, runKey{s.Path, s.Op})
		}
		w.Prepare(a.Step)
	}

	t.mark = t.marked()
	return t
}

func (t *scenarioRun) marked() mark {
	m := mark{trace: t.trace.Len(), refused: t.refused, runs: map[runKey]int{}}
	for _, k := range t.counted {
		m.runs[k] = t.Runs(k.path, k.op)
	}
	return m
}

// isPastDeadline reports whether the virtual time has reached Options.Until.
func (t *scenarioRun) over() bool { return t.options.Until > 0 && t.now >= t.options.Until }

// deadlineAfter returns the virtual time at which a step of the given duration must end.
func (t *scenarioRun) limit(last time.Duration) time.Duration {
	if t.options.Until > 0 {
		return min(t.now+last, t.options.Until)
	}
	return t.now + last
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
		return w.push(s)
	}

	return nil
}

func (t *scenarioRun) act(a scenario.Act) {
	switch s := a.Step.(type) {
	case scenario.Do, scenario.Break, scenario.Load, scenario.Push:
		t.mark = t.marked()
		t.judged = false
		if err := t.Apply(s); err != nil {
			t.fails(a, i18n.FromError(err))
		}
	case scenario.Run:
		t.Run(t.limit(s.For))
	case scenario.Settle:
		t.settle(s.Limit)
	default:
		if words := t.expect(a.Step); words != "" {
			t.fails(a, words)
		}
	}
}

func (t *scenarioRun) settle(last time.Duration) {
	if last == 0 {
		last = settleTimeout
	}

	limit := t.limit(last)
	if !t.Settle(limit) && limit != t.options.Until {
		t.settled = false
	}
}

func (t *scenarioRun) fails(a scenario.Act, words i18n.Text) {
	words = i18n.Textf("[[failed step]]%s: %s", a.Step.String(), words)
	t.failed = append(t.failed, Failure{a.Step, i18n.Textf("line %d: %s", a.Line, words)})
	t.note(trace.Entry{Kind: trace.Note, Words: words, Problem: true})
}

// checkExpectation checks an expectation of a scenario. It returns "" if the expectation is met, and what is wrong
// otherwise.
func (t *scenarioRun) expect(s scenario.Step) i18n.Text {
	switch s := s.(type) {
	case scenario.Expect:
		return t.expectState(s)
	case scenario.ExpectGone:
		if t.known(s.Path) != nil {
			return "it is still there"
		}
	case scenario.ExpectRuns:
		k := runKey{s.Path, s.Op}
		if n := t.Runs(s.Path, s.Op) - t.mark.runs[k]; n != s.Times {
			return i18n.Textf("it ran %d times", n)
		}
	case scenario.ExpectImports:
		return t.expectImports(s)
	case scenario.ExpectQuiet:
		return t.expectQuiet()
	case scenario.ExpectRefused:
		if t.refused == t.mark.refused {
			return "nothing was refused"
		}
	case scenario.ExpectAtLeast:
		return t.Check(s).Text
	default:
		return t.expectOfAutomation(s)
	}

	return ""
}

func (t *scenarioRun) expectOfAutomation(s scenario.Step) i18n.Text {
	t.judged = true
	switch s := s.(type) {
	case scenario.ExpectSteady:
		t.judged = slices.ContainsFunc(t.deeds, func(d Deed) bool { return d.Fault != nil })
		return t.expectSteady(s.For)
	case scenario.ExpectBounded:
		return t.expectBounded(s.For)
	case scenario.ExpectRecovered:
		return t.RecoveryWords(t.limit(s.For)-t.now, t.Runaway)
	case scenario.ExpectInvariants:
		return t.BrokenInvariantWords()
	case scenario.ExpectData:
		if s.Component == "" {
			return t.LostDataWords(t.options.Stateful(t.files)...)
		}
		if t.graph.Component(s.Component) == nil {
			return i18n.FromError(t.unknownComponent(s.Component))
		}
		return t.LostDataWords(s.Component)
	}

	return t.Check(s).Text
}

func (t *scenarioRun) expectState(s scenario.Expect) i18n.Text {
	i := t.known(s.Path)
	switch {
	case i == nil:
		return "there is no such instance"
	case i.State != s.State:
		return i18n.Textf("[[instance]]it is %s", i.State)
	}

	return ""
}

func (t *scenarioRun) expectImports(s scenario.ExpectImports) i18n.Text {
	i := t.known(s.Path)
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

func (t *scenarioRun) expectQuiet() i18n.Text {
	for e := range t.trace.Since(t.mark.trace) {
		if e.Kind == trace.State || e.Kind == trace.Recipe {
			return i18n.Textf("something happened: %s", strings.TrimSpace(e.String()))
		}
	}
	return ""
}

// buildReport checks the world and builds the report.
func (t *scenarioRun) report() *Report {
	if t.settled && !t.judged && t.idle() {
		t.check()
	}

	r := &Report{
		Seed:     t.options.Seed,
		Events:   t.steps,
		Virtual:  t.now,
		Trace:    &t.trace,
		Hash:     t.trace.Hash(),
		Settled:  t.settled,
		Broken:   t.broken,
		Failures: t.failed,
		Machines: t.Usages(),
	}

	for _, f := range t.failed {
		r.Failed = append(r.Failed, f.Text.String())
	}

	if t.judged {
		return r
	}

	for _, i := range t.unmet() {
		u := Unmet{Path: i.Path, Want: t.wanted[i.Path], State: i.State, reason: t.explain(i)}
		u.Why = u.reason.String()
		if len(r.Unmet) < explained {
			u.Answer = explain.Why(t.graph, t.Statuses(), i.Path)
		}
		r.Unmet = append(r.Unmet, u)
	}

	return r
}

// isIdle reports whether the properties of a world at rest can be checked, which requires that nothing is in progress
// and no link has a fault.
func (w *World) idle() bool {
	isBrokerDown := w.away || w.stopped
	if w.queue.busy > 0 || w.travelling() || isBrokerDown {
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
func (w *World) check() {
	s := w.System()
	for _, b := range s.AtRest() {
		w.failed(b)
	}

	known := map[string]lifecycle.State{}
	for _, status := range w.Statuses() {
		known[status.Path] = status.State
	}

	for _, b := range s.Same(known) {
		w.failed(b)
	}
}

// explainState says why an instance is in its current state.
func (w *World) explain(i *property.Instance) i18n.Text {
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
