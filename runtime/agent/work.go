package agent

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// step is a small part of the work for a message. The remaining steps are plain data on a stack, so that the agent
// can be copied at any point.
type step struct {
	what what
	inst int32
	// pos is the next position in the list of importers for stepImport, and in the breadth-first order for
	// stepStartWaiting.
	pos    int32
	op     lifecycle.Operation
	reason message.Why
	news   *news
}

// stepKind says what a step does.
type what uint8

const (
	stepStart      what = iota // start inst, if possible
	stepThenStart              // start inst, if it was deployed
	stepArmed                  // start inst, if it is resolved by then
	stepThenRemove             // undeploy inst, if it was stopped
	stepChildren               // start the children that wait for inst
	stepRun                    // run recipe op of inst
	stepStopped                // set the final states after a stop of inst
	stepUndeployed             // set the final states after an undeployment of inst
	stepImport                 // apply update to its importers, from pos on
	stepSweep                  // start instances that wait for a started parent, from pos on
	stepReset                  // undeploy inst, ignoring failures
	stepRelease                // say goodbye and delete the state
	stepScripts                // run the scripts of the target
	stepReady                  // mark the machine as started
	stepOwed                   // repeat the interrupted update of inst
	stepSuspended              // set the final states below a service that is not serving
	stepUpgrade                // upgrade inst, which is not running, then start it
	stepRestarted              // finish the restart of inst for its imports
)

// runningRecipe describes the recipe that is running. Its id is 0 if there is none.
type running struct {
	id          uint64
	inst        int32
	op          lifecycle.Operation
	back        lifecycle.State // state to return to when a start fails
	upgrade     message.Upgrade // the upgrade that the recipe is a part of
	cancelled   bool
	superseded  supersession // why it was cancelled
	since       time.Time
	outputBytes int // bytes of output sent to the manager
}

// pushSteps puts steps on the work stack. They are performed in the order given.
func (a *Agent) push(steps ...step) {
	slices.Reverse(steps)
	a.work = append(a.work, steps...)
}

// processWork performs steps, follow-ups, due retries and queued messages until a recipe runs, a pause begins or
// nothing is left to do.
func (a *Agent) proceed() {
	for a.running.id == 0 && a.pause.id == 0 && !a.gone {
		if a.restored { // The restored state must be announced first, which needs a connection.
			if a.leaving {
				a.leave(message.Shutdown)
			}
			return
		}

		if n := len(a.work); n > 0 {
			s := a.work[n-1]
			a.work = a.work[:n-1]
			a.perform(s)
			continue
		}

		a.finish()

		if a.leaving {
			a.leave(message.Shutdown)
			return
		}

		if i, found := a.nextFollowUp(); found {
			a.followUp(i)
			continue
		}

		if i, found := a.overdueRestart(); found {
			a.restartProcess(i)
			continue
		}

		a.answerSync()

		if i, found := a.due(); found {
			a.push(a.dueStart(i))
			continue
		}

		if len(a.queue) == 0 {
			a.queue = nil
			return
		}

		next := a.queue[0]
		a.queue = a.queue[1:]
		a.dirty = true
		a.begin(next)
	}
}

func (a *Agent) perform(s step) {
	switch s.what {
	case stepStart:
		a.start(s.inst, s.reason)
	case stepThenStart:
		if in := &a.insts[s.inst]; in.state == lifecycle.DeployedStopped && !in.halfUpgraded {
			a.start(s.inst, s.reason)
		}
	case stepArmed:
		if a.insts[s.inst].state == lifecycle.Unresolved && a.missing(s.inst) == "" {
			a.start(s.inst, message.Why{Kind: message.WhyReport})
		}
	case stepThenRemove:
		if a.insts[s.inst].state == lifecycle.DeployedStopped {
			a.undeploy(s.inst, s.reason)
		}
	case stepChildren:
		a.startChildren(s.inst)
	case stepRun:
		a.run(s.inst, s.op, nil)
	case stepStopped:
		a.stopped(s.inst, s.reason)
	case stepUndeployed:
		a.undeployed(s.inst, s.reason)
	case stepImport:
		a.updateImporters(s.news, s.pos)
	case stepSweep:
		a.sweep(s.pos)
	case stepReset:
		a.clear(s)
	case stepRelease:
		a.release()
	case stepScripts:
		a.scripts()
	case stepReady:
		a.ready()
	case stepOwed:
		if in := &a.insts[s.inst]; in.owed != nil && in.active() {
			a.run(s.inst, lifecycle.Update, in.owed)
		}
	case stepSuspended:
		a.suspended(s.inst)
	case stepUpgrade:
		a.upgrade(s.inst)
	case stepRestarted:
		a.restarted(s.inst)
	}
}

