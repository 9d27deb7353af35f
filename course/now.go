package course

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/weak"
)

// Now is the current state of the application, against which checks are evaluated.
type Now struct {
	Model    *load.Result
	Problems []diag.Problem
	Run      *Run         // nil if nothing runs
	Weak     *weak.Report // the weak points of these files in a lab; nil while they are unknown
	Reached  []string     // the lines of the "once" checks that have been met
}

// Run is the state of a simulated or real run of the application.
type Run struct {
	Statuses []manager.Status
	Rollout  manager.RolloutStatus
	Rules    []manager.RuleStatus
	Trace    *trace.Trace
	Len      int // number of relevant entries of the trace
	// Behind is set if the files have changed since the run loaded them, so that the run proves nothing about them.
	Behind bool
	Real   *Real // nil unless real recipes run in containers or in an environment
}

func checkComponentExists(n Now, a []string) bool { return n.component(a[0]) != nil }
func checkFacetExists(n Now, a []string) bool     { return n.Model.App.Graph.Facet(a[0]) != nil }

// hasType reports whether the component called name is the type kind, extends it, or has it as a facet.
func (n Now) hasType(name, kind string) bool {
	g := n.Model.App.Graph
	c := g.Component(name)
	super := g.Component(kind)
	facet := g.Facet(kind)
	return c != nil && ((super != nil && g.Extends(c, super)) || (facet != nil && g.HasFacet(c, facet)))
}

// checkIsSubtype reports whether the component a[0] extends the type a[1] or has it as a facet.
func checkIsSubtype(n Now, a []string) bool { return a[0] != a[1] && n.hasType(a[0], a[1]) }

// checkMayContain reports whether the component a[0] can contain the component a[1].
func checkMayContain(n Now, a []string) bool {
	parent := n.component(a[0])
	child := n.component(a[1])
	return parent != nil && child != nil && n.Model.App.Graph.MayContain(parent, child)
}

// checkExports reports whether the component a[0] exports the variable a[1], which may be a local name or a full name.
func checkExports(n Now, a []string) bool {
	c := n.component(a[0])
	return c != nil && slices.ContainsFunc(n.Model.App.Graph.Exports(c), func(v model.Variable) bool {
		_, local := model.SplitName(v.Name)
		return v.Name == a[1] || local == a[1]
	})
}

// findImport returns the import of a component that covers a variable. A wildcard such as "MySQL.*" covers all
// variables with that prefix.
func (n Now) findImport(name, variable string) (found model.Import, ok bool) {
	c := n.component(name)
	if c == nil {
		return found, false
	}

	for _, i := range n.Model.App.Graph.Imports(c) {
		if i.Full() == variable || (i.Name == "*" && strings.HasPrefix(variable, i.Prefix+".")) {
			return i, true
		}
	}

	return found, false
}

// checkImports reports whether the component a[0] imports the variable a[1].
func checkImports(n Now, a []string) bool {
	_, ok := n.findImport(a[0], a[1])
	return ok
}

// checkRequires reports whether the component a[0] has a mandatory import of the variable a[1].
func checkRequires(n Now, a []string) bool {
	i, ok := n.findImport(a[0], a[1])
	return ok && !i.Optional
}

// checkOwnBinding reports whether the component a[0] may import from exactly one instance of the type a[1], and is the
// only consumer that this instance names in "for".
func checkOwnBinding(n Now, a []string) bool {
	g := n.Model.App.Graph
	offered := slices.DeleteFunc(n.instancesOf(a[1]), func(p string) bool {
		return !model.MayImport(g, a[0], model.Find(n.Model.App.Instances, p))
	})
	return len(offered) == 1 && slices.Equal(model.Consumers(g, model.Find(n.Model.App.Instances, offered[0])), a[:1])
}

func checkInstanceExists(n Now, a []string) bool {
	return model.Find(n.Model.App.Instances, a[0]) != nil
}

// checkInstanceOf reports whether the instance at the path a[0] has the type a[1].
func checkInstanceOf(n Now, a []string) bool {
	i := model.Find(n.Model.App.Instances, a[0])
	return i != nil && n.hasType(i.Component, a[1])
}

