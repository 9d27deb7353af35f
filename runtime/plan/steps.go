package plan

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// findRenames finds the instances that were only renamed: a removed and an added sibling with the same content, if no
// third sibling is equal to them. The manager can rename instances that are not deployed (LC-70). Deployed instances
// are removed and added again.
func (p *planner) findRenames() {
	// pairs has, for each content, the indexes of the removals and of the additions.
	pairs := map[string][2][]int{}
	for k, rem := range p.removals {
		if !p.isPathReused(rem.path) {
			key := p.contentKey(model.Parent(rem.path), rem.old)
			pair := pairs[key]
			pair[0] = append(pair[0], k)
			pairs[key] = pair
		}
	}

	for k, add := range p.additions {
		if !add.isReplacement {
			key := p.contentKey(add.parent, add.decl)
			pair := pairs[key]
			pair[1] = append(pair[1], k)
			pairs[key] = pair
		}
	}

	var renamedRemovals, renamedAdditions []int
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		pair := pairs[key]
		if len(pair[0]) != 1 || len(pair[1]) != 1 {
			continue
		}

		rem := &p.removals[pair[0][0]]
		add := &p.additions[pair[1][0]]
		switch {
		case !p.sameContent(rem.old, add.decl):
			// The instances differ in more than their name.

		case p.isMachineDeployed(rem.path):
			rem.reason = i18n.Textf("renamed to %s: a name cannot change while its machine is deployed", add.decl.Name)
			add.reason = i18n.Textf("was %s", rem.path)
			add.previousState = p.state[rem.path]
			add.isReplacement = true

		case p.treeFitsNewGraph(rem.parent, rem.old):
			p.addStep(Step{
				Kind:   Rename,
				Path:   rem.path,
				Detail: i18n.Textf("[[new name]]to %s", add.decl.Name),
				Reason: "only the name changed",
				Op:     manager.Rename{Path: rem.path, Name: add.decl.Name},
			})

			renamedRemovals = append(renamedRemovals, pair[0][0])
			renamedAdditions = append(renamedAdditions, pair[1][0])
		}
	}

	p.removals = withoutIndexes(p.removals, renamedRemovals)
	p.additions = withoutIndexes(p.additions, renamedAdditions)
}

// sameContent reports whether two instances with the same contentKey are really equal. The key alone cannot tell,
// because it ignores random ports that are fixed in the files.
func (p *planner) sameContent(old, wanted *model.Instance) bool {
	before := overrideValues(old)
	after := overrideValues(wanted)
	wantedChildren := indexByName(wanted.Children)
	portChanged := func(name string) bool { return after[name] != "" && after[name] != before[name] }
	if !p.sameSettings(old, wanted) || slices.ContainsFunc(p.randomPortNames(wanted), portChanged) {
		return false
	}

	return !slices.ContainsFunc(old.Children, func(c *model.Instance) bool {
		return !p.sameContent(c, wantedChildren[c.Name])
	})
}

// withoutIndexes returns the elements of list whose indexes are not in drop.
func withoutIndexes[T any](list []T, drop []int) []T {
	var rest []T
	for k, v := range list {
		if !slices.Contains(drop, k) {
			rest = append(rest, v)
		}
	}
	return rest
}

// isPathReused reports whether a new instance replaces the removed instance at path.
func (p *planner) isPathReused(path string) bool {
	return slices.ContainsFunc(p.additions, func(add addition) bool { return add.isReplacement && add.path() == path })
}

// isMachineDeployed reports whether the instance at path, an instance below it, or one of its parents is deployed.
func (p *planner) isMachineDeployed(path string) bool {
	if p.isDeployed(path) {
		return true
	}

	for at := strings.LastIndexByte(path, '/'); at > 0; at = strings.LastIndexByte(path[:at], '/') {
		if p.state[path[:at]] != lifecycle.NotDeployed {
			return true
		}
	}

	return false
}

// contentKey returns a string that is equal for siblings that differ only in their own name.
func (p *planner) contentKey(parent string, i *model.Instance) string {
	var b strings.Builder
	b.WriteString(parent + "\n")
	p.writeContentKey(&b, i, "")
	return b.String()
}

