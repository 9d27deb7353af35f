package server

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/store"
)

// markFailedRepairs changes, in place, the history records of repairs after which the instance failed to start. The
// repair command cannot know this, because it finishes as soon as it has made its requests. history is sorted newest
// first.
func markFailedRepairs(history []store.Record) {
	requests := map[string]int{} // the index of the first request of each operation
	for n, r := range slices.Backward(history) {
		first, requested := requests[r.Operation]
		if r.Kind == "operation" && !requested {
			requests[r.Operation] = n
		}

		if !requested || r.Run.Command != rule.Repair || r.Run.Failed {
			continue
		}

		if reason := failureAfter(history[first], history[:first]); reason != "" {
			ended := manager.CommandEnded{Command: r.Run.Command, Origin: r.Run.Origin, By: r.Run.By, Error: reason}
			history[n].Text = ended.Words()
			history[n].Failed = true
			history[n].Run.Failed = true
		}
	}
}

// failureAfter returns why an instance that a request covers did not start again before the next request for the same
// path. It returns "" if no step failed, or if a retry succeeded.
func failureAfter(request store.Record, later []store.Record) i18n.Text {
	var failures []store.Record
	top := request.Action.Path
	started := map[string]bool{}
	for _, r := range slices.Backward(later) {
		if r.App != request.App {
			continue
		}
		if r.Kind == "operation" && r.Operation != request.Operation && r.Action.Path == top {
			break
		}
		if !model.Within(r.Instance, top) || started[r.Instance] {
			continue
		}

		rises := r.From == lifecycle.Deploying.String() || r.From == lifecycle.Starting.String()
		falls := r.From == lifecycle.Undeploying.String() || r.From == lifecycle.Stopping.String()
		if rises && r.To == lifecycle.DeployedStarted.String() {
			started[r.Instance] = true
		} else if r.Failed && (rises || falls) {
			failures = append(failures, r)
		}
	}

	for _, r := range slices.Backward(failures) {
		if !started[r.Instance] {
			return i18n.Textf("%s: %s", r.Instance, r.Text)
		}
	}

	return ""
}
