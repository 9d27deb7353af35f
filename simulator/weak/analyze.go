package weak

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/probe"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/visitor"
)

// maxSimulatedTime limits one simulation, in virtual time.
const maxSimulatedTime = time.Hour

// Analyze simulates each loss, and an overload for each scale rule, and returns the report.
func (s *Subject) Analyze(ctx context.Context) (*Report, error) {
	losses, entries, err := s.simulate(ctx, s.Losses())
	if err != nil {
		return nil, err
	}

	r := &Report{Application: s.App.Descriptor.Name, Environment: s.Environment, Entries: entries, Losses: losses}
	slices.SortStableFunc(r.Losses, func(a, b Loss) int { return a.severityRank() - b.severityRank() })
	for _, one := range simulator.Rules(s.App.Scripts) {
		if !slices.Contains(s.Accepted, one.Name.Text) {
			r.Observing = append(r.Observing, one.Name.Text)
		}
		if one.Scale != nil {
			r.Capacities = append(r.Capacities, s.measureCapacity(ctx, one))
		}
	}

	if s.backupInterval > 0 {
		r.Backup = &Backup{Hours: s.backupInterval.Hours()}
	}

	r.Guesses = []Guess{GuessStateless}
	if s.simOptions.Profile == nil {
		r.Guesses = append(r.Guesses, GuessDurations)
	}

	if len(entries) > 0 && !s.publishesPorts() {
		r.Guesses = append(r.Guesses, GuessEntry)
	}

	return r, ctx.Err()
}

// severityRank returns the sort key of a loss. The most harmful losses have the lowest rank.
func (l Loss) severityRank() int {
	switch {
	case l.Noticed() || l.Loses(Lost):
		return 0
	case l.Weak() || l.Visitors == Unknown:
		return 1
	}
	return 2
}

// Simulate simulates the given losses, which come from Losses, and returns them with their results.
func (s *Subject) Simulate(ctx context.Context, losses []Loss) ([]Loss, error) {
	done, _, err := s.simulate(ctx, losses)
	return done, err
}

// simulate is like Simulate, but also returns the names of the services at which requests enter.
func (s *Subject) simulate(ctx context.Context, losses []Loss) (done []Loss, entries []string, err error) {
	sim := lossSimulator{Subject: s, rules: simulator.Rules(s.App.Scripts), idle: map[string]*testbed{}}
	sim.idle[""] = s.newTestbed(ctx, nil)
	if entries, err = s.checkBaseline(sim.idle[""]); err != nil {
		return nil, nil, cmp.Or(ctx.Err(), err)
	}

	done = make([]Loss, 0, len(losses))
	for _, l := range losses {
		if err = sim.simulateLoss(ctx, &l); err != nil || ctx.Err() != nil {
			return nil, nil, cmp.Or(ctx.Err(), err)
		}

		if s.splitsData(l) {
			l.markSplit()
		}

		l.Data = s.dataOf(l)
		l.Guesses = s.guessesOf(l, entries)
		l.Advice = s.adviceFor(l)
		done = append(done, l)
	}

	return done, entries, nil
}

// lossSimulator simulates the losses of a subject. It reuses a world that has recovered, because a deployment takes
// much longer than a loss.
type lossSimulator struct {
	*Subject
	rules []rule.Rule
	idle  map[string]*testbed // the recovered worlds, keyed by the names of their accepted rules
}

// testbed is a world in which everything was started, with its visitor.
type testbed struct {
	*simulator.World
	visitor *visitor.Visitor
	visited int // the value of Reshapes when the visitor was created
}

// newTestbed deploys the application in a world with the given rules accepted, and adds a visitor.
func (s *Subject) newTestbed(ctx context.Context, accepted []string) *testbed {
	w := s.deploy(ctx, accepted)
	return &testbed{World: w, visitor: s.Instruct(w.Visit()), visited: w.Reshapes()}
}

// deploy returns a world in which everything is started. It only contains the accepted rules, which may act.
func (s *Subject) deploy(ctx context.Context, accepted []string) *simulator.World {
	o := s.simOptions
	o.Abandon = func() bool { return ctx.Err() != nil }

	app := *s.App
	app.Scripts = slices.DeleteFunc(slices.Clone(app.Scripts), func(script model.Script) bool {
		rules := simulator.Rules([]model.Script{script})
		return rules != nil && !slices.Contains(accepted, rules[0].Name.Text)
	})

	w := simulator.New(&app, o)
	w.Do(manager.SetJob{Suspend: true}) // the result must not depend on the time of day
	w.Do(manager.DeployAndStart{})
	w.Settle(maxSimulatedTime)

	for _, name := range accepted {
		w.Do(manager.SetRule{Name: name, Do: manager.Accept})
	}

	if slices.ContainsFunc(simulator.Rules(app.Scripts), func(r rule.Rule) bool { return r.Scale != nil }) {
		w.Settle(w.Now() + maxSimulatedTime) // the rule may add replicas to reach its minimum
	}

	return w
}

