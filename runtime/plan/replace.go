package plan

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// Replacement says that a machine has to be undeployed and created again. Its instances stay in the model.
type Replacement struct {
	Reason i18n.Text
}

// willReplace reports whether the plan replaces the machine at path.
func (p *planner) willReplace(path string) bool {
	_, replaced := p.want.Replace[path]
	return replaced && !p.isRemoved(path)
}

// markReplaced records that the instances of the replaced machines get the new version.
func (p *planner) markReplaced() {
	for path := range model.Walk(p.have.Instances) {
		if len(p.want.Replace) > 0 && p.willReplace(p.machineOf(path)) && !p.isRemoved(path) {
			p.upgraded[path] = true
		}
	}
}

// replaceUnits writes the replacement of machines as one phase. starts are the actions that start the instances on
// them.
func (w *stepWriter) replaceUnits(g *group, units []*unit, starts []search.Action) {
	e := phaseEntry{verb: verbReplace, member: member{group: g}, reason: units[0].reason, started: units[0].after}
	w.writePhase(e, units, func() {
		w.undeployMachines(units)

		for _, a := range starts {
			m := w.members[a.Member]
			w.writeBatch(func() {
				for _, u := range m.group.units[a.From:a.To] {
					path := m.instanceIn(u).path
					w.addStep(Step{
						Kind:   Start,
						Path:   path,
						Reason: u.reason,
						Gate:   true,
						Op:     manager.StartAlone{Path: path, Upgrade: true},
					})
					w.started[path] = true
				}
			})
		}
	})
}

// undeployMachines writes the steps that undeploy the machines that are replaced. The manager drains and stops their
// software first.
func (w *stepWriter) undeployMachines(units []*unit) {
	w.writeBatch(func() {
		for _, u := range units {
			op := manager.Request{Path: u.topInstance().path, State: lifecycle.NotDeployed}
			w.addStep(Step{Kind: Undeploy, Path: op.Path, Reason: u.reason, Destroy: true, Op: op})
		}
	})
}

// restartClients requests the start of the images that run while another image is replaced, because many programs exit
// when they lose their database. The request changes nothing for an image that still runs, so the steps join the last
// phase.
func (w *stepWriter) restartClients() {
	isImage := func(p unitInstance) bool { return isImageService(w.graphOf(p).Policy(p.decl.Component)) }
	interrupts := func(u *unit) bool {
		return (u.replacesMachine || u.stopsFirst) && slices.ContainsFunc(u.before, isImage)
	}
	if !slices.ContainsFunc(w.units, interrupts) {
		return
	}

	var clients []string
	for _, u := range w.units {
		if p := u.topInstance(); u.isKept && isImage(p) && w.isServing(p.path) {
			clients = append(clients, p.path)
		}
	}

	w.writeBatch(func() {
		for _, path := range append(clients, w.startedBeforeOutage()...) {
			w.addStep(Step{
				Kind:   Start,
				Path:   path,
				Reason: "it may have ended with another instance",
				Gate:   true,
				Op:     manager.StartAlone{Path: path},
			})
		}
	})

	w.drafts[len(w.drafts)-1].Last = len(w.steps)
}

// startedBeforeOutage returns the paths of the images that the steps start before they undeploy the machine of another
// image.
func (w *stepWriter) startedBeforeOutage() (paths []string) {
	undeployedAt := map[string]int{}
	startedAt := map[string]int{}
	for _, s := range w.steps {
		if s.Kind == Undeploy {
			undeployedAt[s.Path] = s.Number
		} else if s.Kind == Start && s.Gate {
			startedAt[s.Path] = s.Number
		}
	}

	// lastOutage has, by component, the number of the last step that undeploys one of its machines.
	lastOutage := map[string]int{}
	for _, g := range w.groups {
		image := w.imageOf(g)
		for _, u := range g.units {
			if image != "" && u.replacesMachine {
				lastOutage[image] = max(lastOutage[image], undeployedAt[u.topInstance().path])
			}
		}
	}

	components := slices.Sorted(maps.Keys(lastOutage))
	for _, u := range w.units {
		for _, p := range u.after {
			at := startedAt[p.path]
			goesAwayLater := func(c string) bool { return c != p.decl.Component && lastOutage[c] > at }
			isStartedImage := at > 0 && isImageService(w.graphOf(p).Policy(p.decl.Component))
			if isStartedImage && u.surgeOf == "" && slices.ContainsFunc(components, goesAwayLater) {
				paths = append(paths, p.path)
			}
		}
	}

	return paths
}
