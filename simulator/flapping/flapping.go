// Package flapping searches for a load under which the rules of an application undo each other's work.
//
// The load stays the same, so the number of instances should too. What is found can be played again as a scenario.
package flapping

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/parallel"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/probe"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

const (
	adaptPeriod   = 2 * time.Hour // until the rules should have found the right number of instances
	observePeriod = 2 * time.Hour // in which they must not change it in both directions
	often         = 2             // additions and removals in that time that count as flapping
	shared        = 4             // number of instances for which loads are tried
)

// Report is the result of a search.
type Report struct {
	Runs  int   // simulations
	Found *Case // nil if the rules always come to rest
	// Never are accepted rules that ran in no simulation.
	Never []string
	// Failed are the reasons why commands failed, such as a limit that was reached.
	Failed []string
}

// Case is a load under which rules undo each other's work.
type Case struct {
	Steps          []scenario.Step // after everything is started
	Rules          []string
	Added, Removed int // instances in an hour
	// Restarted is how often in an hour rules start instances again. It is 0 unless that is the case: a loop of repairs.
	Restarted int
	// Remedies are changes that end it, each alone.
	Remedies []Remedy
}

// Story returns the case as a scenario. It fails until the rules come to rest.
func (c *Case) Story() *scenario.Story {
	check := []scenario.Step{scenario.Run{For: adaptPeriod}, scenario.ExpectSteady{For: observePeriod}}
	if c.Restarted > 0 { // the operation changes nothing; it marks from when it must be quiet
		check = []scenario.Step{
			scenario.Run{For: adaptPeriod},
			steer(manager.Accept),
			scenario.Run{For: observePeriod},
			scenario.ExpectQuiet{},
		}
	}
	s := &scenario.Story{}
	for _, step := range slices.Concat(begin(), c.Steps, check) {
		s.Acts = append(s.Acts, scenario.Act{Step: step})
	}
	return s
}

func begin() []scenario.Step {
	return []scenario.Step{steer(manager.Accept), scenario.Do{Op: manager.DeployAndStart{}}, scenario.Settle{}}
}

func steer(c manager.RuleControl) scenario.Step { return scenario.Do{Op: manager.SetRule{Do: c}} }

// search tries loads on an application.
type search struct {
	app     *model.Application
	options simulator.Options
	enough  func() bool
	report  Report
	ran     map[string]bool // rules that ran
}

// Search tries loads around each threshold of the probes, several quantities at once, loads that end, dead machines, starts that fail, and a
// crash or a push under load. enough ends it early; it may be nil.
func Search(app *model.Application, o simulator.Options, enough func() bool) Report {
	o.Heartbeat, o.Scenario, o.Until = time.Minute, nil, 0
	s := &search{app: app, options: o, enough: enough, ran: map[string]bool{}}
	if c := s.first(); c != nil {
		s.report.Found = s.smallest(c)
		s.remedies(s.report.Found)
	}
	w := simulator.New(app, s.options)
	for _, r := range w.Automation().Rules {
		if !s.ran[r.Name] {
			s.report.Never = append(s.report.Never, r.Name)
		}
	}
	return s.report
}

// first returns the first case in which the rules do not come to rest; nil if there is none. The cases run on all cores,
// each as a search of its own.
func (s *search) first() *Case {
	alone := func(steps []scenario.Step) *search {
		one := &search{app: s.app, options: s.options, ran: map[string]bool{}}
		one.report.Found = one.try(s.app, steps)
		return one
	}
	for _, one := range parallel.Map(s.cases(), alone) {
		if s.enough != nil && s.enough() {
			break
		}
		s.report.Runs += one.report.Runs
		for name, ran := range one.ran { // the order does not matter
			s.ran[name] = s.ran[name] || ran
		}
		for _, reason := range one.report.Failed {
			if !slices.Contains(s.report.Failed, reason) {
				s.report.Failed = append(s.report.Failed, reason)
			}
		}
		if one.report.Found != nil {
			return one.report.Found
		}
	}
	return nil
}

