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

// restartDetail says what a restart or a reload changes for its instance.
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
	path   string
	detail restartDetail
	reason i18n.Text
	old    *model.Instance
	// changed becomes Step.Changed.
	changed []Variable
	// upgrade becomes Step.Upgrade.
	upgrade message.Upgrade
}

// restartFinder finds the instances that stay, but run with other values or recipes than the files have. The keys of
// its maps are paths.
type restartFinder struct {
	*planner
	oldVersions, newVersions *manager.Versions
	// newDecls has the new declarations of the instances whose overrides change.
	newDecls map[string]*model.Instance
	// visited has the instances that were visited, as the manager has them.
	visited map[string]*model.Instance
	// outdatedDigests has Outdated of each manager.Status in which it is set.
	outdatedDigests map[string]string
	// updateFailed has the instances whose last update failed.
	updateFailed map[string]bool
	// busyMachines has the machines whose agent is running a recipe.
	busyMachines map[string]bool
}

// findRestarts fills p.restarts and p.reloads. The list of removals must be complete when it is called.
func (p *planner) findRestarts() {
	f := restartFinder{
		planner:         p,
		oldVersions:     manager.NewVersions(p.have.Graph, p.have.Recipes),
		newVersions:     manager.NewVersions(p.want.App.Graph, p.want.Recipes),
		newDecls:        map[string]*model.Instance{},
		visited:         map[string]*model.Instance{},
		outdatedDigests: map[string]string{},
		updateFailed:    map[string]bool{},
		busyMachines:    map[string]bool{},
	}

	for _, r := range p.valueChanges {
		f.newDecls[r.path] = r.decl
	}

	mayChange := p.graphChanges != "" || p.upgradesAllInPlace() || len(p.changedFiles) > 0
	for _, s := range p.have.Statuses {
		mayChange = mayChange || s.Upgrade != message.UpToDate

		if s.Outdated != "" {
			f.outdatedDigests[s.Path] = s.Outdated
		}
		if p.want.Resume && s.UpdateFailed() {
			f.updateFailed[s.Path] = true
		}
		if !s.Machine && s.State.Transitive() {
			f.busyMachines[p.machineOf(s.Path)] = true
		}
	}

	if mayChange || len(f.newDecls)+len(f.outdatedDigests)+len(f.updateFailed) > 0 {
		f.visitChildren("", "", p.have.Instances, false)
	}
}

