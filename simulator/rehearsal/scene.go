package rehearsal

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/whatif"
)

// Between returns the scene in which the application old gets other files after it was deployed and started. The
// options have the recipes of old.
func Between(old *model.Application, o simulator.Options, want plan.Want) Scene {
	deploy := func() World {
		w := simulator.New(old, o)
		w.Do(manager.DeployAndStart{})
		w.Settle(whatif.Longest)
		return w
	}

	unused := deploy()
	s := Scene{Old: old, New: want.App, OldRecipes: o.Recipes, NewRecipes: want.Recipes}
	s.profiled = isFullyProfiled(o.Profile, s.New)

	s.Abandoned = unused.Abandoned()
	if !s.Abandoned {
		s.Plan = plan.Make(want, haveOf(unused, old, o.Recipes))
	}

	s.Fresh = func() (w World) {
		w = unused
		unused = nil
		if w == nil {
			w = deploy()
		}

		return w
	}

	return s
}

// haveOf describes a world that runs app, as input for the planner.
func haveOf(w World, app *model.Application, recipes []manager.Recipe) plan.Have {
	return plan.Have{
		Descriptor: app.Descriptor,
		Files:      app.Instances,
		Scripts:    app.Scripts,
		Recipes:    recipes,
		Graph:      w.Graph(),
		Instances:  w.Instances(),
		Statuses:   w.Statuses(),
	}
}

// From returns the scene with the state of a real deployment as its start. The zero api.App means that there is no
// deployment. Plan and New must be set.
func (s Scene) From(deployment api.App, o simulator.Options) Scene {
	s.profiled = isFullyProfiled(o.Profile, s.New)

	if deployment.Graph == nil {
		s.Fresh = func() World { return simulator.New(s.New, o) }
		return s
	}

	s.Old = &model.Application{
		Descriptor: model.Descriptor{Name: deployment.Name, Description: deployment.Description},
		Graph:      deployment.Graph,
		Instances:  deployment.Instances,
		Scripts:    deployment.Automation.Scripts,
		Traits:     previousTraits(deployment, s.New),
	}

	s.OldRecipes = deployment.Recipes
	s.statuses = deployment.Statuses
	o.Recipes = deployment.Recipes
	s.recovering = deployment.Recovering
	o.EarlierAgents = slices.ContainsFunc(deployment.Statuses, func(st manager.Status) bool {
		return st.Machine && st.State == lifecycle.DeployedStarted && st.Protocol < message.SyncProtocol
	})

	isBetweenReleases := func(st manager.Status) bool { return isOutdated(st) || st.Age != rollout.AnyAge }
	isOrdered := s.Plan.Ordered() || s.Plan.Conflict != nil
	s.mixedReleases = isOrdered && slices.ContainsFunc(deployment.Statuses, isBetweenReleases)
	if s.mixedReleases {
		o.Recipes = earlierRecipes(deployment)
	}

	initial := withoutEarlyStarts(withStopsCompleted(withKeptJobs(deployment.Statuses)), s.Plan)
	s.Fresh = func() World {
		w := simulator.New(s.Old, o)
		whatif.Reproduce(w, initial, nil)

		if s.mixedReleases {
			w.Do(unfinishedRollout(deployment))
			w.Settle(w.Now() + whatif.Longest)
		}

		if s.Plan.Ordered() || s.Plan.Conflict != nil {
			failStarts(w, deployment.Statuses)
		}

		repeatStarts(w, deployment.Statuses)
		return w
	}

	return s
}

// previousTraits returns the traits of a deployment. The manager only knows the names of its scripts, so the rest is
// taken from the next release.
func previousTraits(deployment api.App, next *model.Application) map[string]model.Traits {
	traits := map[string]model.Traits{}
	maps.Copy(traits, next.Traits)
	for _, r := range deployment.Recipes {
		var names []string
		for _, f := range r.Files {
			names = append(names, f.Name)
		}
		t := traits[r.Component]
		t.UpdateScript = recipe.Choose(names, lifecycle.Update.String()).File != ""
		traits[r.Component] = t
	}

	return traits
}

// withKeptJobs returns the statuses with a failed job counted as done if its importers still have it, as they do after
// its upgrade has failed.
func withKeptJobs(statuses []manager.Status) []manager.Status {
	list := slices.Clone(statuses)
	for k, job := range statuses {
		imports := func(st manager.Status) bool {
			return slices.ContainsFunc(st.Imports, func(i manager.Import) bool { return i.Path == job.Path })
		}
		if job.Job && job.Failure != nil && slices.ContainsFunc(statuses, imports) {
			list[k].State = lifecycle.DeployedStarted
		}
	}

	return list
}

// withStopsCompleted returns the statuses as they will be when the requested stops and the undeployments of machines
// are complete. The software on these machines runs only until it is drained.
func withStopsCompleted(statuses []manager.Status) []manager.Status {
	list := slices.Clone(statuses)
	retiring := map[string]bool{}
	for k, st := range list {
		retiring[st.Path] = st.Machine && st.State == lifecycle.Undeploying
		if retiring[model.Parent(st.Path)] {
			retiring[st.Path] = true
			list[k].State = lifecycle.NotDeployed
		} else if st.Requested != nil && *st.Requested != lifecycle.DeployedStarted {
			list[k].State = *st.Requested
			list[k].Restarting = false
		}
	}

	return list
}

