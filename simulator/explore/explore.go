// Package explore searches for stories in which the automation of an application does harm, or fails to do its work.
//
// A story is a scenario of loads, faults, jobs and pushes. Directed stories are derived from the application's files,
// and random stories from a seed. The expectations of the simulator judge each story, so that a finding can be played
// again from a file.
package explore

import (
	"slices"
	"sync/atomic"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/parallel"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/timetable"
	"github.com/roboconf/workbench/simulator/trace"
)

// Kind is a kind of harm.
type Kind string

// The kinds.
const (
	Flapping  Kind = "flapping"  // automation undoes its own work, again and again
	Growth    Kind = "growth"    // it adds instances without a limit
	Invariant Kind = "invariant" // it breaks an invariant of the rollout file
	Data      Kind = "data"      // it destroys data that no volume keeps
	Recovery  Kind = "recovery"  // an instance does not work again, although its fault has ended or has a repair
	Command   Kind = "command"   // the command of a rule or a job fails without a fault
	Effect    Kind = "effect"    // such a command succeeds, but has no effect
	Scaling   Kind = "scaling"   // the number of instances does not follow the load
	Trigger   Kind = "trigger"   // a rule or a job never runs, or runs when it should not
	Release   Kind = "release"   // a sound release cannot be completed, or a bad one passes its gate
)

// Kinds lists all kinds of harm.
var Kinds = []Kind{Flapping, Growth, Invariant, Data, Recovery, Command, Effect, Scaling, Trigger, Release}

var kindWords = map[Kind]i18n.Text{
	Flapping: "[[harm]]flapping", Growth: "[[harm]]growth", Invariant: "[[harm]]invariant", Data: "[[harm]]data",
	Recovery: "[[harm]]recovery", Command: "[[harm]]command", Effect: "[[harm]]effect", Scaling: "[[harm]]scaling",
	Trigger: "[[harm]]trigger", Release: "[[harm]]release",
}

// Words returns the name of the kind for users.
func (k Kind) Words() i18n.Text { return kindWords[k] }

// Options configure a search. Without Stories and Enough, it plays only the directed stories.
type Options struct {
	Simulation simulator.Options // its seed is also the seed of the random stories
	Stories    int               // the maximum number of stories to play; 0 for no limit
	// Enough stops the search when it returns true, although findings are still shrunk. It is called from several
	// goroutines.
	Enough func() bool
	// Overtime lets the directed stories continue after Enough, for as long as it returns true and nothing has been
	// found. It may be nil.
	Overtime func() bool
	Kinds    []Kind // nil for all
	// Stateful lists the components that keep data. If it is nil, they are derived from the files.
	Stateful []string
}

// Report is the result of a search. The same options give the same report on any number of cores, unless Enough stops
// the search.
type Report struct {
	Seed             uint64
	Directed, Random int        // the numbers of stories that were played to their end
	Unplayed         int        // the number of directed stories that the search did not reach
	Findings         []*Finding // at most one of each kind
	Stateful         []string
	// Unchecked says, for each kind of harm that no story could show, why that is so.
	Unchecked map[Kind]i18n.Text
	NotTried  []i18n.Text
	Never     []string    // the rules that ran in no story
	Failed    []i18n.Text // why commands failed, such as a limit that was reached
	Pushes    []Push
	Schedules []timetable.Schedule
	Warnings  []timetable.Mistake // the mistakes in schedules by which users lose no time
}

// Push records what a simulated HTTP client observes while a component gets a new recipe. An interruption is not a
// finding, because the plan announces it.
type Push struct {
	Component string       `json:"component"`
	Visitor   visit.Result `json:"visitor"`
}

// Finding is a story that does harm, reduced to the steps that are necessary for that.
type Finding struct {
	Kind Kind
	Text i18n.Text
	// Sources are the files of the application that are involved, and Fix says what to change there. A finding of
	// Flapping has Remedies instead.
	Sources []string
	Fix     i18n.Text
	// Story fails in the simulator for as long as the mistake exists. Steps are its steps between the deployment and
	// the final check.
	Story *scenario.Story
	Steps []scenario.Step
	Trace *trace.Trace

	// The following fields are only set for Flapping.
	Unrest   simulator.Unrest
	Remedies []Remedy // changes each of which stops the flapping on its own
}

// randomBatchSize is the number of random stories that are generated at a time.
const randomBatchSize = 64

// search is the state of Search, and belongs to its goroutine. The goroutines that play stories only read the subject
// and call shouldStop.
type search struct {
	*subject
	options  Options
	report   Report
	played   int         // the number of stories played so far
	ranRules []string    // the rules that have run in any story
	decided  atomic.Bool // set once something is found, or the directed stories are finished
}

