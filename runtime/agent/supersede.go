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

// A message that makes the running recipe pointless ends it, so that it does not wait behind a recipe that hangs.

const (
	// recipeGrace is how long every recipe may run. Most need less, and are better finished than killed.
	recipeGrace = time.Second
	// stopGrace is how long a stop or undeploy recipe must have run when a message arrives, for that to end it.
	stopGrace = time.Minute
	// sentTogether is the time within which two requests are a sequence. The second one then waits for the first.
	sentTogether = time.Second
)

// supersession is the kind of message that ends a recipe.
type supersession uint8

const (
	notSuperseded supersession = iota
	byStop                     // a drain, a stop, an undeployment or a reset
	byFiles
	byUpgrade
)

var supersessionWords = [...]i18n.Text{
	notSuperseded: "[[recipe]]cancelled",
	byStop:        "ended by a later request",
	byFiles:       "ended because its recipe changed",
	byUpgrade:     "ended for a newer version",
}

// supersedeByQueue ends the running recipe if a queued message supersedes it.
func (a *Agent) supersedeByQueue() {
	if a.running.id == 0 || a.running.op >= lifecycle.Stop {
		return
	}

	for _, next := range a.queue {
		if next.msg != nil && a.supersedeBy(next.msg) {
			return
		}
	}
}

// supersedeBy reports whether a message supersedes the running recipe. If so, it ends that now or after recipeGrace.
func (a *Agent) supersedeBy(m *message.Envelope) bool {
	r := &a.running
	if r.id == 0 || r.cancelled || a.firstRules {
		return false
	}

	by := a.supersedes(m)
	if by == notSuperseded || a.sparesJob(m, by) {
		return false
	}

	switch ran := a.now.Sub(r.since); {
	case r.op >= lifecycle.Stop && ran < stopGrace:
		return false
	case ran < recipeGrace:
		a.do(fsm.Wait{Timer: timerSupersede, After: recipeGrace - ran})
	default:
		a.cancelRecipe(by)
	}

	return true
}

// supersedes returns how a message supersedes the running recipe.
func (a *Agent) supersedes(m *message.Envelope) supersession {
	r := &a.running
	in := &a.insts[r.inst]
	switch b := m.Body.(type) {
	case *message.AgentReset:
		if b.Epoch == "" || b.Epoch == a.cfg.Epoch {
			return byStop
		}

	case *message.InstanceDrain: // its stop is only sent after the answer
		if !b.Undo && (r.op == lifecycle.Start || r.op == lifecycle.Update) && model.Within(in.path, b.Path) {
			return byStop
		}

	case *message.ProbesSet:
		var has []message.File
		if current := a.currentRequest(r.inst); current != nil && r.op <= lifecycle.Deploy {
			has = current.Files
		}

		if b.Path == in.path && r.upgrade == message.UpToDate && changesRecipe(b.Files, has) {
			return byFiles
		}

	case *message.InstanceRequest:
		switch {
		case b.DryRun:
		case b.Status != lifecycle.DeployedStarted:
			if a.stopsRecipe(m, b) {
				return byStop
			}
		case b.Upgrade && b.Path == in.path && a.otherVersion(b):
			return byUpgrade
		}
	}

	return notSuperseded
}

// stopsRecipe reports whether a request to stop or undeploy ends the running recipe.
func (a *Agent) stopsRecipe(m *message.Envelope, b *message.InstanceRequest) bool {
	r := &a.running
	top, known := a.paths[b.Path]
	if !known || a.insts[top].parent < 0 || !b.Status.Requestable() || !model.Within(a.insts[r.inst].path, b.Path) {
		return false
	}

	if a.current != nil {
		if _, asked := a.current.Body.(*message.InstanceRequest); asked && m.Time.Sub(a.current.Time) < sentTogether {
			return false
		}
	}

	if b.Status == lifecycle.NotDeployed {
		return true
	}

	// DEPLOYED_STOPPED is also the request to deploy, which is no reason to end a deployment.
	current := a.currentRequest(r.inst)
	deploys := r.op <= lifecycle.Deploy && current != nil && current.Status == lifecycle.DeployedStopped
	return !deploys && (top == r.inst || a.insts[top].state != lifecycle.DeployedStopped)
}

