package rehearsal

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator/property"
)

// faultDuration is how long a fault lasts.
const faultDuration = time.Minute

// slowLinkDelay is the longest delay of a message on a slow link. Heartbeats still arrive in time.
const slowLinkDelay = 2 * time.Second

// trial is a fault during a step.
type trial struct {
	step  plan.Step
	fault api.TrialFault
	// victim is the machine that dies, or the instance whose start fails. It is "" for a fault that heals.
	victim string
}

// runAllTrials executes the plan again for each fault at each step. For a plan with phases, it only tries the first
// step of each kind.
func (r *result) runAllTrials() {
	seen := map[plan.Kind]bool{plan.Recipes: true}
	for _, step := range r.scene.Plan.Steps {
		if !isSimulated(step) || seen[step.Kind] {
			continue
		}

		seen[step.Kind] = r.Phases != nil

		if r.Phases == nil && r.scene.hasHadEnough() {
			r.Untried++
			continue
		}

		unsafeBefore := len(r.Unsafe)
		skippedBefore := len(r.Skipped)

		for _, t := range r.trialsFor(step) {
			r.runTrial(t)
		}

		if len(r.Skipped) > skippedBefore {
			r.Untried++
			continue
		}

		r.Cuts++
		if len(r.Unsafe) == unsafeBefore {
			r.Safe++
		}
	}
}

// trialsFor returns the faults that can happen at a step.
func (r *result) trialsFor(s plan.Step) []trial {
	list := []trial{{s, api.NetworkFault, ""}, {s, api.AgentFault, ""}, {s, api.ManagerFault, ""}}
	if s.Path != "" && !r.New {
		list = slices.Insert(list, 0, trial{s, api.LinkFault, ""})
	}

	if r.Phases == nil {
		return list
	}

	c := newCensus(r.scene, r.plainRun, r.ages)
	later := r.plainRun.moments
	for ; len(later) > 0 && later[0].at <= r.plainRun.shownTimes[s.Number-1]; later = later[1:] {
		for _, p := range later[0].changes {
			c.update(p)
		}
	}

	if machine := r.pickVictimMachine(c, s); machine != "" {
		list = append(list, trial{s, api.MachineFault, machine})
	}

	if path := nextStartedPath(c, later); path != "" {
		list = append(list, trial{s, api.StartFault, path})
	}

	return list
}

// pickVictimMachine returns the machine whose death tests a step best. That is another machine than the machine of the
// step, with an instance that counts towards the minimum of a changing component. The death of the machine of the step
// would only halt the rollout.
func (r *result) pickVictimMachine(c *census, s plan.Step) (machine string) {
	best := 0
	for _, st := range r.history.after {
		p := c.current[st.Path]
		needs := func(l rollout.Line) bool { return l.Kind == rollout.AtLeast && c.isCountedBy(&l, p.Component) }
		hasMinimum := slices.ContainsFunc(r.scene.Plan.Invariants, needs)
		isOtherMachine := !model.Within(s.Path, p.Machine)

		// Each criterion outweighs all that follow it.
		rank := 1
		for _, good := range []bool{hasMinimum, c.changing[p.Component], isOtherMachine} {
			rank *= 2
			if good {
				rank++
			}
		}

		if p.Serving && rank >= best {
			best = rank
			machine = p.Machine
		}
	}

	return machine
}

// nextStartedPath returns the path of the first software that already exists and is started in one of the later
// moments, or "" if there is none.
func nextStartedPath(c *census, later []moment) string {
	stopped := map[string]bool{}
	for _, m := range later {
		for _, p := range m.changes {
			previous, exists := c.current[p.Path]
			isRunningSoftware := p.Running && p.Path != p.Machine
			startsNow := stopped[p.Path] || !previous.Running || p.Version > p.Served
			if exists && isRunningSoftware && startsNow {
				return p.Path
			}
			stopped[p.Path] = !p.Running
		}
	}

	return ""
}

