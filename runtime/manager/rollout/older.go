package rollout

import (
	"cmp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/operation"
)

// This file serves the stores of older versions. A replay must use the same ids for the same messages.

// olderFailure classifies the failure of a request in a store before format 15.
func olderFailure(text i18n.Text) requestFailure {
	return requestFailure{text, strings.HasPrefix(text.String(), "interrupted")}
}

// askByDryRuns asks the exporters of a step, then their importers, unless there is a barrier.
func (r *Run) askByDryRuns(o *openStep, top int32) progress {
	if _, reloads := r.opOf(o).(operation.Reload); reloads || r.hasBarrier() {
		return progress{}
	}

	if o.checks == nil {
		o.checks = r.DryRuns.AskExporters(top)
	}

	if open := r.Unanswered(o.checks); open != nil {
		i, _ := r.Find(open[0])
		return r.waitsFor(cmp.Or(i, top), "%s publishes its exports")
	}

	o.checks = r.DryRuns.AskImporters([]int32{top})
	return progress{}
}

// progressOfAll is progressOfEnd without a barrier.
func (r *Run) progressOfAll() progress {
	if !r.orBack {
		return progress{}
	}
	return r.progressOfStart(&openStep{serving: r.pathsFrom("")}, false)
}
