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
func (m *planner) rename() {
	// pairs has, for each content, the indexes of the removals and of the additions.
	pairs := map[string][2][]int{}
	for k, g := range m.gone {
		if !m.taken(g.path) {
			key := m.likeness(model.Parent(g.path), g.old)
			pair := pairs[key]
			pair[0] = append(pair[0], k)
			pairs[key] = pair
		}
	}

	for k, n := range m.new {
		if !n.takes {
			key := m.likeness(n.parent, n.decl)
			pair := pairs[key]
			pair[1] = append(pair[1], k)
			pairs[key] = pair
		}
	}

	var goneDone, newDone []int
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		pair := pairs[key]
		if len(pair[0]) != 1 || len(pair[1]) != 1 {
			continue
		}

		g := &m.gone[pair[0][0]]
		n := &m.new[pair[1][0]]
		switch {
		case !m.alike(g.old, n.decl):
			// The instances differ in more than their name.

		case m.machineDeployed(g.path):
			g.reason = i18n.Textf("renamed to %s: a name cannot change while its machine is deployed", n.decl.Name)
			n.reason = i18n.Textf("was %s", g.path)
			n.again = m.state[g.path]
			n.takes = true

		case m.fitsBelow(g.parent, g.old):
			m.step(Step{
				Kind:   Rename,
				Path:   g.path,
				Detail: i18n.Textf("[[new name]]to %s", n.decl.Name),
				Reason: "only the name changed",
				Op:     manager.Rename{Path: g.path, Name: n.decl.Name},
			})

			goneDone = append(goneDone, pair[0][0])
			newDone = append(newDone, pair[1][0])
		}
	}

	m.gone = without(m.gone, goneDone)
	m.new = without(m.new, newDone)
}

// sameContent reports whether two instances with the same contentKey are really equal. The key alone cannot tell,
// because it ignores random ports that are fixed in the files.
func (m *planner) alike(old, now *model.Instance) bool {
	before := values(old)
	after := values(now)
	wanted := byName(now.Children)
	portChanged := func(name string) bool { return after[name] != "" && after[name] != before[name] }
	if !m.sameSettings(old, now) || slices.ContainsFunc(m.randoms(now), portChanged) {
		return false
	}

	return !slices.ContainsFunc(old.Children, func(c *model.Instance) bool { return !m.alike(c, wanted[c.Name]) })
}

// withoutIndexes returns the elements of list whose indexes are not in drop.
func without[T any](list []T, drop []int) []T {
	var rest []T
	for k, v := range list {
		if !slices.Contains(drop, k) {
			rest = append(rest, v)
		}
	}
	return rest
}

// isPathReused reports whether a new instance replaces the removed instance at path.
func (m *planner) taken(path string) bool {
	return slices.ContainsFunc(m.new, func(n added) bool { return n.takes && n.path() == path })
}

// isMachineDeployed reports whether the instance at path, an instance below it, or one of its parents is deployed.
func (m *planner) machineDeployed(path string) bool {
	if m.deployed(path) {
		return true
	}

	for at := strings.LastIndexByte(path, '/'); at > 0; at = strings.LastIndexByte(path[:at], '/') {
		if m.state[path[:at]] != lifecycle.NotDeployed {
			return true
		}
	}

	return false
}

// contentKey returns a string that is equal for siblings that differ only in their own name.
func (m *planner) likeness(parent string, i *model.Instance) string {
	var b strings.Builder
	b.WriteString(parent + "\n")
	m.like(&b, i, "")
	return b.String()
}

// writeContentKey writes the key of an instance and its children to b, with name in place of the name of the instance.
func (m *planner) like(b *strings.Builder, i *model.Instance, name string) {
	random := m.randoms(i)
	b.WriteString(strconv.Quote(name) + " " + strconv.Quote(i.Component) + "(")
	for _, all := range []map[string]string{values(i), model.WithDockerNames(i.Data)} {
		for _, k := range slices.Sorted(maps.Keys(all)) {
			if !slices.Contains(random, k) {
				b.WriteString(strconv.Quote(k) + "=" + strconv.Quote(all[k]) + " ")
			}
		}
		b.WriteString("|")
	}

	compareNames := func(x, y *model.Instance) int { return strings.Compare(x.Name, y.Name) }
	for _, c := range slices.SortedFunc(slices.Values(i.Children), compareNames) {
		m.like(b, c, c.Name)
	}

	b.WriteString(")")
}

// undeployAndRemove adds the steps that undeploy an instance and then remove it. They wait for the steps in after.
func (m *planner) remove(g gone, after ...int) { m.drop(g, m.undeploy(g, after...)...) }

