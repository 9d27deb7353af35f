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

// rename finds instances that were only renamed: one removed and one added sibling with the same content, if no third
// one is equal. The manager can rename instances that are not deployed (LC-70). Deployed ones are removed and added
// again.
func (m *planner) rename() {
	pairs := map[string][2][]int{}
	for k, g := range m.gone {
		if !m.taken(g.path) {
			p := pairs[m.likeness(model.Parent(g.path), g.old)]
			p[0] = append(p[0], k)
			pairs[m.likeness(model.Parent(g.path), g.old)] = p
		}
	}

	for k, n := range m.new {
		if !n.takes {
			p := pairs[m.likeness(n.parent, n.decl)]
			p[1] = append(p[1], k)
			pairs[m.likeness(n.parent, n.decl)] = p
		}
	}

	var goneDone, newDone []int
	for _, like := range slices.Sorted(maps.Keys(pairs)) {
		p := pairs[like]
		if len(p[0]) != 1 || len(p[1]) != 1 {
			continue
		}

		g := &m.gone[p[0][0]]
		n := &m.new[p[1][0]]
		switch {
		case !m.alike(g.old, n.decl):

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

			goneDone = append(goneDone, p[0][0])
			newDone = append(newDone, p[1][0])
		}
	}

	m.gone = without(m.gone, goneDone)
	m.new = without(m.new, newDone)
}

// alike reports whether two instances with the same likeness are really equal, because likeness ignores random ports
// fixed in the files.
func (m *planner) alike(old, now *model.Instance) bool {
	before := values(old)
	after := values(now)
	wanted := byName(now.Children)
	if !m.sameSettings(old, now) || slices.ContainsFunc(m.randoms(now),
		func(name string) bool { return after[name] != "" && after[name] != before[name] }) {
		return false
	}

	return !slices.ContainsFunc(old.Children, func(c *model.Instance) bool { return !m.alike(c, wanted[c.Name]) })
}

func without[T any](list []T, drop []int) []T {
	var rest []T
	for k, v := range list {
		if !slices.Contains(drop, k) {
			rest = append(rest, v)
		}
	}
	return rest
}

// taken reports whether another instance replaces a removed one at the same path.
func (m *planner) taken(path string) bool {
	return slices.ContainsFunc(m.new, func(n added) bool { return n.takes && n.path() == path })
}

// machineDeployed reports whether an instance is deployed at or below a path, or a parent is.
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

// likeness returns a text that is equal for instances that differ only in their own name.
func (m *planner) likeness(parent string, i *model.Instance) string {
	var b strings.Builder
	b.WriteString(parent + "\n")
	m.like(&b, i, "")
	return b.String()
}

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

	for _, c := range slices.SortedFunc(slices.Values(i.Children), func(x, y *model.Instance) int {
		return strings.Compare(x.Name, y.Name)
	}) {
		m.like(b, c, c.Name)
	}

	b.WriteString(")")
}

// remove undeploys an instance, then removes it. It begins after other steps.
func (m *planner) remove(g gone, after ...int) { m.drop(g, m.undeploy(g, after...)...) }

// undeploy undeploys the deployed parts of an instance, inner machines first. It returns what its removal waits for.
func (m *planner) undeploy(g gone, after ...int) []int {
	top := m.isMachine(g.old)
	inner := m.machinesBelow(g.path, g.old)
	if top {
		inner = nil // the manager undeploys them before the machine (LC-82.2)
	}

	for _, path := range append(inner, g.path) {
		switch state := m.state[path]; {
		case state == lifecycle.Undeploying || (state == lifecycle.NotDeployed && !m.arrives(path)):

		default:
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
	}

	return after
}

// arrives reports whether the agent of an instance has an open request that deploys it.
func (m *planner) arrives(path string) bool {
	s := m.status[path]
	return s != nil && s.Requested != nil && *s.Requested != lifecycle.NotDeployed && m.hosted(path)
}

// drop removes an instance that is undeployed by then.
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

// machinesBelow returns the machines inside of an instance, the deepest first.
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

// fits reports whether the new graph allows an existing instance at its place (MOD-93 to MOD-96).
func (m *planner) fits(parent *model.Component, i *model.Instance) bool {
	return m.fitsIn(m.want.App.Graph, parent, i)
}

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

func (m *planner) fitsBelow(parent *model.Component, i *model.Instance) bool {
	return m.allFitIn(m.want.App.Graph, parent, i)
}

// allFitIn reports whether a graph allows an existing instance and those below it. parent is a component of that graph.
func (m *planner) allFitIn(g *model.Graph, parent *model.Component, i *model.Instance) bool {
	if !m.fitsIn(g, parent, i) {
		return false
	}
	c := g.Component(i.Component)
	return !slices.ContainsFunc(i.Children, func(child *model.Instance) bool { return !m.allFitIn(g, c, child) })
}

// graph changes the graph after the removal of instances that do not fit it. g is the new one, or a bridge to it.
func (m *planner) graph(g *model.Graph) {
	if reason := changes(m.have.Graph, g); reason != "" {
		s := Step{Kind: Graph, Reason: reason, Op: manager.SetGraph{Graph: g}}
		m.before = []int{m.step(s, slices.Concat(m.misfits, m.before)...)}
	}
}

// recipes changes the files of recipes, after removed instances were undeployed with the old ones. It also adds a
// step for each running instance with changed files.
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
		switch {
		case m.inPlace(i.Component) && (!onlyProbes(files) || m.upgraded[path]):
			continue // it gets them with its upgrade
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

// onlyProbes reports whether none of the files is used by a recipe.
func onlyProbes(files []string) bool {
	return !slices.ContainsFunc(files, func(name string) bool { return !manager.IsProbeFile(name) })
}

// scripts changes the files of commands, rules, jobs and probes.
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

// upgrade changes the template version of the application, whose targets are used for added machines. If a change is
// refused, the application keeps its version (MG-16).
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

// add adds an instance and starts it if necessary.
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
	case !n.takes && m.want.Start && (n.parent == "" || m.hosted(n.parent)):
		m.start(n.path(), "new instances are started", k)
		m.steps[len(m.steps)-1].Gate = n.gate
	}
}

// hosted reports whether the machine of an instance is deployed.
func (m *planner) hosted(path string) bool {
	state := m.state[m.machineOf(path)]
	return state != lifecycle.NotDeployed && state != lifecycle.Undeploying
}

// machineOf returns the path of the machine of an existing instance: its own, or that of its nearest parent that is
// one.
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

func (m *planner) start(path string, reason i18n.Text, after ...int) {
	m.step(Step{Kind: Start, Path: path, Reason: reason, Op: manager.DeployAndStart{Path: path}}, after...)
}

func sameRecipes(a, b []manager.Recipe) bool {
	return maps.EqualFunc(filesOf(a), filesOf(b), func(x, y map[string]message.File) bool {
		return maps.EqualFunc(x, y, sameFile)
	})
}
