package manager

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// setRecipes stores the recipe files of components. All requests share the lists, so they must not be modified.
func (a *app) setRecipes(list []Recipe) error {
	recipes := make(map[string][]message.File, len(list))
	for _, r := range list {
		switch {
		case a.graph.Component(r.Component) == nil:
			return i18n.Errorf("recipe of %s: the graph has no such component", r.Component)
		case recipes[r.Component] != nil:
			return i18n.Errorf("recipe of %s: it is given twice", r.Component)
		}
		recipes[r.Component] = sortedFiles(r.Files)
	}

	a.pinVersions(a.withDescendants(a.roots))
	a.recipes = recipes
	return nil
}

func sortedFiles(files []message.File) []message.File {
	files = slices.Clone(files)
	slices.SortFunc(files, func(x, y message.File) int { return strings.Compare(x.Name, y.Name) })
	return files
}

// recipeFiles returns the recipe files of a component. If the component has none, the files of the component that it
// extends are used, and so on (PL-10).
func (a *app) recipeFiles(component string) []message.File {
	return inheritedFiles(a.graph, a.recipes, a.graph.Component(component))
}

// inheritedFiles returns the recipe files of a component, or else of the nearest component that it extends and that has
// files.
func inheritedFiles(g *model.Graph, recipes map[string][]message.File, component *model.Component) []message.File {
	for _, c := range g.Supers(component) {
		if files := recipes[c.Name]; files != nil {
			return files
		}
	}
	return nil
}

// probeFiles returns the probe files of a component, which have its exact name (PL-12): the measures, their properties,
// and the parsed form of both.
func (a *app) probeFiles(component string) []message.File {
	measures := component + ".measures"
	settings := component + ".measures.properties"
	var list []message.File
	for _, f := range a.recipes[component] {
		if f.Name == measures || f.Name == settings || f.Name == component+message.ParsedProbes {
			list = append(list, f)
		}
	}

	if len(list) == 0 || list[0].Name != measures {
		return nil
	}

	return list
}

// setRecipes replaces the recipe files of an application. Later requests refer to them. Changed probe files are sent
// to all instances (MG-62). Other changed files are sent to deployed instances, so that they run the new recipe next
// time, unless they keep their version or the rollout is going to remove them.
func (m *Manager) setRecipes(a *app, list []Recipe) error {
	old := app{recipes: a.recipes, graph: a.graph}

	if err := a.setRecipes(list); err != nil {
		return i18n.Errorf("change the recipes of %s: %w", a.name, err)
	}

	m.markChanged(a)
	m.emit(AppChanged{App: a.name, Kind: Edited, ID: m.corrID})

	previous := &Versions{graph: a.graph, recipes: old.recipes}
	leaving := a.leavingPaths()
	for k := range a.hosts {
		if a.hosts[k].node < 0 || a.hosts[k].modelEpoch == "" {
			continue
		}

		for _, i := range a.agentScope(int32(k)) {
			n := &a.nodes[i]
			set := &message.ProbesSet{Path: n.path, Files: a.probeFiles(n.decl.Component)}
			send := !sameFiles(set.Files, old.probeFiles(n.decl.Component))
			if a.holdsFiles(i) && !a.keepsVersion(i) && !leaving[n.path] {
				send = a.addChangedFiles(set, i, old.recipeFiles(n.decl.Component), previous) || send
			}
			if send {
				m.send(a, int32(k), set, m.corrID)
			}
		}
	}

	return nil
}

// leavingPaths returns the paths of the instances that the rollout is going to remove.
func (a *app) leavingPaths() map[string]bool {
	leaving := map[string]bool{}
	for _, path := range a.rollout.PendingRemovals() {
		if top, ok := a.byPath[path]; ok {
			for _, i := range a.subtreeOf(top) {
				leaving[a.nodes[i].path] = true
			}
		}
	}

	return leaving
}

