package plan

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// Make returns the steps that bring a running application to the state of its files. It is a pure function.
func Make(want Want, have Have) Plan {
	if have.Graph == nil {
		p := &planner{want: want}
		p.createApplication()
		return Plan{Steps: p.steps, context: want.Context}
	}

	want.Recipes = withDeployedModes(want, have)
	lines := linesFor(want, have)

	isService := func(s manager.Status) bool {
		return want.App.Graph.Policy(s.Component).Service() || have.Graph.Policy(s.Component).Service()
	}
	unfinished := func(s manager.Status) bool { return s.Surge || s.Weight != nil }
	followsLines := len(lines) > 0 && !want.Live
	changesMachines := len(want.Replace)+len(want.First) > 0
	want.phased = followsLines || want.AtOnce || changesMachines || slices.ContainsFunc(have.Statuses, unfinished) ||
		mayLackImage(want, have)
	want.Restart = want.Restart || want.phased || secretsNeedRestart(want, have)

	if !want.Restart && !want.App.Rollout && !slices.ContainsFunc(have.Statuses, isService) {
		return findDifferences(want, have).planInWaves()
	}

	lines = append(lines, overlapLines(want, have, lines)...)
	p := makeOrderedPlan(want, have, lines)
	// The plan for a saved file is never refused, so conflicting lines are dropped.
	for want.Live && p.Conflict != nil && len(lines) > 0 {
		lines = slices.DeleteFunc(lines, func(l rollout.Line) bool {
			return p.Conflict.Lines == nil || l.Number == p.Conflict.Lines[0].Number
		})
		p = makeOrderedPlan(want, have, lines)
	}

	if p.Conflict != nil {
		p.Conflict.Cures = p.Conflict.findFixes(want, have, lines)
	}

	if want.Lab {
		tolerateKnownFailures(p.Steps, have)
	}

	return p
}

// Differs reports whether Make would return a plan that is not empty. It is faster than Make, because it does not
// search for an order.
func Differs(want Want, have Have) bool {
	if have.Graph == nil {
		return true
	}

	want.Recipes = withDeployedModes(want, have)
	p := findDifferences(want, have)
	return len(p.restarts)+len(p.reloads) > 0 || !p.planInWaves().Empty()
}

// findDifferences compares an existing application with its files, and returns a planner that holds the differences.
func findDifferences(want Want, have Have) *planner {
	p := &planner{
		want:         want,
		have:         have,
		state:        map[string]lifecycle.State{},
		hasDeployed:  map[string]bool{},
		removeStepAt: map[string]int{},
		startFailed:  map[string]bool{},
		status:       map[string]*manager.Status{},
		removedPaths: map[string]bool{},
		restartAt:    map[string]bool{},
		upgraded:     map[string]bool{},
		stale:        map[string]bool{},
	}

	for k, s := range have.Statuses {
		p.state[s.Path] = s.State
		p.status[s.Path] = &have.Statuses[k]
		p.startFailed[s.Path] = s.State != lifecycle.DeployedStarted &&
			s.Failure != nil && s.Failure.Operation == lifecycle.Start.String()

		if s.State == lifecycle.NotDeployed {
			continue
		}

		for at := len(s.Path); at > 0; at = strings.LastIndexByte(s.Path[:at], '/') {
			p.hasDeployed[s.Path[:at]] = true
		}
	}

	p.graphChanges = describeGraphChanges(have.Graph, want.App.Graph)
	p.changedFiles, p.changeKinds = findChangedFiles(have, want)
	p.compareDescriptor()
	p.compareSiblings("", nil, have.Instances, want.App.Instances, have.Files)
	p.findRenames()

	for _, rem := range p.removals {
		p.removedPaths[rem.path] = true
	}

	p.findClusters()
	p.findRestarts()
	p.markReplaced()
	p.findReruns()

	return p
}

// upgradesAllInPlace reports whether all components are upgraded in place.
func (p *planner) upgradesAllInPlace() bool { return p.want.Restart || p.want.App.Rollout }

