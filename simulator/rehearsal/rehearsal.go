// Package rehearsal simulates a plan before it is executed.
//
// It says how long each step takes, what stays started in the meantime, what happens after a fault, and whether a
// rollback is possible. It checks the invariants of a plan after every event.
package rehearsal

import (
	"cmp"
	"maps"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/visitor"
	"github.com/roboconf/workbench/simulator/whatif"
)

// World is a simulation of the application.
type World interface {
	whatif.World
	Step() bool
	RestartManager()
	Release(app *model.Application)
	Rollout() manager.RolloutStatus
	RolloutBegun() int
	AtRest() bool
	Abandoned() bool
	Changes(list []property.Presence) []property.Presence
	Status(path string) manager.Status
	Graph() *model.Graph
	Instances() []*model.Instance
}

// Scene is the situation in which a plan is executed.
type Scene struct {
	// Fresh returns the application as it is now, in a new world with each call.
	Fresh func() World
	Plan  plan.Plan
	// Old is the application that runs now, or nil if nothing is deployed.
	Old *model.Application
	New *model.Application
	// OldRecipes and NewRecipes are the recipe files of Old and New. See simulator.Options.
	OldRecipes, NewRecipes []manager.Recipe
	// Proxied are the paths of the instances that get their visitors from the proxy of one server.
	Proxied []string
	// ReadyCallers are the components that only call the replicas that are ready, although they import others too.
	ReadyCallers []string
	// Abandoned means that simulator.Options.Abandon has ended Between before there was a plan.
	Abandoned bool
	// Enough ends the trials with faults early when it returns true. It may be nil.
	Enough func() bool
	// Quick becomes Quick of the api.Rehearsal.
	Quick bool

	// statuses are the statuses of the real instances.
	statuses []manager.Status
	// mixedReleases is true if the real instances run several releases.
	mixedReleases bool
	// recovering is Recovering of the api.App.
	recovering bool
	// profiled becomes Profiled of the api.Rehearsal.
	profiled bool
}

// hasHadEnough reports whether the remaining trials should be skipped.
func (s Scene) hasHadEnough() bool { return s.Enough != nil && s.Enough() }

// startPlan begins to execute the plan in a fresh world. If withVisitor is true, the execution gets a visitor, unless
// nothing is deployed.
func (s Scene) startPlan(w World, withVisitor bool) *execution {
	var v *visitor.Visitor
	if withVisitor && s.Old != nil {
		v = w.Visit()
		v.EnterByProxy(s.Proxied)
		v.Retry(s.ReadyCallers)
		s.instructVisitor(v)
	}

	w.Release(s.New)
	x := startExecution(w, s.Plan)
	x.visitor = v

	return x
}

// instructVisitor tells a visitor about the hosts that the new release names, because a plan may remove the hosts that
// it no longer names. The commands of images are not known here, so only the name of an image can show that it takes no
// requests.
func (s Scene) instructVisitor(v *visitor.Visitor) {
	app := *s.Old
	app.Traits = maps.Clone(app.Traits)
	for _, c := range app.Graph.Components() {
		if t, known := app.Traits[c.Name]; known {
			t.Hosts = s.New.Traits[c.Name].Hosts
			app.Traits[c.Name] = t
		}
	}

	m := services.Of(&app)
	v.Follow(m, visitor.Unconnected(app.Graph, m, s.Proxied, func(string) bool { return false }))
}

// result is a rehearsal in the making, together with its run without faults.
type result struct {
	api.Rehearsal
	scene    Scene
	plainRun *execution
	history  history
	ages     instanceAges
}

// Rehearse simulates a plan, its rollback, and faults during the plan.
func Rehearse(s Scene) api.Rehearsal {
	r := simulate(s)
	if r.Abandoned {
		return r.Rehearsal
	}

	r.Quick = s.Quick

	if !s.Quick {
		r.runAllTrials()
	}
	// With mixed releases, Old is not the release that a rollback brings.
	if s.Old != nil && !s.Quick && !s.mixedReleases {
		r.Back = api.Span(simulateRollback(r.plainRun.World, s, r.history.before))
	}

	r.Held = describeHeldInvariants(&r.Rehearsal, s.Plan.Invariants)
	r.Profiled = s.profiled
	return r.Rehearsal
}

// simulate executes a plan without faults.
func simulate(s Scene) *result {
	w := s.Fresh()
	before := w.Statuses()
	from := w.Trace().Len()

	x := s.startPlan(w, true)
	x.runToEnd()
	if x.abandoned {
		return &result{Rehearsal: api.Rehearsal{Abandoned: true, Quick: s.Quick}}
	}

	h := newHistory(w, before, from)
	r := &result{scene: s, plainRun: x, history: h}
	r.Rehearsal = api.Rehearsal{
		Of:      len(h.after),
		New:     s.Old == nil,
		Outages: h.outages(),
		Lasts:   api.Span(x.totalDuration(h)),
	}
	for _, st := range h.after {
		if st.State == lifecycle.DeployedStarted {
			r.Started++
		}
	}

	if x.visitor != nil {
		// The steps that have not run may interrupt the visitor, and so may the updates that real instances have yet to
		// apply.
		complete := x.Rollout().State == manager.RolloutDone && !s.recovering
		seen := x.visitor.Result()
		isConclusive := seen != nil && (seen.Interrupted || complete)
		if isConclusive {
			r.Visitor = seen
		}
	}

	r.addLosses()

	if len(s.Plan.Phases) > 0 {
		r.addPhases()
		r.addInvariants()
		return r
	}

	for k, step := range s.Plan.Steps {
		end := h.stepEnd(step, x.beginTimes[k])
		rehearsed := h.summarizePeriod(x.beginTimes[k], end)
		rehearsed.Number = step.Number
		rehearsed.Begins = api.Span(x.shownTimes[k])
		rehearsed.Lasts = api.Span(end - x.beginTimes[k])
		r.Steps = append(r.Steps, rehearsed)
		r.Lasts = max(r.Lasts, rehearsed.Begins+rehearsed.Lasts)
	}

	return r
}

