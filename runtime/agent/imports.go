package agent

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// importUpdate describes an import that appears, changes or disappears. It is immutable.
type importUpdate struct {
	source
	lost      bool
	vars      []model.Variable
	consumers []string // see message.ImportAdd.For
}

// tombstoneTTL is how long a withdrawal is remembered (MS-60).
const tombstoneTTL = 24 * time.Hour

// handleImportAdd handles a publication. It ignores a publication that is older than the last message received from the
// same source (MS-60).
func (a *Agent) handleImportAdd(m *message.ImportAdd) {
	from := source{m.App, m.Prefix, m.Path}
	if a.isOutdatedLocalExport(from, m.Gen, m.Seq) {
		return
	}

	if last, known := a.received[from]; known {
		c := compareVersions(m.Gen, m.Seq, last.gen, last.seq)
		isStale := c < 0 || (c == 0 && last.withdrawn)
		isGenerationClosed := last.final && m.Gen <= last.gen
		if isStale || isGenerationClosed {
			return
		}
	}

	if a.received == nil {
		a.received = map[source]exportRecord{}
	}

	a.received[from] = exportRecord{gen: m.Gen, seq: m.Seq, receivedAt: a.now, vars: m.Vars}
	a.applyImport(&importUpdate{source: from, vars: m.Vars, consumers: m.For})
}

// handleImportRemove handles a withdrawal and keeps a tombstone for it (MS-60).
func (a *Agent) handleImportRemove(m *message.ImportRemove) {
	from := source{m.App, m.Prefix, m.Path}
	last, known := a.received[from]
	isStale := known && !isNewerRemoval(m, last)
	if isStale || a.isOutdatedLocalRemoval(m) {
		return
	}

	if a.received == nil {
		a.received = map[source]exportRecord{}
	}

	a.received[from] = exportRecord{gen: m.Gen, seq: m.Seq, withdrawn: true, final: m.Final, receivedAt: a.now}

	if known && !last.withdrawn {
		a.applyImport(&importUpdate{source: from, lost: true})
	}
}

// isOutdatedLocalExport reports whether the exporter is an instance on this machine that has since published something
// newer. The newer message is on its way, so the old one must be ignored. Otherwise an instance that needs an export of
// its own child would start and stop forever, each time because of an outdated message.
func (a *Agent) isOutdatedLocalExport(from source, gen int, seq uint64) bool {
	i, onThisMachine := a.slotByPath[from.path]
	isLocal := onThisMachine && from.app == a.cfg.App
	return isLocal && gen == a.gen && seq < a.instances[i].pubSeq
}

// isOutdatedLocalRemoval reports whether a withdrawal by an instance on this machine is outdated and must be ignored.
// It is only ignored if the exporter has published the same values again, so that importers on this machine restart
// with new values, like importers elsewhere (LC-63). The journal of an older agent is replayed without this condition.
func (a *Agent) isOutdatedLocalRemoval(m *message.ImportRemove) bool {
	from := source{m.App, m.Prefix, m.Path}
	if m.Final || !a.isOutdatedLocalExport(from, m.Gen, m.Seq) {
		return false
	}

	same := func(p publication) bool {
		return p.add.Prefix == m.Prefix && slices.EqualFunc(p.add.Vars, a.received[from].vars, sameVariable)
	}

	return !a.model.KeepValues || slices.ContainsFunc(a.instances[a.slotByPath[m.Path]].publications, same)
}

// isNewerRemoval reports whether a withdrawal is newer than the last message received from its source. A final
// withdrawal is newer than all other messages of its generation.
func isNewerRemoval(m *message.ImportRemove, last exportRecord) bool {
	if m.Final || last.final {
		return m.Gen > last.gen || (m.Gen == last.gen && !last.final)
	}
	return compareVersions(m.Gen, m.Seq, last.gen, last.seq) > 0
}

// compareVersions orders two versions of an export by generation, then by sequence number. The result is negative if
// the first version is older, and positive if it is newer.
func compareVersions(gen int, seq uint64, otherGen int, otherSeq uint64) int {
	switch {
	case gen != otherGen:
		return gen - otherGen
	case seq < otherSeq:
		return -1
	case seq > otherSeq:
		return 1
	}

	return 0
}

// applyImport schedules the steps that update the importing instances, then start the instances whose parent is started
// by then (LC-58, LC-59).
func (a *Agent) applyImport(update *importUpdate) {
	a.pushSteps(step{kind: stepImport, update: update}, step{kind: stepStartWaiting})
}

