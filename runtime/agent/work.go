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
	kind stepKind
	inst int32
	// pos is the next position in the list of importers for stepImport, and in the breadth-first order for
	// stepStartWaiting.
	pos    int32
	op     lifecycle.Operation
	reason message.Why
	update *importUpdate
}

// stepKind says what a step does.
type stepKind uint8

const (
	stepStart             stepKind = iota // start inst, if possible
	stepStartIfDeployed                   // start inst, if it was deployed
	stepStartIfResolved                   // start inst, if it is resolved by then
	stepUndeployIfStopped                 // undeploy inst, if it was stopped
	stepStartChildren                     // start the children that wait for inst
	stepRun                               // run recipe op of inst
	stepFinishStop                        // set the final states after a stop of inst
	stepFinishUndeploy                    // set the final states after an undeployment of inst
	stepImport                            // apply update to its importers, from pos on
	stepStartWaiting                      // start instances that wait for a started parent, from pos on
	stepReset                             // undeploy inst, ignoring failures
	stepFinishReset                       // say goodbye and delete the state
	stepScripts                           // run the scripts of the target
	stepAnnounceMachine                   // mark the machine as started
	stepPendingUpdate                     // repeat the interrupted update of inst
	stepFinishSuspend                     // set the final states below a service that is not serving
	stepUpgrade                           // upgrade inst, which is not running, then start it
	stepFinishRestart                     // finish the restart of inst for its imports
)

// runningRecipe describes the recipe that is running. Its id is 0 if there is none.
type runningRecipe struct {
	id            uint64
	inst          int32
	op            lifecycle.Operation
	previousState lifecycle.State // state to return to when a start fails
	upgrade       message.Upgrade // the upgrade that the recipe is a part of
	cancelled     bool
	superseded    supersedeReason // why it was cancelled
	since         time.Time
	outputBytes   int // bytes of output sent to the manager
}

// pushSteps puts steps on the work stack. They are performed in the order given.
func (a *Agent) pushSteps(steps ...step) {
	slices.Reverse(steps)
	a.work = append(a.work, steps...)
}

// processWork performs steps, follow-ups, due retries and queued messages until a recipe runs, a pause begins or
// nothing is left to do.
func (a *Agent) processWork() {
	for a.running.id == 0 && a.pause.id == 0 && !a.exited {
		if a.restored { // The restored state must be announced first, which needs a connection.
			if a.shuttingDown {
				a.exitProcess(message.Shutdown)
			}
			return
		}

		if n := len(a.work); n > 0 {
			s := a.work[n-1]
			a.work = a.work[:n-1]
			a.performStep(s)
			continue
		}

		a.finishMessage()

		if a.shuttingDown {
			a.exitProcess(message.Shutdown)
			return
		}

		if i, found := a.nextFollowUp(); found {
			a.runFollowUp(i)
			continue
		}

		if i, found := a.findOverdueRestart(); found {
			a.restartProcess(i)
			continue
		}

		a.answerSync()

		if i, found := a.takeDueRetry(); found {
			a.pushSteps(a.prepareDueStart(i))
			continue
		}

		if len(a.queue) == 0 {
			a.queue = nil
			return
		}

		next := a.queue[0]
		a.queue = a.queue[1:]
		a.dirty = true
		a.beginItem(next)
	}
}

// performStep executes one step of a procedure, which may change states and begin a recipe. A conditional step, such as
// stepStartIfDeployed, does nothing if its instance is not in the required state.
func (a *Agent) performStep(s step) {
	switch s.kind {
	case stepStart:
		a.start(s.inst, s.reason)
	case stepStartIfDeployed:
		if inst := &a.instances[s.inst]; inst.state == lifecycle.DeployedStopped && !inst.halfUpgraded {
			a.start(s.inst, s.reason)
		}
	case stepStartIfResolved:
		if a.instances[s.inst].state == lifecycle.Unresolved && a.missingPrefixes(s.inst) == "" {
			a.start(s.inst, message.Why{Kind: message.WhyReport})
		}
	case stepUndeployIfStopped:
		if a.instances[s.inst].state == lifecycle.DeployedStopped {
			a.undeploy(s.inst, s.reason)
		}
	case stepStartChildren:
		a.startChildren(s.inst)
	case stepRun:
		a.runRecipe(s.inst, s.op, nil)
	case stepFinishStop:
		a.finishStop(s.inst, s.reason)
	case stepFinishUndeploy:
		a.finishUndeploy(s.inst, s.reason)
	case stepImport:
		a.updateImporters(s.update, s.pos)
	case stepStartWaiting:
		a.startWaitingInstances(s.pos)
	case stepReset:
		a.resetInstance(s)
	case stepFinishReset:
		a.finishReset()
	case stepScripts:
		a.runTargetScripts()
	case stepAnnounceMachine:
		a.announceMachineStarted()
	case stepPendingUpdate:
		if inst := &a.instances[s.inst]; inst.pendingUpdate != nil && inst.isActive() {
			a.runRecipe(s.inst, lifecycle.Update, inst.pendingUpdate)
		}
	case stepFinishSuspend:
		a.finishSuspend(s.inst)
	case stepUpgrade:
		a.upgradeStopped(s.inst)
	case stepFinishRestart:
		a.finishRestart(s.inst)
	}
}

