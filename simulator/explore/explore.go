// Package explore searches for stories in which the automation of an application does harm, or not its work.
//
// A story is a scenario of loads, faults, jobs and pushes. The expectations of the simulator judge it, so that a
// finding can be played again from a file.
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
	Effect    Kind = "effect"    // it succeeds in vain
	Scaling   Kind = "scaling"   // the number of instances does not follow the load
	Trigger   Kind = "trigger"   // a rule or a job never runs, or runs when it should not
	Release   Kind = "release"   // a sound release cannot be completed, or a bad one passes its gate
)

// Kinds are all of them.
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
	Simulation simulator.Options // its seed is also that of the random stories
	Stories    int               // how many are played at most; 0 for no limit
	// Enough ends the search, but not the shrinking of what it has found. Several goroutines call it.
	Enough func() bool
	// Overtime lets the directed stories go on after Enough, while it returns true and nothing is found. It may be nil.
	Overtime func() bool
	Kinds    []Kind // nil for all
	// Stateful are the components that keep data; nil to derive them from the files.
	Stateful []string
}

// Report is the result of a search. The same options give the same one on any number of cores, unless Enough ends it.
type Report struct {
	Seed             uint64
	Directed, Random int        // stories that were played to their end
	Unplayed         int        // directed stories before which the search ended
	Findings         []*Finding // at most one of each kind
	Stateful         []string
	// Unchecked says for some kinds why no story could show them.
	Unchecked map[Kind]i18n.Text
	NotTried  []i18n.Text
	Never     []string    // the rules that ran in no story
	Failed    []i18n.Text // why commands failed, such as a limit that was reached
	Pushes    []Push
}

// Push is what a visitor sees while a component gets a new recipe. An interruption is no finding, because the plan
// announces it.
type Push struct {
	Component string       `json:"component"`
	Visitor   visit.Result `json:"visitor"`
}

// Finding is a story that does harm, without the steps that it does not need.
type Finding struct {
	Kind Kind
	Text i18n.Text
	// Sources are the files of the application that take part, and Cure is what to change there. Flapping has Remedies.
	Sources []string
	Fix     i18n.Text
	// Story fails in the simulator as long as the mistake exists. Steps are those between its start and its verdict.
	Story *scenario.Story
	Steps []scenario.Step
	Trace *trace.Trace

	// Of Flapping:
	Unrest   simulator.Unrest
	Remedies []Remedy // changes that end it, each alone
}

// batch is the number of random stories that are drawn at a time.
const batch = 64

// search is the state of Search. Only its goroutine uses it; those that play stories read the subject and call enough.
type search struct {
	*subject
	options Options
	report  Report
	begun   int         // stories
	ran     []string    // rules
	decided atomic.Bool // something is found, or the directed stories are over
}

// Search plays the directed stories on all cores. If they show nothing, it goes on with random ones.
func Search(app *model.Application, o Options) Report {
	if o.Kinds == nil {
		o.Kinds = Kinds
	}

	s := &search{subject: survey(app, o), options: o}
	s.report = Report{Seed: o.Simulation.Seed, Stateful: s.stateful, Unchecked: s.unchecked()}

	directed := s.directed()
	s.playAll(directed, &s.report.Directed)
	if s.begun == len(directed) && s.report.Findings == nil { // a finding may be why a rule has not run
		silent := s.silentStories(s.ran)
		directed = append(directed, silent...)
		if !s.over() {
			s.playAll(silent, &s.report.Directed)
		}
	}

	s.decided.Store(true)

	if left := len(directed) - s.begun; left > 0 {
		s.report.Unplayed = left
		s.notTried(i18n.Textf("%d of the %d directed stories: the search ended before", left, len(directed)))
	}

	automated := len(s.rules)+len(s.jobs) > 0
	limited := o.Stories > 0 || o.Enough != nil
	for automated && limited && s.report.Findings == nil && !s.over() {
		stories := make([]story, batch)
		for k := range stories {
			stories[k] = s.random(s.begun + k)
		}
		s.playAll(stories, &s.report.Random)
	}

	if s.report.Random == 0 {
		s.notTried("random stories")
	}

	s.report.NotTried = append(s.report.NotTried, s.omissions()...)

	for _, r := range s.rules {
		if !slices.Contains(s.ran, r.Name.Text) {
			s.report.Never = append(s.report.Never, r.Name.Text)
		}
	}

	return s.report
}

func (s *search) enough() bool {
	o := &s.options
	return o.Enough != nil && o.Enough() && (s.decided.Load() || o.Overtime == nil || !o.Overtime())
}

func (s *search) over() bool {
	o := s.options
	return (o.Stories > 0 && s.begun >= o.Stories) || s.enough() || len(s.report.Findings) == len(o.Kinds)
}

// playAll plays stories until the search is over, and counts those that were possible.
func (s *search) playAll(stories []story, count *int) {
	for st, out := range parallel.Map(stories, func(st story) outcome { return s.play(st, s.enough) }) {
		if out.abandoned {
			return
		}

		s.begun++

		if out.impossible == nil {
			*count++
		} else if len(st.episodes) == 1 {
			s.notTried(i18n.FromError(out.impossible))
		}

		if out.visit != nil && out.impossible == nil {
			s.report.Pushes = append(s.report.Pushes, Push{st.pushed, *out.visit})
		}
		if out.unlucky {
			s.notTried("recovery in the stories in which the profile let something fail")
		}

		s.ran = union(s.ran, out.ran...)

		if !st.faulty() && count == &s.report.Directed {
			s.report.Failed = union(s.report.Failed, out.failures...)
		}

		for _, kind := range s.options.Kinds {
			if _, harms := out.verdicts[kind]; harms && s.report.Finding(kind) == nil {
				s.add(kind, st)
			}
		}

		if s.over() {
			return
		}
	}
}

func (s *search) add(kind Kind, st story) {
	one := *s.subject
	one.kinds = []Kind{kind}

	small := one.shrink(kind, st)
	f := one.confirm(kind, small)
	if f == nil {
		return
	}

	if kind == Flapping {
		f.Remedies = s.remedies(small, f.Unrest)
	}

	s.report.Findings = append(s.report.Findings, f)
	s.decided.Store(true)
}

func (s *search) notTried(text i18n.Text) { s.report.NotTried = union(s.report.NotTried, text) }

// Finding returns the finding of a kind; nil if there is none.
func (r Report) Finding(kind Kind) *Finding {
	for _, f := range r.Findings {
		if f.Kind == kind {
			return f
		}
	}
	return nil
}

// union appends the items that a list does not have yet.
func union[T comparable](list []T, more ...T) []T {
	for _, item := range more {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}
