// Package rehearsal simulates a plan before it is executed.
//
// It says how long each step takes, what stays started meanwhile, what happens after a fault, and whether there is
// a way back.
package rehearsal

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/whatif"
)

// World is a simulation of the application.
type World interface {
	whatif.World
	Step() bool
	RestartManager()
	Rollout() manager.RolloutStatus
	Graph() *model.Graph
	Instances() []*model.Instance
}

// Scene is the situation in which a plan is executed.
type Scene struct {
	Fresh func() World // the application as it is now, a new world with each call
	Plan  plan.Plan
	Old   *model.Application // what runs now; nil if nothing is deployed
	New   *model.Application
	// OldRecipes and NewRecipes are their files; see simulator.Options.
	OldRecipes, NewRecipes []manager.Recipe
	// Enough ends the trials with faults early; nil for never.
	Enough func() bool
}

// Rehearse simulates a plan.
func Rehearse(s Scene) api.Rehearsal {
	w := s.Fresh()
	before, from, begun := w.Statuses(), w.Trace().Len(), w.Now()
	begins := perform(w, s.Plan, trial{})
	after := w.Statuses()
	h := history{before: before, after: after, entries: slices.Collect(w.Trace().Since(from))}
	r := api.Rehearsal{Of: len(after), New: s.Old == nil, Outages: h.outages()}
	for _, st := range after {
		if st.State == lifecycle.DeployedStarted {
			r.Started++
		}
	}
	for i, step := range s.Plan.Steps {
		one := h.during(step, begins[i])
		one.Begins = api.Span(begins[i] - begun)
		r.Steps = append(r.Steps, one)
		r.Lasts = max(r.Lasts, one.Begins+one.Lasts)
		if step.Kind == plan.Undeploy && step.Destroy && !isStandIn(s.Old, step.Path) {
			r.Losses = append(r.Losses, api.Loss{Number: step.Number, Path: step.Path})
			r.Lost = r.Losses[0].Number
		}
	}
	for _, e := range h.entries { // importers may start again after the last step
		if e.Kind == trace.State {
			r.Lasts = max(r.Lasts, api.Span(e.At-begun))
		}
	}
	try(&r, s, after)
	if s.Old != nil {
		r.Back = api.Span(back(w, s, before))
	}
	return r
}

// isStandIn reports whether an instance only stands for a service that exists elsewhere, so that it has no data.
func isStandIn(app *model.Application, path string) bool {
	if app == nil {
		return false
	}
	i := model.Find(app.Instances, path)
	return i != nil && model.IsStandIn(i)
}

// simulated reports whether a step is an operation of the simulation, where the application exists without a template.
func simulated(s plan.Step) bool {
	return s.Op != nil && s.Kind != plan.Create && s.Kind != plan.Upgrade
}

// perform gives the rollout of a plan to the manager of the world, then lets it settle. During one step, a trial injects
// its fault. It returns when each step began; for those that never do, the end.
func perform(w World, p plan.Plan, t trial) (begins []time.Duration) {
	limit, r := w.Now()+whatif.Longest, p.Rollout()
	for k, s := range p.Steps {
		if !simulated(s) {
			r.Steps[k].Op = nil
		}
	}
	w.Do(r)
	for _, s := range p.Steps {
		var now manager.RolloutStatus
		runUntil(w, limit, func() bool {
			now = w.Rollout()
			return now.Begun >= s.Number || now.State != manager.RolloutRunning
		})
		begins = append(begins, w.Now())
		if s.Number == t.step.Number && now.Begun >= s.Number {
			t.inject(w, s)
		}
	}
	w.Settle(limit)
	return begins
}

