package plan

import (
	"cmp"
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// The details of a Restart.
const (
	_ restartDetail = iota
	withValues
	withRecipes
	withImports
	withDeploy
	withTemplates
	withFiles
)

// restartDetail is what a restart or a reload brings to its instance.
type restartDetail uint8

var restartDetails = [...]i18n.Text{
	withValues:    "with new values",
	withRecipes:   "with new recipes",
	withImports:   "with its present imports",
	withDeploy:    "and deploy it again",
	withTemplates: "with new templates",
	withFiles:     "with new files",
}

// restart is an instance that is stopped and started in place, with the software on it.
type restart struct {
	path    string
	detail  restartDetail
	reason  i18n.Text
	old     *model.Instance
	changed []Variable      // see Step
	upgrade message.Upgrade // see Step
}

// restartFinder finds the instances that stay, but run with other values or recipes than the files have.
type restartFinder struct {
	*planner
	was, is  *manager.Versions
	decls    map[string]*model.Instance // where overrides change
	visited  map[string]*model.Instance // as the manager has them
	outdated map[string]string          // see manager.Status
	behind   map[string]bool            // instances whose last update failed
	working  map[string]bool            // machines whose agent runs a recipe
}

// findRestarts fills m.restarts. It needs the complete list of the instances that leave.
func (m *planner) findRestarts() {
	f := restartFinder{
		planner:  m,
		was:      manager.NewVersions(m.have.Graph, m.have.Recipes),
		is:       manager.NewVersions(m.want.App.Graph, m.want.Recipes),
		decls:    map[string]*model.Instance{},
		visited:  map[string]*model.Instance{},
		outdated: map[string]string{},
		behind:   map[string]bool{},
		working:  map[string]bool{},
	}

	for _, r := range m.revalued {
		f.decls[r.path] = r.decl
	}

	changes := m.graphChanges != "" || m.allInPlace() || len(m.changedFiles) > 0
	for _, s := range m.have.Statuses {
		changes = changes || s.Upgrade != message.UpToDate

		if s.Outdated != "" {
			f.outdated[s.Path] = s.Outdated
		}
		if m.want.Resume && s.UpdateFailed() {
			f.behind[s.Path] = true
		}
		if !s.Machine && s.State.Transitive() {
			f.working[m.machineOf(s.Path)] = true
		}
	}

	if changes || len(f.decls)+len(f.outdated)+len(f.behind) > 0 {
		f.visit("", "", m.have.Instances, false)
	}
}

// visit searches the children of an instance. covered is true if the instance or a parent on its machine is restarted.
func (f restartFinder) visit(above, machine string, children []*model.Instance, covered bool) {
	for _, i := range children {
		path := above + "/" + i.Name
		f.visited[path] = i
		switch {
		case f.leaving[path]:

		case f.isMachine(i):
			f.visit(path, path, i.Children, false)

		default:
			r, needed := f.check(path, machine, i)
			stops := needed && (r.upgrade == message.UpToDate || r.upgrade >= message.Restart)
			f.upgraded[path] = needed
			switch {
			case needed && covered:
				top := f.covering(path)
				top.changed = append(top.changed, r.changed...)
				if r.upgrade == message.Redeploy {
					top.reason = i18n.Join("; ", top.reason, i18n.Textf("%s is deployed again", path))
				}
			case stops:
				f.restarts = append(f.restarts, r)
				f.restartAt[path] = true
			case needed:
				f.reloads = append(f.reloads, r)
			}

			f.visit(path, machine, i.Children, covered || stops)
		}
	}
}

// covering returns the restart that stops an instance. Only those of nested machines were found after it.
func (f restartFinder) covering(path string) *restart {
	k := len(f.restarts) - 1
	for !f.covers(f.restarts[k].path, path) {
		k--
	}
	return &f.restarts[k]
}

// check reports whether an instance needs a restart or a reload. Unless it keeps its version, one that is not started
// gets the new values when it starts, except if its agent is busy: then its start may come before the new model.
func (f restartFinder) check(path, machine string, i *model.Instance) (r restart, needed bool) {
	r = restart{path: path, old: i, detail: withValues}

	state := f.state[path]
	inPlace := f.inPlace(i.Component)
	started := state == lifecycle.DeployedStarted
	active := f.active(path)
	if started || (inPlace && active) || f.working[machine] || (state.Waits() && len(f.working) > 0) {
		r.reason, r.changed = f.otherValues(path, i)
	}

	need := message.UpToDate
	if active {
		need = f.need(path, inPlace)
	} else if inPlace && (state == lifecycle.DeployedStopped || state == lifecycle.Stopping) {
		values, _ := f.otherValues(path, i)
		f.stale[path] = values != "" || f.need(path, true) != message.UpToDate
	}

	switch {
	case inPlace && (need != message.UpToDate || r.reason != ""):
		f.describe(&r, need, started && !f.behind[path])
	case state == lifecycle.Deploying && !onlyProbes(f.changedFiles[i.Component]): // the new files end its recipe
		r.reason = f.changeOf(i.Component, f.changedFiles[i.Component])
		r.detail = withRecipes
	case started && (need == message.Redeploy || (need == message.Restart && r.reason == "" && !f.behind[path])):
		f.planner.outdated = append(f.planner.outdated, path)
	}

	if r.reason == "" && f.behind[path] {
		r.detail = withImports
		r.reason = "its update failed"
	}

	return r, r.reason != ""
}

// active reports whether an instance is deployed or being deployed, and no user has stopped it.
func (m *planner) active(path string) bool {
	s := m.status[path]
	if s == nil || m.state[m.machineOf(path)] == lifecycle.Undeploying {
		return false
	}

	// Its agent may have the request already, with the former version.
	starts := s.Requested != nil && *s.Requested == lifecycle.DeployedStarted && s.Replay.IsZero() &&
		m.state[m.machineOf(path)] == lifecycle.DeployedStarted
	switch s.State {
	case lifecycle.NotDeployed:
		return starts
	case lifecycle.Undeploying:
		return false
	case lifecycle.DeployedStopped, lifecycle.Stopping:
		return starts || s.Restarting || manager.Broken(s.State, s.Failure)
	}

	return true
}

// need returns what brings a deployed instance to the version of the files. One whose upgrade is under way has its own
// version or that of the former files, whichever needs more.
func (f restartFinder) need(path string, inPlace bool) message.Upgrade {
	s := f.status[path]
	wanted := f.is.Of(path, f.wanted)
	need := manager.UpgradeOf(s.Version, wanted, inPlace)
	if s.Version.IsZero() || s.Restarting {
		need = max(need, manager.UpgradeOf(f.was.Of(path, f.present), wanted, inPlace))
	}

	return need
}

// describe completes the upgrade of an instance in place. Only one that serves can be reloaded.
func (f restartFinder) describe(r *restart, need message.Upgrade, serves bool) {
	if need >= message.Restart {
		r.reason = cmp.Or(r.reason, variableChanges(f.have.Graph, f.want.App.Graph, r.old.Component))
	}

	values := r.reason != ""
	r.upgrade = need
	if values || !serves {
		r.upgrade = max(need, message.Restart)
	}

	switch {
	case r.upgrade == message.Redeploy:
		r.detail = withDeploy
		r.changed = nil
	case r.upgrade == message.Reload:
		r.detail = withTemplates
	case r.upgrade == message.Copy:
		r.detail = withFiles
	case !values:
		r.detail = withRecipes
	}

	files := slices.DeleteFunc(slices.Clone(f.changedFiles[r.old.Component]), manager.IsProbeFile)
	switch {
	case len(files) > 0 && values:
		r.reason = i18n.Textf("%s; %s", f.changeOf(r.old.Component, files), r.reason)
	case len(files) > 0:
		r.reason = f.changeOf(r.old.Component, files)
	case values:
	case f.decls[r.path] != nil:
		r.reason = cmp.Or(otherData(r.old, f.decls[r.path]), "its values changed")
		r.detail = withValues
	case f.status[r.path].Upgrade == message.UpToDate && f.graphChanges != "":
		r.reason = i18n.Textf("the definition of %s changed", r.old.Component)
	default:
		r.reason = "it runs an earlier version"
	}
}

// otherValues describes how the values of an instance differ from those that it was started with; "" if they do not.
func (f restartFinder) otherValues(path string, i *model.Instance) (reason i18n.Text, changed []Variable) {
	g := f.want.App.Graph
	was := message.ValuesOf(f.have.Graph, path, f.present)
	is := message.ValuesOf(g, path, f.wanted)

	started := f.outdated[path]
	if started == "" {
		started = was.Digest()
	}

	drawn := model.Unset(g, f.wanted(path)) // the manager draws them with the change of the graph
	if f.graphChanges == "" {
		drawn = nil
	}

	if started == is.Digest() && len(drawn) == 0 {
		return "", nil
	}

	own := differing(was.Own, is.Own)
	for _, name := range own {
		changed = append(changed, Variable{i.Component, name})
	}

	switch ofMachine := differing(was.Machine, is.Machine); {
	case len(own) > 0:
		return i18n.Textf("the value of %s changed", own[0]), changed
	case len(ofMachine) > 0:
		return i18n.Textf("the value of %s changed", ofMachine[0]), nil
	case len(drawn) > 0:
		return i18n.Textf("the value of %s changed", drawn[0]), nil
	}

	return "it still runs with former values", nil
}

// present returns an instance that was visited, as the manager has it.
func (f restartFinder) present(path string) *model.Instance { return f.visited[path] }

// wanted returns an instance that was visited, with the overrides that it gets.
func (f restartFinder) wanted(path string) *model.Instance {
	return cmp.Or(f.decls[path], f.visited[path])
}

// differing returns the names of the variables that were changed, added or removed, sorted.
func differing(before, after []model.Variable) []string {
	was := byVariable(before)
	is := byVariable(after)
	both := maps.Clone(was)
	maps.Copy(both, is)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(both)), func(name string) bool { return was[name] == is[name] })
}

// covers reports whether the restart of the instance at top stops the one at path.
func (m *planner) covers(top, path string) bool {
	return model.Within(path, top) && m.machineOf(path) == m.machineOf(top)
}

// restarted reports whether a restart stops the instance at a path.
func (m *planner) restarted(path string) bool {
	for at := path; at != "" && len(m.restarts) > 0; at = model.Parent(at) {
		if m.restartAt[at] {
			return m.covers(at, path)
		}
	}
	return false
}

func (m *planner) upgradeStep(r restart) Step {
	s := Step{
		Kind:    Restart,
		Path:    r.path,
		Detail:  restartDetails[r.detail],
		Reason:  r.reason,
		Destroy: true,
		Gate:    true,
		Op:      manager.Restart{Path: r.path},
		Changed: r.changed,
		Upgrade: r.upgrade,
	}

	if !m.restartAt[r.path] {
		s.Kind = Reload
		s.Destroy = false
		s.Op = manager.Reload{Path: r.path}
	}

	return s
}