// checkBaseline verifies that the application runs without a fault, and returns the services at which requests enter.
func (s *Subject) checkBaseline(w *testbed) (entries []string, err error) {
	for _, st := range w.Statuses() {
		if st.State != lifecycle.DeployedStarted {
			return nil, i18n.Errorf("%s does not start even without a fault; roboconf sim says why", st.Path)
		}
	}

	entries = []string{}

	seen := w.visitor.Result()
	if seen == nil {
		return entries, nil
	}
	if seen.Interrupted {
		return nil, i18n.Errorf("requests fail even without a fault: %s", seen.Words())
	}

	for _, at := range seen.Entries {
		if service := s.Services.At(at); service != nil && !slices.Contains(entries, service.Name) {
			entries = append(entries, service.Name)
		}
	}

	return entries, nil
}

// simulateLoss sets l.Outcome. If the application does not recover, it also tries with all rules accepted, and sets
// l.OnceAccepted if that is better.
func (sim lossSimulator) simulateLoss(ctx context.Context, l *Loss) (err error) {
	var all, accepted []string
	for _, r := range sim.rules {
		repairs := slices.ContainsFunc(r.Commands, func(c rule.Word) bool { return c.Text == rule.Repair })

		// The manager is lost together with the server, and a silent host must be given up by a user before it is
		// repaired.
		if l.Kind == Server || (repairs && (l.Kind == Host || sim.hosting[l.Path] == onHost)) {
			continue
		}

		all = append(all, r.Name.Text)

		if slices.Contains(sim.Accepted, r.Name.Text) {
			accepted = append(accepted, r.Name.Text)
		}
	}

	l.Outcome, err = sim.runLoss(ctx, *l, accepted)
	if err != nil || !l.NeedsHelp() || len(all) == len(accepted) {
		return err
	}

	helped, err := sim.runLoss(ctx, *l, all)
	if helped.harmLevel() < l.harmLevel() {
		l.OnceAccepted = &helped
	}

	return err
}

// runLoss injects a loss into a world with the given rules accepted, and returns the outcome. It keeps the world for
// reuse if it can be restored.
func (sim lossSimulator) runLoss(ctx context.Context, l Loss, accepted []string) (Outcome, error) {
	key := strings.Join(accepted, "\n")
	w := sim.idle[key]
	delete(sim.idle, key)
	if w == nil {
		w = sim.newTestbed(ctx, accepted)
	}

	v := w.visitor

	for _, at := range sim.faultTargets(l) {
		f := fault.Fault(fault.Crash{Machine: at})
		if sim.hosting[at] == inCluster && l.Volumes == nil { // Other machines wait for the node of their volumes.
			f = fault.Wipe{Machine: at}
		} else if sim.simOptions.Heals && l.Kind == Machine { // an injected crash would hold the container down
			f = fault.Destroy{Machine: at}
		}

		if err := w.Break(f); err != nil {
			return Outcome{}, err
		}
	}

	if l.Unwatched {
		v.Set(visitor.Process{Path: l.Path})
		v.Check(w.Now())
	} else {
		w.Settle(w.Now() + maxSimulatedTime)
	}

	o := sim.Judge(l, v)
	o.Stopped = sim.stoppedServices(w.World, l)
	o.FailsOver = sim.hasFailedOver(w.World)

	if !l.Kind.IsShared() && sim.restore(w, l) {
		sim.idle[key] = w
	}

	return o, nil
}

// restore undoes a loss, and returns true if the world is as good as new. That requires that no rules have run except
// plain repairs, whose pauses and limits concern only one instance.
func (sim lossSimulator) restore(w *testbed, l Loss) bool {
	for _, ran := range w.Automation().Rules {
		plain := func(r rule.Rule) bool { return r.Name.Text == ran.Name && r.SleepPeriod == 0 && r.TimeWindow < 0 }
		if !ran.Last.IsZero() && (l.Kind == Process || !slices.Equal(ran.Commands, []string{rule.Repair}) ||
			!slices.ContainsFunc(sim.rules, plain)) {
			return false
		}
	}

	w.PauseVisit()

	if w.Status(l.Path).State != lifecycle.DeployedStarted {
		if l.Kind == Process {
			w.Do(manager.DeployAndStart{Path: l.Path})
		} else if w.Break(fault.Heal{Machine: l.Path}) != nil {
			return false
		}
		w.Settle(w.Now() + maxSimulatedTime)
	}

	w.ResetPrimaries()

	if w.Reshapes() != w.visited {
		w.visitor = sim.Instruct(w.Visit())
		w.visited = w.Reshapes()
	} else {
		w.Revisit(l.Path)
	}

	return w.NotRunning() == nil && !Seen(w.visitor).Noticed()
}