// upgradesInPlace reports whether the instances of a component are upgraded in place. They then keep their version
// until their turn, and are never undeployed for a change.
func (p *planner) upgradesInPlace(component string) bool {
	return p.upgradesAllInPlace() || p.want.App.Graph.Policy(component).Service() ||
		p.have.Graph.Policy(component).Service()
}

// planner holds the differences between an application and its files, and collects the steps that resolve them. Unless
// noted otherwise, the keys of its maps are paths of instances.
type planner struct {
	want   Want
	have   Have
	state  map[string]lifecycle.State
	status map[string]*manager.Status
	// removedPaths has the paths of all removals.
	removedPaths map[string]bool
	removals     []removal
	additions    []addition
	// kept has the instances that stay although they are not in the files.
	kept    []string
	refused []Refusal
	steps   []Step
	// hasDeployed is true for each path with a deployed instance at it or below it.
	hasDeployed map[string]bool
	// startFailed is true for the instances whose last start failed.
	startFailed map[string]bool

	// graphChanges describes how the graph changes, and is "" if it does not.
	graphChanges i18n.Text
	// changedFiles has the names of the changed recipe files, by component.
	changedFiles map[string][]string
	changeKinds  map[changedFile]changeKind
	valueChanges []valueChange
	restarts     []restart
	// restartAt has the paths of restarts.
	restartAt map[string]bool
	reloads   []restart
	reruns    []rerun
	// upgraded has the instances that the plan brings up to date, for example by a restart or a reload.
	upgraded map[string]bool
	// stale has the stopped instances that their next start upgrades.
	stale map[string]bool
	// outdated and replaced become Plan.Outdated and Plan.Replaced.
	outdated, replaced []string
	// machines has the paths of the existing machines. It is nil until machineOf needs it.
	machines map[string]bool

	clusters []*services.Cluster
	// joining and leaving have the paths of the servers that become members of a cluster, and single servers again.
	joining, leaving []string

	// misfitSteps has the numbers of the Remove steps that must precede the change of the graph.
	misfitSteps []int
	// removeStepAt has the number of the Remove step of each removed instance.
	removeStepAt map[string]int
	// prerequisites has the numbers of the steps that additions wait for, such as the changes of graph and recipes.
	prerequisites []int
}

// removal is an instance to remove.
type removal struct {
	path   string
	reason i18n.Text
	old    *model.Instance
	// parent is the component of the parent instance in the new graph. It is nil for a root instance.
	parent *model.Component
}

// addition is an instance to add.
type addition struct {
	parent string
	decl   *model.Instance
	reason i18n.Text
	// previousState is the state of the instance that this one replaces.
	previousState lifecycle.State
	// isReplacement is true if the instance takes the place of a removed instance.
	isReplacement bool
	// gate becomes Step.Gate of the step that starts the instance.
	gate bool
}

func (a addition) path() string { return a.parent + "/" + a.decl.Name }

// addStep appends a step that waits for the steps in after, and returns its number.
func (p *planner) addStep(s Step, after ...int) int {
	s.Number = len(p.steps) + 1
	s.After = slices.Compact(slices.Sorted(slices.Values(after)))
	p.steps = append(p.steps, s)
	return s.Number
}

// refuse records a change that is not possible.
func (p *planner) refuse(kind Kind, path string, text, reason i18n.Text) {
	p.refused = append(p.refused, Refusal{Kind: kind, Path: path, Text: text, Reason: reason})
}

// createApplication adds the steps that create the application and, if wanted, start it.
func (p *planner) createApplication() {
	k := p.addStep(Step{
		Kind:   Create,
		Reason: "it does not exist",
		Op:     manager.Create{Template: p.want.App, Recipes: p.want.Recipes},
	})

	if p.want.Start {
		p.addStartStep("", "new instances are started", k)
	}
}

