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
type news struct {
	source
	lost      bool
	vars      []model.Variable
	consumers []string // see message.ImportAdd.For
}

// tombstoneTTL is how long a withdrawal is remembered (MS-60).
const tombstoneTTL = 24 * time.Hour

// handleImportAdd handles a publication. It ignores a publication that is older than the last message received from the
// same source (MS-60).
func (a *Agent) importAdded(m *message.ImportAdd) {
	from := source{m.App, m.Prefix, m.Path}
	if a.outdated(from, m.Gen, m.Seq) {
		return
	}

	if last, known := a.heard[from]; known {
		c := compareVersions(m.Gen, m.Seq, last.gen, last.seq)
		isStale := c < 0 || (c == 0 && last.gone)
		isGenerationClosed := last.final && m.Gen <= last.gen
		if isStale || isGenerationClosed {
			return
		}
	}

	if a.heard == nil {
		a.heard = map[source]heard{}
	}

	a.heard[from] = heard{gen: m.Gen, seq: m.Seq, at: a.now, vars: m.Vars}
	a.applyImport(&news{source: from, vars: m.Vars, consumers: m.For})
}

// importRemoved handles a withdrawal and keeps a tombstone for it (MS-60).
func (a *Agent) importRemoved(m *message.ImportRemove) {
	from := source{m.App, m.Prefix, m.Path}
	last, known := a.heard[from]
	isStale := known && !newer(m, last)
	if isStale || a.outdatedRemoval(m) {
		return
	}

	if a.heard == nil {
		a.heard = map[source]heard{}
	}

	a.heard[from] = heard{gen: m.Gen, seq: m.Seq, gone: true, final: m.Final, at: a.now}

	if known && !last.gone {
		a.applyImport(&news{source: from, lost: true})
	}
}

// isOutdatedLocalExport reports whether the exporter is an instance on this machine that has since published something
// newer. The newer message is on its way, so the old one must be ignored. Otherwise an instance that needs an export of
// its own child would start and stop forever, each time because of an outdated message.
func (a *Agent) outdated(from source, gen int, seq uint64) bool {
	i, own := a.paths[from.path]
	isLocal := own && from.app == a.cfg.App
	return isLocal && gen == a.gen && seq < a.insts[i].pubSeq
}

// isOutdatedLocalRemoval reports whether a withdrawal by an instance on this machine is outdated and must be ignored.
// It is only ignored if the exporter has published the same values again, so that importers on this machine restart
// with new values, like importers elsewhere (LC-63). The journal of an older agent is replayed without this condition.
func (a *Agent) outdatedRemoval(m *message.ImportRemove) bool {
	from := source{m.App, m.Prefix, m.Path}
	if m.Final || !a.outdated(from, m.Gen, m.Seq) {
		return false
	}

	same := func(p publication) bool {
		return p.add.Prefix == m.Prefix && slices.EqualFunc(p.add.Vars, a.heard[from].vars, sameVariable)
	}

	return !a.model.KeepValues || slices.ContainsFunc(a.insts[a.paths[m.Path]].sent, same)
}

