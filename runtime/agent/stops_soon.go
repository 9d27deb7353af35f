package agent

import "github.com/roboconf/workbench/runtime/message"

// stopsSoon reports whether a queued message will stop a started instance, because it removes an import that the
// instance or one of its parents needs. The exports of the instance are then not published. Otherwise two instances
// on different machines that import from each other would start and stop each other forever (LC-57): each would start
// because of an export that is already withdrawn.
func (a *Agent) stopsSoon(i int32) bool {
	if len(a.queue) == 0 {
		return false
	}

	for ; i >= 0; i = a.insts[i].parent { // An instance stops with its parents.
		in := &a.insts[i]

		survivesLoss := a.done(i) || (a.coordinated() && a.outlivesImports(i))
		if survivesLoss {
			continue
		}

		for k := range in.kind.prefixes {
			if in.kind.prefixes[k].mandatory && !in.kind.machine && a.runsOut(in, k) {
				return true
			}
		}
	}

	return false
}

// willLoseLastImport reports whether the queued messages remove the last import of an instance's prefix at index k. If
// this is uncertain, it returns false, because an unnecessary publication is withdrawn later.
func (a *Agent) runsOut(in *instance, k int) bool {
	p := &in.kind.prefixes[k]
	holds := map[source]bool{}
	for _, imp := range in.imports[k] {
		holds[source{imp.App, imp.Prefix, imp.Path}] = true
	}

	later := map[source]heard{} // the last queued message of each source so far
	known := func(from source) heard {
		if h, ok := later[from]; ok {
			return h
		}
		return a.heard[from]
	}

	for _, next := range a.queue {
		if next.msg == nil {
			continue
		}

		switch m := next.msg.Body.(type) {
		case *message.ImportAdd:
			from := source{m.App, m.Prefix, m.Path}
			if m.Prefix == p.name && a.concerns(in, p, &news{source: from}) {
				last := known(from)
				fresh := compareVersions(m.Gen, m.Seq, last.gen, last.seq) > 0
				if a.admits(m.For, m.Path, in) {
					holds[from] = true
				} else if fresh && !last.final && !a.outdated(from, m.Gen, m.Seq) {
					delete(holds, from)
				}

				if fresh {
					later[from] = heard{gen: m.Gen, seq: m.Seq}
				}
			}

		case *message.ImportRemove:
			from := source{m.App, m.Prefix, m.Path}
			isEffective := holds[from] && newer(m, known(from)) && !a.outdatedRemoval(m)
			if isEffective && !a.jobDone(from) {
				delete(holds, from)
				later[from] = heard{gen: m.Gen, seq: m.Seq, gone: true, final: m.Final}
			}

		case *message.ModelSet, *message.BindingChange, *message.JobsDone:
			return false // The message may change which imports are needed.
		}

		if len(holds) == 0 {
			return true
		}
	}

	return false
}