// handleDelivered handles a message from the bus. A few messages are handled immediately (LC-131), and the others are
// queued (LC-130).
func (a *Agent) delivered(m *message.Envelope) {
	isForOtherDisk := m.Disk != "" && m.Disk != message.DiskOf(a.cfg.Epoch)
	if m.Domain != a.cfg.Domain || m.Expired(a.now) || isForOtherDisk {
		return
	}

	switch b := m.Body.(type) {
	case *message.Ping:
		a.reply(m, &message.Pong{Text: b.Text, Nonce: b.Nonce, Busy: a.busy()})
		return
	case *message.OperationCancel:
		a.cancel(b.Request)
		return
	case *message.BlobChunk:
		a.chunk(b)
		return
	case *message.AgentReset:
		meansReplacement := b.Replaced || a.cfg.EndsWithMachine
		if b.Epoch == a.cfg.Epoch && meansReplacement {
			a.replace()
			return
		}
	}

	a.dirty = true

	if !a.remember(m.ID) {
		if r, _ := a.recall(m.ID); r != nil {
			a.reply(m, r) // Send the result of a known request again (MS-60).
		}
		return
	}

	if a.firstRules {
		m = firstProtocol(m)
	}

	a.queue = append(a.queue, item{msg: m})
	a.supersedeBy(m)
}

// beginItem begins to handle an item from the queue.
func (a *Agent) begin(next item) {
	if next.forget != nil {
		a.forget(*next.forget)
		return
	}

	m := next.msg
	a.current = m
	a.began = a.now
	a.have = false
	a.result = message.RequestResult{Request: m.ID, Outcome: message.Done}
	a.dispatch()
}

// dispatchMessage passes the current message to its handler. It is called a second time if the message had to wait for
// files.
func (a *Agent) dispatch() {
	switch b := a.current.Body.(type) {
	case *message.InstanceRequest:
		a.result.Path = b.Path
		a.request(b)
	case *message.ImportAdd:
		a.importAdded(b)
	case *message.ImportRemove:
		a.importRemoved(b)
	case *message.ImportRequest:
		a.answer(b)
	case *message.ImportsSync:
		a.sync = &pendingSync{ID: a.current.ID, Versions: b.Versions, Until: a.now.Add(syncTimeout)}
	case *message.InstanceRestart:
		a.result.Path = b.Path
		a.restartStep(b)
	default:
		a.dispatchRare(a.current)
	}
}

// dispatchRareMessage passes the less frequent messages to their handlers.
func (a *Agent) dispatchRare(m *message.Envelope) {
	switch b := m.Body.(type) {
	case *message.ModelSet:
		a.setModel(b)
	case *message.InstanceAdd:
		a.result.Path = b.Parent + "/" + b.Node.Name
		a.add(b)
	case *message.InstanceRemove:
		a.result.Path = b.Path
		a.remove(b)
	case *message.InstanceDrain:
		a.result.Path = b.Path
		a.drainInstance(b)
	case *message.InstanceWeight:
		a.result.Path = b.Path
		a.setWeight(b)
	case *message.ProbeQuery:
		a.result.Path = b.Path
		a.queryProbes(b)
	case *message.JobsDone:
		a.setJobs(b)
	case *message.BindingChange:
		a.changeBinding(b)
	case *message.InstancesSend:
		for _, i := range a.order {
			a.notify(i, message.Why{Kind: message.WhyReport})
		}
	case *message.ExportsResync:
		a.publishStarted()
		if b.Imports {
			a.confirmImports()
		}
	case *message.AgentReset:
		a.reset(b)
	case *message.ProbesSet:
		a.result.Path = b.Path
		a.setProbes(b)
	case *message.FilesFetch:
		a.result.Path = b.Path
		a.fetch(b)
	case *message.LogLevel:
		a.do(SetLogLevel{Level: b.Level, Logger: b.Logger})
	case *message.LogsGather:
		a.do(GatherLogs{For: m, MaxBytes: b.MaxBytes, Since: b.Since})
	case *message.MessagingSwitch:
		a.do(SwitchBus{For: m, To: b})
	}
}

// finishMessage completes the current message. The manager always gets the result of a request. For other messages, it
// only gets a rejection or a failure.
func (a *Agent) finish() {
	m := a.current
	if m == nil {
		return
	}

	if a.reports(m) && !a.postponeResult() {
		r := a.result
		r.Took = a.now.Sub(a.began)
		a.conclude(m.ID, &r)
		a.send(&r)
	}

	a.current = nil
}

