package agent

import "github.com/roboconf/workbench/runtime/message"

// willStopSoon reports whether a queued message will stop a started instance, because it removes an import that the
// instance or one of its parents needs. The exports of the instance are then not published. Otherwise two instances
// on different machines that import from each other would start and stop each other forever (LC-57): each would start
// because of an export that is already withdrawn.
func (a *Agent) willStopSoon(i int32) bool {
	if len(a.queue) == 0 {
		return false
	}

	for ; i >= 0; i = a.instances[i].parent { // An instance stops with its parents.
		inst := &a.instances[i]

		survivesLoss := a.isDone(i) || (a.isCoordinated() && a.outlivesImports(i))
		if survivesLoss {
			continue
		}

		for k := range inst.component.prefixes {
			if inst.component.prefixes[k].mandatory && !inst.component.isMachine && a.willLoseLastImport(inst, k) {
				return true
			}
		}
	}

	return false
}

// willLoseLastImport reports whether the queued messages remove the last import of an instance's prefix at index k. If
// this is uncertain, it returns false, because an unnecessary publication is withdrawn later.
func (a *Agent) willLoseLastImport(inst *instance, k int) bool {
	p := &inst.component.prefixes[k]
	remaining := map[source]bool{}
	for _, imp := range inst.imports[k] {
		remaining[source{imp.App, imp.Prefix, imp.Path}] = true
	}

	queued := map[source]exportRecord{} // the last queued message of each source so far
	lastRecord := func(from source) exportRecord {
		if h, ok := queued[from]; ok {
			return h
		}
		return a.received[from]
	}

	for _, next := range a.queue {
		if next.msg == nil {
			continue
		}

		switch m := next.msg.Body.(type) {
		case *message.ImportAdd:
			from := source{m.App, m.Prefix, m.Path}
			if m.Prefix == p.name && a.importsFrom(inst, p, &importUpdate{source: from}) {
				last := lastRecord(from)
				isNewer := compareVersions(m.Gen, m.Seq, last.gen, last.seq) > 0
				if a.isConsumer(m.For, m.Path, inst) {
					remaining[from] = true
				} else if isNewer && !last.final && !a.isOutdatedLocalExport(from, m.Gen, m.Seq) {
					delete(remaining, from)
				}

				if isNewer {
					queued[from] = exportRecord{gen: m.Gen, seq: m.Seq}
				}
			}

		case *message.ImportRemove:
			from := source{m.App, m.Prefix, m.Path}
			isEffective := remaining[from] && isNewerRemoval(m, lastRecord(from)) && !a.isOutdatedLocalRemoval(m)
			if isEffective && !a.isDoneJobExport(from) {
				delete(remaining, from)
				queued[from] = exportRecord{gen: m.Gen, seq: m.Seq, withdrawn: true, final: m.Final}
			}

		case *message.ModelSet, *message.BindingChange, *message.JobsDone:
			return false // The message may change which imports are needed.
		}

		if len(remaining) == 0 {
			return true
		}
	}

	return false
}
