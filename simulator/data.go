package simulator

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/property"
)

// Storage says what remains of the data on a machine after the machine is terminated.
type Storage uint8

// The kinds of storage.
const (
	NoVolume      Storage = iota
	DeletedVolume         // The volumes are deleted with the machine.
	KeptVolume            // The next machine at the same path gets a volume again.
)

// StorageOf returns the kind of storage of a machine, based on its data and on the target of its component.
func (o Options) StorageOf(machine *model.Instance) (s Storage) {
	keys := map[string]string{}
	maps.Copy(keys, model.WithDockerNames(o.Targets[machine.Component]))
	maps.Copy(keys, model.WithDockerNames(machine.Data))
	if strings.TrimSpace(keys[model.DockerVolumes]) != "" {
		return KeptVolume
	}

	for key, list := range keys { // The result is a maximum, so the order does not matter.
		cloud, ok := strings.CutSuffix(key, ".use-block-storage")
		if !ok {
			continue
		}

		for _, name := range targetkeys.Items(list) {
			deleted := keys[cloud+".ebs-delete-on-termination."+name] +
				keys[cloud+".delete-volume-on-termination."+name]
			s = max(s, DeletedVolume)
			if !strings.EqualFold(deleted, "true") {
				s = KeptVolume
			}
		}
	}

	return s
}

// Stateful guesses which components keep data, based on their name, their command line, a backup deployed on them, or
// their volumes.
func (o Options) Stateful(app *model.Application) (components []string) {
	g := app.Graph

	hinted := map[string]bool{}
	lacksVolume := map[string]bool{}
	backup := func(i *model.Instance) bool { return strings.Contains(strings.ToLower(i.Component), "backup") }
	storage := map[string]Storage{} // by path
	for path, i := range model.Walk(app.Instances) {
		c := g.Component(i.Component)
		policy := g.Policy(i.Component)
		if g.IsMachine(c) {
			storage[path] = o.StorageOf(i)
			continue
		}

		storage[path] = storage[model.Parent(path)]

		if policy.Job || model.IsStandIn(i) {
			continue
		}

		if !slices.Contains(components, c.Name) {
			components = append(components, c.Name)
			hinted[c.Name] = services.LooksStateful(g, c)
		}

		hinted[c.Name] = hinted[c.Name] || slices.ContainsFunc(i.Children, backup)
		lacksVolume[c.Name] = lacksVolume[c.Name] || storage[path] == NoVolume
	}

	return slices.DeleteFunc(components, func(c string) bool { return lacksVolume[c] && !hinted[c] })
}

// dataLoss is the loss of the data that an instance had on its disk.
type dataLoss struct {
	component string
	text      i18n.Text
	volumeOf  string // the machine whose return would undo the loss, or "" if nothing can
}

// recordLosses records a data loss for the instances whose machine an action undeploys. The data folder survives any
// other undeployment.
func (w *World) recordLosses(a *action, undeployed []*property.Instance) {
	for _, i := range undeployed {
		losesOnlyCopy := undeployed[0].Machine && w.hasData(i) && !w.isReplicated(i, undeployed[0].Path)
		if !losesOnlyCopy || slices.Contains(w.options.Persistent, i.Declared.Component) {
			continue
		}

		var reason i18n.Text = "its machine has no volume"
		switch w.options.StorageOf(w.lookupInstance(w.agentOf(i).path).Declared) {
		case KeptVolume:
			continue
		case DeletedVolume:
			reason = "its volume is deleted with its machine"
		}

		text := i18n.Textf("%s undeploys %s, which keeps data, and %s", a, i.Path, reason)
		w.audit.losses = append(w.audit.losses, dataLoss{component: i.Declared.Component, text: text})
	}
}

// recordSurge records a data loss if an instance starts on a temporary machine of a rollout and is not replicated.
func (w *World) recordSurge(c *client, i *instance) {
	if w.audit.surge[c.path] != "" && !w.isReplicated(&i.Instance, c.path) {
		text := i18n.Textf("a push starts %s, which keeps data, on a machine that it removes at its end", i.Path)
		w.audit.losses = append(w.audit.losses, dataLoss{component: i.Declared.Component, text: text})
	}
}

// isReplicated reports whether an instance outside the given machine may have the same data as i. Replicas must know
// each other, so their component imports from its own type, or they belong to a cluster.
func (w *World) isReplicated(i *property.Instance, machine string) bool {
	component := i.Declared.Component
	isOwnType := func(imp model.Import) bool { return rollout.Is(w.graph, component, imp.Prefix) }
	imports := func(c *model.Component) bool { return slices.ContainsFunc(c.Imports, isOwnType) }
	peer := func(o *property.Instance) bool {
		return o.Declared.Component == component && !model.Within(o.Path, machine) && w.hasData(o)
	}
	c := w.graph.Component(component)

	member := w.memberAt(i.Path)
	knowsPeers := (member != nil && member.cluster.SharesData()) ||
		(c != nil && slices.ContainsFunc(w.graph.Supers(c), imports))

	return knowsPeers && slices.ContainsFunc(w.truth.order, peer)
}

// hasData reports whether an instance is software that has run on a disk that still exists, and is meant to stay there.
func (w *World) hasData(i *property.Instance) bool {
	c := w.agentOf(i)
	if i.Machine || c == nil {
		return false
	}

	ranOnExistingDisk := w.lookupInstance(i.Path).ranOn == c.machine && c.machine.power != powerGone
	return ranOnExistingDisk && w.wanted[i.Path] != lifecycle.NotDeployed
}

// recordAbandonedVolumes records a data loss if an action deletes a machine that is declared in the files and has a
// volume. Only a machine at the same path would get that volume.
func (w *World) recordAbandonedVolumes(a *action, path string) {
	machine := model.Find(w.files.Instances, path)
	if machine == nil || w.options.StorageOf(machine) != KeptVolume {
		return
	}

	for _, i := range model.Walk(machine.Children) {
		text := i18n.Textf("%s deletes %s, and no other machine gets the volume of its %s", a, path, i.Component)
		w.audit.losses = append(w.audit.losses, dataLoss{i.Component, text, path})
	}
}

// LostDataWords describes the first time that automation destroyed data of the given components. It returns "" if that
// never happened.
func (w *World) LostDataWords(components ...string) i18n.Text {
	for _, l := range w.audit.losses {
		successor := w.lookupInstance(l.volumeOf)
		if !slices.Contains(components, l.component) {
			continue
		}

		if successor == nil || w.options.StorageOf(successor.Declared) != KeptVolume {
			return l.text
		}
	}

	return ""
}