// compareDescriptor adds the step or the refusals for a changed descriptor. The manager can change only the
// description, because other applications depend on the rest.
func (p *planner) compareDescriptor() {
	old := p.have.Descriptor
	wanted := p.want.App.Descriptor
	const recreateHint i18n.Text = "create the application again from its files"
	// An application may have a name of its own, which differs from the name of its template.
	if old.Name != wanted.Name && old.Name != "" && p.have.Template.Name != wanted.Name {
		p.refuse(Rename, "", i18n.Textf("change the name to %s", wanted.Name),
			i18n.Textf("the name of an application cannot change, it is %s; %s", old.Name, recreateHint))
	}

	sameExports := old.ExportsPrefix == wanted.ExportsPrefix &&
		slices.EqualFunc(old.Exports, wanted.Exports, func(a, b model.Export) bool {
			return a.Variable == b.Variable && a.Alias == b.Alias
		})

	if !sameExports {
		p.refuse(Describe, "", "change the external exports", "other applications may hold them; "+recreateHint)
	}

	if old.Description != wanted.Description {
		p.addStep(Step{
			Kind:   Describe,
			Reason: "changed in the descriptor",
			Op:     manager.Describe{Description: wanted.Description},
		})
	}
}

// compareSiblings compares the existing children of the instance at parentPath with the wanted children, and then the
// children of those that stay. parent is the component of that instance in the new graph, and previous lists its
// children in the previous files.
func (p *planner) compareSiblings(parentPath string, parent *model.Component, have, want, previous []*model.Instance) {
	g := p.want.App.Graph
	want = withExistingNames(want, have)
	previous = withExistingNames(previous, have)

	existing := indexByName(have)
	wanted := indexByName(want)
	previousByName := indexByName(previous)
	for _, old := range have {
		path := parentPath + "/" + old.Name

		newDecl := wanted[old.Name]
		previousDecl := previousByName[old.Name]
		original := p.originalOf(path, old, wanted)
		isReplicaChild := previousDecl != nil && previousDecl.Data[manager.ByRule] == "" && p.isInReplica(parentPath)
		wasDeclared := (p.have.Files == nil || previousDecl != nil) && old.Data[manager.ByRule] == ""

		switch {
		case p.status[path] != nil && p.status[path].Surge:
			p.removals = append(p.removals, removal{path, "the surge of an earlier rollout ends", old, parent})
			delete(existing, old.Name)
		case newDecl == nil && p.isRunningJob(path) && p.fitsNewGraph(parent, old):
			p.kept = append(p.kept, path)
		case newDecl == nil && (isReplicaChild || wasDeclared):
			p.removals = append(p.removals, removal{path, "not in the files", old, parent})
		case newDecl == nil && !p.fitsNewGraph(parent, old):
			p.removals = append(p.removals, removal{
				path, "added while the application ran; the new graph does not allow it at this place", old, parent,
			})
		case newDecl == nil && original != nil:
			p.kept = append(p.kept, path)
			newDecl = p.want.Revisions.applyToTree(path, replicaDeclaration(original, old))
			p.compareInstance(path, parent, old, newDecl,
				cmp.Or(previousByName[original.Name], existing[original.Name]))
		case newDecl == nil:
			p.kept = append(p.kept, path)
			p.recordValueChange(path, old, p.want.Revisions.applyToInstance(path, p.withoutPreviousPorts(old)))
			p.compareSiblings(path, g.Component(old.Component), old.Children, nil, nil)
		default:
			p.compareInstance(path, parent, old, newDecl, previousDecl)
		}
	}

	for _, newDecl := range want {
		if existing[newDecl.Name] == nil {
			p.additions = append(p.additions, addition{parent: parentPath, decl: newDecl, reason: "new"})
		}
	}
}

// isRunningJob reports whether the instance at path is a job that has not finished, such as a backup that a command has
// started.
func (p *planner) isRunningJob(path string) bool {
	s := p.status[path]
	return s != nil && s.Job && s.Failure == nil && (s.State == lifecycle.Deploying || s.State == lifecycle.Starting)
}