// updateImporters applies an update to the importers of its prefix, beginning at position pos. It stops at the first
// importer that must react, and schedules a step for the remaining ones.
func (a *Agent) updateImporters(update *importUpdate, pos int32) {
	list := a.importers[update.prefix]
	for k := int(pos); k < len(list); k++ {
		i := list[k]
		ownUpdate := a.updateFor(i, update)
		change, reason, changed := a.recordImport(i, ownUpdate)
		if !changed {
			continue
		}

		a.reportStatus(i, reason)

		if !a.mustReact(i) {
			continue
		}

		a.pushSteps(step{kind: stepImport, update: update, pos: int32(k) + 1})
		a.reactToImport(i, ownUpdate, change, reason)
		return
	}
}

// updateFor returns the update as instance i sees it. The update becomes a loss if the exporter is restricted to other
// types (MOD-117).
func (a *Agent) updateFor(i int32, update *importUpdate) *importUpdate {
	if a.isConsumer(update.consumers, update.path, &a.instances[i]) {
		return update
	}
	return &importUpdate{source: update.source, lost: true}
}

// isConsumer reports whether an instance is among the consumers that an exporter allows.
func (a *Agent) isConsumer(consumers []string, exporter string, inst *instance) bool {
	return a.model.Graph.Admits(consumers, inst.decl.Component) && model.Reaches(consumers, exporter, inst.path)
}

// mustReact reports whether instance i must act on a changed import (LC-58).
func (a *Agent) mustReact(i int32) bool {
	inst := &a.instances[i]
	if inst.component.isMachine || a.isDone(i) {
		return false
	}

	if inst.isActive() {
		return true
	}

	return inst.state == lifecycle.Unresolved && a.missingPrefixes(i) == "" && !inst.isBackingOff()
}

// reactToImport starts, updates or stops an instance because of a changed import (LC-58).
func (a *Agent) reactToImport(i int32, update *importUpdate, change message.Import, reason message.Why) {
	inst := &a.instances[i]
	switch {
	case inst.state == lifecycle.Unresolved:
		a.start(i, reason)

	case a.missingPrefixes(i) == "":
		c := &Change{Prefix: update.prefix, Import: change, Status: lifecycle.DeployedStarted}
		if update.lost {
			c.Status = lifecycle.DeployedStopped
		}

		if inst.process == processStarting || len(inst.missedChanges) > 0 {
			inst.addMissedChange(*c)
			return
		}

		inst.pendingUpdate = c
		a.runRecipe(i, lifecycle.Update, c)

	case update.lost && !a.outlivesImports(i):
		a.stop(i, reason)
	}
}

// outlivesImports reports whether an instance keeps running when it loses a mandatory import. It is like
// Policy.OutlivesImports, except that older agents applied this only to images.
func (a *Agent) outlivesImports(i int32) bool {
	p := a.policyOf(i)
	return p.Image || (p.KeepRunning && a.isCoordinated())
}

// recordImport stores an update in the imports of an instance, and reports whether they have changed (LC-53 to LC-56).
func (a *Agent) recordImport(i int32, update *importUpdate) (change message.Import, reason message.Why, changed bool) {
	inst := &a.instances[i]
	k := inst.component.prefixIndex(update.prefix)
	if k < 0 || !a.importsFrom(inst, &inst.component.prefixes[k], update) {
		return change, reason, false
	}

	reason = message.Why{Prefix: update.prefix, Path: update.path}
	list := inst.imports[k]
	at := slices.IndexFunc(list, func(held message.Import) bool {
		return held.App == update.app && held.Path == update.path
	})
	change = message.Import{Prefix: update.prefix, App: update.app, Path: update.path}
	switch {
	case update.lost && (at < 0 || a.isDoneJobExport(update.source)):
		return change, reason, false

	case update.lost:
		change = list[at]
		reason.Kind = message.WhyImportLost
		list = slices.Concat(list[:at:at], list[at+1:])

	default:
		change.Vars = inst.component.prefixes[k].filterVariables(update.vars)
		if at >= 0 && slices.EqualFunc(list[at].Vars, change.Vars, sameVariable) {
			return change, reason, false
		}

		reason.Kind = message.WhyImportAdded
		if at >= 0 {
			reason.Kind = message.WhyImportChanged
			list = slices.Clone(list)
			list[at] = change
		} else {
			list = append(list, change)
		}
	}

	inst.imports[k] = list
	inst.cachedImports = nil
	inst.autoStartFailed = false // Its own imports have changed, so it may be started again.

	if inst.process == noProcess && !inst.isBackingOff() {
		inst.failedStarts = 0
	}

	return change, reason, true
}