// instancesOf returns the paths of all instances of a type.
func (n Now) instancesOf(kind string) (paths []string) {
	for p, i := range model.Walk(n.Model.App.Instances) {
		if n.hasType(i.Component, kind) {
			paths = append(paths, p)
		}
	}
	return paths
}

// checkRunsOn reports whether the type a[0] has instances, and each of them is below an instance of the type a[1].
func checkRunsOn(n Now, a []string) bool {
	upper := n.instancesOf(a[1])
	lower := n.instancesOf(a[0])
	return len(lower) > 0 && !slices.ContainsFunc(lower, func(p string) bool {
		return !slices.ContainsFunc(upper, func(above string) bool { return strings.HasPrefix(p, above+"/") })
	})
}

// checkMinInstances reports whether there are at least a[0] instances of the type a[1].
func checkMinInstances(n Now, a []string) bool {
	want, _ := strconv.Atoi(a[0])
	return len(n.instancesOf(a[1])) >= want
}

// checkMinMachines reports whether the instances of the type a[0] are spread over at least a[1] machines.
func checkMinMachines(n Now, a []string) bool {
	want, _ := strconv.Atoi(a[1])
	machines := map[string]bool{}
	for _, p := range n.instancesOf(a[0]) {
		machines[model.Scoped(n.Model.App.Graph, n.Model.App.Instances, p)] = true
	}

	return len(machines) >= want
}

func checkCommandAdds(n Now, a []string) bool    { return n.instanceDelta(a[0], a[1]) > 0 }
func checkCommandRemoves(n Now, a []string) bool { return n.instanceDelta(a[0], a[1]) < 0 }

// instanceDelta returns the number of instances of a type that the named command adds. The result is negative if the
// command removes instances, and 0 if it is missing or has errors.
func (n Now) instanceDelta(name, kind string) int {
	file := n.Model.Files[path.Join(n.Model.Base, "commands", name+".commands")]
	if file == nil {
		return 0
	}

	app := n.Model.App
	c := command.Context{Graph: app.Graph, Instances: command.Of(app.Instances), Commands: []string{name}}
	f := command.Parse(file.Name, name, file.Text+"\n\n") // Before omits the last line, so add an empty one
	if hasSevereProblem(command.Run(f, c).Problems) {
		return 0
	}

	grown := 0
	for _, component := range command.Before(f, c, len(f.Text())).Instances {
		if n.hasType(component, kind) {
			grown++
		}
	}

	return grown - len(n.instancesOf(kind))
}

func hasSevereProblem(problems []diag.Problem) bool {
	return slices.ContainsFunc(problems, func(p diag.Problem) bool { return p.Level() == diag.Severe })
}

func checkNoErrors(n Now, _ []string) bool { return !hasSevereProblem(n.Problems) }

func checkNoFindings(n Now, _ []string) bool {
	return !slices.ContainsFunc(n.Problems, func(p diag.Problem) bool { return p.Level() != diag.Hint })
}

func checkAllStarted(n Now, _ []string) bool {
	return len(n.Run.Statuses) > 0 && !slices.ContainsFunc(n.Run.Statuses, func(s manager.Status) bool {
		return s.State != lifecycle.DeployedStarted
	})
}

// checkInState reports whether the instance at the path a[0] is in the state a[1].
func checkInState(n Now, a []string) bool {
	want, _ := parseState(a[1])
	return slices.ContainsFunc(n.Run.Statuses, func(s manager.Status) bool { return s.Path == a[0] && s.State == want })
}

// entries calls yield with each relevant entry of the run until it returns false.
func (r *Run) entries(yield func(trace.Entry) bool) {
	for i := range r.Len {
		if !yield(r.Trace.At(i)) {
			return
		}
	}
}

// checkWasInState reports whether the instance at the path a[0] has entered the state a[1] at some point in the run.
func checkWasInState(n Now, a []string) bool {
	want, _ := parseState(a[1])
	for e := range n.Run.entries {
		if e.Kind == trace.State && e.Path == a[0] && e.To == want.String() {
			return true
		}
	}
	return false
}

