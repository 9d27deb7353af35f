package simulator

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/property"
)

// Storage says what is left of the data on a machine after its end.
type Storage uint8

// The kinds of storage.
const (
	NoVolume      Storage = iota
	DeletedVolume         // its volumes are deleted with it
	KeptVolume            // the next machine at its path gets a volume again
)

// StorageOf returns the storage of a machine, from its data and from the target of its component.
func (o Options) StorageOf(machine *model.Instance) (s Storage) {
	keys := map[string]string{}
	maps.Copy(keys, model.WithDockerNames(o.Targets[machine.Component]))
	maps.Copy(keys, model.WithDockerNames(machine.Data))
	if strings.TrimSpace(keys[model.DockerVolumes]) != "" {
		return KeptVolume
	}
	for key, list := range keys { // a maximum, so the order does not matter
		cloud, is := strings.CutSuffix(key, ".use-block-storage")
		if !is {
			continue
		}
		for _, name := range targetkeys.Items(list) {
			deleted := keys[cloud+".ebs-delete-on-termination."+name] + keys[cloud+".delete-volume-on-termination."+name]
			if s = max(s, DeletedVolume); !strings.EqualFold(deleted, "true") {
				s = KeptVolume
			}
		}
	}
	return s
}

// loss is the end of what an instance had on its disk.
type loss struct {
	component, text string
	volumeOf        string // the machine whose return would undo it; "" if nothing does
}

// recordLosses notes the instances whose disk an action gives up. Another instance of the component counts as a replica.
func (w *World) recordLosses(a *action, undeployed []*property.Instance) {
	for _, i := range undeployed {
		if !w.hasData(i) {
			continue
		}
		machine, component := w.known(w.agentOf(i).path), i.Declared.Component
		replica := func(o *property.Instance) bool {
			return o.Declared.Component == component && !within(o.Path, undeployed[0].Path) && w.hasData(o)
		}
		reason := "its machine has no volume"
		switch s := w.options.StorageOf(machine.Declared); {
		case s == KeptVolume, s == DeletedVolume && !undeployed[0].Machine, slices.ContainsFunc(w.truth.order, replica):
			continue
		case s == DeletedVolume:
			reason = "its volume is deleted with its machine"
		}
		text := fmt.Sprintf("%s undeploys %s, the last %s with data, and %s", a, i.Path, component, reason)
		w.audit.losses = append(w.audit.losses, loss{component: component, text: text})
	}
}

// hasData reports whether software has run on a disk that still exists, and is to stay there.
func (w *World) hasData(i *property.Instance) bool {
	c := w.agentOf(i)
	return !i.Machine && c != nil && w.known(i.Path).ranOn == c.box && c.box.power != gone &&
		w.wanted[i.Path] != lifecycle.NotDeployed
}

// recordAbandonedVolumes notes that an action deletes a machine of the files with a volume, which only a machine at the
// same path would get.
func (w *World) recordAbandonedVolumes(a *action, path string) {
	machine := model.Find(w.files.Instances, path)
	if machine == nil || w.options.StorageOf(machine) != KeptVolume {
		return
	}
	for _, i := range model.Walk(machine.Children) {
		text := fmt.Sprintf("%s deletes %s, and no other machine gets the volume of its %s", a, path, i.Component)
		w.audit.losses = append(w.audit.losses, loss{i.Component, text, path})
	}
}

// LostData describes the first time that automation destroyed data of a component; "" if it never did.
func (w *World) LostData(component string) string {
	for _, l := range w.audit.losses {
		back := w.known(l.volumeOf)
		if l.component == component && (back == nil || w.options.StorageOf(back.Declared) != KeptVolume) {
			return l.text
		}
	}
	return ""
}