// differences returns the instances whose state differs.
func differences(want, got []manager.Status) (paths []string) {
	states := map[string]lifecycle.State{}
	for _, s := range got {
		states[s.Path] = s.State
	}
	for _, s := range want {
		if state, there := states[s.Path]; !there || state != s.State {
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

// back returns how long it takes to return to the old application; 0 if not everything is started again.
func back(w World, s Scene, before []manager.Status) time.Duration {
	p := plan.Make(plan.Want{App: s.Old, Recipes: s.OldRecipes, Start: true, Resume: true, Restart: true}, plan.Have{
		Recipes:    s.NewRecipes,
		Descriptor: s.New.Descriptor, Graph: w.Graph(), Instances: w.Instances(), Statuses: w.Statuses(), Files: s.New.Instances, Scripts: s.New.Scripts,
	})
	if len(p.Refused) > 0 || len(p.Steps) == 0 {
		return 0
	}
	from, begun := w.Trace().Len(), w.Now()
	perform(w, p, trial{})
	now := map[string]lifecycle.State{}
	for _, st := range w.Statuses() {
		now[st.Path] = st.State
	}
	for _, st := range before {
		if st.State == lifecycle.DeployedStarted && now[st.Path] != lifecycle.DeployedStarted {
			return 0
		}
	}
	last := begun
	for e := range w.Trace().Since(from) {
		if e.Kind == trace.State {
			last = e.At
		}
	}
	return max(last-begun, time.Millisecond)
}

// history is what happened to the instances.
type history struct {
	before, after []manager.Status
	entries       []trace.Entry
}

// kept returns the instances that are started before and after the plan, each with true.
func (h history) kept() map[string]bool {
	kept := map[string]bool{}
	for _, st := range h.before {
		if st.State == lifecycle.DeployedStarted {
			kept[st.Path] = false
		}
	}
	for _, st := range h.after {
		if _, was := kept[st.Path]; was && st.State == lifecycle.DeployedStarted {
			kept[st.Path] = true
		}
	}
	maps.DeleteFunc(kept, func(_ string, is bool) bool { return !is })
	return kept
}

// outages returns how long the kept instances are not started, the longest first. An instance on another one that
// stops counts for that one.
func (h history) outages() (list []api.Outage) {
	kept, since, sum := h.kept(), map[string]time.Duration{}, map[string]time.Duration{}
	for _, e := range h.entries {
		began, stopped := since[e.Path]
		switch started := e.To == lifecycle.DeployedStarted.String(); {
		case e.Kind != trace.State || !kept[e.Path]:
		case started && stopped:
			sum[e.Path] += e.At - began
			delete(since, e.Path)
		case !started && !stopped:
			since[e.Path] = e.At
		}
	}
	for _, st := range h.after { // parents come first
		lasts, stops := sum[st.Path]
		switch last := len(list) - 1; {
		case !stops:
		case last >= 0 && within(st.Path, list[last].Path):
			list[last].Lasts = max(list[last].Lasts, api.Span(lasts))
		default:
			list = append(list, api.Outage{Path: st.Path, Lasts: api.Span(lasts)})
		}
	}
	slices.SortStableFunc(list, func(a, b api.Outage) int { return cmp.Compare(b.Lasts, a.Lasts) })
	return list
}

// losesImport reports whether an instance that ran has to wait for an import. One that is starting also passes that
// state.
func losesImport(e trace.Entry) bool {
	return e.To == lifecycle.Unresolved.String() &&
		(e.From == lifecycle.DeployedStarted.String() || e.From == lifecycle.Stopping.String())
}

// during describes a step that began at a time.
func (h history) during(s plan.Step, begins time.Duration) api.RehearsedStep {
	out := api.RehearsedStep{Number: s.Number}
	end := h.end(s, begins)
	out.Lasts = api.Span(end - begins)
	healthy := h.kept() // whether each is started
	out.Kept, out.Healthy = len(healthy), len(healthy)
	started := out.Kept
	for _, e := range h.entries {
		if e.At > end {
			break
		}
		if e.Kind != trace.State {
			continue
		}
		if was, kept := healthy[e.Path]; kept && was != (e.To == lifecycle.DeployedStarted.String()) {
			healthy[e.Path] = !was
			if was {
				started--
			} else {
				started++
			}
		}
		if e.At >= begins {
			out.Healthy = min(out.Healthy, started)
			if _, kept := healthy[e.Path]; kept && losesImport(e) && !slices.Contains(out.Waiting, e.Path) {
				out.Waiting = append(out.Waiting, e.Path)
			}
		}
	}
	return out
}

// end returns when a step had its effect.
func (h history) end(s plan.Step, begins time.Duration) time.Duration {
	want := lifecycle.NotDeployed
	switch s.Kind {
	case plan.Start, plan.Restart:
		want = lifecycle.DeployedStarted
	case plan.Undeploy:
	default:
		return begins
	}
	end := begins
	for _, e := range h.entries {
		if e.Kind == trace.State && e.At >= begins && e.To == want.String() && (e.Path == s.Path || strings.HasPrefix(e.Path, s.Path+"/")) {
			end = e.At
		}
	}
	return end
}