// isNewerRemoval reports whether a withdrawal is newer than the last message received from its source. A final
// withdrawal is newer than all other messages of its generation.
func newer(m *message.ImportRemove, last heard) bool {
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
func (a *Agent) applyImport(n *news) {
	a.push(step{what: stepImport, news: n}, step{what: stepSweep})
}

// updateImporters applies an update to the importers of its prefix, beginning at position pos. It stops at the first
// importer that must react, and schedules a step for the remaining ones.
func (a *Agent) updateImporters(n *news, pos int32) {
	list := a.byPref[n.prefix]
	for k := int(pos); k < len(list); k++ {
		i := list[k]
		own := a.newsFor(i, n)
		change, reason, did := a.record(i, own)
		if !did {
			continue
		}

		a.notify(i, reason)

		if !a.reacts(i) {
			continue
		}

		a.push(step{what: stepImport, news: n, pos: int32(k) + 1})
		a.react(i, own, change, reason)
		return
	}
}

// updateFor returns the update as instance i sees it. The update becomes a loss if the exporter is restricted to other
// types (MOD-117).
func (a *Agent) newsFor(i int32, n *news) *news {
	if a.admits(n.consumers, n.path, &a.insts[i]) {
		return n
	}
	return &news{source: n.source, lost: true}
}

// isConsumer reports whether an instance is among the consumers that an exporter allows.
func (a *Agent) admits(consumers []string, exporter string, in *instance) bool {
	return a.model.Graph.Admits(consumers, in.decl.Component) && model.Reaches(consumers, exporter, in.path)
}

// reacts reports whether instance i must act on a changed import (LC-58).
func (a *Agent) reacts(i int32) bool {
	in := &a.insts[i]
	if in.kind.machine || a.done(i) {
		return false
	}

	if in.active() {
		return true
	}

	return in.state == lifecycle.Unresolved && a.missing(i) == "" && !in.pausing()
}

// react starts, updates or stops an instance because of a changed import (LC-58).
func (a *Agent) react(i int32, n *news, change message.Import, reason message.Why) {
	in := &a.insts[i]
	switch {
	case in.state == lifecycle.Unresolved:
		a.start(i, reason)

	case a.missing(i) == "":
		c := &Change{Prefix: n.prefix, Import: change, Status: lifecycle.DeployedStarted}
		if n.lost {
			c.Status = lifecycle.DeployedStopped
		}

		if in.process == processStarting || len(in.missed) > 0 {
			in.miss(*c)
			return
		}

		in.owed = c
		a.run(i, lifecycle.Update, c)

	case n.lost && !a.outlivesImports(i):
		a.stop(i, reason)
	}
}

// outlivesImports reports whether an instance keeps running when it loses a mandatory import. It is like
// Policy.OutlivesImports, except that older agents applied this only to images.
func (a *Agent) outlivesImports(i int32) bool {
	p := a.policy(i)
	return p.Image || (p.KeepRunning && a.coordinated())
}

// recordImport stores an update in the imports of an instance, and reports whether they have changed (LC-53 to LC-56).
func (a *Agent) record(i int32, n *news) (change message.Import, reason message.Why, did bool) {
	in := &a.insts[i]
	k := in.kind.index(n.prefix)
	if k < 0 || !a.concerns(in, &in.kind.prefixes[k], n) {
		return change, reason, false
	}

	reason = message.Why{Prefix: n.prefix, Path: n.path}
	list := in.imports[k]
	at := slices.IndexFunc(list, func(held message.Import) bool { return held.App == n.app && held.Path == n.path })
	change = message.Import{Prefix: n.prefix, App: n.app, Path: n.path}
	switch {
	case n.lost && (at < 0 || a.jobDone(n.source)):
		return change, reason, false

	case n.lost:
		change = list[at]
		reason.Kind = message.WhyImportLost
		list = slices.Concat(list[:at:at], list[at+1:])

	default:
		change.Vars = in.kind.prefixes[k].tailor(n.vars)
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

	in.imports[k] = list
	in.listed = nil
	in.tried = false // Its own imports have changed, so it may be started again.

	if in.process == noProcess && !in.pausing() {
		in.fails = 0
	}

	return change, reason, true
}

// importsFrom reports whether an instance imports from the source of an update. An instance never imports from itself
// (LC-53). It imports from other applications only under an external prefix that is bound to them (MS-30). The loss of
// an external import always applies.
func (a *Agent) concerns(in *instance, p *prefix, n *news) bool {
	if p.external {
		return n.lost || slices.Contains(a.bindings[n.prefix], n.app)
	}
	return n.app == a.cfg.App && n.path != in.path
}

func sameVariable(x, y model.Variable) bool { return x.Name == y.Name && x.Value == y.Value }

// startWaitingInstances starts, breadth first from position pos, every instance that still waits for its parent
// although the parent is started (LC-59).
func (a *Agent) sweep(pos int32) {
	for k := int(pos); k < len(a.order); k++ {
		i := a.order[k]
		in := &a.insts[i]
		if in.state != lifecycle.WaitingForAncestor || in.tried || in.parent < 0 {
			continue
		}

		if p := &a.insts[in.parent]; p.state == lifecycle.DeployedStarted {
			a.push(step{what: stepSweep, pos: int32(k) + 1})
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
	a.rebind(m.Prefix, before[m.Prefix], m.Apps)
}

// rebindPrefix removes the imports from applications that are no longer bound to a prefix, then adds the imports from
// newly bound applications.
func (a *Agent) rebind(prefix string, before, after []string) {
	var lost, found []step
	for _, from := range a.cached(prefix) {
		was := slices.Contains(before, from.app)
		is := slices.Contains(after, from.app)
		switch {
		case was && !is:
			lost = append(lost, step{what: stepImport, news: &news{source: from, lost: true}})
		case is && !was:
			found = append(found, step{what: stepImport, news: &news{source: from, vars: a.heard[from].vars}})
		}
	}

	a.push(append(append(lost, found...), step{what: stepSweep})...)
}

// cachedSources returns the sources that currently publish an external prefix, in a deterministic order.
func (a *Agent) cached(prefix string) []source {
	var list []source
	for from, h := range a.heard {
		if from.prefix == prefix && !h.gone {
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
func (a *Agent) purge() {
	if a.now.Before(a.nextPurge) {
		return
	}

	a.nextPurge = a.now.Add(time.Hour)

	for from, h := range a.heard {
		if h.gone && a.now.Sub(h.at) > tombstoneTTL {
			delete(a.heard, from)
			a.dirty = true
		}
	}
}

// queueUnconfirmedImports queues the removal of the imports that were restored from the journal but have not been
// confirmed since (LC-104).
func (a *Agent) forgetSuspects() {
	var list []source
	for from, h := range a.heard {
		if h.suspect && !h.gone {
			list = append(list, from)
		}
	}

	slices.SortFunc(list, compareSources)
	for k := range list {
		a.queue = append(a.queue, item{forget: &list[k]})
	}

	a.dirty = a.dirty || len(list) > 0
}

// removeUnconfirmedImport removes an unconfirmed import without leaving a tombstone. It does nothing if the import has
// been confirmed in the meantime.
func (a *Agent) forget(from source) {
	if h, ok := a.heard[from]; !ok || !h.suspect || h.gone {
		return
	}
	delete(a.heard, from)
	a.applyImport(&news{source: from, lost: true})
}