// play returns a world in which the rules had time to adapt to some steps; nil if a step is not possible.
func (s *search) play(app *model.Application, steps []scenario.Step) *simulator.World {
	s.report.Runs++
	w := simulator.New(app, s.options)
	for _, step := range append(begin(), steps...) {
		switch step := step.(type) {
		case scenario.Do:
			w.Do(step.Op)
		case scenario.Settle:
			w.Settle(w.Now() + time.Hour)
		case scenario.Run:
			w.Run(w.Now() + step.For)
		case scenario.Load:
			if w.Load(step) != nil {
				return nil
			}
		case scenario.Break:
			if w.Break(step.Fault) != nil {
				return nil
			}
		}
	}
	w.Run(w.Now() + adaptPeriod)
	return w
}

// try simulates a case. It returns nil if the rules come to rest.
func (s *search) try(app *model.Application, steps []scenario.Step) *Case {
	w := s.play(app, steps)
	if w == nil {
		return nil
	}
	before, from := lastRuns(w), w.Trace().Len()
	added, removed := w.Steady(observePeriod)
	s.noteFailures(w)
	c := &Case{Steps: steps, Added: hourly(added), Removed: hourly(removed)}
	for name, at := range lastRuns(w) {
		s.ran[name] = s.ran[name] || !at.IsZero()
		if at.After(before[name]) {
			c.Rules = append(c.Rules, name)
		}
	}
	slices.Sort(c.Rules)
	if added >= often && removed >= often {
		return c
	}
	if len(c.Rules) == 0 || added > 0 {
		return nil
	}
	if restarted := s.restarts(app, steps, starts(w, from)); restarted >= often {
		c.Restarted = hourly(restarted)
		return c
	}
	return nil
}

// noteFailures records why commands failed, each reason once.
func (s *search) noteFailures(w *simulator.World) {
	for e := range w.Trace().Since(0) {
		_, reason, failed := strings.Cut(e.Text, ", failed: ")
		if e.Kind == trace.Operation && failed && !slices.Contains(s.report.Failed, reason) {
			s.report.Failed = append(s.report.Failed, reason)
		}
	}
}

func hourly(count int) int { return int(float64(count)/observePeriod.Hours() + 0.5) }

func lastRuns(w *simulator.World) map[string]time.Time {
	last := map[string]time.Time{}
	for _, r := range w.Automation().Rules {
		last[r.Name] = r.Last
	}
	return last
}

// quantity is what the probes of a component measure.
type quantity struct {
	component, name string
	checks          []probe.Check
}

// of returns the instance or the component that a load applies to.
func (s *search) of(q quantity) string {
	var paths []string
	for path, i := range model.Walk(s.app.Instances) {
		if i.Component == q.component {
			paths = append(paths, path)
		}
	}
	if len(paths) == 1 {
		return paths[0]
	}
	return "@" + q.component
}

func (s *search) quantities() (list []quantity) {
	for _, c := range s.app.Graph.Components() {
		byName := map[string][]probe.Check{}
		for _, check := range simulator.Checks(s.app.Scripts, c.Name) {
			byName[check.Name] = append(byName[check.Name], check)
		}
		for _, name := range slices.Sorted(maps.Keys(byName)) {
			list = append(list, quantity{c.Name, name, byName[name]})
		}
	}
	return list
}