// checkFaultInjected reports whether the fault a[0] has been injected during the run.
func checkFaultInjected(n Now, a []string) bool {
	for e := range n.Run.entries {
		if e.Kind == trace.Fault && e.Words == faultText(a[0]) {
			return true
		}
	}
	return false
}

// checkSurvived reports whether the instance at the path a[0] was started when a fault occurred, and has stayed started
// since.
func checkSurvived(n Now, a []string) bool {
	started := false
	broken := false
	for e := range n.Run.entries {
		switch {
		case e.Kind == trace.Fault:
			broken = broken || started
		case e.Kind == trace.State && e.Path == a[0]:
			started = e.To == lifecycle.DeployedStarted.String()
			if broken && !started {
				return false
			}
		}
	}

	return broken && started
}

// checkRecovered reports whether the instance at the path a[0] was started, then left that state, and is now started
// again.
func checkRecovered(n Now, a []string) bool {
	started := false
	lost := false
	for e := range n.Run.entries {
		if e.Kind == trace.State && e.Path == a[0] {
			now := e.To == lifecycle.DeployedStarted.String()
			lost = lost || (started && !now)
			started = now
		}
	}

	return started && lost
}

// checkRuleRan reports whether a rule has run the command a[0] without an error. A rule that only observes runs
// nothing.
func checkRuleRan(n Now, a []string) bool {
	for e := range n.Run.entries {
		if !e.Problem && e.Run.Command == a[0] && e.Run.Origin == manager.FromRule.String() {
			return true
		}
	}
	return false
}

func checkRuleAccepted(n Now, a []string) bool {
	return slices.ContainsFunc(n.Run.Rules, func(r manager.RuleStatus) bool { return r.Name == a[0] && r.Accepted })
}

// checkMachinesLost reports whether at least a[0] machines were in the state PROBLEM at the same time.
func checkMachinesLost(n Now, a []string) bool {
	want, _ := strconv.Atoi(a[0])
	silent := map[string]bool{}
	for e := range n.Run.entries {
		if e.Kind != trace.State {
			continue
		}

		if e.To != lifecycle.Problem.String() {
			delete(silent, e.Path)
		} else if silent[e.Path] = true; len(silent) >= want {
			return true
		}
	}

	return false
}

// checkMinStarted reports whether at least a[0] instances of the type a[1] are started, on parents that are started
// too.
func checkMinStarted(n Now, a []string) bool {
	missing, _ := strconv.Atoi(a[0])
	var silent []string // the instances on a lost machine keep their last state
	for _, s := range n.Run.Statuses {
		switch {
		case s.State != lifecycle.DeployedStarted || s.Unknown:
			silent = append(silent, s.Path)
		case slices.ContainsFunc(silent, func(parent string) bool { return model.Within(s.Path, parent) }):
		case n.hasType(s.Component, a[1]):
			missing--
		}
	}

	return missing <= 0
}

// checkMachineReplaced reports whether a machine stopped responding, was recreated without having come back, and is now
// started.
func checkMachineReplaced(n Now, _ []string) bool {
	silent := map[string]bool{}
	created := map[string]bool{}
	for e := range n.Run.entries {
		switch {
		case e.Kind != trace.State:
		case e.To == lifecycle.Problem.String():
			silent[e.Path] = silent[e.Path] || e.From == lifecycle.DeployedStarted.String()
		case e.To == lifecycle.DeployedStarted.String():
			silent[e.Path] = false
		case e.To == lifecycle.Deploying.String() && silent[e.Path]:
			created[e.Path] = true
		}
	}

	return slices.ContainsFunc(n.Run.Statuses, func(s manager.Status) bool {
		return s.Machine && created[s.Path] && s.State == lifecycle.DeployedStarted
	})
}

// checkNoWeakPoint reports whether the service a[0] exists, and the application tolerates the loss of any one of its
// processes or machines.
func checkNoWeakPoint(n Now, a []string) (exists bool) {
	for _, l := range n.Weak.Losses {
		if !l.Kind.IsShared() && slices.Contains(l.Services, a[0]) {
			if l.Weak() {
				return false
			}
			exists = true
		}
	}

	return exists
}