// addLosses lists the steps that undeploy something with data. The temporary replicas of a surge have no data of their
// own, and an image has its data in volumes, which outlive its machine.
func (r *result) addLosses() {
	s := r.scene
	harmless := map[string]bool{}
	for _, st := range s.statuses {
		harmless[st.Path] = st.Surge
	}

	for _, step := range s.Plan.Steps {
		spared := harmless[step.Path] || s.Plan.Surge[step.Path] != "" || runsImage(s.Old, step.Path)
		destroys := step.Kind == plan.Undeploy && step.Destroy
		if destroys && !spared && !hasNoData(s.Old, step.Path) {
			r.Losses = append(r.Losses, api.Loss{Number: shownNumber(s.Plan, step.Number), Path: step.Path})
			r.Lost = r.Losses[0].Number
		}
	}
}

// addPhases adds the timing of each phase. A phase lasts until the next phase begins.
func (r *result) addPhases() {
	x := r.plainRun
	for k, p := range x.plan.Phases {
		end := x.Now()
		shownEnd := r.Lasts
		if p.Last < len(x.beginTimes) {
			end = x.beginTimes[p.Last]
			shownEnd = api.Span(x.shownTimes[p.Last])
		}

		rehearsed := r.history.summarizePeriod(x.beginTimes[p.First-1], end)
		rehearsed.Number = k + 1
		rehearsed.Begins = api.Span(x.shownTimes[p.First-1])

		rehearsed.Lasts = max(0, shownEnd-rehearsed.Begins)
		r.Steps = append(r.Steps, rehearsed)
		r.Phases = append(r.Phases, api.RehearsedPhase{
			Number:   rehearsed.Number,
			Text:     p.Text,
			Begins:   rehearsed.Begins,
			Lasts:    rehearsed.Lasts,
			NoReturn: p.NoReturn,
		})
	}

	if end := x.Rollout(); end.State != manager.RolloutDone {
		r.Unfinished = cmp.Or(end.ReasonText, "the manager refuses it")
	}

	r.Promotions = x.promotions
}

// addInvariants counts the instances after each event, and adds the broken invariants and the series of serving
// instances.
func (r *result) addInvariants() {
	x := r.plainRun
	r.ages = observedAges(x, r.history.after)
	if r.scene.mixedReleases {
		r.ages = plannedAges(x)
	}

	c := newCensus(r.scene, x, r.ages)
	for _, l := range x.plan.Invariants {
		if c.excess(&l) > 0 {
			r.BrokenBefore = append(r.BrokenBefore, i18n.Raw(l.Cite()))
		}
	}

	r.Violations = findViolations(c, x, blameAlways)
	r.Serving = servingSeries(newCensus(r.scene, x, r.ages.withImages(r.scene.New.Graph, x)), x)
}

// runsImage reports whether a machine has an image and no other software.
func runsImage(app *model.Application, machine string) bool {
	if app == nil {
		return false
	}
	i := model.Find(app.Instances, machine)
	return i != nil && len(i.Children) == 1 && app.Graph.Policy(i.Children[0].Component).Image
}

// hasNoData reports whether an instance is a load balancer, or only stands for a service that exists elsewhere.
func hasNoData(app *model.Application, path string) bool {
	if app == nil {
		return false
	}
	i := model.Find(app.Instances, path)
	return i != nil && (model.IsStandIn(i) || services.IsBareBalancer(app.Graph, i))
}

// isSimulated reports whether a step has an operation in the simulation, where the application already exists and has
// no template.
func isSimulated(s plan.Step) bool {
	return s.Op != nil && s.Kind != plan.Create && s.Kind != plan.Upgrade
}

// differingPaths returns the paths of the instances whose state differs between two lists, or that only one list has.
func differingPaths(want, got []manager.Status) (paths []string) {
	states := map[string]lifecycle.State{}
	for _, s := range got {
		states[s.Path] = s.State
	}

	for _, s := range want {
		if state, found := states[s.Path]; !found || state != s.State {
			paths = append(paths, s.Path)
		}
		delete(states, s.Path)
	}

	for _, s := range got {
		if _, extra := states[s.Path]; extra {
			paths = append(paths, s.Path)
		}
	}

	return paths
}

// simulateRollback returns how long it takes to return to the old application, or 0 if not everything is started again.
func simulateRollback(w World, s Scene, before []manager.Status) time.Duration {
	want := plan.Want{App: s.Old, Recipes: s.OldRecipes, Start: true, Resume: true, Restart: true, Back: true}
	want.Replace = map[string]plan.Replacement{}
	for _, path := range s.Plan.Machines {
		want.Replace[path] = plan.Replacement{}
	}

	p := plan.Make(want, haveOf(w, s.New, s.NewRecipes))
	if len(p.Refused) > 0 || len(p.Steps) == 0 {
		return 0
	}

	from := w.Trace().Len()
	w.Release(s.Old)

	x := startExecution(w, p)
	x.runToEnd()
	if x.abandoned {
		return 0
	}

	states := map[string]lifecycle.State{}
	for _, st := range w.Statuses() {
		states[st.Path] = st.State
	}

	for _, st := range before {
		if st.State == lifecycle.DeployedStarted && states[st.Path] != lifecycle.DeployedStarted {
			return 0
		}
	}

	return max(x.totalDuration(newHistory(w, nil, from)), time.Millisecond)
}