// writeContentKey writes the key of an instance and its children to b, with name in place of the name of the instance.
func (p *planner) writeContentKey(b *strings.Builder, i *model.Instance, name string) {
	random := p.randomPortNames(i)
	b.WriteString(strconv.Quote(name) + " " + strconv.Quote(i.Component) + "(")
	for _, all := range []map[string]string{overrideValues(i), model.WithDockerNames(i.Data)} {
		for _, k := range slices.Sorted(maps.Keys(all)) {
			if !slices.Contains(random, k) {
				b.WriteString(strconv.Quote(k) + "=" + strconv.Quote(all[k]) + " ")
			}
		}
		b.WriteString("|")
	}

	compareNames := func(x, y *model.Instance) int { return strings.Compare(x.Name, y.Name) }
	for _, c := range slices.SortedFunc(slices.Values(i.Children), compareNames) {
		p.writeContentKey(b, c, c.Name)
	}

	b.WriteString(")")
}

// undeployAndRemove adds the steps that undeploy an instance and then remove it. They wait for the steps in after.
func (p *planner) undeployAndRemove(rem removal, after ...int) {
	p.addRemoveStep(rem, p.addUndeploySteps(rem, after...)...)
}

// addUndeploySteps adds the steps that undeploy the deployed parts of an instance, inner machines first. It returns the
// numbers of the steps that the removal of the instance must wait for.
func (p *planner) addUndeploySteps(rem removal, after ...int) []int {
	isMachine := p.isMachine(rem.old)
	inner := p.machinesBelow(rem.path, rem.old)
	if isMachine {
		inner = nil // The manager undeploys them before the machine (LC-82.2).
	}

	for _, path := range append(inner, rem.path) {
		state := p.state[path]
		staysUndeployed := state == lifecycle.NotDeployed && !p.isDeployRequested(path)
		if state == lifecycle.Undeploying || staysUndeployed {
			continue
		}

		reason := rem.reason
		if state == lifecycle.Problem {
			reason = i18n.Join("; ", reason, "its agent does not answer, so no stop or undeploy recipe runs")
		}

		after = []int{p.addStep(Step{
			Kind:    Undeploy,
			Path:    path,
			Reason:  reason,
			Destroy: true,
			Op:      manager.Request{Path: path, State: lifecycle.NotDeployed},
		}, after...)}
	}

	return after
}

// isDeployRequested reports whether the agent of an instance has an open request that deploys the instance.
func (p *planner) isDeployRequested(path string) bool {
	s := p.status[path]
	isRequested := s != nil && s.Requested != nil && *s.Requested != lifecycle.NotDeployed
	return isRequested && p.hasDeployedMachine(path)
}

// addRemoveStep adds the step that removes an instance. The instance must be undeployed when the step begins.
func (p *planner) addRemoveStep(rem removal, after ...int) {
	k := p.addStep(Step{
		Kind:    Remove,
		Path:    rem.path,
		Reason:  rem.reason,
		Destroy: p.isDeployed(rem.path),
		Op:      manager.Remove{Path: rem.path, Deferred: true},
	}, after...)

	p.removeStepAt[rem.path] = k

	if !p.treeFitsNewGraph(rem.parent, rem.old) {
		p.misfitSteps = append(p.misfitSteps, k)
	}
}

// machinesBelow returns the paths of the machines inside an instance, the deepest first.
func (p *planner) machinesBelow(path string, i *model.Instance) []string {
	var all []string
	for _, c := range i.Children {
		below := path + "/" + c.Name
		all = append(all, p.machinesBelow(below, c)...)
		if p.isMachine(c) {
			all = append(all, below)
		}
	}

	return all
}

// fitsNewGraph reports whether the new graph allows an existing instance below parent (MOD-93 to MOD-96).
func (p *planner) fitsNewGraph(parent *model.Component, i *model.Instance) bool {
	return p.fitsGraph(p.want.App.Graph, parent, i)
}

// fitsGraph reports whether g allows an existing instance below parent, or as a root instance if parent is nil.
func (p *planner) fitsGraph(g *model.Graph, parent *model.Component, i *model.Instance) bool {
	before := p.have.Graph
	c := g.Component(i.Component)
	if c == nil || g.IsMachine(c) != before.IsMachine(before.Component(i.Component)) {
		return false
	}

	if parent == nil {
		return g.IsMachine(c) && len(g.Ancestors(c)) == 0
	}

	return slices.Contains(g.Ancestors(c), parent)
}