// handleDelivered handles a message from the bus. A few messages are handled immediately (LC-131), and the others are
// queued (LC-130).
func (a *Agent) handleDelivered(m *message.Envelope) {
	isForOtherDisk := m.Disk != "" && m.Disk != message.DiskOf(a.cfg.Epoch)
	if m.Domain != a.cfg.Domain || m.Expired(a.now) || isForOtherDisk {
		return
	}

	switch b := m.Body.(type) {
	case *message.Ping:
		a.reply(m, &message.Pong{Text: b.Text, Nonce: b.Nonce, Busy: a.busyStatus()})
		return
	case *message.OperationCancel:
		a.cancelRequest(b.Request)
		return
	case *message.BlobChunk:
		a.handleChunk(b)
		return
	case *message.AgentReset:
		meansReplacement := b.Replaced || a.cfg.EndsWithMachine
		if b.Epoch == a.cfg.Epoch && meansReplacement {
			a.markReplaced()
			return
		}
	}

	a.dirty = true

	if !a.rememberMessage(m.ID) {
		if r, _ := a.lookupResult(m.ID); r != nil {
			a.reply(m, r) // Send the result of a known request again (MS-60).
		}
		return
	}

	if a.protocol0 {
		m = asProtocol0(m)
	}

	a.queue = append(a.queue, queueItem{msg: m})
	a.supersedeByMessage(m)
}

// beginItem begins to handle an item from the queue.
func (a *Agent) beginItem(next queueItem) {
	if next.unconfirmed != nil {
		a.removeUnconfirmedImport(*next.unconfirmed)
		return
	}

	m := next.msg
	a.current = m
	a.currentSince = a.now
	a.hasFiles = false
	a.result = message.RequestResult{Request: m.ID, Outcome: message.Done}
	a.dispatchMessage()
}

// dispatchMessage passes the current message to its handler. It is called a second time if the message had to wait for
// files.
func (a *Agent) dispatchMessage() {
	switch b := a.current.Body.(type) {
	case *message.InstanceRequest:
		a.result.Path = b.Path
		a.handleInstanceRequest(b)
	case *message.ImportAdd:
		a.handleImportAdd(b)
	case *message.ImportRemove:
		a.handleImportRemove(b)
	case *message.ImportRequest:
		a.handleImportRequest(b)
	case *message.ImportsSync:
		a.pendingSync = &pendingSync{ID: a.current.ID, Versions: b.Versions, Until: a.now.Add(syncTimeout)}
	case *message.InstanceRestart:
		a.result.Path = b.Path
		a.handleInstanceRestart(b)
	default:
		a.dispatchRareMessage(a.current)
	}
}

// dispatchRareMessage passes the less frequent messages to their handlers.
func (a *Agent) dispatchRareMessage(m *message.Envelope) {
	switch b := m.Body.(type) {
	case *message.ModelSet:
		a.setModel(b)
	case *message.InstanceAdd:
		a.result.Path = b.Parent + "/" + b.Node.Name
		a.handleInstanceAdd(b)
	case *message.InstanceRemove:
		a.result.Path = b.Path
		a.handleInstanceRemove(b)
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
		a.handleJobsDone(b)
	case *message.BindingChange:
		a.changeBinding(b)
	case *message.InstancesSend:
		for _, i := range a.order {
			a.reportStatus(i, message.Why{Kind: message.WhyReport})
		}
	case *message.ExportsResync:
		a.publishStarted()
		if b.Imports {
			a.reconfirmImports()
		}
	case *message.AgentReset:
		a.handleReset(b)
	case *message.ProbesSet:
		a.result.Path = b.Path
		a.setProbes(b)
	case *message.FilesFetch:
		a.result.Path = b.Path
		a.prefetchFiles(b)
	case *message.LogLevel:
		a.emit(SetLogLevel{Level: b.Level, Logger: b.Logger})
	case *message.LogsGather:
		a.emit(GatherLogs{For: m, MaxBytes: b.MaxBytes, Since: b.Since})
	case *message.MessagingSwitch:
		a.emit(SwitchBus{For: m, To: b})
	}
}

