package agent

import (
	"slices"

	"github.com/roboconf/workbench/runtime/message"
)

// LatestViews returns a function like ViewOf, whose views include the imports that have arrived but are not handled
// yet. Such imports wait for the running recipe, which may be a job that needs them. The function is valid until the
// next step.
func (a *Agent) LatestViews() func(path string) View {
	if !a.hasWaitingImports() {
		return a.ViewOf
	}

	small := *a
	small.recentIDs = nil // These two are large, and the copy does not need them.
	small.olderIDs = nil

	ahead := small.Clone()
	ahead.recordScheduledImports()

	for _, item := range a.queue {
		switch body := item.body().(type) {
		case *message.ImportAdd:
			ahead.handleImportAdd(body)
		case *message.ImportRemove:
			ahead.handleImportRemove(body)
		case *message.BindingChange:
			ahead.changeBinding(body)
		}

		ahead.recordScheduledImports()
	}

	return ahead.ViewOf
}

// hasWaitingImports reports whether a remaining step or a queued message may change an import.
func (a *Agent) hasWaitingImports() bool {
	for _, item := range a.queue {
		switch item.body().(type) {
		case *message.ImportAdd, *message.ImportRemove, *message.BindingChange:
			return true
		}
	}

	for _, s := range a.work {
		if s.kind == stepImport {
			return true
		}
	}

	return false
}

// recordScheduledImports gives the importers the updates of the remaining steps, without letting them react. It drops
// all steps, so it must only be called on a copy of the agent.
func (a *Agent) recordScheduledImports() {
	for _, s := range slices.Backward(a.work) {
		if s.kind != stepImport {
			continue
		}

		for _, i := range a.importers[s.update.prefix] {
			a.recordImport(i, a.updateFor(i, s.update))
		}
	}

	a.work = nil
}

// body returns the body of a queued message, or nil for another item.
func (item queueItem) body() message.Body {
	if item.msg == nil {
		return nil
	}

	return item.msg.Body
}