// treeFitsNewGraph reports whether the new graph allows an existing instance and all instances below it.
func (p *planner) treeFitsNewGraph(parent *model.Component, i *model.Instance) bool {
	return p.treeFitsGraph(p.want.App.Graph, parent, i)
}

// treeFitsGraph reports whether g allows an existing instance and all instances below it. parent is a component of g.
func (p *planner) treeFitsGraph(g *model.Graph, parent *model.Component, i *model.Instance) bool {
	if !p.fitsGraph(g, parent, i) {
		return false
	}
	c := g.Component(i.Component)
	return !slices.ContainsFunc(i.Children, func(child *model.Instance) bool { return !p.treeFitsGraph(g, c, child) })
}

// addGraphStep adds the step that changes the graph to g, after the removal of the instances that do not fit g. g is
// the new graph or a bridge to it.
func (p *planner) addGraphStep(g *model.Graph) {
	if reason := describeGraphChanges(p.have.Graph, g); reason != "" {
		s := Step{Kind: Graph, Reason: reason, Op: manager.SetGraph{Graph: g}}
		p.prerequisites = []int{p.addStep(s, slices.Concat(p.misfitSteps, p.prerequisites)...)}
	}
}

// addRecipeSteps adds the step that changes the files of recipes, after the removed instances were undeployed with the
// old files. It also adds a Files step for each running instance whose files change.
func (p *planner) addRecipeSteps() {
	if sameRecipes(p.have.Recipes, p.want.Recipes) {
		return
	}

	changed := p.changedFiles
	var detail i18n.Text
	if components := slices.Sorted(maps.Keys(changed)); len(components) > 0 {
		detail = i18n.Textf("of %s", strings.Join(components, ", "))
	}

	k := p.addStep(Step{
		Kind:   Recipes,
		Detail: detail,
		Reason: "files changed",
		Op:     manager.SetRecipes{Recipes: p.want.Recipes},
	}, p.prerequisites...)

	p.prerequisites = append(p.prerequisites, k)

	for path, i := range model.Walk(p.have.Instances) {
		files := changed[i.Component]
		if len(files) == 0 || p.state[path] == lifecycle.NotDeployed || p.isRemoved(path) {
			continue
		}

		effect := i18n.Text("used by its next recipe, without a restart")
		isPartOfUpgrade := p.upgradesInPlace(i.Component) && (!areAllProbeFiles(files) || p.upgraded[path])
		switch {
		case isPartOfUpgrade:
			continue // The instance gets the files with its upgrade.
		case p.startFailed[path]:
			effect = "its failed start is retried"
		case p.isRestarted(path):
			effect = "used by its restart"
		case areAllProbeFiles(files):
			effect = "its probes change, without a restart"
		}

		p.addStep(Step{
			Kind:   Files,
			Path:   path,
			Reason: i18n.Textf("%s: %s", p.describeFileChanges(i.Component, files), effect),
		}, k)
	}
}

// areAllProbeFiles reports whether all files belong to probes, so that no recipe uses them.
func areAllProbeFiles(files []string) bool {
	return !slices.ContainsFunc(files, func(name string) bool { return !manager.IsProbeFile(name) })
}

// addScriptsStep adds the step that changes the files of commands, rules, jobs and probes, if any of them differs.
func (p *planner) addScriptsStep() {
	oldTexts := map[string]string{}
	newTexts := map[string]string{}
	for _, s := range p.have.Scripts {
		oldTexts[s.Name] = s.Text
	}

	var changed []string
	for _, s := range p.want.App.Scripts {
		newTexts[s.Name] = s.Text
		if text, exists := oldTexts[s.Name]; !exists || text != s.Text {
			changed = append(changed, s.Name)
		}
	}

	firstRemoved := len(changed)

	for _, s := range p.have.Scripts {
		if _, exists := newTexts[s.Name]; !exists {
			changed = append(changed, s.Name)
		}
	}

	if len(changed) > 0 {
		p.addStep(Step{
			Kind:    Scripts,
			Reason:  i18n.Join("; ", describeFiles(changed[:firstRemoved], changed[firstRemoved:])...),
			scripts: changed,
			Op:      manager.SetScripts{Scripts: p.want.App.Scripts},
		}, p.prerequisites...)
	}
}

