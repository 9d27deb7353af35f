package agent

import (
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// View is the data that a recipe receives (PL-1). It is immutable and may be kept.
type View struct {
	Path, Name, Component, Installer string
	Ancestors                        []Ancestor       // nearest first
	Exports                          []model.Variable // effective values of the exports
	Imports                          []Imports        // sorted by prefix, one entry for each declared prefix
	Data                             map[string]string
	Policy                           model.Policy // settings of the version that the instance has
}

// Ancestor is a direct or indirect parent, whose data recipes receive in ANCESTOR_ variables.
type Ancestor struct {
	Path, Component string
	Exports         []model.Variable
}

// Imports are the imports of one prefix, in order of arrival.
type Imports struct {
	Prefix string
	From   []Import
}

// Import is the data received from one exporter under one prefix (LC-54).
type Import = message.Import

// Change is the changed import that an update recipe handles.
type Change struct {
	Prefix string
	Import
	// Status is DeployedStarted if the import appeared or changed, and DeployedStopped if it disappeared.
	Status lifecycle.State
}

// Run is an effect: run a recipe, then report an Ended with the same ID. Only one recipe runs at a time.
type Run struct {
	ID     uint64
	Op     lifecycle.Operation
	View   View
	Change *Change           // the changed import, for updates only
	For    *message.Envelope // the current message, or nil if the agent acts on its own initiative
	// Remove lists the instances whose directories are deleted after a successful undeployment, before Ended (LC-23).
	Remove []InstanceDir
	// Replace means that Files replaces the files of the recipe before the operation. The directory is not emptied:
	// only files of the previous version are deleted. If CopyOnly is set too, nothing else is done.
	Replace, CopyOnly bool
	// Drained is set for a stop or a restart after the importers have dropped the instance. The effect handler then
	// first waits for open connections.
	Drained bool
	// NoRestart forbids an update to replace the process of a service. The update reports Ended.NeedsRestart instead.
	NoRestart bool
}

// Ended is an event: a recipe has finished.
type Ended struct {
	ID       uint64
	ExitCode int       // 0 after a success
	Error    i18n.Text // reason for the failure, or "" after a success
	Took     time.Duration
	Cause    lifecycle.Cause `json:",omitzero"` // cause of the failure
	// NeedsRestart means that an update with NoRestart has left the process running with its previous imports.
	NeedsRestart bool `json:",omitempty"`
}

// Failed reports whether the recipe failed.
func (e Ended) Failed() bool { return e.ExitCode != 0 || e.Error != "" }

// Cancel is an effect: kill the recipe (LC-132). An Ended follows as for a failure.
type Cancel struct{ ID uint64 }

// Stopping is an event: the process was asked to exit. The agent says goodbye (LC-105). If the reason is message.Ended
// or Replaced, the agent first stops its instances.
type Stopping struct{ Reason string }

// Exit is an effect: exit the process after the last messages are sent.
type Exit struct {
	// Released means that the machine is recycled: the stored state of the agent is deleted too (LC-106).
	Released bool
}

// RemoteImports returns what the instances of this machine import from other machines, as in LatestViews.
func (a *Agent) RemoteImports() (all []Import) {
	viewOf := a.LatestViews()

	for _, i := range a.order {
		for _, imports := range viewOf(a.instances[i].path).Imports {
			for _, from := range imports.From {
				if _, isOwn := a.slotByPath[from.Path]; !isOwn {
					all = append(all, from)
				}
			}
		}
	}

	return all
}

// ViewOf returns the data that a recipe of an instance would get now, or the zero View if the path is unknown.
func (a *Agent) ViewOf(path string) View {
	if i, known := a.slotByPath[path]; known {
		return a.buildView(i)
	}
	return View{}
}

// ExportedPorts returns the ports that the instances of the machine export, whether they are started or not.
func (a *Agent) ExportedPorts() (ports []uint16) {
	for _, i := range a.order {
		for _, v := range a.effectiveExports(i) {
			port, err := strconv.ParseUint(v.Value.Text, 10, 16)
			if err == nil && strings.HasSuffix(strings.ToLower(v.Name), "port") {
				ports = append(ports, uint16(port))
			}
		}
	}

	return ports
}

// buildView returns the data for a recipe of instance i.
func (a *Agent) buildView(i int32) View {
	inst := &a.instances[i]
	v := View{
		Path:      inst.path,
		Name:      inst.decl.Name,
		Component: inst.decl.Component,
		Installer: inst.component.installer,
		Exports:   a.effectiveExports(i),
		Data:      inst.decl.Data,
		Ancestors: a.ancestorsOf(i),
		Policy:    a.policyOf(i),
	}

	if n := len(inst.component.prefixes); n > 0 {
		v.Imports = make([]Imports, n)
		for k, p := range inst.component.prefixes {
			v.Imports[k] = Imports{Prefix: p.name, From: inst.imports[k]}
		}
	}

	return v
}

// ancestorsOf returns the ancestors of an instance on this machine, followed by the ancestors of the machine.
func (a *Agent) ancestorsOf(i int32) []Ancestor {
	if known := a.instances[i].cachedAncestors; known != nil {
		return known
	}

	above := a.model.Ancestors
	list := make([]Ancestor, 0, int(a.instances[i].depth)+len(above))
	for child := i; a.instances[child].parent >= 0; child = a.instances[child].parent {
		inst := &a.instances[a.instances[child].parent]
		list = append(list, Ancestor{Path: inst.path, Component: inst.decl.Component, Exports: a.parentValues(child)})
	}

	for k := len(above) - 1; k >= 0; k-- {
		list = append(list, Ancestor{Path: above[k].Path, Component: above[k].Component, Exports: above[k].Exports})
	}

	a.instances[i].cachedAncestors = list
	return list
}
