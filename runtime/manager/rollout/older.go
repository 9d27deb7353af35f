package rollout

import (
	"cmp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/operation"
)

// This file supports the stores of older versions. A replay must use the same ids for the same messages.

// olderFailure classifies the failure of a request that was read from a store before format 15.
func olderFailure(text i18n.Text) requestFailure {
	return requestFailure{text, strings.HasPrefix(text.String(), "interrupted")}
}

// askByDryRuns uses dry runs to ask the exporters of a step, and then their importers, for confirmation. It does
// nothing if there is a barrier.
func (r *Run) askByDryRuns(o *openStep, top int32) progress {
	if _, reloads := r.opOf(o).(operation.Reload); reloads || r.hasBarrier() {
		return progress{}
	}

	if o.checks == nil {
		o.checks = r.DryRuns.AskExporters(top)
	}

	if open := r.Unanswered(o.checks); open != nil {
		i, _ := r.Find(open[0])
		return r.waitForAgent(cmp.Or(i, top), "%s publishes its exports")
	}

	o.checks = r.DryRuns.AskImporters([]int32{top})
	return progress{}
}

// progressOfAll replaces progressOfEnd when there is no barrier.
func (r *Run) progressOfAll() progress {
	if !r.rollBackOnFailure {
		return progress{}
	}
	return r.progressOfStart(&openStep{serving: r.subtreePaths("")}, false)
}