// addUndeploySteps adds the steps that undeploy the deployed parts of an instance, inner machines first. It returns the
// numbers of the steps that the removal of the instance must wait for.
func (m *planner) undeploy(g gone, after ...int) []int {
	top := m.isMachine(g.old)
	inner := m.machinesBelow(g.path, g.old)
	if top {
		inner = nil // The manager undeploys them before the machine (LC-82.2).
	}

	for _, path := range append(inner, g.path) {
		state := m.state[path]
		staysUndeployed := state == lifecycle.NotDeployed && !m.arrives(path)
		if state == lifecycle.Undeploying || staysUndeployed {
			continue
		}

		reason := g.reason
		if state == lifecycle.Problem {
			reason = i18n.Join("; ", reason, "its agent does not answer, so no stop or undeploy recipe runs")
		}

		after = []int{m.step(Step{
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
func (m *planner) arrives(path string) bool {
	s := m.status[path]
	isRequested := s != nil && s.Requested != nil && *s.Requested != lifecycle.NotDeployed
	return isRequested && m.hosted(path)
}

// addRemoveStep adds the step that removes an instance. The instance must be undeployed when the step begins.
func (m *planner) drop(g gone, after ...int) {
	k := m.step(Step{
		Kind:    Remove,
		Path:    g.path,
		Reason:  g.reason,
		Destroy: m.deployed(g.path),
		Op:      manager.Remove{Path: g.path, Deferred: true},
	}, after...)

	m.removed[g.path] = k

	if !m.fitsBelow(g.parent, g.old) {
		m.misfits = append(m.misfits, k)
	}
}

// machinesBelow returns the paths of the machines inside an instance, the deepest first.
func (m *planner) machinesBelow(path string, i *model.Instance) []string {
	var all []string
	for _, c := range i.Children {
		below := path + "/" + c.Name
		all = append(all, m.machinesBelow(below, c)...)
		if m.isMachine(c) {
			all = append(all, below)
		}
	}

	return all
}

// fitsNewGraph reports whether the new graph allows an existing instance below parent (MOD-93 to MOD-96).
func (m *planner) fits(parent *model.Component, i *model.Instance) bool {
	return m.fitsIn(m.want.App.Graph, parent, i)
}

// fitsGraph reports whether g allows an existing instance below parent, or as a root instance if parent is nil.
func (m *planner) fitsIn(g *model.Graph, parent *model.Component, i *model.Instance) bool {
	before := m.have.Graph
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
func (m *planner) fitsBelow(parent *model.Component, i *model.Instance) bool {
	return m.allFitIn(m.want.App.Graph, parent, i)
}

// treeFitsGraph reports whether g allows an existing instance and all instances below it. parent is a component of g.
func (m *planner) allFitIn(g *model.Graph, parent *model.Component, i *model.Instance) bool {
	if !m.fitsIn(g, parent, i) {
		return false
	}
	c := g.Component(i.Component)
	return !slices.ContainsFunc(i.Children, func(child *model.Instance) bool { return !m.allFitIn(g, c, child) })
}

// addGraphStep adds the step that changes the graph to g, after the removal of the instances that do not fit g. g is
// the new graph or a bridge to it.
func (m *planner) graph(g *model.Graph) {
	if reason := changes(m.have.Graph, g); reason != "" {
		s := Step{Kind: Graph, Reason: reason, Op: manager.SetGraph{Graph: g}}
		m.before = []int{m.step(s, slices.Concat(m.misfits, m.before)...)}
	}
}

// addRecipeSteps adds the step that changes the files of recipes, after the removed instances were undeployed with the
// old files. It also adds a Files step for each running instance whose files change.
func (m *planner) recipes() {
	if sameRecipes(m.have.Recipes, m.want.Recipes) {
		return
	}

	changed := m.changedFiles
	var detail i18n.Text
	if components := slices.Sorted(maps.Keys(changed)); len(components) > 0 {
		detail = i18n.Textf("of %s", strings.Join(components, ", "))
	}

	k := m.step(Step{
		Kind:   Recipes,
		Detail: detail,
		Reason: "files changed",
		Op:     manager.SetRecipes{Recipes: m.want.Recipes},
	}, m.before...)

	m.before = append(m.before, k)

	for path, i := range model.Walk(m.have.Instances) {
		files := changed[i.Component]
		if len(files) == 0 || m.state[path] == lifecycle.NotDeployed || m.isRemoved(path) {
			continue
		}

		what := i18n.Text("used by its next recipe, without a restart")
		isPartOfUpgrade := m.inPlace(i.Component) && (!onlyProbes(files) || m.upgraded[path])
		switch {
		case isPartOfUpgrade:
			continue // The instance gets the files with its upgrade.
		case m.failed[path]:
			what = "its failed start is tried again"
		case m.restarted(path):
			what = "used by its restart"
		case onlyProbes(files):
			what = "its probes change, without a restart"
		}

		m.step(Step{Kind: Files, Path: path, Reason: i18n.Textf("%s: %s", m.changeOf(i.Component, files), what)}, k)
	}
}

// areAllProbeFiles reports whether all files belong to probes, so that no recipe uses them.
func onlyProbes(files []string) bool {
	return !slices.ContainsFunc(files, func(name string) bool { return !manager.IsProbeFile(name) })
}

// addScriptsStep adds the step that changes the files of commands, rules, jobs and probes, if any of them differs.
func (m *planner) scripts() {
	old := map[string]string{}
	now := map[string]string{}
	for _, s := range m.have.Scripts {
		old[s.Name] = s.Text
	}

	var changed []string
	for _, s := range m.want.App.Scripts {
		now[s.Name] = s.Text
		if text, there := old[s.Name]; !there || text != s.Text {
			changed = append(changed, s.Name)
		}
	}

	kept := len(changed)

	for _, s := range m.have.Scripts {
		if _, there := now[s.Name]; !there {
			changed = append(changed, s.Name)
		}
	}

	if len(changed) > 0 {
		m.step(Step{
			Kind:    Scripts,
			Reason:  i18n.Join("; ", describeFiles(changed[:kept], changed[kept:])...),
			scripts: changed,
			Op:      manager.SetScripts{Scripts: m.want.App.Scripts},
		}, m.before...)
	}
}

// addTemplateStep adds the step that changes the template version of the application. The targets of that version are
// used for added machines. If a change is refused, the application keeps its version (MG-16).
func (m *planner) upgrade() {
	old := m.have.Template
	now := m.want.Template
	if old == now || old.Name == "" {
		return
	}

	if len(m.refused) > 0 {
		m.refuse(Upgrade, "", i18n.Textf("move to %s", now.String()),
			i18n.Textf("some of its changes are not possible, so the version stays %s", old.String()))
		return
	}

	k := m.step(Step{
		Kind:   Upgrade,
		Detail: i18n.Raw(now.String()),
		Reason: i18n.Textf("it was made from %s", old.String()),
		Op:     manager.Upgrade{Template: now},
	}, m.before...)

	m.before = append(m.before, k)
}

// isRemoved reports whether an instance or one of its parents is removed.
func (m *planner) isRemoved(path string) bool {
	for at := len(path); at > 0; at = strings.LastIndexByte(path[:at], '/') {
		if m.leaving[path[:at]] {
			return true
		}
	}
	return false
}

// addAndStart adds the steps that add an instance and, if necessary, start it.
func (m *planner) add(n added) {
	after := slices.Clone(m.before)
	if k, was := m.removed[n.path()]; was {
		after = append(after, k)
	}

	after = append(after, m.predecessors(n)...)
	k := m.step(Step{
		Kind:   Add,
		Path:   n.path(),
		Reason: n.reason,
		Op:     manager.Add{Parent: n.parent, Instance: n.decl},
	}, after...)

	g := m.want.App.Graph
	mayStart := m.want.Start && (n.parent == "" || m.hosted(n.parent))

	switch {
	case n.takes && m.failed[n.path()]:
		m.start(n.path(), "its start failed before", k)
	case n.takes && n.again == lifecycle.DeployedStopped && !g.IsMachine(g.Component(n.decl.Component)):
		m.step(Step{
			Kind:       Start,
			Path:       n.path(),
			Detail:     "without starting it",
			deployOnly: true,
			Reason:     "it was deployed and stopped",
			Op:         manager.Request{Path: n.path(), State: lifecycle.DeployedStopped},
		}, k)
	case n.takes && n.again != lifecycle.NotDeployed && n.again != lifecycle.Undeploying:
		m.start(n.path(), i18n.Textf("it was %s before", n.again.Words()), k)
		m.steps[len(m.steps)-1].Gate = n.gate
	case !n.takes && mayStart:
		m.start(n.path(), "new instances are started", k)
		m.steps[len(m.steps)-1].Gate = n.gate
	}
}

// hasDeployedMachine reports whether the machine of an instance is deployed.
func (m *planner) hosted(path string) bool {
	state := m.state[m.machineOf(path)]
	return state != lifecycle.NotDeployed && state != lifecycle.Undeploying
}

// machineOf returns the path of the machine of an existing instance: its own path if it is a machine, otherwise the
// path of the nearest parent that is a machine.
func (m *planner) machineOf(path string) string {
	if m.machines == nil {
		m.machines = map[string]bool{}
		for at, i := range model.Walk(m.have.Instances) {
			if m.isMachine(i) {
				m.machines[at] = true
			}
		}
	}

	for path != "" && !m.machines[path] {
		path = model.Parent(path)
	}

	return path
}

// isMachine reports whether an existing instance is a machine.
func (m *planner) isMachine(i *model.Instance) bool {
	return m.have.Graph.IsMachine(m.have.Graph.Component(i.Component))
}

// addStartStep adds a step that deploys and starts the instance at path, after the steps in after.
func (m *planner) start(path string, reason i18n.Text, after ...int) {
	m.step(Step{Kind: Start, Path: path, Reason: reason, Op: manager.DeployAndStart{Path: path}}, after...)
}

func sameRecipes(a, b []manager.Recipe) bool {
	return maps.EqualFunc(filesOf(a), filesOf(b), func(x, y map[string]message.File) bool {
		return maps.EqualFunc(x, y, sameFile)
	})
}