// reports reports whether the manager gets the result of the current message.
func (a *Agent) reports(m *message.Envelope) bool {
	switch m.Body.(type) {
	case *message.InstanceRequest, *message.InstanceDrain, *message.InstanceWeight, *message.ProbeQuery,
		*message.FilesFetch, *message.InstanceRestart:
		return true
	case *message.ModelSet, *message.ProbesSet:
		return a.result.Outcome == message.Rejected || a.result.Outcome == message.Failed
	}

	return a.result.Outcome == message.Rejected
}

// runRecipe starts the recipe for an operation of instance i.
func (a *Agent) run(i int32, op lifecycle.Operation, change *Change) {
	a.launch(i, Run{
		Op:        op,
		Change:    change,
		Remove:    a.removes(i, op),
		Drained:   op == lifecycle.Stop && a.insts[i].drained,
		NoRestart: op == lifecycle.Update && a.defersRestart(i),
	})
}

// launchRecipe fills in the remaining fields of a Run, records it as the running recipe and emits it.
func (a *Agent) launch(i int32, r Run) {
	a.runs++
	a.running = running{id: a.runs, inst: i, op: r.Op, since: a.now}
	r.ID = a.runs
	r.View = a.view(i)
	r.For = a.current
	a.do(r)
}

// dirsToRemove returns the directories to delete with the last recipe of an undeployment. It returns nil for any other
// recipe, or if an earlier recipe has failed (LC-23).
func (a *Agent) removes(i int32, op lifecycle.Operation) []InstanceDir {
	n := len(a.work) - 1
	isLastRecipe := n >= 0 && a.work[n].what == stepUndeployed
	if op != lifecycle.Undeploy || a.failed || !isLastRecipe {
		return nil
	}

	below := a.below(i)
	list := make([]InstanceDir, len(below))
	for k, d := range below {
		list[k] = a.place(d)
	}

	return list
}

// handleEnded continues the work after a recipe has finished.
func (a *Agent) ended(e Ended) {
	r := a.running
	if r.id == 0 || e.ID != r.id {
		return // The recipe belongs to a previous process.
	}

	a.running = running{}
	in := &a.insts[r.inst]
	if r.op == lifecycle.Stop && in.process != noProcess {
		left := in.process == processLeft
		in.process = noProcess
		a.dirty = true

		if e.Failed() && a.leaving { // The shutdown may have interrupted the recipe.
			in.process = processLeft
			a.needFollowUp(r.inst)
		}

		if left {
			return // A script may fail because there was nothing to stop.
		}
	}

	wasCancelled := r.superseded != notSuperseded && e.Failed()
	switch {
	case r.op == lifecycle.Start && !e.Failed() && in.process == processStarting:
		a.dirty = true // A ServiceChanged event follows.
		if a.policy(r.inst).EarlyFor != "" {
			a.listen(r.inst)
			a.publish(r.inst, "")
		}
	case wasCancelled && r.op < lifecycle.Stop && r.upgrade == message.UpToDate:
		a.superseded(r)
	default:
		a.recipeEnded(r, e)
	}
}

// applyRecipeResult records the result of a recipe, and sets the resulting state.
func (a *Agent) recipeEnded(r running, e Ended) {
	in := &a.insts[r.inst]
	before := in.problem
	cleared := a.updateFailure(r, e)

	if r.op == lifecycle.Update && in.state != lifecycle.DeployedStarted {
		in.problem = before // The failure of the process is more informative.
	}

	if cleared || e.Failed() || !a.forgettable(r) {
		a.dirty = true
	}

	switch {
	case r.upgrade != message.UpToDate:
		a.upgraded(r, e)

	case r.op == lifecycle.Initialize, r.op == lifecycle.Deploy:
		a.deployed(r, e)

	case r.op == lifecycle.Start:
		a.started(r, e)

	case r.op == lifecycle.Update:
		changed := !e.Failed() && a.noteRestart(r.inst, e.NeedsRestart)

		if !e.Failed() || !a.leaving { // The shutdown may have interrupted the recipe.
			in.owed = nil
		}

		switch {
		case changed && e.NeedsRestart:
			a.notify(r.inst, message.Why{Kind: message.WhyNeedsRestart})
		case changed:
			a.notify(r.inst, message.Why{Kind: message.WhyRestarted})
		case e.Failed() || cleared:
			a.notify(r.inst, outcome(r.op, e))
		}
	}
}

// canSkipSave reports whether the success of a recipe need not be synced to disk. This is true for an update caused by
// an import, because it changes no state, and after a power failure the update merely runs once more. This saves one
// sync for each changed export.
func (a *Agent) forgettable(r running) bool {
	if r.op != lifecycle.Update || a.current == nil {
		return false
	}

	switch a.current.Body.(type) {
	case *message.ImportAdd, *message.ImportRemove:
		return true
	}

	return false
}