// visitChildren looks for restarts and reloads among the children of an instance and below them. covered is true if the
// instance, or one of its parents on the same machine, is restarted.
func (f restartFinder) visitChildren(parentPath, machine string, children []*model.Instance, covered bool) {
	for _, i := range children {
		path := parentPath + "/" + i.Name
		f.visited[path] = i
		switch {
		case f.removedPaths[path]:
			// An instance that is removed needs no restart.

		case f.isUntouched(path):
			// It keeps the version that it runs.

		case f.isMachine(i):
			f.visitChildren(path, path, i.Children, false)

		default:
			r, needed := f.checkInstance(path, machine, i)
			stops := needed && (r.upgrade == message.UpToDate || r.upgrade >= message.Restart)
			f.upgraded[path] = needed
			switch {
			case needed && covered:
				top := f.coveringRestart(path)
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

			f.visitChildren(path, machine, i.Children, covered || stops)
		}
	}
}

// coveringRestart returns the restart that stops the instance at path. It searches backwards, because only the restarts
// on nested machines were found after that restart.
func (f restartFinder) coveringRestart(path string) *restart {
	k := len(f.restarts) - 1
	for !f.restartCovers(f.restarts[k].path, path) {
		k--
	}
	return &f.restarts[k]
}

// checkInstance returns the restart or reload of an instance, and reports whether the instance needs it. An instance
// that is not started gets the new values when it starts, unless it keeps its version. A busy agent is an exception,
// because it may start the instance before it receives the new model.
func (f restartFinder) checkInstance(path, machine string, i *model.Instance) (r restart, needed bool) {
	r = restart{path: path, old: i, detail: withValues}

	state := f.state[path]
	inPlace := f.upgradesInPlace(i.Component)
	started := state == lifecycle.DeployedStarted
	active := f.isActive(path)
	mayStartEarly := f.busyMachines[machine] || (state.Waits() && len(f.busyMachines) > 0)
	keepsVersion := inPlace && active
	if started || keepsVersion || mayStartEarly {
		r.reason, r.changed = f.describeValueChange(path, i)
	}

	need := message.UpToDate
	isStopped := state == lifecycle.DeployedStopped || state == lifecycle.Stopping
	if active {
		need = f.neededUpgrade(path, inPlace)
	} else if inPlace && isStopped {
		values, _ := f.describeValueChange(path, i)
		f.stale[path] = values != "" || f.neededUpgrade(path, true) != message.UpToDate
	}

	hasChanged := need != message.UpToDate || r.reason != ""
	missesRestart := need == message.Restart && r.reason == "" && !f.updateFailed[path]
	staysOutdated := need == message.Redeploy || missesRestart

	switch {
	case inPlace && hasChanged:
		f.describeUpgrade(&r, need, started && !f.updateFailed[path])
	case state == lifecycle.Deploying && !areAllProbeFiles(f.changedFiles[i.Component]):
		// The new files abort the recipe that is running.
		r.reason = f.describeFileChanges(i.Component, f.changedFiles[i.Component])
		r.detail = withRecipes
	case started && staysOutdated:
		f.planner.outdated = append(f.planner.outdated, path)
	}

	if r.reason == "" && f.updateFailed[path] {
		r.detail = withImports
		r.reason = "its update failed"
	}

	return r, r.reason != ""
}

// isActive reports whether an instance is deployed or being deployed, and no user has stopped it.
func (p *planner) isActive(path string) bool {
	s := p.status[path]
	if s == nil || p.state[p.machineOf(path)] == lifecycle.Undeploying {
		return false
	}

	// The agent may already have the request to start the instance, with the previous version.
	startRequested := s.Requested != nil && *s.Requested == lifecycle.DeployedStarted
	starts := startRequested && s.Replay.IsZero() && p.state[p.machineOf(path)] == lifecycle.DeployedStarted

	switch s.State {
	case lifecycle.NotDeployed:
		return starts
	case lifecycle.Undeploying:
		return false
	case lifecycle.DeployedStopped, lifecycle.Stopping:
		return starts || s.Restarting || manager.IsBroken(s.State, s.Failure)
	}

	return true
}

// neededUpgrade returns the kind of upgrade that brings a deployed instance to the version of the files. An instance
// whose upgrade is under way may have its own version or the version of the previous files, so the larger of both
// upgrades is returned.
func (f restartFinder) neededUpgrade(path string, inPlace bool) message.Upgrade {
	s := f.status[path]
	wanted := f.newVersions.Of(path, f.wantedInstance)
	need := manager.UpgradeOf(s.Version, wanted, inPlace)
	if s.Version.IsZero() || s.Restarting {
		need = max(need, manager.UpgradeOf(f.oldVersions.Of(path, f.currentInstance), wanted, inPlace))
	}

	return need
}

// describeUpgrade sets the kind, the detail and the reason of an upgrade in place. Only an instance that serves can be
// reloaded.
func (f restartFinder) describeUpgrade(r *restart, need message.Upgrade, serves bool) {
	if need >= message.Restart {
		r.reason = cmp.Or(r.reason, variableChanges(f.have.Graph, f.want.App.Graph, r.old.Component))
	}

	valuesChanged := r.reason != ""
	r.upgrade = need
	if valuesChanged || !serves {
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
	case !valuesChanged:
		r.detail = withRecipes
	}

	files := slices.DeleteFunc(slices.Clone(f.changedFiles[r.old.Component]), manager.IsProbeFile)
	switch {
	case len(files) > 0 && valuesChanged:
		r.reason = i18n.Textf("%s; %s", f.describeFileChanges(r.old.Component, files), r.reason)
	case len(files) > 0:
		r.reason = f.describeFileChanges(r.old.Component, files)
	case valuesChanged:
		// The reason already names the changed values.
	case f.newDecls[r.path] != nil:
		r.reason = cmp.Or(describeDataChange(r.old, f.newDecls[r.path]), "its values changed")
		r.detail = withValues
	case f.status[r.path].Upgrade == message.UpToDate && f.graphChanges != "":
		r.reason = i18n.Textf("the definition of %s changed", r.old.Component)
	default:
		r.reason = "it runs an earlier version"
	}
}

// describeValueChange describes how the new values of an instance differ from the values that it was started with. The
// reason is "" if they do not differ.
func (f restartFinder) describeValueChange(path string, i *model.Instance) (reason i18n.Text, changed []Variable) {
	g := f.want.App.Graph
	oldValues := message.ValuesOf(f.have.Graph, path, f.currentInstance)
	newValues := message.ValuesOf(g, path, f.wantedInstance)

	startedDigest := f.outdatedDigests[path]
	if startedDigest == "" {
		startedDigest = oldValues.Digest()
	}

	drawn := model.Unset(g, f.wantedInstance(path)) // The manager draws these when the graph changes.
	if f.graphChanges == "" {
		drawn = nil
	}

	if startedDigest == newValues.Digest() && len(drawn) == 0 {
		return "", nil
	}

	ownChanges := differingNames(oldValues.Own, newValues.Own)
	for _, name := range ownChanges {
		changed = append(changed, Variable{i.Component, name})
	}

	switch machineChanges := differingNames(oldValues.Machine, newValues.Machine); {
	case len(ownChanges) > 0:
		return i18n.Textf("the value of %s changed", ownChanges[0]), changed
	case len(machineChanges) > 0:
		return i18n.Textf("the value of %s changed", machineChanges[0]), nil
	case len(drawn) > 0:
		return i18n.Textf("the value of %s changed", drawn[0]), nil
	}

	return "it still runs with previous values", nil
}

// currentInstance returns a visited instance as the manager has it.
func (f restartFinder) currentInstance(path string) *model.Instance { return f.visited[path] }

// wantedInstance returns a visited instance with the overrides that the plan gives it.
func (f restartFinder) wantedInstance(path string) *model.Instance {
	return cmp.Or(f.newDecls[path], f.visited[path])
}

// differingNames returns the sorted names of the variables that were changed, added or removed.
func differingNames(before, after []model.Variable) []string {
	oldValues := comparableValues(before)
	newValues := comparableValues(after)
	allNames := maps.Clone(oldValues)
	maps.Copy(allNames, newValues)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(allNames)), func(name string) bool {
		return oldValues[name] == newValues[name]
	})
}

// restartCovers reports whether restarting the instance at top stops the instance at path.
func (p *planner) restartCovers(top, path string) bool {
	return model.Within(path, top) && p.machineOf(path) == p.machineOf(top)
}

// isRestarted reports whether a restart stops the instance at path.
func (p *planner) isRestarted(path string) bool {
	for at := path; at != "" && len(p.restarts) > 0; at = model.Parent(at) {
		if p.restartAt[at] {
			return p.restartCovers(at, path)
		}
	}
	return false
}

// upgradeStep returns the Restart or Reload step for r.
func (p *planner) upgradeStep(r restart) Step {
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

	if !p.restartAt[r.path] {
		s.Kind = Reload
		s.Destroy = false
		s.Op = manager.Reload{Path: r.path}
	}

	return s
}