// addChangedFiles adds the files that an instance lacks to a message. It reports whether there is a change.
func (a *app) addChangedFiles(set *message.ProbesSet, i int32, before []message.File, previous *Versions) bool {
	n := &a.nodes[i]
	versioned := !n.isMachine && !n.version.IsZero()
	if versioned && n.version.Files != previous.Of(n.path, a.findDecl).Files {
		before = nil // the instance has kept even older files
	}

	fresh := changedFiles(a.recipeFiles(n.decl.Component), before, set.Files)
	set.Files = slices.Concat(set.Files, fresh)

	hasWantedFiles := versioned && n.version.Files == a.wantedVersion(i).Files
	if n.isMachine || hasWantedFiles {
		return len(fresh) > 0
	}

	if versioned {
		n.version.Files = a.wantedVersion(i).Files
	}

	if a.hostOf(i).protocol == 0 {
		return len(fresh) > 0
	}

	set.Version = a.wantedVersion(i)
	return len(fresh) > 0 || versioned
}

// holdsFiles reports whether the agent has recipe files for an instance, or is about to receive some.
func (a *app) holdsFiles(i int32) bool {
	if a.nodes[i].state != lifecycle.NotDeployed {
		return true
	}

	for _, q := range a.unanswered { // the result does not depend on the order
		r, ok := q.body.(*message.InstanceRequest)
		isClientRequest := ok && !q.internal
		if isClientRequest && r.Path == a.nodes[i].path && r.Status != lifecycle.NotDeployed {
			return true
		}
	}

	return false
}

func sameFile(x, y message.File) bool {
	return x.Name == y.Name && x.SHA256 == y.SHA256 && x.Mode == y.Mode
}

func sameFiles(x, y []message.File) bool { return slices.EqualFunc(x, y, sameFile) }

// changedFiles returns the current files that are new or changed. It leaves out the files that are sent anyway.
func changedFiles(current, before, sent []message.File) (list []message.File) {
	for _, f := range current {
		same := func(g message.File) bool { return sameFile(f, g) }
		if !slices.ContainsFunc(before, same) && !slices.ContainsFunc(sent, same) {
			list = append(list, f)
		}
	}
	return list
}

// sendProbes sends an agent the probe files of its instances, after the model and before requests (MG-61).
func (m *Manager) sendProbes(a *app, hostIdx int32) {
	if len(a.recipes) == 0 {
		return
	}

	for _, i := range a.agentScope(hostIdx) {
		if files := a.probeFiles(a.nodes[i].decl.Component); files != nil {
			m.publish(a.agentTarget(hostIdx), &message.ProbesSet{Path: a.nodes[i].path, Files: files}, m.corrID)
		}
	}
}

// sendChunk sends a piece of a file to the agent that requested it (MS-65).
func (m *Manager) sendChunk(ev Chunk) {
	a := m.apps[ev.App]
	if a == nil || ev.Data == nil {
		return
	}

	i, ok := a.byPath[ev.Path]
	if ok && a.nodes[i].isMachine && a.nodes[i].state != lifecycle.NotDeployed {
		m.publish(a.agentTarget(a.nodes[i].host), ev.Data, "")
	}
}

// Recipes returns the recipe files of an application, sorted by component. Callers must not change the lists.
func (m *Manager) Recipes(name string) []Recipe {
	a := m.apps[name]
	if a == nil {
		return nil
	}

	list := make([]Recipe, 0, len(a.recipes))
	for _, c := range sortedKeys(a.recipes) {
		list = append(list, Recipe{Component: c, Files: a.recipes[c]})
	}

	return list
}

// UsedFileDigests returns the digests of all files that recipes use. Other files can be deleted.
func (m *Manager) UsedFileDigests() map[string]bool {
	wanted := map[string]bool{}
	for _, name := range m.appNames() {
		for _, r := range append(m.Recipes(name), m.apps[name].rollout.Recipes()...) {
			for _, f := range r.Files {
				wanted[f.SHA256] = true
			}
		}
	}

	return wanted
}