// compareInstance decides whether an instance that exists and is wanted stays, gets other values or is replaced. If it
// is not replaced, its children are compared too. previous is its declaration in the previous files, or nil.
func (p *planner) compareInstance(path string, parent *model.Component, old, wanted, previous *model.Instance) {
	stored := old
	old = adoptIfDeclared(old, wanted)

	replaceReason := p.replacementReason(path, old, wanted)
	decl := old
	settingsChange := i18n.Text("")
	if replaceReason == "" {
		decl, settingsChange = p.compareOverrides(path, old, wanted, previous)
	}
	if settingsChange == "" {
		settingsChange = describeDataChange(old, wanted)
	}

	isMachine := p.want.App.Graph.IsMachine(p.want.App.Graph.Component(wanted.Component))
	onlySettingsChanged := replaceReason == "" && settingsChange != ""
	takesSettings := func() bool { return p.willReplace(path) || (!isMachine && p.staysInPlace(path, old)) }

	switch {
	case onlySettingsChanged && takesSettings():
		decl = p.withDrawnPorts(path, old, wanted)
		decl.Data = wanted.Data
		p.recordValueChange(path, stored, decl)

	case onlySettingsChanged && isMachine && p.isDeployed(path):
		p.refuse(Add, path, "[[step]]change",
			i18n.Textf("%s; the settings of a deployed machine cannot change: undeploy it first", settingsChange))
		last := &p.refused[len(p.refused)-1]
		last.Settings = true
		last.Ports = publishedPorts(old) != publishedPorts(wanted)

	case replaceReason != "" || settingsChange != "":
		reason := replaceReason
		if reason == "" {
			reason = settingsChange
			if p.isDeployed(path) {
				p.replaced = append(p.replaced, path)
			}
		}

		if extra := p.findUndeclaredChild(path, old, wanted, previous); extra != "" {
			reason = i18n.Join("; ", reason, i18n.Textf("%s is removed too", extra))
		}

		p.removals = append(p.removals, removal{path, reason, old, parent})
		parentPath := model.Parent(path)
		p.additions = append(p.additions, addition{
			parent:        parentPath,
			decl:          wanted,
			reason:        reason,
			previousState: p.state[path],
			isReplacement: true,
		})
		return

	default:
		p.recordValueChange(path, stored, decl)
	}

	var previousChildren []*model.Instance
	if previous != nil {
		previousChildren = previous.Children
	}

	p.compareSiblings(path, p.want.App.Graph.Component(wanted.Component),
		old.Children, wanted.Children, previousChildren)
}

// staysInPlace reports whether an instance, or a deployed instance below it, must not be undeployed when its settings
// change.
func (p *planner) staysInPlace(path string, old *model.Instance) bool {
	for below, i := range model.Walk([]*model.Instance{old}) {
		isAffected := i == old || p.isDeployed(model.Parent(path)+below)
		if isAffected && p.upgradesInPlace(i.Component) {
			return true
		}
	}
	return false
}

// findUndeclaredChild returns the path of an instance that was added below old while the application ran, and that
// would be removed with old. It returns "" if there is none.
func (p *planner) findUndeclaredChild(path string, old, newDecl, previous *model.Instance) string {
	if p.have.Files == nil {
		return ""
	}

	wantedChildren := indexByName(newDecl.Children)
	previousChildren := map[string]*model.Instance{}
	if previous != nil {
		previousChildren = indexByName(previous.Children)
	}

	for _, c := range old.Children {
		n := wantedChildren[c.Name]
		s := previousChildren[c.Name]
		if n == nil && s == nil {
			return path + "/" + c.Name
		}

		if n != nil {
			if deeper := p.findUndeclaredChild(path+"/"+c.Name, c, n, s); deeper != "" {
				return deeper
			}
		}
	}

	return ""
}

// replacementReason returns why an instance must be removed and added again instead of only getting other values, or ""
// if it can stay.
func (p *planner) replacementReason(path string, old, wanted *model.Instance) i18n.Text {
	if old.Component != wanted.Component {
		return i18n.Textf("was %s, is %s", old.Component, wanted.Component)
	}

	oldGraph := p.have.Graph
	newGraph := p.want.App.Graph
	oldComponent := oldGraph.Component(old.Component)
	newComponent := newGraph.Component(wanted.Component)
	if oldComponent == nil || newComponent == nil {
		return ""
	}

	oldInstaller := oldGraph.Installer(oldComponent)
	newInstaller := newGraph.Installer(newComponent)
	kindChanged := oldGraph.IsMachine(oldComponent) != newGraph.IsMachine(newComponent)
	if kindChanged || (oldInstaller != newInstaller && p.isDeployed(path)) {
		return i18n.Textf("the installer of %s was %s, is %s", wanted.Component, oldInstaller, newInstaller)
	}

	return ""
}