// otherVersion reports whether a request has another version than the one that the running recipe belongs to.
func (a *Agent) otherVersion(b *message.InstanceRequest) bool {
	version := a.insts[a.running.inst].version
	if current := a.currentRequest(a.running.inst); current != nil && a.running.upgrade != message.UpToDate {
		version = current.Version
	} else if version.IsZero() {
		version = b.From
	}
	return version.To(b.Version) != message.UpToDate
}

// changesRecipe reports whether a list has a file that is neither a probe file nor among those that a recipe has.
func changesRecipe(files, has []message.File) bool {
	return slices.ContainsFunc(files, func(f message.File) bool {
		name := strings.TrimSuffix(strings.TrimSuffix(f.Name, ".properties"), ".json")
		return !strings.HasSuffix(name, ".measures") && !slices.ContainsFunc(has, func(h message.File) bool {
			return h.Name == f.Name && h.SHA256 == f.SHA256 && h.Mode == f.Mode
		})
	})
}

// superseded continues after a deploy, start or update recipe was ended by a later message. The instance keeps a
// failure only if that message has to repeat the recipe.
func (a *Agent) superseded(r running) {
	i := r.inst
	in := &a.insts[r.inst]
	a.dirty = true
	repeated := r.superseded == byFiles && a.requeue(i)

	if a.currentRequest(i) != nil {
		a.settle(message.Cancelled,
			i18n.Textf("[[recipe]]%s of %s: %s", r.op, in.path, supersessionWords[r.superseded]))
	}

	if in.failedIn(r.op.String()) {
		in.problem = nil // of an earlier try
	}
	if r.superseded != byStop && !repeated {
		in.problem = lifecycle.Failure{Time: a.now, Operation: r.op.String()}.Because(supersessionWords[r.superseded])
	}

	reason := message.Why{Kind: message.WhyInterrupted, Detail: r.op.String()}
	switch r.op {
	case lifecycle.Update:
		a.notify(i, reason)
	case lifecycle.Start:
		in.process = processLeft
		in.fails = 1
		in.tried = r.back == lifecycle.WaitingForAncestor
		a.needFollowUp(i) // the script may have left a daemon
		a.move(i, r.back, reason)
	default:
		a.forgetVersion(i)
		a.move(i, lifecycle.NotDeployed, reason)
		if r.superseded == byStop {
			a.answerStops(in.path)
		}
	}
}

// requeue puts the current request for an instance back, behind the changed files of that instance and before all other
// messages, which may depend on it. It reports whether there is such a request.
func (a *Agent) requeue(i int32) bool {
	current := a.currentRequest(i)
	if current == nil {
		return false
	}

	envelope := *a.current
	request := *current
	envelope.Body = &request

	request.Files = slices.Clone(request.Files)
	var first, rest []item
	for _, next := range a.queue {
		var set *message.ProbesSet
		if next.msg != nil {
			set, _ = next.msg.Body.(*message.ProbesSet)
		}

		if set == nil || set.Path != request.Path {
			rest = append(rest, next)
			continue
		}

		first = append(first, next)

		for _, f := range set.Files {
			request.Files = append(slices.DeleteFunc(request.Files, func(o message.File) bool {
				return o.Name == f.Name
			}), f)
		}

		if !set.Version.IsZero() {
			request.Version = set.Version
		}
	}

	a.queue = slices.Concat(first, []item{{msg: &envelope}}, rest)
	a.current = nil
	return true
}

// answerStops answers the next queued stop requests for an instance whose deployment was ended. They would deploy it
// again.
func (a *Agent) answerStops(path string) {
	for k := 0; k < len(a.queue); k++ {
		if a.queue[k].msg == nil {
			continue
		}

		switch r, ok := a.queue[k].msg.Body.(*message.InstanceRequest); {
		case !ok || r.Path != path || r.DryRun:
		case r.Status != lifecycle.DeployedStopped:
			return
		default:
			a.dequeue(k, message.Done, i18n.Textf("the deployment of %s was ended", path))
			k--
		}
	}
}