// finishMessage completes the current message. The manager always gets the result of a request. For other messages, it
// only gets a rejection or a failure.
func (a *Agent) finishMessage() {
	m := a.current
	if m == nil {
		return
	}

	if a.shouldReportResult(m) && !a.postponeResult() {
		r := a.result
		r.Took = a.now.Sub(a.currentSince)
		a.storeResult(m.ID, &r)
		a.send(&r)
	}

	a.current = nil
}

// shouldReportResult reports whether the manager gets the result of the current message.
func (a *Agent) shouldReportResult(m *message.Envelope) bool {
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
func (a *Agent) runRecipe(i int32, op lifecycle.Operation, change *Change) {
	a.launchRecipe(i, Run{
		Op:        op,
		Change:    change,
		Remove:    a.dirsToRemove(i, op),
		Drained:   op == lifecycle.Stop && a.instances[i].drained,
		NoRestart: op == lifecycle.Update && a.defersRestart(i),
	})
}

// launchRecipe fills in the remaining fields of a Run, records it as the running recipe and emits it.
func (a *Agent) launchRecipe(i int32, r Run) {
	a.runCount++
	a.running = runningRecipe{id: a.runCount, inst: i, op: r.Op, since: a.now}
	r.ID = a.runCount
	r.View = a.buildView(i)
	r.For = a.current
	a.emit(r)
}

// dirsToRemove returns the directories to delete with the last recipe of an undeployment. It returns nil for any other
// recipe, or if an earlier recipe has failed (LC-23).
func (a *Agent) dirsToRemove(i int32, op lifecycle.Operation) []InstanceDir {
	n := len(a.work) - 1
	isLastRecipe := n >= 0 && a.work[n].kind == stepFinishUndeploy
	if op != lifecycle.Undeploy || a.recipeFailed || !isLastRecipe {
		return nil
	}

	subtree := a.subtreeOf(i)
	list := make([]InstanceDir, len(subtree))
	for k, d := range subtree {
		list[k] = a.instanceDir(d)
	}

	return list
}

// handleEnded continues the work after a recipe has finished.
func (a *Agent) handleEnded(e Ended) {
	r := a.running
	if r.id == 0 || e.ID != r.id {
		return // The recipe belongs to a previous process.
	}

	a.running = runningRecipe{}
	inst := &a.instances[r.inst]
	if r.op == lifecycle.Stop && inst.process != noProcess {
		wasLeftover := inst.process == processLeftover
		inst.process = noProcess
		a.dirty = true

		if e.Failed() && a.shuttingDown { // The shutdown may have interrupted the recipe.
			inst.process = processLeftover
			a.scheduleFollowUp(r.inst)
		}

		if wasLeftover {
			return // A script may fail because there was nothing to stop.
		}
	}

	wasCancelled := r.superseded != notSuperseded && e.Failed()
	switch {
	case r.op == lifecycle.Start && !e.Failed() && inst.process == processStarting:
		a.dirty = true // A ServiceChanged event follows.
		if a.policyOf(r.inst).EarlyFor != "" {
			a.bindExportRequests(r.inst)
			a.publishExports(r.inst, "")
		}
	case wasCancelled && r.op < lifecycle.Stop && r.upgrade == message.UpToDate:
		a.handleSuperseded(r)
	default:
		a.applyRecipeResult(r, e)
	}
}

// applyRecipeResult records the result of a recipe, and sets the resulting state.
func (a *Agent) applyRecipeResult(r runningRecipe, e Ended) {
	inst := &a.instances[r.inst]
	before := inst.problem
	cleared := a.updateFailure(r, e)

	if r.op == lifecycle.Update && inst.state != lifecycle.DeployedStarted {
		inst.problem = before // The failure of the process is more informative.
	}

	if cleared || e.Failed() || !a.canSkipSave(r) {
		a.dirty = true
	}

	switch {
	case r.upgrade != message.UpToDate:
		a.handleUpgradeEnded(r, e)

	case r.op == lifecycle.Initialize, r.op == lifecycle.Deploy:
		a.handleDeployEnded(r, e)

	case r.op == lifecycle.Start:
		a.handleStartEnded(r, e)

	case r.op == lifecycle.Update:
		changed := !e.Failed() && a.recordRestartNeed(r.inst, e.NeedsRestart)

		if !e.Failed() || !a.shuttingDown { // The shutdown may have interrupted the recipe.
			inst.pendingUpdate = nil
		}

		switch {
		case changed && e.NeedsRestart:
			a.reportStatus(r.inst, message.Why{Kind: message.WhyNeedsRestart})
		case changed:
			a.reportStatus(r.inst, message.Why{Kind: message.WhyRestarted})
		case e.Failed() || cleared:
			a.reportStatus(r.inst, recipeReason(r.op, e))
		}
	}
}

// canSkipSave reports whether the success of a recipe need not be synced to disk. This is true for an update caused by
// an import, because it changes no state, and after a power failure the update merely runs once more. This saves one
// sync for each changed export.
func (a *Agent) canSkipSave(r runningRecipe) bool {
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
func (a *Agent) updateFailure(r runningRecipe, e Ended) (cleared bool) {
	inst := &a.instances[r.inst]

	if !e.Failed() {
		p := inst.problem
		if p != nil && r.upgrade == message.Copy && p.Request == "" {
			return false // Copying files does not repeat a failed update for an import.
		}

		// A start uses all current imports, so it also makes up for a failed update.
		restarted := p != nil && p.Operation == lifecycle.Update.String() && r.op == lifecycle.Start
		repeated := p != nil && isSameOperation(p.Operation, r.op)
		if restarted || repeated {
			inst.problem = nil
			return true
		}

		return false
	}

	f := lifecycle.Failure{
		Time:      a.now,
		Operation: r.op.String(),
		ExitCode:  e.ExitCode,
		Cause:     e.Cause,
	}.Because(failureText(r, e))

	if r.cancelled && r.superseded == notSuperseded {
		f.Kind = lifecycle.Cancelled
	}

	if a.current != nil {
		if _, isRequest := a.current.Body.(*message.InstanceRequest); isRequest {
			f.Request = a.current.ID
		}
	}

	inst.problem = f
	a.recipeFailed = true
	a.reportFailure(r, f)

	return false
}

// reportFailure adds a failure to the result of the current request. After a failed stop the request still succeeds,
// because the instance counts as stopped.
func (a *Agent) reportFailure(r runningRecipe, f *lifecycle.Failure) {
	if a.result.Outcome != message.Done {
		return
	}

	a.result.ExitCode = f.ExitCode
	a.result.SetReason(describeFailure(a.instances[r.inst].path, f))

	switch {
	case r.cancelled:
		a.result.Outcome = message.Cancelled
	case r.op == lifecycle.Stop:
		a.result.SetReason(i18n.Textf("%s; it counts as stopped", a.result.Words()))
	default:
		a.result.Outcome = message.Failed
	}
}

func describeFailure(path string, f *lifecycle.Failure) i18n.Text {
	return i18n.Textf("[[recipe]]%s of %s: %s", f.Operation, path, f.Reason())
}

// isSameOperation reports whether op repeats the operation that failed. A deploy also counts for a failed initialize.
func isSameOperation(failed string, op lifecycle.Operation) bool {
	return failed == op.String() || (op == lifecycle.Deploy && failed == lifecycle.Initialize.String())
}

// failureText returns the reason why a recipe failed.
func failureText(r runningRecipe, e Ended) i18n.Text {
	switch {
	case r.cancelled:
		return supersedeTexts[r.superseded]
	case e.Error != "":
		return e.Error
	}
	return i18n.Textf("exit code %d", e.ExitCode)
}

// recipeReason returns the reason for the state change after a recipe.
func recipeReason(op lifecycle.Operation, e Ended) message.Why {
	if e.Failed() {
		return message.Why{Kind: message.WhyFailed, Detail: op.String()}
	}
	return message.Why{Kind: message.WhyRecipe, Detail: op.String()}
}

// cancelRequest cancels a request, whether it is current, queued or postponed (LC-132). It kills the running recipe of
// the current request.
func (a *Agent) cancelRequest(requestID string) {
	isCurrent := a.current != nil && a.current.ID == requestID
	if isCurrent && a.running.id != 0 && !a.running.cancelled {
		a.cancelRecipe(notSuperseded)
		return
	}

	if isCurrent && a.isWaitingForFiles() {
		a.abortTransfer(message.Cancelled, "cancelled while its files were being transferred")
		return
	}

	isRequest := func(it queueItem) bool { return it.msg != nil && it.msg.ID == requestID }
	if k := slices.IndexFunc(a.queue, isRequest); k >= 0 {
		a.answerQueued(k, message.Cancelled, "cancelled before it began")
		return
	}

	a.cancelPostponed(requestID)
}

// cancelRecipe kills the running recipe.
func (a *Agent) cancelRecipe(reason supersedeReason) {
	a.running.cancelled = true
	a.running.superseded = reason
	a.emit(Cancel{ID: a.running.id})
}

// answerQueued removes the message at position k from the queue, and answers it without handling it.
func (a *Agent) answerQueued(k int, o message.Outcome, reason i18n.Text) {
	m := a.queue[k].msg
	a.queue = slices.Delete(slices.Clone(a.queue), k, k+1)
	a.dirty = true
	r := &message.RequestResult{Request: m.ID, Outcome: o}
	r.SetReason(reason)

	if b, ok := m.Body.(*message.InstanceRequest); ok {
		r.Path = b.Path
	}

	a.storeResult(m.ID, r)
	a.reply(m, r)
}

var _ fsm.StateMachine = (*Agent)(nil)
