package plan

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// Overlap says whether a temporary replica with the new version starts before the machine of an image is replaced.
type Overlap uint8

// The kinds of overlap.
const (
	// OverlapOnRequest starts a temporary replica only if a line of the rollout file asks for it.
	OverlapOnRequest Overlap = iota
	// OverlapServing starts a temporary replica that takes requests during the replacement.
	OverlapServing
	// OverlapTrial starts a temporary replica that gets no requests. It only shows that the new version works.
	OverlapTrial
	// OverlapNever starts no replica, whatever the rollout file says, because a database would get two writers.
	OverlapNever
)

// overlapLines returns the lines that start a temporary replica before the only instance of an image is replaced. After
// a save, the lines replace all instances together instead, because an old instance would hide the errors of the new
// version.
func overlapLines(want Want, have Have, lines []rollout.Line) []rollout.Line {
	graph := want.App.Graph
	permanent := PermanentInstances(have.Statuses)
	count := countByComponent(permanent)

	var added []rollout.Line
	for _, s := range permanent {
		machine := model.Parent(s.Path)
		policy := graph.Policy(s.Component)
		_, replaced := want.Replace[machine]
		overlaps := want.Overlap[machine] == OverlapServing || want.Overlap[machine] == OverlapTrial
		if !replaced || !overlaps || !isImageService(policy) {
			continue
		}

		decides := func(l rollout.Line) bool {
			isGate := l.Kind == rollout.Canary || l.Kind == rollout.Watch
			return !isGate && rollout.Is(graph, s.Component, l.Subject.Type)
		}
		if slices.ContainsFunc(lines, decides) || slices.ContainsFunc(added, decides) {
			continue
		}

		line := rollout.Line{Subject: rollout.Subject{Type: s.Component}, Amount: rollout.Amount{N: count[s.Component]}}
		switch {
		case want.Live:
			line.Kind = rollout.Roll
		case count[s.Component] == 1 && s.State == lifecycle.DeployedStarted:
			line.Kind = rollout.Surge
		default:
			continue
		}
		added = append(added, line)
	}

	return added
}

// PermanentInstances returns the statuses without the temporary replicas that an unfinished rollout has left.
func PermanentInstances(statuses []manager.Status) []manager.Status {
	temporary := map[string]bool{}

	var permanent []manager.Status
	for _, s := range statuses { // Parents come first.
		temporary[s.Path] = s.Surge || temporary[model.Parent(s.Path)]
		if !temporary[s.Path] {
			permanent = append(permanent, s)
		}
	}

	return permanent
}

func countByComponent(statuses []manager.Status) map[string]int {
	count := map[string]int{}
	for _, s := range statuses {
		count[s.Component]++
	}

	return count
}

// Callers says how the importers of a component find it.
type Callers uint8

// The kinds of callers.
const (
	NoCallers Callers = iota
	// CallersFollow means that all importers follow their imports, as load balancers do, so they will use a temporary
	// replica.
	CallersFollow
	// CallersByName means that an importer is an image, which calls the component by its name or remembers its address.
	CallersByName
)

// CallersOf returns how the deployed importers of a component find it.
func CallersOf(g *model.Graph, component string, statuses []manager.Status) Callers {
	return callersOf(g, component, countByComponent(statuses))
}

// callersOf implements CallersOf. count has the number of instances of each component.
func callersOf(g *model.Graph, component string, count map[string]int) Callers {
	prefixes := bind.Prefixes(g, g.Component(component))
	needsComponent := func(n bind.Need) bool { return slices.Contains(prefixes, n.Prefix) }

	callers := NoCallers
	for _, c := range g.Components() {
		if count[c.Name] == 0 || !slices.ContainsFunc(bind.Needs(g, c), needsComponent) {
			continue
		}
		if g.Policy(c.Name).Image {
			return CallersByName
		}
		callers = CallersFollow
	}

	return callers
}

// AsksForSurge reports whether the rollout file has a line that starts temporary replicas of a component.
func AsksForSurge(want Want, have Have, component string) bool {
	return slices.ContainsFunc(linesFor(want, have), func(l rollout.Line) bool {
		return isSurge(l) && rollout.Is(want.App.Graph, component, l.Subject.Type)
	})
}

// SurgeServes reports whether a temporary replica of a machine takes requests while the plan replaces that machine.
func (p Plan) SurgeServes(machine string) bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		return p.Surge[s.Path] == machine && s.Kind == Add && !addsTrial(s)
	})
}

// HasTrial reports whether the plan starts a temporary replica that gets no requests.
func (p Plan) HasTrial() bool { return slices.ContainsFunc(p.Steps, addsTrial) }

// addsTrial reports whether a step adds a trial replica.
func addsTrial(s Step) bool {
	add, isAdd := s.Op.(manager.Add)
	return isAdd && add.Instance.Data[model.DockerTrial] != ""
}

// trialData returns the data that make a machine a trial replica.
func trialData(snapshots []string) map[string]string {
	data := map[string]string{model.DockerTrial: "true"}
	if len(snapshots) > 0 {
		data[model.DockerSnapshots] = strings.Join(snapshots, ":")
	}

	return data
}

// canSucceed reports whether the temporary replica that a line adds for a machine becomes that machine. That needs a
// single replica that is replaced without stages, because the weights of a stage belong to one instance.
func (o *orderer) canSucceed(original *model.Instance, l rollout.Line) bool {
	path := "/" + original.Name
	if !o.want.Successors[path] || !o.willReplace(path) || l.Kind != rollout.Surge {
		return false
	}

	hasStages := func(i *model.Instance) bool { return o.hasStages(i.Component) }
	return o.countAfter[l.Subject] == 1 && !slices.ContainsFunc(original.Children, hasStages)
}

// successorData returns the data that make a replica the successor of a machine. Unlike other temporary replicas, it
// has all the settings of that machine.
func successorData(original, replica *model.Instance) map[string]string {
	data := map[string]string{model.DockerSuccessor: "/" + replica.Name}
	maps.Copy(data, original.Data)

	return data
}