// withoutEarlyStarts returns the statuses without the open requests of the instances that a plan deploys or removes. No
// earlier step waits for these instances, and their machines may take any amount of time.
func withoutEarlyStarts(statuses []manager.Status, p plan.Plan) []manager.Status {
	list := slices.Clone(statuses)

	starts := map[string]bool{}
	removes := map[string]bool{}
	for _, step := range p.Steps {
		switch step.Kind {
		case plan.Start:
			starts[step.Path] = true
		case plan.Remove:
			removes[step.Path] = true
		}
	}

	for k, st := range list {
		removes[st.Path] = removes[st.Path] || removes[model.Parent(st.Path)]
		isInPlan := starts[st.Path] || removes[st.Path]
		if isInPlan && st.State == lifecycle.NotDeployed {
			list[k].Requested = nil
		}
	}

	return list
}

// failStarts makes the instances fail in the world that do not come up in the real deployment. The plan upgrades them
// at no cost, which an invariant might forbid if they served.
func failStarts(w World, statuses []manager.Status) {
	broken := map[string]bool{}
	for _, st := range statuses {
		isSoftwareService := !st.Machine && !st.Job
		keepsStarting := st.State == lifecycle.Starting && st.Failure != nil
		hasFailed := manager.IsBroken(st.State, st.Failure) || keepsStarting
		if isSoftwareService && hasFailed {
			broken[st.Path] = true
			_ = w.Break(fault.Fail{Path: st.Path, Op: lifecycle.Start, Times: 1}) // The instance exists.
			w.Do(manager.Request{Path: st.Path, State: lifecycle.DeployedStopped})
			w.Do(manager.Request{Path: st.Path, State: lifecycle.DeployedStarted})
		}
	}

	if len(broken) == 0 {
		return
	}

	pending := func(st manager.Status) bool { return broken[st.Path] && st.Requested != nil }
	stepWhile(w, func() bool { return slices.ContainsFunc(w.Statuses(), pending) })
}

// stepWhile lets a world run while condition returns true, for at most faultDuration.
func stepWhile(w World, condition func() bool) {
	end := w.Now() + faultDuration
	for w.Now() < end && condition() {
		if !w.Step() {
			return
		}
	}
}

// repeatStarts stops and starts the instances that do not serve yet in the real deployment, so that they are still
// starting when the plan begins.
func repeatStarts(w World, statuses []manager.Status) {
	var paths []string
	for _, st := range statuses {
		serves := st.State == lifecycle.DeployedStarted && !st.Restarting
		steady := st.Machine || st.Job || serves
		if !steady && w.Status(st.Path).State == lifecycle.DeployedStarted {
			paths = append(paths, st.Path)
			w.Do(manager.Request{Path: st.Path, State: lifecycle.DeployedStopped})
		}
	}

	runs := func(path string) bool { return w.Status(path).State != lifecycle.DeployedStopped }
	stepWhile(w, func() bool { return slices.ContainsFunc(paths, runs) })

	for _, path := range paths {
		w.Do(manager.Request{Path: path, State: lifecycle.DeployedStarted})
	}
}

// earlierRecipes returns recipes that stand in for the files that outdated instances run, which the manager no longer
// has. The upgrade of these instances must show in their version, so each of their components gets a different settings
// file.
func earlierRecipes(deployment api.App) []manager.Recipe {
	earlier := message.File{Name: "recipe.properties", Mode: "0644", SHA256: strings.Repeat("0", 64)}
	recipes := slices.Clone(deployment.Recipes)
	seen := map[string]bool{}
	for _, st := range deployment.Statuses {
		if !isOutdated(st) || seen[st.Component] {
			continue
		}

		seen[st.Component] = true
		at := slices.IndexFunc(recipes, func(r manager.Recipe) bool { return r.Component == st.Component })
		if at < 0 {
			at = len(recipes)
			recipes = append(recipes, manager.Recipe{Component: st.Component})
		}

		replaced := func(f message.File) bool { return f.Name == earlier.Name }
		recipes[at].Files = append(slices.DeleteFunc(slices.Clone(recipes[at].Files), replaced), earlier)
	}

	return recipes
}

// unfinishedRollout returns a rollout that sets the recipes and the weights of a deployment, and then stays at a gate.
func unfinishedRollout(deployment api.App) manager.Rollout {
	order := &manager.Order{}
	weighed := map[rollout.Subject]bool{}
	steps := []manager.RolloutStep{{Op: manager.SetRecipes{Recipes: deployment.Recipes}}}
	for _, st := range deployment.Statuses {
		if st.Age != rollout.AnyAge {
			order.Changing = append(order.Changing, st.Component)
		}
		if st.Age == rollout.Old {
			order.Old = append(order.Old, st.Path)
		}

		if subject := (rollout.Subject{Age: st.Age, Type: st.Component}); st.Weight != nil && !weighed[subject] {
			weighed[subject] = true
			steps = append(steps, manager.RolloutStep{Op: manager.Weigh{Subject: subject, Weight: *st.Weight}})
		}
	}

	slices.Sort(order.Changing)
	order.Changing = slices.Compact(order.Changing)
	return manager.Rollout{InPlace: true, Order: order, Steps: append(steps, manager.RolloutStep{Op: manager.Watch{}})}
}

// isFullyProfiled reports whether a profile says, for each instance of software, how long its deploy or start recipe
// takes.
func isFullyProfiled(p *profile.Profile, app *model.Application) bool {
	if p == nil {
		return false
	}

	hasDuration := func(subject string) bool {
		_, deploy := p.Line(subject, lifecycle.Deploy.String())
		_, start := p.Line(subject, lifecycle.Start.String())
		return deploy || start
	}

	hasSoftware := false
	for path, i := range model.Walk(app.Instances) {
		c := app.Graph.Component(i.Component)
		if app.Graph.IsMachine(c) {
			continue
		}

		subjects := []string{path, "*"}
		for _, super := range app.Graph.Supers(c) {
			subjects = append(subjects, super.Name)
		}

		hasSoftware = true

		if !slices.ContainsFunc(subjects, hasDuration) {
			return false
		}
	}

	return hasSoftware
}