// updateFailure records or clears the last failure of an instance (LC-140), and reports whether it cleared one. A
// failure is also added to the result of the request.
func (a *Agent) updateFailure(r running, e Ended) (cleared bool) {
	in := &a.insts[r.inst]

	if !e.Failed() {
		p := in.problem
		if p != nil && r.upgrade == message.Copy && p.Request == "" {
			return false // Copying files does not repeat a failed update for an import.
		}

		// A start uses all current imports, so it also makes up for a failed update.
		restarted := p != nil && p.Operation == lifecycle.Update.String() && r.op == lifecycle.Start
		repeated := p != nil && sameKind(p.Operation, r.op)
		if restarted || repeated {
			in.problem = nil
			return true
		}

		return false
	}

	f := lifecycle.Failure{
		Time:      a.now,
		Operation: r.op.String(),
		ExitCode:  e.ExitCode,
		Cause:     e.Cause,
	}.Because(words(r, e))

	if r.cancelled && r.superseded == notSuperseded {
		f.Kind = lifecycle.Cancelled
	}

	if a.current != nil {
		if _, asked := a.current.Body.(*message.InstanceRequest); asked {
			f.Request = a.current.ID
		}
	}

	in.problem = f
	a.failed = true
	a.reportFailure(r, f)

	return false
}

// reportFailure adds a failure to the result of the current request. After a failed stop the request still succeeds,
// because the instance counts as stopped.
func (a *Agent) reportFailure(r running, f *lifecycle.Failure) {
	if a.result.Outcome != message.Done {
		return
	}

	a.result.ExitCode = f.ExitCode
	a.result.SetReason(failureOf(a.insts[r.inst].path, f))

	switch {
	case r.cancelled:
		a.result.Outcome = message.Cancelled
	case r.op == lifecycle.Stop:
		a.result.SetReason(i18n.Textf("%s; it counts as stopped", a.result.Words()))
	default:
		a.result.Outcome = message.Failed
	}
}

func failureOf(path string, f *lifecycle.Failure) i18n.Text {
	return i18n.Textf("[[recipe]]%s of %s: %s", f.Operation, path, f.Reason())
}

// isSameOperation reports whether op repeats the operation that failed. A deploy also counts for a failed initialize.
func sameKind(failed string, op lifecycle.Operation) bool {
	return failed == op.String() || (op == lifecycle.Deploy && failed == lifecycle.Initialize.String())
}

// failureText returns the reason why a recipe failed.
func words(r running, e Ended) i18n.Text {
	switch {
	case r.cancelled:
		return supersessionWords[r.superseded]
	case e.Error != "":
		return e.Error
	}
	return i18n.Textf("exit code %d", e.ExitCode)
}

// outcome returns the reason for the state change after a recipe.
func outcome(op lifecycle.Operation, e Ended) message.Why {
	if e.Failed() {
		return message.Why{Kind: message.WhyFailed, Detail: op.String()}
	}
	return message.Why{Kind: message.WhyRecipe, Detail: op.String()}
}

// cancelRequest cancels a request, whether it is current, queued or postponed (LC-132). It kills the running recipe of
// the current request.
func (a *Agent) cancel(request string) {
	isCurrent := a.current != nil && a.current.ID == request
	if isCurrent && a.running.id != 0 && !a.running.cancelled {
		a.cancelRecipe(notSuperseded)
		return
	}

	if isCurrent && a.isWaitingForFiles() {
		a.abandon(message.Cancelled, "cancelled while its files were being transferred")
		return
	}

	if k := slices.IndexFunc(a.queue, func(it item) bool { return it.msg != nil && it.msg.ID == request }); k >= 0 {
		a.dequeue(k, message.Cancelled, "cancelled before it began")
		return
	}

	a.cancelAwaited(request)
}

// cancelRecipe kills the running recipe.
func (a *Agent) cancelRecipe(by supersession) {
	a.running.cancelled = true
	a.running.superseded = by
	a.do(Cancel{ID: a.running.id})
}

// answerQueued removes the message at position k from the queue, and answers it without handling it.
func (a *Agent) dequeue(k int, o message.Outcome, reason i18n.Text) {
	m := a.queue[k].msg
	a.queue = slices.Delete(slices.Clone(a.queue), k, k+1)
	a.dirty = true
	r := &message.RequestResult{Request: m.ID, Outcome: o}
	r.SetReason(reason)

	if b, ok := m.Body.(*message.InstanceRequest); ok {
		r.Path = b.Path
	}

	a.conclude(m.ID, r)
	a.reply(m, r)
}

var _ fsm.StateMachine = (*Agent)(nil)