// importsFrom reports whether an instance imports from the source of an update. An instance never imports from itself
// (LC-53). It imports from other applications only under an external prefix that is bound to them (MS-30). The loss of
// an external import always applies.
func (a *Agent) importsFrom(inst *instance, p *importedPrefix, update *importUpdate) bool {
	if p.external {
		return update.lost || slices.Contains(a.bindings[update.prefix], update.app)
	}
	return update.app == a.cfg.App && update.path != inst.path
}

func sameVariable(x, y model.Variable) bool { return x.Name == y.Name && x.Value == y.Value }

// startWaitingInstances starts, breadth first from position pos, every instance that still waits for its parent
// although the parent is started (LC-59).
func (a *Agent) startWaitingInstances(pos int32) {
	for k := int(pos); k < len(a.order); k++ {
		i := a.order[k]
		inst := &a.instances[i]
		if inst.state != lifecycle.WaitingForAncestor || inst.autoStartFailed || inst.parent < 0 {
			continue
		}

		if p := &a.instances[inst.parent]; p.state == lifecycle.DeployedStarted {
			a.pushSteps(step{kind: stepStartWaiting, pos: int32(k) + 1})
			a.start(i, message.Why{Kind: message.WhyParentStarted, Path: p.path})
			return
		}
	}
}

// changeBinding changes the applications behind an external prefix. Their exports are taken from the cache (MS-31).
func (a *Agent) changeBinding(m *message.BindingChange) {
	bindings := make(map[string][]string, len(a.bindings)+1)
	for prefix, apps := range a.bindings {
		bindings[prefix] = apps
	}

	bindings[m.Prefix] = m.Apps
	before := a.bindings
	a.bindings = bindings
	a.rebindPrefix(m.Prefix, before[m.Prefix], m.Apps)
}

// rebindPrefix removes the imports from applications that are no longer bound to a prefix, then adds the imports from
// newly bound applications.
func (a *Agent) rebindPrefix(prefix string, before, after []string) {
	var lost, added []step
	for _, from := range a.cachedSources(prefix) {
		wasBound := slices.Contains(before, from.app)
		isBound := slices.Contains(after, from.app)
		switch {
		case wasBound && !isBound:
			lost = append(lost, step{kind: stepImport, update: &importUpdate{source: from, lost: true}})
		case isBound && !wasBound:
			added = append(added, step{
				kind:   stepImport,
				update: &importUpdate{source: from, vars: a.received[from].vars},
			})
		}
	}

	a.pushSteps(append(append(lost, added...), step{kind: stepStartWaiting})...)
}

// cachedSources returns the sources that currently publish an external prefix, in a deterministic order.
func (a *Agent) cachedSources(prefix string) []source {
	var list []source
	for from, h := range a.received {
		if from.prefix == prefix && !h.withdrawn {
			list = append(list, from)
		}
	}

	slices.SortFunc(list, compareSources)
	return list
}

func compareSources(x, y source) int {
	if c := strings.Compare(x.prefix, y.prefix); c != 0 {
		return c
	}

	if c := strings.Compare(x.app, y.app); c != 0 {
		return c
	}

	return strings.Compare(x.path, y.path)
}

// purgeTombstones deletes expired tombstones, at most once an hour.
func (a *Agent) purgeTombstones() {
	if a.now.Before(a.nextPurge) {
		return
	}

	a.nextPurge = a.now.Add(time.Hour)

	for from, h := range a.received {
		if h.withdrawn && a.now.Sub(h.receivedAt) > tombstoneTTL {
			delete(a.received, from)
			a.dirty = true
		}
	}
}

// queueUnconfirmedImports queues the removal of the imports that were restored from the journal but have not been
// confirmed since (LC-104).
func (a *Agent) queueUnconfirmedImports() {
	var list []source
	for from, h := range a.received {
		if h.unconfirmed && !h.withdrawn {
			list = append(list, from)
		}
	}

	slices.SortFunc(list, compareSources)
	for k := range list {
		a.queue = append(a.queue, queueItem{unconfirmed: &list[k]})
	}

	a.dirty = a.dirty || len(list) > 0
}

// removeUnconfirmedImport removes an unconfirmed import without leaving a tombstone. It does nothing if the import has
// been confirmed in the meantime.
func (a *Agent) removeUnconfirmedImport(from source) {
	if h, ok := a.received[from]; !ok || !h.unconfirmed || h.withdrawn {
		return
	}
	delete(a.received, from)
	a.applyImport(&importUpdate{source: from, lost: true})
}
