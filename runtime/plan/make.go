package plan

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// Make returns the steps that bring a running application to the state of its files. It is a pure function.
func Make(want Want, have Have) Plan {
	if have.Graph == nil {
		m := &planner{want: want}
		m.create()
		return Plan{Steps: m.steps, context: want.Context}
	}

	want.Recipes = withDeployedModes(want, have)
	lines := linesFor(want, have)

	isService := func(s manager.Status) bool {
		return want.App.Graph.Policy(s.Component).Service() || have.Graph.Policy(s.Component).Service()
	}
	unfinished := func(s manager.Status) bool { return s.Surge || s.Weight != nil }
	followsLines := len(lines) > 0 && !want.Live
	changesMachines := len(want.Replace)+len(want.First) > 0
	want.phased = followsLines || want.AtOnce || changesMachines || slices.ContainsFunc(have.Statuses, unfinished)
	want.Restart = want.Restart || want.phased || secretsNeedRestart(want, have)

	if !want.Restart && !want.App.Rollout && !slices.ContainsFunc(have.Statuses, isService) {
		return compare(want, have).inWaves()
	}

	lines = append(lines, overlapLines(want, have, lines)...)
	p := ordered(want, have, lines)
	// The plan for a saved file is never refused, so conflicting lines are dropped.
	for want.Live && p.Conflict != nil && len(lines) > 0 {
		lines = slices.DeleteFunc(lines, func(l rollout.Line) bool {
			return p.Conflict.Lines == nil || l.Number == p.Conflict.Lines[0].Number
		})
		p = ordered(want, have, lines)
	}

	if p.Conflict != nil {
		p.Conflict.Fixes = p.Conflict.findFixes(want, have, lines)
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
	m := compare(want, have)
	return len(m.restarts)+len(m.reloads) > 0 || !m.inWaves().Empty()
}

// findDifferences compares an existing application with its files, and returns a planner that holds the differences.
func compare(want Want, have Have) *planner {
	m := &planner{
		want:      want,
		have:      have,
		state:     map[string]lifecycle.State{},
		busy:      map[string]bool{},
		removed:   map[string]int{},
		failed:    map[string]bool{},
		status:    map[string]*manager.Status{},
		leaving:   map[string]bool{},
		restartAt: map[string]bool{},
		upgraded:  map[string]bool{},
		stale:     map[string]bool{},
	}

	for k, s := range have.Statuses {
		m.state[s.Path] = s.State
		m.status[s.Path] = &have.Statuses[k]
		m.failed[s.Path] = s.State != lifecycle.DeployedStarted &&
			s.Failure != nil && s.Failure.Operation == lifecycle.Start.String()

		if s.State == lifecycle.NotDeployed {
			continue
		}

		for at := len(s.Path); at > 0; at = strings.LastIndexByte(s.Path[:at], '/') {
			m.busy[s.Path[:at]] = true
		}
	}

	m.graphChanges = changes(have.Graph, want.App.Graph)
	m.changedFiles, m.changeKinds = changedFiles(have, want)
	m.descriptor()
	m.level("", nil, have.Instances, want.App.Instances, have.Files)
	m.rename()

	for _, g := range m.gone {
		m.leaving[g.path] = true
	}

	m.findRestarts()
	m.markReplaced()
	m.findReruns()

	return m
}

// upgradesAllInPlace reports whether all components are upgraded in place.
func (m *planner) allInPlace() bool { return m.want.Restart || m.want.App.Rollout }

// upgradesInPlace reports whether the instances of a component are upgraded in place. They then keep their version
// until their turn, and are never undeployed for a change.
func (m *planner) inPlace(component string) bool {
	return m.allInPlace() || m.want.App.Graph.Policy(component).Service() || m.have.Graph.Policy(component).Service()
}

// planner holds the differences between an application and its files, and collects the steps that resolve them. Unless
// noted otherwise, the keys of its maps are paths of instances.
type planner struct {
	want   Want
	have   Have
	state  map[string]lifecycle.State
	status map[string]*manager.Status
	// removedPaths has the paths of all removals.
	leaving map[string]bool
	gone    []gone
	new     []added
	// kept has the instances that stay although they are not in the files.
	kept    []string
	refused []Refusal
	steps   []Step
	// hasDeployed is true for each path with a deployed instance at it or below it.
	busy map[string]bool
	// startFailed is true for the instances whose last start failed.
	failed map[string]bool

	// graphChanges describes how the graph changes, and is "" if it does not.
	graphChanges i18n.Text
	// changedFiles has the names of the changed recipe files, by component.
	changedFiles map[string][]string
	changeKinds  map[changedFile]changeKind
	revalued     []revalued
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

	// misfitSteps has the numbers of the Remove steps that must precede the change of the graph.
	misfits []int
	// removeStepAt has the number of the Remove step of each removed instance.
	removed map[string]int
	// prerequisites has the numbers of the steps that additions wait for, such as the changes of graph and recipes.
	before []int
}

// removal is an instance to remove.
type gone struct {
	path   string
	reason i18n.Text
	old    *model.Instance
	// parent is the component of the parent instance in the new graph. It is nil for a root instance.
	parent *model.Component
}

// addition is an instance to add.
type added struct {
	parent string
	decl   *model.Instance
	reason i18n.Text
	// previousState is the state of the instance that this one replaces.
	again lifecycle.State
	// isReplacement is true if the instance takes the place of a removed instance.
	takes bool
	// gate becomes Step.Gate of the step that starts the instance.
	gate bool
}

func (a added) path() string { return a.parent + "/" + a.decl.Name }

// addStep appends a step that waits for the steps in after, and returns its number.
func (m *planner) step(s Step, after ...int) int {
	s.Number = len(m.steps) + 1
	s.After = slices.Compact(slices.Sorted(slices.Values(after)))
	m.steps = append(m.steps, s)
	return s.Number
}

// refuse records a change that is not possible.
func (m *planner) refuse(kind Kind, path string, text, reason i18n.Text) {
	m.refused = append(m.refused, Refusal{Kind: kind, Path: path, Text: text, Reason: reason})
}

// createApplication adds the steps that create the application and, if wanted, start it.
func (m *planner) create() {
	k := m.step(Step{
		Kind:   Create,
		Reason: "it does not exist",
		Op:     manager.Create{Template: m.want.App, Recipes: m.want.Recipes},
	})

	if m.want.Start {
		m.start("", "new instances are started", k)
	}
}

// compareDescriptor adds the step or the refusals for a changed descriptor. The manager can change only the
// description, because other applications depend on the rest.
func (m *planner) descriptor() {
	old := m.have.Descriptor
	now := m.want.App.Descriptor
	const again i18n.Text = "create the application again from its files"
	// An application may have a name of its own, which differs from the name of its template.
	if old.Name != now.Name && old.Name != "" && m.have.Template.Name != now.Name {
		m.refuse(Rename, "", i18n.Textf("change the name to %s", now.Name),
			i18n.Textf("the name of an application cannot change, it is %s; %s", old.Name, again))
	}

	same := old.ExportsPrefix == now.ExportsPrefix &&
		slices.EqualFunc(old.Exports, now.Exports, func(a, b model.Export) bool {
			return a.Variable == b.Variable && a.Alias == b.Alias
		})

	if !same {
		m.refuse(Describe, "", "change the external exports", "other applications may hold them; "+again)
	}

	if old.Description != now.Description {
		m.step(Step{
			Kind:   Describe,
			Reason: "changed in the descriptor",
			Op:     manager.Describe{Description: now.Description},
		})
	}
}

// compareSiblings compares the existing children of the instance at parentPath with the wanted children, and then the
// children of those that stay. parent is the component of that instance in the new graph, and previous lists its
// children in the previous files.
func (m *planner) level(above string, parent *model.Component, have, want, files []*model.Instance) {
	g := m.want.App.Graph
	want = asNamed(want, have)
	files = asNamed(files, have)

	there := byName(have)
	wanted := byName(want)
	filed := byName(files)
	for _, old := range have {
		path := above + "/" + old.Name

		now := wanted[old.Name]
		said := filed[old.Name]
		original := m.originalOf(path, old, wanted)
		copied := said != nil && said.Data[manager.ByRule] == "" && m.inCopy(above)
		wasDeclared := (m.have.Files == nil || said != nil) && old.Data[manager.ByRule] == ""

		switch {
		case m.status[path] != nil && m.status[path].Surge:
			m.gone = append(m.gone, gone{path, "the surge of an earlier rollout ends", old, parent})
			delete(there, old.Name)
		case now == nil && m.atWork(path) && m.fits(parent, old):
			m.kept = append(m.kept, path)
		case now == nil && (copied || wasDeclared):
			m.gone = append(m.gone, gone{path, "not in the files", old, parent})
		case now == nil && !m.fits(parent, old):
			m.gone = append(m.gone, gone{
				path, "added while the application ran; the new graph does not allow it at this place", old, parent,
			})
		case now == nil && original != nil:
			m.kept = append(m.kept, path)
			now = m.want.Revisions.inTree(path, asCopy(original, old))
			m.both(path, parent, old, now, cmp.Or(filed[original.Name], there[original.Name]))
		case now == nil:
			m.kept = append(m.kept, path)
			m.revalue(path, old, m.want.Revisions.in(path, m.withoutPreviousPorts(old)))
			m.level(path, g.Component(old.Component), old.Children, nil, nil)
		default:
			m.both(path, parent, old, now, said)
		}
	}

	for _, now := range want {
		if there[now.Name] == nil {
			m.new = append(m.new, added{parent: above, decl: now, reason: "new"})
		}
	}
}

// isRunningJob reports whether the instance at path is a job that has not finished, such as a backup that a command has
// started.
func (m *planner) atWork(path string) bool {
	s := m.status[path]
	return s != nil && s.Job && s.Failure == nil && (s.State == lifecycle.Deploying || s.State == lifecycle.Starting)
}

// compareInstance decides whether an instance that exists and is wanted stays, gets other values or is replaced. If it
// is not replaced, its children are compared too. previous is its declaration in the previous files, or nil.
func (m *planner) both(path string, parent *model.Component, old, now, said *model.Instance) {
	stored := old
	old = adopted(old, now)

	another := m.another(path, old, now)
	decl := old
	settings := i18n.Text("")
	if another == "" {
		decl, settings = m.ownValues(path, old, now, said)
	}
	if settings == "" {
		settings = otherData(old, now)
	}

	machine := m.want.App.Graph.IsMachine(m.want.App.Graph.Component(now.Component))
	onlySettingsChanged := another == "" && settings != ""
	takesSettings := func() bool { return m.replaces(path) || (!machine && m.staysInPlace(path, old)) }

	switch {
	case onlySettingsChanged && takesSettings():
		decl = m.withDrawnPorts(path, old, now)
		decl.Data = now.Data
		m.revalue(path, stored, decl)

	case onlySettingsChanged && machine && m.deployed(path):
		m.refuse(Add, path, "[[step]]change",
			i18n.Textf("%s; the settings of a deployed machine cannot change: undeploy it first", settings))
		last := &m.refused[len(m.refused)-1]
		last.Settings = true
		last.Ports = publishedPorts(old) != publishedPorts(now)

	case another != "" || settings != "":
		reason := another
		if reason == "" {
			reason = settings
			if m.deployed(path) {
				m.replaced = append(m.replaced, path)
			}
		}

		if extra := m.extra(path, old, now, said); extra != "" {
			reason = i18n.Join("; ", reason, i18n.Textf("%s is removed too", extra))
		}

		m.gone = append(m.gone, gone{path, reason, old, parent})
		up := model.Parent(path)
		m.new = append(m.new, added{parent: up, decl: now, reason: reason, again: m.state[path], takes: true})
		return

	default:
		m.revalue(path, stored, decl)
	}

	var below []*model.Instance
	if said != nil {
		below = said.Children
	}

	m.level(path, m.want.App.Graph.Component(now.Component), old.Children, now.Children, below)
}

// staysInPlace reports whether an instance, or a deployed instance below it, must not be undeployed when its settings
// change.
func (m *planner) staysInPlace(path string, old *model.Instance) bool {
	for below, i := range model.Walk([]*model.Instance{old}) {
		isAffected := i == old || m.deployed(model.Parent(path)+below)
		if isAffected && m.inPlace(i.Component) {
			return true
		}
	}
	return false
}

// findUndeclaredChild returns the path of an instance that was added below old while the application ran, and that
// would be removed with old. It returns "" if there is none.
func (m *planner) extra(path string, old, now, said *model.Instance) string {
	if m.have.Files == nil {
		return ""
	}

	wanted := byName(now.Children)
	filed := map[string]*model.Instance{}
	if said != nil {
		filed = byName(said.Children)
	}

	for _, c := range old.Children {
		n := wanted[c.Name]
		s := filed[c.Name]
		if n == nil && s == nil {
			return path + "/" + c.Name
		}

		if n != nil {
			if deeper := m.extra(path+"/"+c.Name, c, n, s); deeper != "" {
				return deeper
			}
		}
	}

	return ""
}

// replacementReason returns why an instance must be removed and added again instead of only getting other values, or ""
// if it can stay.
func (m *planner) another(path string, old, now *model.Instance) i18n.Text {
	if old.Component != now.Component {
		return i18n.Textf("was %s, is %s", old.Component, now.Component)
	}

	before := m.have.Graph
	after := m.want.App.Graph
	was := before.Component(old.Component)
	is := after.Component(now.Component)
	if was == nil || is == nil {
		return ""
	}

	a := before.Installer(was)
	b := after.Installer(is)
	kindChanged := before.IsMachine(was) != after.IsMachine(is)
	if kindChanged || (a != b && m.deployed(path)) {
		return i18n.Textf("the installer of %s was %s, is %s", now.Component, a, b)
	}

	return ""
}

// sameSettings reports whether two instances have the same overrides and data. It ignores random ports,
// because the manager may choose them (MOD-122).
func (m *planner) sameSettings(old, now *model.Instance) bool {
	before := values(old)
	after := values(now)
	random := m.randoms(now)
	drop := func(name, _ string) bool { return slices.Contains(random, name) }
	maps.DeleteFunc(before, drop)
	maps.DeleteFunc(after, drop)

	return maps.Equal(before, after) && otherData(old, now) == ""
}

// describeDataChange describes how the data of an instance changed, or returns "" if they did not. Channels are
// ignored, because they have no meaning for the manager.
func otherData(old, now *model.Instance) i18n.Text {
	before := model.WithDockerNames(old.Data)
	after := model.WithDockerNames(now.Data)
	if maps.Equal(before, after) {
		return ""
	}

	if changed := ChangedSecrets(manager.RevisionsIn(before), manager.RevisionsIn(after)); changed != "" {
		return changed
	}

	return difference("the data %s", namedLike(before, now.Data, old.Data), namedLike(after, now.Data, old.Data))
}

// publishedPorts returns the ports that the data of a machine publish.
func publishedPorts(i *model.Instance) string {
	return model.WithDockerNames(i.Data)[model.DockerPorts]
}

// withKeysLike returns a copy of data in which each key is spelled as in the first of the examples that has it.
func namedLike(data map[string]string, examples ...map[string]string) map[string]string {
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
func (m *planner) randoms(i *model.Instance) (names []string) {
	g := m.want.App.Graph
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
func values(i *model.Instance) map[string]string {
	all := make(map[string]string, len(i.Overrides))
	for _, o := range i.Overrides {
		all[o.Name] = o.Value
	}
	return all
}

// describeFirstDifference describes the first key that differs between two maps, or returns "" if they are equal.
// format turns the key into a phrase. The values are left out, because they may be secrets.
func difference(what i18n.Text, before, after map[string]string) i18n.Text {
	both := maps.Clone(before)
	if both == nil {
		both = map[string]string{}
	}

	maps.Copy(both, after)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		was, had := before[name]
		is, ok := after[name]
		switch {
		case had && !ok:
			return i18n.Textf("[[value]]%s is no longer set", i18n.Textf(what, name))
		case !had && ok:
			return i18n.Textf("[[value]]%s is set", i18n.Textf(what, name))
		case was != is:
			return i18n.Textf("[[value]]%s changed", i18n.Textf(what, name))
		}
	}

	return ""
}

// isDeployed reports whether the instance at path, or an instance below it, is deployed.
func (m *planner) deployed(path string) bool { return m.busy[path] }

// indexByName indexes sibling instances by name.
func byName(list []*model.Instance) map[string]*model.Instance {
	all := make(map[string]*model.Instance, len(list))
	for _, i := range list {
		all[i.Name] = i
	}
	return all
}