// sameSettings reports whether two instances have the same overrides and data. It ignores random ports,
// because the manager may choose them (MOD-122).
func (p *planner) sameSettings(old, wanted *model.Instance) bool {
	before := overrideValues(old)
	after := overrideValues(wanted)
	random := p.randomPortNames(wanted)
	drop := func(name, _ string) bool { return slices.Contains(random, name) }
	maps.DeleteFunc(before, drop)
	maps.DeleteFunc(after, drop)

	return maps.Equal(before, after) && describeDataChange(old, wanted) == ""
}

// describeDataChange describes how the data of an instance changed, or returns "" if they did not. Channels are
// ignored, because they have no meaning for the manager.
func describeDataChange(old, wanted *model.Instance) i18n.Text {
	before := model.WithDockerNames(old.Data)
	after := model.WithDockerNames(wanted.Data)
	if maps.Equal(before, after) {
		return ""
	}

	if changed := ChangedSecrets(manager.RevisionsIn(before), manager.RevisionsIn(after)); changed != "" {
		return changed
	}

	return describeFirstDifference("the data %s",
		withKeysLike(before, wanted.Data, old.Data), withKeysLike(after, wanted.Data, old.Data))
}

// publishedPorts returns the ports that the data of a machine publish.
func publishedPorts(i *model.Instance) string {
	return model.WithDockerNames(i.Data)[model.DockerPorts]
}

// withKeysLike returns a copy of data in which each key is spelled as in the first of the examples that has it.
func withKeysLike(data map[string]string, examples ...map[string]string) map[string]string {
	data = maps.Clone(data)
	named := map[string]bool{}
	for _, example := range examples {
		for _, key := range slices.Sorted(maps.Keys(example)) {
			stored := model.DockerName(key)
			if value, ok := data[stored]; ok && !named[stored] {
				delete(data, stored)
				data[key] = value
				named[stored] = true
			}
		}
	}

	return data
}

// randomPortNames returns the full and the local names of the variables of an instance that are random ports.
func (p *planner) randomPortNames(i *model.Instance) (names []string) {
	g := p.want.App.Graph
	c := g.Component(i.Component)
	if c == nil {
		return nil
	}

	for _, v := range g.Exports(c) {
		if v.RandomPort() {
			_, local := model.SplitName(v.Name)
			names = append(names, v.Name, local)
		}
	}

	return names
}

// overrideValues returns the values of the overrides of an instance, by name.
func overrideValues(i *model.Instance) map[string]string {
	all := make(map[string]string, len(i.Overrides))
	for _, o := range i.Overrides {
		all[o.Name] = o.Value
	}
	return all
}

// describeFirstDifference describes the first key that differs between two maps, or returns "" if they are equal.
// format turns the key into a phrase. The values are left out, because they may be secrets.
func describeFirstDifference(format i18n.Text, before, after map[string]string) i18n.Text {
	allKeys := maps.Clone(before)
	if allKeys == nil {
		allKeys = map[string]string{}
	}

	maps.Copy(allKeys, after)
	for _, name := range slices.Sorted(maps.Keys(allKeys)) {
		oldValue, had := before[name]
		newValue, ok := after[name]
		switch {
		case had && !ok:
			return i18n.Textf("[[value]]%s is no longer set", i18n.Textf(format, name))
		case !had && ok:
			return i18n.Textf("[[value]]%s is set", i18n.Textf(format, name))
		case oldValue != newValue:
			return i18n.Textf("[[value]]%s changed", i18n.Textf(format, name))
		}
	}

	return ""
}

// isDeployed reports whether the instance at path, or an instance below it, is deployed.
func (p *planner) isDeployed(path string) bool { return p.hasDeployed[path] }

// indexByName indexes sibling instances by name.
func indexByName(list []*model.Instance) map[string]*model.Instance {
	all := make(map[string]*model.Instance, len(list))
	for _, i := range list {
		all[i.Name] = i
	}
	return all
}