// Search plays the directed stories on all cores. If they reveal nothing, it continues with random stories.
func Search(app *model.Application, o Options) Report {
	if o.Kinds == nil {
		o.Kinds = Kinds
	}

	s := &search{subject: newSubject(app, o), options: o}
	s.report = Report{Seed: o.Simulation.Seed, Stateful: s.stateful, Unchecked: s.uncheckedKinds()}
	s.report.Schedules = s.timetable.Schedules
	s.report.Warnings = s.timetable.Warnings()

	directed := s.directedStories()
	s.playAll(directed, &s.report.Directed)
	if s.played == len(directed) && s.report.Findings == nil { // a finding may be why a rule has not run
		silent := s.silentRuleStories(s.ranRules)
		directed = append(directed, silent...)
		if !s.isFinished() {
			s.playAll(silent, &s.report.Directed)
		}
	}

	s.decided.Store(true)

	if left := len(directed) - s.played; left > 0 {
		s.report.Unplayed = left
		s.noteNotTried(i18n.Textf("%d of the %d directed stories: the search ended before", left, len(directed)))
	}

	automated := len(s.rules)+len(s.jobs) > 0
	limited := o.Stories > 0 || o.Enough != nil
	for automated && limited && s.report.Findings == nil && !s.isFinished() {
		stories := make([]story, randomBatchSize)
		for k := range stories {
			stories[k] = s.randomStory(s.played + k)
		}
		s.playAll(stories, &s.report.Random)
	}

	if s.report.Random == 0 {
		s.noteNotTried("random stories")
	}

	s.report.NotTried = append(s.report.NotTried, s.omissions()...)

	for _, r := range s.rules {
		if !slices.Contains(s.ranRules, r.Name.Text) {
			s.report.Never = append(s.report.Never, r.Name.Text)
		}
	}

	return s.report
}

// shouldStop reports whether the caller's Enough and Overtime functions ask the search to stop.
func (s *search) shouldStop() bool {
	o := &s.options
	return o.Enough != nil && o.Enough() && (s.decided.Load() || o.Overtime == nil || !o.Overtime())
}

// isFinished reports whether the search has used up its budget, or has found every kind of harm that it is looking for.
func (s *search) isFinished() bool {
	o := s.options
	return (o.Stories > 0 && s.played >= o.Stories) || s.shouldStop() || len(s.report.Findings) == len(o.Kinds)
}

// playAll plays stories until the search is finished, and adds their results to the report. It increments count for
// each story whose steps were all possible.
func (s *search) playAll(stories []story, count *int) {
	for st, out := range parallel.Map(stories, func(st story) outcome { return s.play(st, s.shouldStop) }) {
		if out.abandoned {
			return
		}

		s.played++

		if out.impossible == nil {
			*count++
		} else if len(st.episodes) == 1 {
			s.noteNotTried(i18n.FromError(out.impossible))
		}

		if out.visit != nil && out.impossible == nil {
			s.report.Pushes = append(s.report.Pushes, Push{st.pushed, *out.visit})
		}
		if out.unlucky {
			s.noteNotTried("recovery in the stories in which the profile let something fail")
		}

		s.ranRules = appendUnique(s.ranRules, out.ran...)

		if !st.hasFault() && count == &s.report.Directed {
			s.report.Failed = appendUnique(s.report.Failed, out.failures...)
		}

		for _, kind := range s.options.Kinds {
			if _, harms := out.verdicts[kind]; harms && s.report.Finding(kind) == nil {
				s.addFinding(kind, st)
			}
		}

		if s.isFinished() {
			return
		}
	}
}

// addFinding shrinks a harmful story, and adds it to the report if a full simulation confirms the harm.
func (s *search) addFinding(kind Kind, st story) {
	one := *s.subject
	one.kinds = []Kind{kind}

	small := one.shrink(kind, st)
	f := one.confirm(kind, small)
	if f == nil {
		return
	}

	if kind == Flapping {
		f.Remedies = s.findRemedies(small, f.Unrest)
	}

	s.report.Findings = append(s.report.Findings, f)
	s.decided.Store(true)
}

func (s *search) noteNotTried(text i18n.Text) {
	s.report.NotTried = appendUnique(s.report.NotTried, text)
}

// Finding returns the finding of the given kind, or nil if there is none.
func (r Report) Finding(kind Kind) *Finding {
	for _, f := range r.Findings {
		if f.Kind == kind {
			return f
		}
	}
	return nil
}

// appendUnique appends the items that list does not contain yet.
func appendUnique[T comparable](list []T, more ...T) []T {
	for _, item := range more {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}
