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
func (a *Agent) coordinated() bool { return a.model != nil && a.model.Coordinated }

// answerSync answers the pending ImportsSync if its versions have arrived or it has timed out. It must not be called
// while a recipe is running.
func (a *Agent) answerSync() {
	if a.sync == nil {
		return
	}

	answer := &message.ImportsSynced{Request: a.sync.ID}
	for _, v := range a.sync.Versions {
		if a.holds(v) {
			continue
		}
		if a.now.Before(a.sync.Until) {
			return
		}
		answer.Missing = append(answer.Missing, v.Path)
	}

	if answer.Missing != nil {
		a.requestAll(a.order)
	}

	for _, i := range a.order {
		in := &a.insts[i]
		for _, p := range in.sent {
			answer.Exports = append(answer.Exports, message.ExportVersion{
				App:       p.add.App,
				Prefix:    p.add.Prefix,
				Path:      in.path,
				Gen:       p.add.Gen,
				Seq:       in.pubSeq,
				Withdrawn: !in.live,
				External:  p.external,
				For:       p.add.For,
			})
		}
	}

	a.sync = nil
	a.dirty = true
	a.send(answer)
}

// hasApplied reports whether all instances that import an export have version v of it, or a newer version.
func (a *Agent) holds(v message.ExportVersion) bool {
	from := source{v.App, v.Prefix, v.Path}
	last := a.heard[from]
	age := compareVersions(last.gen, last.seq, v.Gen, v.Seq)
	isGenerationClosed := last.final && last.gen == v.Gen
	isKeptJobExport := v.Withdrawn && a.jobDone(from)
	if age > 0 || isGenerationClosed || isKeptJobExport {
		return true
	}

	for _, i := range a.byPref[v.Prefix] {
		in := &a.insts[i]
		k := in.kind.index(v.Prefix)
		if k < 0 || in.kind.prefixes[k].external != v.External ||
			!a.concerns(in, &in.kind.prefixes[k], &news{source: from}) {
			continue
		}

		wants := !v.Withdrawn && a.admits(v.For, v.Path, in)
		has := slices.ContainsFunc(in.imports[k], func(held message.Import) bool {
			return held.Path == v.Path && held.App == v.App
		})
		isMissing := wants && !has
		isOutdated := has && age < 0
		if isMissing || isOutdated {
			return false
		}
	}

	return true
}
