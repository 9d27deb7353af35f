package agent

import (
	"fmt"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// fileTimeout is how long the agent waits for the next chunk of a file (MS-65).
const fileTimeout = time.Minute

// maxOutput limits the output of one recipe that is sent to the manager, in bytes. It is slightly more than the effect
// handler forwards.
const maxOutput = 1<<20 + 64<<10

// pause describes what the current message waits for. Its id is 0 when nothing is awaited.
type pause struct {
	id      uint64
	kind    pauseKind
	missing []string // digests of the missing files
}

type pauseKind uint8

const (
	pauseForFiles pauseKind = iota
	pauseForProbes
	pauseForScripts
	pauseForProbeQuery
)

// scriptOperation is the operation named in a failure of the scripts of a target.
const scriptOperation = "agent script"

// validateFiles returns what is wrong with the files of a message (MS-65), or "" if they are valid.
func (a *Agent) validateFiles(files []message.File) i18n.Text {
	if len(files) == 0 {
		return ""
	}
	if len(files) > message.MaxFiles {
		return i18n.Textf("%d files are too many: %d are allowed", len(files), message.MaxFiles)
	}

	limit := a.cfg.MaxRecipeBytes
	if limit <= 0 {
		limit = message.MaxRequestSize
	}

	var total int64
	names := make(map[string]bool, len(files))
	for _, f := range files {
		switch reason := message.BadName(f.Name); {
		case f.Name == "" || reason != "":
			return i18n.Textf("the file name %q %s", f.Name, reason)
		case names[f.Name]:
			return i18n.Textf("the file %q is listed twice", f.Name)
		case !message.IsSHA256(f.SHA256):
			return i18n.Textf("the file %q has no valid SHA-256 digest", f.Name)
		case !message.IsMode(f.Mode):
			return i18n.Textf("the file %q has mode %q: modes such as 0644 and 0755 are allowed", f.Name, f.Mode)
		case f.Size < 0 || f.Size > limit-total:
			return i18n.Textf("the files are too large: %d bytes are allowed in all", limit)
		}

		names[f.Name] = true
		total += f.Size
	}

	return ""
}

// awaitFiles requests the files of the current message. It reports whether the message has to wait for them.
func (a *Agent) awaitFiles(files []message.File) bool {
	if len(files) == 0 || !a.cfg.Transfer || a.hasFiles {
		return false
	}

	a.fetching = true
	a.dirty = true
	a.beginPause(pauseForFiles)
	a.emit(CheckFiles{ID: a.pause.id, Files: files})

	return true
}

// isWaitingForFiles reports whether the current message is paused until its files arrive.
func (a *Agent) isWaitingForFiles() bool { return a.pause.id != 0 && a.pause.kind == pauseForFiles }

// beginPause pauses the current message until the effect handler answers.
func (a *Agent) beginPause(kind pauseKind) {
	a.pauseCount++
	a.pause = pause{id: a.pauseCount, kind: kind}
}

// currentFiles returns the files that belong to the current message.
func (a *Agent) currentFiles() []message.File {
	switch b := a.current.Body.(type) {
	case *message.InstanceRequest:
		return b.Files
	case *message.ModelSet:
		return b.Scripts
	case *message.ProbesSet:
		return b.Files
	case *message.FilesFetch:
		return b.Files
	}

	return nil
}

// handleFilesChecked requests the missing files from the manager.
func (a *Agent) handleFilesChecked(e FilesChecked) {
	if e.ID == 0 || e.ID != a.pause.id || a.pause.kind != pauseForFiles {
		return
	}

	if e.Error != "" {
		a.abortTransfer(message.Failed, e.Error)
		return
	}

	a.pause.missing = slices.Clone(firstWindow(a.currentFiles(), e.Missing))
	a.continueTransfer()

	if a.pause.id != 0 {
		a.requestMissingFiles()
	}
}

// firstWindow returns the leading digests of missing whose files are requested together. Requesting all large files at
// once would fill the memory of the manager and the broker.
func firstWindow(files []message.File, missing []string) []string {
	if !message.Large(files) {
		return missing
	}

	sizes := make(map[string]int64, len(files))
	for _, f := range files {
		sizes[f.SHA256] = f.Size
	}

	var total int64
	for n, digest := range missing {
		total += sizes[digest]
		if total > message.Window {
			return missing[:max(1, n)]
		}
	}

	return missing
}

func (a *Agent) requestMissingFiles() {
	if len(a.pause.missing) == 0 {
		return
	}

	want := &message.BlobWant{Items: slices.Clone(a.pause.missing)}
	if message.Large(a.currentFiles()) {
		want.Length = message.Window
	}

	a.send(want)
}

// prefetchFiles fetches the contents of files before they are needed.
func (a *Agent) prefetchFiles(m *message.FilesFetch) {
	if reason := a.validateFiles(m.Files); reason != "" {
		a.rejectMessage(reason)
	} else {
		a.awaitFiles(m.Files)
	}
}

// continueTransfer resumes the current message if all its files have arrived, and restarts the timeout otherwise. There
// is no timeout without a connection (see handleConnectionLost).
func (a *Agent) continueTransfer() {
	if len(a.pause.missing) > 0 {
		if a.online {
			a.emit(fsm.Wait{Timer: timerFiles, After: fileTimeout})
		}
		return
	}

	a.endPause()
	a.hasFiles = true
	a.dispatchMessage()
}

func (a *Agent) endPause() {
	if a.pause.kind == pauseForFiles {
		a.emit(fsm.Wait{Timer: timerFiles, After: -1})
	}

	a.pause = pause{}
	a.fetching = false
	a.dirty = true
}

// abortTransfer finishes the current message with the given outcome, because its files are not available.
func (a *Agent) abortTransfer(o message.Outcome, reason i18n.Text) {
	a.endPause()
	a.result.Outcome = o
	a.result.SetReason(reason)
}

// handleChunk stores a chunk of a file. Chunks bypass the queue, because the current message is waiting for them
// (MS-65).
func (a *Agent) handleChunk(c *message.BlobChunk) {
	if !slices.Contains(a.pause.missing, c.SHA256) {
		return // The file is already complete, or no longer needed.
	}

	at := slices.IndexFunc(a.currentFiles(), func(f message.File) bool { return f.SHA256 == c.SHA256 })
	switch {
	case at < 0:
		// The file does not belong to the current message.
	case c.Missing:
		a.abortTransfer(message.Failed, i18n.Textf("the manager no longer has the file %q", a.currentFiles()[at].Name))
	case c.Total != a.currentFiles()[at].Size:
		f := a.currentFiles()[at]
		a.abortTransfer(message.Failed, i18n.Textf("the file %q has %d bytes instead of %d", f.Name, c.Total, f.Size))
	default:
		a.emit(StoreChunk{Chunk: c})

		end := c.Offset + int64(len(c.Data))
		completesWindow := end%message.Window == 0 && end < c.Total
		if completesWindow && message.Large(a.currentFiles()) {
			a.send(&message.BlobWant{Items: []string{c.SHA256}, Offset: end, Length: message.Window})
		}
	}
}

// handleChunkStored continues the transfer after a chunk has been written, or aborts it if the write has failed. When
// no file is missing any more, it resumes the paused message or, for large files, first has the next window checked. It
// ignores files that are no longer awaited.
func (a *Agent) handleChunkStored(e ChunkStored) {
	at := slices.Index(a.pause.missing, e.SHA256)
	switch {
	case at < 0:
		// The file is no longer awaited.

	case e.Error != "":
		a.abortTransfer(message.Failed, e.Error)

	default:
		if e.Complete {
			a.pause.missing = slices.Delete(slices.Clone(a.pause.missing), at, at+1)
		}

		if len(a.pause.missing) == 0 && message.Large(a.currentFiles()) { // Continue with the next window.
			a.emit(CheckFiles{ID: a.pause.id, Files: a.currentFiles()})
		} else {
			a.continueTransfer()
		}
	}
}

// handleFileTimeout fails the current message if it is still waiting for files.
func (a *Agent) handleFileTimeout() {
	if a.isWaitingForFiles() {
		a.abortTransfer(message.Failed, i18n.Textf("timeout: %d of %d files are missing, no data received for %v",
			len(a.pause.missing), len(a.currentFiles()), fileTimeout))
	}
}

// setProbes writes changed files into the directory of an instance: probe files, or files for its next recipe.
func (a *Agent) setProbes(m *message.ProbesSet) {
	i, known := a.slotByPath[m.Path]
	switch reason := a.validateFiles(m.Files); {
	case !known:
		a.rejectMessage(i18n.Textf("%s is unknown to this agent: its files are ignored", m.Path))
	case reason != "":
		a.rejectMessage(reason)
	case !a.cfg.Transfer:
		a.recordWrittenFiles(i, m)
	case a.awaitFiles(m.Files):
		// The message is dispatched again when its files have arrived.
	default:
		a.beginPause(pauseForProbes)
		a.emit(WriteProbes{ID: a.pause.id, Place: a.instanceDir(i), Files: m.Files, User: a.policyOf(i).User})
	}
}

func (a *Agent) instanceDir(i int32) InstanceDir {
	return InstanceDir{Path: a.instances[i].path, Installer: a.instances[i].component.installer}
}

// runTargetScripts runs the scripts that came with the model, before any other work on the machine (LC-101.2).
func (a *Agent) runTargetScripts() {
	if len(a.model.Scripts) == 0 || !a.cfg.Transfer {
		return
	}

	a.dirty = true
	a.beginPause(pauseForScripts)
	a.emit(RunScripts{ID: a.pause.id, View: a.buildView(a.order[0]), Files: a.model.Scripts})
}

// handleWritten resumes the current message after the effect handler has written probe files or run the scripts of the
// target.
func (a *Agent) handleWritten(e Written) {
	if e.ID != a.pause.id || a.pause.kind == pauseForFiles {
		return
	}

	kind := a.pause.kind
	a.endPause()
	switch {
	case kind == pauseForScripts:
		a.recordScriptsResult(e)
	case e.Error != "":
		a.setOutcome(message.Failed, i18n.Textf("files of %s: %s", a.result.Path, e.Error))
	default:
		if i, known := a.slotByPath[a.result.Path]; known && a.current != nil {
			if m, ok := a.current.Body.(*message.ProbesSet); ok {
				a.recordWrittenFiles(i, m)
			}
		}
	}
}

// recordScriptsResult records the result of the scripts in the status of the machine. A failure does not stop the other
// work.
func (a *Agent) recordScriptsResult(e Written) {
	root := &a.instances[a.order[0]]
	reason := message.Why{Kind: message.WhyRecipe, Detail: scriptOperation}
	if e.Error == "" {
		if root.problem == nil || root.problem.Operation != scriptOperation {
			return
		}
		root.problem = nil
	} else {
		root.problem = lifecycle.Failure{Time: a.now, Operation: scriptOperation, ExitCode: e.ExitCode}.Because(e.Error)
		a.setOutcome(message.Failed, e.Error)
		a.result.ExitCode = e.ExitCode
		reason.Kind = message.WhyFailed
	}

	if root.state == lifecycle.DeployedStarted {
		a.reportStatus(a.order[0], reason)
	}
}

// forwardRecipeOutput sends the output of the current recipe to the manager.
func (a *Agent) forwardRecipeOutput(e Output) {
	r := &a.running
	if r.id == 0 || r.id != e.ID || r.outputBytes+len(e.Text) > maxOutput {
		return
	}

	r.outputBytes += len(e.Text)

	out := &message.RecipeOutput{
		// The ID includes the start time, because a new machine at this path counts from 1 again.
		Run:       fmt.Sprintf("%d-%d", r.id, r.since.UnixMilli()),
		Path:      a.instances[r.inst].path,
		Operation: r.op,
		Stream:    e.Stream,
		Offset:    e.Offset,
		Text:      e.Text,
		Truncated: e.Truncated,
	}

	if a.current != nil {
		if _, isRequest := a.current.Body.(*message.InstanceRequest); isRequest {
			out.Request = a.current.ID
		}
	}

	a.send(out)
}

// handleSwitched reports to the manager whether the other broker can be used (MS-90).
func (a *Agent) handleSwitched(e Switched) {
	r := &message.RequestResult{Request: e.For.ID, Outcome: message.Done}
	r.SetReason(e.Error)

	if e.Error != "" {
		r.Outcome = message.Failed
	}

	a.dirty = true
	a.storeResult(e.For.ID, r)
	a.reply(e.For, r)
}