// addTemplateStep adds the step that changes the template version of the application. The targets of that version are
// used for added machines. If a change is refused, the application keeps its version (MG-16).
func (p *planner) addTemplateStep() {
	old := p.have.Template
	wanted := p.want.Template
	if old == wanted || old.Name == "" {
		return
	}

	if len(p.refused) > 0 {
		p.refuse(Upgrade, "", i18n.Textf("move to %s", wanted.String()),
			i18n.Textf("some of its changes are not possible, so the version stays %s", old.String()))
		return
	}

	k := p.addStep(Step{
		Kind:   Upgrade,
		Detail: i18n.Raw(wanted.String()),
		Reason: i18n.Textf("it was made from %s", old.String()),
		Op:     manager.Upgrade{Template: wanted},
	}, p.prerequisites...)

	p.prerequisites = append(p.prerequisites, k)
}

// isRemoved reports whether an instance or one of its parents is removed.
func (p *planner) isRemoved(path string) bool {
	for at := len(path); at > 0; at = strings.LastIndexByte(path[:at], '/') {
		if p.removedPaths[path[:at]] {
			return true
		}
	}
	return false
}

// addAndStart adds the steps that add an instance and, if necessary, start it.
func (p *planner) addAndStart(add addition) {
	after := slices.Clone(p.prerequisites)
	if k, isRemoved := p.removeStepAt[add.path()]; isRemoved {
		after = append(after, k)
	}

	after = append(after, p.predecessorSteps(add)...)
	k := p.addStep(Step{
		Kind:   Add,
		Path:   add.path(),
		Reason: add.reason,
		Op:     manager.Add{Parent: add.parent, Instance: add.decl},
	}, after...)

	g := p.want.App.Graph
	mayStart := p.want.Start && !p.isUntouched(add.path()) && (add.parent == "" || p.hasDeployedMachine(add.parent))

	switch {
	case add.isReplacement && p.startFailed[add.path()]:
		p.addStartStep(add.path(), "its start failed before", k)
	case add.isReplacement && add.previousState == lifecycle.DeployedStopped &&
		!g.IsMachine(g.Component(add.decl.Component)):
		p.addStep(Step{
			Kind:       Start,
			Path:       add.path(),
			Detail:     "without starting it",
			deployOnly: true,
			Reason:     "it was deployed and stopped",
			Op:         manager.Request{Path: add.path(), State: lifecycle.DeployedStopped},
		}, k)
	case add.isReplacement && add.previousState != lifecycle.NotDeployed && add.previousState != lifecycle.Undeploying:
		p.addStartStep(add.path(), i18n.Textf("it was %s before", add.previousState.Words()), k)
		p.steps[len(p.steps)-1].Gate = add.gate
	case !add.isReplacement && mayStart:
		p.addStartStep(add.path(), "new instances are started", k)
		p.steps[len(p.steps)-1].Gate = add.gate
	}
}

// hasDeployedMachine reports whether the machine of an instance is deployed.
func (p *planner) hasDeployedMachine(path string) bool {
	state := p.state[p.machineOf(path)]
	return state != lifecycle.NotDeployed && state != lifecycle.Undeploying
}

// machineOf returns the path of the machine of an existing instance: its own path if it is a machine, otherwise the
// path of the nearest parent that is a machine.
func (p *planner) machineOf(path string) string {
	if p.machines == nil {
		p.machines = map[string]bool{}
		for at, i := range model.Walk(p.have.Instances) {
			if p.isMachine(i) {
				p.machines[at] = true
			}
		}
	}

	for path != "" && !p.machines[path] {
		path = model.Parent(path)
	}

	return path
}

// isMachine reports whether an existing instance is a machine.
func (p *planner) isMachine(i *model.Instance) bool {
	return p.have.Graph.IsMachine(p.have.Graph.Component(i.Component))
}

// addStartStep adds a step that deploys and starts the instance at path, after the steps in after.
func (p *planner) addStartStep(path string, reason i18n.Text, after ...int) {
	p.addStep(Step{Kind: Start, Path: path, Reason: reason, Op: manager.DeployAndStart{Path: path}}, after...)
}

func sameRecipes(a, b []manager.Recipe) bool {
	return maps.EqualFunc(filesByComponent(a), filesByComponent(b), func(x, y map[string]message.File) bool {
		return maps.EqualFunc(x, y, sameFile)
	})
}
