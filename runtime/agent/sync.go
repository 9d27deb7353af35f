package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// syncTimeout is how long an ImportsSync waits for versions. The next event, such as a heartbeat, then answers it.
const syncTimeout = 10 * time.Second

// pendingSync holds the last ImportsSync until it is answered. If the agent restarts, the manager asks again.
type pendingSync struct {
	ID       string
	Versions []message.ExportVersion `json:",omitempty"` // never modified
	Until    time.Time
}

// isCoordinated reports whether the manager knows that this agent supports message.SyncProtocol.
func (a *Agent) isCoordinated() bool { return a.model != nil && a.model.Coordinated }

// answerSync answers the pending ImportsSync if its versions have arrived or it has timed out. It must not be called
// while a recipe is running.
func (a *Agent) answerSync() {
	if a.pendingSync == nil {
		return
	}

	answer := &message.ImportsSynced{Request: a.pendingSync.ID}
	for _, v := range a.pendingSync.Versions {
		if a.hasApplied(v) {
			continue
		}
		if a.now.Before(a.pendingSync.Until) {
			return
		}
		answer.Missing = append(answer.Missing, v.Path)
	}

	if answer.Missing != nil {
		a.requestImports(a.order)
	}

	for _, i := range a.order {
		inst := &a.instances[i]
		for _, p := range inst.publications {
			answer.Exports = append(answer.Exports, message.ExportVersion{
				App:       p.add.App,
				Prefix:    p.add.Prefix,
				Path:      inst.path,
				Gen:       p.add.Gen,
				Seq:       inst.pubSeq,
				Withdrawn: !inst.published,
				External:  p.external,
				For:       p.add.For,
			})
		}
	}

	a.pendingSync = nil
	a.dirty = true
	a.send(answer)
}

// hasApplied reports whether all instances that import an export have version v of it, or a newer version.
func (a *Agent) hasApplied(v message.ExportVersion) bool {
	from := source{v.App, v.Prefix, v.Path}
	last := a.received[from]
	order := compareVersions(last.gen, last.seq, v.Gen, v.Seq)
	isGenerationClosed := last.final && last.gen == v.Gen
	isKeptJobExport := v.Withdrawn && a.isDoneJobExport(from)
	if order > 0 || isGenerationClosed || isKeptJobExport {
		return true
	}

	for _, i := range a.importers[v.Prefix] {
		inst := &a.instances[i]
		k := inst.component.prefixIndex(v.Prefix)
		if k < 0 || inst.component.prefixes[k].external != v.External ||
			!a.importsFrom(inst, &inst.component.prefixes[k], &importUpdate{source: from}) {
			continue
		}

		wants := !v.Withdrawn && a.isConsumer(v.For, v.Path, inst)
		has := slices.ContainsFunc(inst.imports[k], func(held message.Import) bool {
			return held.Path == v.Path && held.App == v.App
		})
		isMissing := wants && !has
		isOutdated := has && order < 0
		if isMissing || isOutdated {
			return false
		}
	}

	return true
}