// stoppedServices returns the services that have no running replica, not even one that a rule has added.
func (s *Subject) stoppedServices(w *simulator.World, l Loss) (names []string) {
	down := w.NotRunning()
	if l.Unwatched {
		down = append(down, l.Path)
	}

	var added []string
	if w.Reshapes() > 0 {
		down, added = s.addReshaped(w, down)
	}

	isDown := make(map[string]bool, len(down))
	suspects := map[*services.Service]bool{}
	for _, at := range down {
		isDown[at] = true
		suspects[s.Services.At(at)] = true
	}

	isWhole := func(c services.Copy) bool {
		return !isDown[c.Path] && !slices.ContainsFunc(c.Parts, func(at string) bool { return isDown[at] })
	}

	stalled := stalledClusters(w)
	for k := range s.Services.Services {
		service := &s.Services.Services[k]
		isStalled := service.Cluster != nil && slices.Contains(stalled, service.Cluster.Component)
		hasNoReplica := suspects[service] && !slices.Contains(added, service.Component) &&
			!slices.ContainsFunc(service.Copies, isWhole)

		if isStalled || (hasNoReplica && !service.Job && !service.External) {
			names = append(names, service.Name)
		}
	}

	return names
}

// addReshaped returns down with the declared instances that rules have removed, and the components of the running
// instances that they have added.
func (s *Subject) addReshaped(w *simulator.World, down []string) (allDown, added []string) {
	exists := map[string]bool{}
	for at, i := range model.Walk(w.Instances()) {
		exists[at] = true
		if s.Services.At(at) == nil && !slices.Contains(down, at) && !slices.Contains(added, i.Component) {
			added = append(added, i.Component)
		}
	}

	for at := range model.Walk(s.App.Instances) {
		if !exists[at] {
			down = append(down, at)
		}
	}

	return down, added
}

// Seen returns what a visitor, which is a simulated HTTP client, has noticed so far.
func Seen(v *visitor.Visitor) Outcome {
	r := v.Result()
	switch {
	case r == nil:
		return Outcome{Visitors: NoVisitors}
	case !r.Interrupted:
		return Outcome{Visitors: Unnoticed, Rerouted: v.Rerouted()}
	}

	o := Outcome{Visitors: Down, Lasting: r.Lasting}
	if r.Partial {
		o.Visitors = Partial
	}

	if !r.Lasting {
		o.Seconds = r.Seconds
	}

	return o
}

// measureCapacity simulates a scale rule under more load than its maximum can handle, and returns how far it gets.
func (s *Subject) measureCapacity(ctx context.Context, r rule.Rule) Capacity {
	const maxSimulated, growthTimeout = 50, 20 * time.Minute
	c := Capacity{Rule: r.Name.Text, Component: r.Scale.Component.Text, Quantity: r.Scale.Quantity.Text}
	c.Target = r.Scale.Target
	c.Max = r.Scale.Max

	for _, i := range model.Walk(s.App.Instances) {
		if i.Component == c.Component {
			c.Declared++
		}
	}

	complete := *s
	complete.simOptions.SkipsRepeats = false // the pace of the growth depends on the confirmations of agents

	w := complete.deploy(ctx, []string{c.Rule})
	load := scenario.Load{Of: "@" + s.measuringComponent(c), Name: c.Quantity, Shared: c.Component}
	load.Value = 2 * c.Target * float64(c.Max)

	c.Reached = c.Declared
	if c.Max > maxSimulated || w.Load(load) != nil {
		c.Reached = c.Max
		c.Guessed = true
	}

	for began, grown := w.Now(), w.Now(); c.Reached < c.Max && w.Now() < grown+growthTimeout; {
		w.Run(w.Now() + time.Second)
		if working := w.Working(c.Component); working > c.Reached {
			c.Reached = working
			c.Seconds = (w.Now() - began).Seconds()
			grown = w.Now()
		}
	}

	c.Load = c.Target * float64(c.Reached)
	return c
}

// measuringComponent returns the component whose probe measures the quantity of a scale rule. It prefers the scaled
// component itself.
func (s *Subject) measuringComponent(c Capacity) string {
	measures := func(component string) bool {
		return slices.ContainsFunc(simulator.Checks(s.App.Scripts, component),
			func(check probe.Check) bool { return check.Quantity() == c.Quantity })
	}

	if !measures(c.Component) {
		for _, i := range model.Walk(s.App.Instances) {
			if measures(i.Component) {
				return i.Component
			}
		}
	}

	return c.Component
}
