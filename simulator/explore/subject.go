package explore

import (
	"cmp"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/timetable"
)

const (
	day   = 24 * time.Hour
	week  = 7 * day
	month = 31 * day
)

// subject is the application under test, together with the facts from its files that determine which stories are worth
// playing. It is immutable.
type subject struct {
	app             *model.Application
	simulation      simulator.Options
	commands        map[string]*command.File
	paths           map[string][]string // the instance paths of each component
	software        []string            // the components that have instances and are not machines
	stateful        []string
	kinds           []Kind // the kinds of harm that the search is looking for
	blockedInstance string // an instance that waits forever, which makes all claims meaningless
	statefulGuessed bool   // stateful was derived from the files, not named by the user

	rules      []ruleInfo
	jobs       []timedJob // the jobs that change instances and recur within a month
	rareJobs   []string
	timetable  timetable.Report // only set by newSubject
	quantities []*quantity

	maxRuleDelay time.Duration // the longest time for which a rule may wait
	cycle        time.Duration // the period after which jobs and minimums recur; 0 if there are none

	opening   []scenario.Step // the steps that start the application
	startedAt time.Duration   // the time at which the opening steps are done
}

// effects summarises what a set of commands can do.
type effects struct {
	adds, starts, stops bool
	removes             bool
	creates             []string // the components that they create
	copies              string   // the last software component that they add, except for jobs
	followsEvent        bool     // they act on the instance of their event
	namedPaths          []string // the paths that they name
	waits               time.Duration
}

// ruleInfo is a rule together with the effects of its commands.
type ruleInfo struct {
	rule.Rule
	effects
}

// timedJob is a job together with the effects of its command.
type timedJob struct {
	job.Job
	effects
}

// newSubject analyses an application, and plays the few stories on which the other stories depend.
func newSubject(app *model.Application, o Options) *subject {
	s := readSubject(app, o)
	s.timetable = simulator.Timetable(app, s.simulation)
	s.findSharers(o.Enough)
	return s
}

// findSharers determines, for each load quantity, which component the rules scale in response to it.
func (s *subject) findSharers(enough func() bool) {
	for _, q := range s.loadQuantities() {
		q.sharer = s.findScaledComponent(q, enough)
	}
}

// readSubject returns a subject that can play stories. It cannot choose stories until findSharers has been called.
func readSubject(app *model.Application, o Options) *subject {
	s := &subject{
		app:        app,
		simulation: o.Simulation,
		commands:   simulator.Commands(app.Scripts),
		paths:      map[string][]string{},
		stateful:   o.Stateful,
		kinds:      o.Kinds,
	}

	s.simulation.Scenario = nil
	s.simulation.Until = 0

	for path, i := range model.Walk(app.Instances) {
		s.paths[i.Component] = append(s.paths[i.Component], path)
		if !s.isMachine(i) && !model.IsStandIn(i) {
			s.software = appendUnique(s.software, i.Component)
		}
	}

	if s.stateful == nil {
		s.stateful = s.simulation.Stateful(app)
		s.statefulGuessed = true
	}

	s.readRules()
	s.readJobs()
	s.readQuantities()
	s.findOpening()

	return s
}

func (s *subject) isMachine(i *model.Instance) bool {
	return s.app.Graph.IsMachine(s.app.Graph.Component(i.Component))
}

func (s *subject) instance(path string) *model.Instance { return model.Find(s.app.Instances, path) }

// machineOf returns the path of the machine of an instance.
func (s *subject) machineOf(path string) string {
	for model.Parent(path) != "" && !s.isMachine(s.instance(path)) {
		path = model.Parent(path)
	}
	return path
}

// addEffects adds the effects of the named command to e.
func (s *subject) addEffects(e *effects, name string) {
	if name == rule.Repair {
		e.starts = true
		e.stops = true
		e.followsEvent = true
		return
	}

	f := s.commands[name]
	effect := command.EffectOf(f, s.commands)
	e.adds = e.adds || effect.Adds
	e.removes = e.removes || effect.Removes
	e.starts = e.starts || command.Starts(f, s.commands)

	for _, in := range command.AsWritten(f, s.commands) {
		s.addCreations(e, in)
		e.waits += in.For

		if in.Kind != command.Bulk && in.Kind != command.Change && in.Kind != command.Replicate {
			continue
		}

		starts := strings.Contains(strings.ToLower(in.Verb+in.Status.Text), "start")
		e.stops = e.stops || (!starts && in.Kind != command.Replicate)
		e.followsEvent = e.followsEvent || strings.Contains(in.Path.Text, "$(EVENT_")

		e.namedPaths = appendUnique(e.namedPaths, s.paths[in.Component.Text]...)
		if s.instance(in.Path.Text) != nil {
			e.namedPaths = appendUnique(e.namedPaths, in.Path.Text)
		}
	}
}