// cases returns the cases to try, the simplest first.
func (s *search) cases() (list [][]scenario.Step) {
	all := s.quantities()
	for _, q := range all {
		for _, value := range levels(q.checks, 1) {
			list = append(list, []scenario.Step{s.load(q, value, "")})
		}
	}
	var disturbed [][]scenario.Step
	for _, q := range all {
		components := s.added(q)
		disturbed = append(disturbed, s.disturbed(q, components)...)
		for _, component := range components {
			for _, value := range levels(q.checks, shared) {
				list = append(list, []scenario.Step{s.load(q, value, component)})
			}
		}
	}
	for i, q := range all {
		for _, other := range all[i+1:] {
			for _, a := range levels(q.checks, 1) {
				for _, b := range levels(other.checks, 1) {
					list = append(list, []scenario.Step{s.load(q, a, ""), s.load(other, b, "")})
				}
			}
		}
	}
	for _, q := range all { // rules that remove instances run only after others were added
		if values := levels(q.checks, 1); len(values) > 1 {
			high, low := values[len(values)-1], values[0]
			list = append(list, []scenario.Step{s.load(q, high, ""), scenario.Run{For: adaptPeriod}, s.load(q, low, "")})
		}
	}
	for _, i := range s.app.Instances {
		list = append(list, []scenario.Step{scenario.Break{Fault: fault.Crash{Machine: "/" + i.Name}}})
	}
	return slices.Concat(list, s.failedStarts(), disturbed)
}

func (s *search) load(q quantity, value float64, component string) scenario.Load {
	return scenario.Load{Of: s.of(q), Name: q.name, Value: value, Shared: component}
}

// levels returns values a little above and below each threshold, for up to a number of instances that share them.
func levels(checks []probe.Check, most int) (list []float64) {
	for n := 1; n <= most; n++ {
		for _, c := range checks {
			threshold, numeric := c.Threshold()
			if !numeric {
				continue
			}
			for _, factor := range []float64{1.05, 0.95} {
				list = append(list, round(threshold*float64(n)*factor))
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// round keeps three digits, because users read the values.
func round(v float64) float64 {
	var short float64
	_, _ = fmt.Sscan(fmt.Sprintf("%.3g", v), &short) // it is a number
	return short
}

// added returns the components of the instances that rules add under a load, which can share it.
func (s *search) added(q quantity) (components []string) {
	for _, value := range levels(q.checks, 1) {
		w := simulator.New(s.app, s.options)
		s.report.Runs++
		w.Do(manager.SetRule{Do: manager.Accept})
		w.Do(manager.DeployAndStart{})
		w.Settle(time.Hour)
		known := map[string]bool{}
		for _, st := range w.Statuses() {
			known[st.Path] = true
		}
		if w.Load(s.load(q, value, "")) != nil {
			continue
		}
		w.Run(w.Now() + time.Hour)
		for _, st := range w.Statuses() {
			if !known[st.Path] && !slices.Contains(components, st.Component) {
				components = append(components, st.Component)
			}
		}
	}
	imports := s.app.Graph.Component(q.component).Imports
	slices.SortStableFunc(components, func(a, b string) int { // those that it distributes the load to come first
		uses := func(name string) int {
			return slices.IndexFunc(imports, func(i model.Import) bool { return i.Prefix == name })
		}
		return uses(b) - uses(a)
	})
	return components
}

// smallest leaves out the steps that the case does not need.
func (s *search) smallest(c *Case) *Case {
	for i := 0; i < len(c.Steps) && len(c.Steps) > 1; {
		if less := s.try(s.app, slices.Delete(slices.Clone(c.Steps), i, i+1)); less != nil {
			c = less
		} else {
			i++
		}
	}
	return c
}

// String describes the case in a sentence.
func (c *Case) String() string {
	var when []string
	for _, s := range c.Steps {
		when = append(when, s.String())
	}
	if c.Restarted > 0 {
		return fmt.Sprintf("%s: instances are started %d times in an hour, without end (%s)", strings.Join(c.Rules, " and "), c.Restarted, strings.Join(when, ", "))
	}
	return fmt.Sprintf("%s: %d instances are added and %d removed in an hour, although the load stays the same (%s)",
		strings.Join(c.Rules, " and "), c.Added, c.Removed, strings.Join(when, ", "))
}
