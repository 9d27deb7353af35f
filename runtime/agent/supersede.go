package agent

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// A message that makes the running recipe pointless cancels it, so that the message does not wait behind a recipe that
// hangs.

const (
	// recipeGrace is how long every recipe may run before it is cancelled. Most recipes need less, and it is better to
	// let them finish than to kill them.
	recipeGrace = time.Second
	// stopGrace is how long a stop or undeploy recipe must already have run for an arriving message to cancel it.
	stopGrace = time.Minute
	// sequenceWindow is the interval within which two requests count as a sequence. The second request then waits for
	// the first.
	sequenceWindow = time.Second
)

// supersedeReason is the kind of message that cancels a recipe.
type supersedeReason uint8

const (
	notSuperseded    supersedeReason = iota
	supersededByStop                 // a drain, a stop, an undeployment or a reset
	supersededByFiles
	supersededByUpgrade
)

var supersedeTexts = [...]i18n.Text{
	notSuperseded:       "[[recipe]]cancelled",
	supersededByStop:    "ended by a later request",
	supersededByFiles:   "ended because its recipe changed",
	supersededByUpgrade: "ended for a newer version",
}

// supersedeByQueue cancels the running recipe if a queued message supersedes it.
func (a *Agent) supersedeByQueue() {
	if a.running.id == 0 || a.running.op >= lifecycle.Stop {
		return
	}

	for _, next := range a.queue {
		if next.msg != nil && a.supersedeByMessage(next.msg) {
			return
		}
	}
}

// supersedeByMessage reports whether a message supersedes the running recipe. If so, it cancels the recipe, either
// immediately or once recipeGrace has passed.
func (a *Agent) supersedeByMessage(m *message.Envelope) bool {
	r := &a.running
	if r.id == 0 || r.cancelled || a.protocol0 {
		return false
	}

	reason := a.supersedeReasonFor(m)
	if reason == notSuperseded || a.waitsForJob(m, reason) {
		return false
	}

	switch ran := a.now.Sub(r.since); {
	case r.op >= lifecycle.Stop && ran < stopGrace:
		return false
	case ran < recipeGrace:
		a.emit(fsm.Wait{Timer: timerSupersede, After: recipeGrace - ran})
	default:
		a.cancelRecipe(reason)
	}

	return true
}

// supersedeReasonFor returns why a message supersedes the running recipe, or notSuperseded if it does not.
func (a *Agent) supersedeReasonFor(m *message.Envelope) supersedeReason {
	r := &a.running
	inst := &a.instances[r.inst]
	switch b := m.Body.(type) {
	case *message.AgentReset:
		if b.Epoch == "" || b.Epoch == a.cfg.Epoch {
			return supersededByStop
		}

	case *message.InstanceDrain:
		// The manager only sends the stop request after the drain has been answered.
		startsOrUpdates := r.op == lifecycle.Start || r.op == lifecycle.Update
		if !b.Undo && startsOrUpdates && model.Within(inst.path, b.Path) {
			return supersededByStop
		}

	case *message.ProbesSet:
		var existing []message.File
		if current := a.currentRequest(r.inst); current != nil && r.op <= lifecycle.Deploy {
			existing = current.Files
		}

		if b.Path == inst.path && r.upgrade == message.UpToDate && changesRecipe(b.Files, existing) {
			return supersededByFiles
		}

	case *message.InstanceRequest:
		switch {
		case b.DryRun:
			// A dry run changes nothing.
		case b.Status != lifecycle.DeployedStarted:
			if a.requestCancelsRecipe(m, b) {
				return supersededByStop
			}
		case b.Upgrade && b.Path == inst.path && a.isOtherVersion(b):
			return supersededByUpgrade
		}
	}

	return notSuperseded
}

// requestCancelsRecipe reports whether a request to stop or undeploy cancels the running recipe.
func (a *Agent) requestCancelsRecipe(m *message.Envelope, b *message.InstanceRequest) bool {
	r := &a.running
	top, known := a.slotByPath[b.Path]
	isValid := known && a.instances[top].parent >= 0 && b.Status.Requestable()
	if !isValid || !model.Within(a.instances[r.inst].path, b.Path) {
		return false
	}

	if a.current != nil {
		_, isRequest := a.current.Body.(*message.InstanceRequest)
		if isRequest && m.Time.Sub(a.current.Time) < sequenceWindow {
			return false
		}
	}

	if b.Status == lifecycle.NotDeployed {
		return true
	}

	// DEPLOYED_STOPPED is also the request to deploy, which is no reason to cancel a deployment.
	current := a.currentRequest(r.inst)
	deploys := r.op <= lifecycle.Deploy && current != nil && current.Status == lifecycle.DeployedStopped
	if deploys {
		return false
	}

	return top == r.inst || a.instances[top].state != lifecycle.DeployedStopped
}