// addCreations records in e the components that an instruction creates or replicates.
func (s *subject) addCreations(e *effects, in *command.Instruction) {
	var added []*model.Instance
	if original := s.instance(in.Path.Text); in.Kind == command.Replicate && original != nil {
		added = append(added, original)
	} else if in.Kind == command.Create && s.app.Graph.Component(in.Component.Text) != nil {
		added = append(added, &model.Instance{Component: in.Component.Text})
	}

	for _, i := range model.Walk(added) {
		e.creates = appendUnique(e.creates, i.Component)
		if !s.isMachine(i) && !s.app.Graph.Policy(i.Component).Job {
			e.copies = i.Component
		}
	}
}

// readRules adds the rules of the application to s.rules, with the effects of their commands. It also raises
// s.maxRuleDelay to the longest time that a rule waits, and s.cycle to the longest cycle of scheduled minimums.
func (s *subject) readRules() {
	for _, parsed := range simulator.Rules(s.app.Scripts) {
		r := ruleInfo{Rule: parsed}
		for _, c := range r.Commands {
			s.addEffects(&r.effects, c.Text)
		}

		s.maxRuleDelay = max(s.maxRuleDelay, time.Duration(max(r.SleepPeriod, r.TimeWindow))*time.Second, r.waits)
		for _, e := range r.Events {
			dead, _ := rule.DeadFor(e.Text)
			waited, _ := rule.Waited(e.Text)
			s.maxRuleDelay = max(s.maxRuleDelay, dead, waited)
		}

		if r.Scale != nil {
			s.maxRuleDelay = max(s.maxRuleDelay, r.Scale.ShrinkAfter)
			if len(r.Scale.Minimums) > 0 {
				s.cycle = max(s.cycle, cycleOf(r.Scale.NextChange))
			}
		}

		s.rules = append(s.rules, r)
	}
}

func (s *subject) readJobs() {
	for _, parsed := range job.Of(s.app.Scripts) {
		j := timedJob{Job: parsed}
		if !j.Enabled || !command.Changes(s.commands[j.Command], s.commands) {
			continue
		}

		s.addEffects(&j.effects, j.Command)

		if cycle := cycleOf(j.nextRun); cycle > 0 {
			s.jobs = append(s.jobs, j)
			s.cycle = max(s.cycle, cycle)
		} else {
			s.rareJobs = append(s.rareJobs, j.Name)
		}
	}
}

// nextRun returns the time of a job's next run, or the zero time if there is none.
func (j timedJob) nextRun(after time.Time) time.Time {
	if at, some := j.Schedule.Next(after); some {
		return at
	}
	return time.Time{}
}

// cycleOf returns the shortest of day, week and month within which the times from next always recur, or 0 if they are
// rarer.
func cycleOf(next func(time.Time) time.Time) time.Duration {
	longest := time.Duration(0)
	for past := time.Duration(0); past < month; past += day {
		from := simulator.Epoch.Add(past)
		at := next(from)
		if at.IsZero() {
			return 0
		}
		longest = max(longest, at.Sub(from))
	}

	for _, cycle := range []time.Duration{day, week, month} {
		if longest <= cycle {
			return cycle
		}
	}

	return 0
}

// findOpening simulates the deployment, and sets s.opening, s.startedAt and s.blockedInstance. If frequent jobs keep
// the application from settling, the opening waits for an hour instead.
func (s *subject) findOpening() {
	accept := manager.SetRule{Do: manager.Accept}
	deploy := manager.DeployAndStart{}
	w := simulator.New(s.app, s.simulation)
	w.Do(accept)
	w.Do(deploy)

	var wait scenario.Step = scenario.Settle{}
	if !w.Settle(time.Hour) {
		wait = scenario.Run{For: time.Hour}
	}

	for _, status := range w.Statuses() {
		if status.State.Waits() && w.Runs(status.Path, lifecycle.Start) == 0 {
			s.blockedInstance = cmp.Or(s.blockedInstance, status.Path)
		}
	}

	s.opening = []scenario.Step{scenario.Do{Op: accept}, scenario.Do{Op: deploy}, wait}
	s.startedAt = w.Now()
}