// runTrial executes the plan with a fault, and adds the outcome to the rehearsal.
func (r *result) runTrial(t trial) {
	s := r.scene
	phased := r.Phases != nil
	name := api.Trial{Kind: t.step.Kind.String(), Number: shownNumber(s.Plan, t.step.Number), Fault: t.fault}
	if phased && s.hasHadEnough() {
		r.Skipped = append(r.Skipped, name)
		return
	}

	withVisitor := t.fault == api.LinkFault && r.Visitor != nil && !r.Visitor.Interrupted
	x := s.startPlan(s.Fresh(), withVisitor)
	if phased {
		x.enough = s.Enough
	}

	reached := x.runUntilStep(t.step.Number)
	earlier := 0
	if reached {
		earlier = t.injectFault(x, r.history.stepEnd(t.step, x.Now())-x.Now())
	}

	x.runToEnd()

	if x.abandoned {
		r.Skipped = append(r.Skipped, name)
		return
	}

	if x.visitor != nil && x.visitor.Result().Interrupted {
		r.Visitor = x.visitor.Result()
		r.Visitor.SlowLink = true
	}

	paths := differingPaths(r.history.after, x.Statuses())
	isSameStep := func(u api.UnsafeStep) bool { return u.Number == name.Number && u.Fault == t.fault }
	if len(paths) > 0 && t.victim == "" && !slices.ContainsFunc(r.Unsafe, isSameStep) {
		r.Unsafe = append(r.Unsafe, api.UnsafeStep{Number: name.Number, Fault: t.fault, Other: paths})
	}

	if !phased || !reached {
		return
	}

	r.Faults++

	for _, v := range findViolations(newCensus(s, x, r.ages), x, blameStepsAfter(s.Plan, earlier)) {
		v.Trial = name
		if !isViolated(&r.Rehearsal, v.Invariant.String()) {
			r.Violations = append(r.Violations, v)
		}
	}
}

// blameStepsAfter returns a blameFunc that blames the rollout for the changes caused by the steps after the number
// earlier.
func blameStepsAfter(p plan.Plan, earlier int) blameFunc {
	// first has, by path, the number of the first of these steps.
	first := map[string]int{}
	firstWeigh := 0
	for _, s := range slices.Backward(p.Steps[earlier:]) {
		switch s.Kind {
		case plan.Weigh:
			firstWeigh = s.Number
		case plan.Stop, plan.Start, plan.Restart, plan.Reload, plan.Undeploy, plan.Remove:
			first[s.Path] = s.Number
		}
	}

	return func(before, after property.Presence, begun int) bool {
		for path := after.Path; path != ""; path = model.Parent(path) {
			if n := first[path]; n > 0 && n <= begun {
				return true
			}
		}
		return before.Weightless != after.Weightless && firstWeigh > 0 && firstWeigh <= begun
	}
}

// injectFault lets the fault happen during a step that has just begun and takes stepDuration. It returns the number of
// steps that began before the fault.
func (t trial) injectFault(x *execution, stepDuration time.Duration) (earlier int) {
	path := t.step.Path
	if t.fault == api.AgentFault || t.fault == api.ManagerFault {
		x.awaitRecipe(path, stepDuration)
	}

	earlier = len(x.beginTimes)
	switch t.fault {
	case api.StartFault:
		_ = x.Break(fault.Fail{Path: t.victim, Op: lifecycle.Start, Times: 1}) // The instance exists.
		return earlier
	case api.MachineFault:
		// No step can take a death into account before heartbeats are missed, so the next step waits for that.
		_ = x.Break(fault.Crash{Machine: t.victim}) // The machine is running.
		x.Do(manager.PauseRollout{})
	case api.NetworkFault:
		_ = x.Break(fault.Partition{}) // The network can always be cut.
	case api.ManagerFault:
		_ = x.Break(fault.StopBroker{}) // The broker is running.
	case api.LinkFault:
		for _, machine := range x.machinesOf(path) {
			// It may not exist yet.
			_ = x.Break(fault.Delay{Machine: machine, By: slowLinkDelay / 4, Most: slowLinkDelay})
		}
	case api.AgentFault:
		for _, machine := range x.machinesOf(path) {
			_ = x.Break(fault.Kill{Machine: machine}) // The machine may have no agent yet.
		}
	}

	x.recordProgress()
	x.runFor(faultDuration, func() bool { return false })

	if t.fault == api.ManagerFault {
		x.RestartManager()
	}

	if t.fault != api.MachineFault {
		_ = x.Break(fault.Heal{})
	} else if !x.Rollout().Failed {
		x.Do(manager.ContinueRollout{})
	}

	x.recordProgress()
	return earlier
}

// machinesOf returns the paths of the machines at path, above it and below it.
func (x *execution) machinesOf(path string) (machines []string) {
	for _, st := range x.Statuses() {
		isRelated := model.Within(st.Path, path) || model.Within(path, st.Path)
		if st.Machine && isRelated {
			machines = append(machines, st.Path)
		}
	}
	return machines
}

// awaitRecipe lets the world run until the manager knows of a running recipe at path or below it, for at most limit.
func (x *execution) awaitRecipe(path string, limit time.Duration) {
	var software []string
	for _, st := range x.Statuses() {
		if !st.Machine && model.Within(st.Path, path) {
			software = append(software, st.Path)
		}
	}

	busy := func(path string) bool { return x.Status(path).State.Transitive() }
	x.runFor(limit, func() bool { return slices.ContainsFunc(software, busy) })
}