// isOtherVersion reports whether a request asks for a different version than the running recipe belongs to.
func (a *Agent) isOtherVersion(b *message.InstanceRequest) bool {
	version := a.instances[a.running.inst].version
	if current := a.currentRequest(a.running.inst); current != nil && a.running.upgrade != message.UpToDate {
		version = current.Version
	} else if version.IsZero() {
		version = b.From
	}
	return version.To(b.Version) != message.UpToDate
}

// changesRecipe reports whether files contains a file that is neither a probe file nor identical to one of the recipe's
// existing files.
func changesRecipe(files, existing []message.File) bool {
	return slices.ContainsFunc(files, func(f message.File) bool {
		name := strings.TrimSuffix(strings.TrimSuffix(f.Name, ".properties"), ".json")
		return !strings.HasSuffix(name, ".measures") && !slices.ContainsFunc(existing, func(h message.File) bool {
			return h.Name == f.Name && h.SHA256 == f.SHA256 && h.Mode == f.Mode
		})
	})
}

// handleSuperseded continues after a later message has cancelled a deploy, start or update recipe. The instance keeps a
// failure only if that message has to repeat the recipe.
func (a *Agent) handleSuperseded(r runningRecipe) {
	i := r.inst
	inst := &a.instances[r.inst]
	a.dirty = true
	repeated := r.superseded == supersededByFiles && a.requeueRequest(i)

	if a.currentRequest(i) != nil {
		a.setOutcome(message.Cancelled,
			i18n.Textf("[[recipe]]%s of %s: %s", r.op, inst.path, supersedeTexts[r.superseded]))
	}

	if inst.failedIn(r.op.String()) {
		inst.problem = nil // The failure belongs to an earlier attempt.
	}
	if r.superseded != supersededByStop && !repeated {
		inst.problem = lifecycle.Failure{Time: a.now, Operation: r.op.String()}.Because(supersedeTexts[r.superseded])
	}

	reason := message.Why{Kind: message.WhyInterrupted, Detail: r.op.String()}
	switch r.op {
	case lifecycle.Update:
		a.reportStatus(i, reason)
	case lifecycle.Start:
		inst.process = processLeftover
		inst.failedStarts = 1
		inst.autoStartFailed = r.previousState == lifecycle.WaitingForAncestor
		a.scheduleFollowUp(i) // The script may have left a daemon running.
		a.setState(i, r.previousState, reason)
	default:
		a.forgetVersion(i)
		a.setState(i, lifecycle.NotDeployed, reason)
		if r.superseded == supersededByStop {
			a.answerQueuedStops(inst.path)
		}
	}
}

// requeueRequest puts the current request for an instance back into the queue. It goes behind the changed files of that
// instance and before all other messages, which may depend on it. The result is false if there is no such request.
func (a *Agent) requeueRequest(i int32) bool {
	current := a.currentRequest(i)
	if current == nil {
		return false
	}

	envelope := *a.current
	request := *current
	envelope.Body = &request

	request.Files = slices.Clone(request.Files)
	var fileChanges, rest []queueItem
	for _, next := range a.queue {
		var set *message.ProbesSet
		if next.msg != nil {
			set, _ = next.msg.Body.(*message.ProbesSet)
		}

		if set == nil || set.Path != request.Path {
			rest = append(rest, next)
			continue
		}

		fileChanges = append(fileChanges, next)

		for _, f := range set.Files {
			hasSameName := func(o message.File) bool { return o.Name == f.Name }
			request.Files = append(slices.DeleteFunc(request.Files, hasSameName), f)
		}

		if !set.Version.IsZero() {
			request.Version = set.Version
		}
	}

	a.queue = slices.Concat(fileChanges, []queueItem{{msg: &envelope}}, rest)
	a.current = nil
	return true
}

// answerQueuedStops answers the next queued stop requests for an instance whose deployment was cancelled, because
// executing them would deploy the instance again.
func (a *Agent) answerQueuedStops(path string) {
	for k := 0; k < len(a.queue); k++ {
		if a.queue[k].msg == nil {
			continue
		}

		switch r, ok := a.queue[k].msg.Body.(*message.InstanceRequest); {
		case !ok || r.Path != path || r.DryRun:
			// The message does not change this instance.
		case r.Status != lifecycle.DeployedStopped:
			return
		default:
			a.answerQueued(k, message.Done, i18n.Textf("the deployment of %s was ended", path))
			k--
		}
	}
}
