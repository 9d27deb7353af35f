package agent

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// InstanceDir identifies the directory of an instance by path and installer (PL-20).
type InstanceDir struct{ Path, Installer string }

// CheckFiles is an effect: store the files that have inlined data, then report which files are missing in the blob
// store, with a FilesChecked that has the same ID (MS-65).
type CheckFiles struct {
	ID    uint64
	Files []message.File
}

// FilesChecked is an event: the result of a CheckFiles. Missing lists the digests of the missing files, without
// duplicates.
type FilesChecked struct {
	ID      uint64
	Missing []string
	Error   i18n.Text // why the check failed, or what is wrong with inlined data
}

// StoreChunk is an effect: add a chunk of a file to the blob store, then report a ChunkStored.
type StoreChunk struct{ Chunk *message.BlobChunk }

// ChunkStored is an event: the result of a StoreChunk.
type ChunkStored struct {
	SHA256 string
	// Complete means that this was the last chunk, and that the digest of the file is correct.
	Complete bool
	// Error says why the chunk was not stored, such as a full disk or a wrong digest.
	Error i18n.Text
}

// WriteProbes is an effect: write probe files into the directory of an instance, then report a Written with the same
// ID.
type WriteProbes struct {
	ID    uint64
	Place InstanceDir
	Files []message.File
	// User is the account of the instance. It becomes the owner of the files that only their owner may read.
	User string
}

// RunScripts is an effect: write the scripts of a target into the directory of the scoped instance, run those whose
// name contains "agent.script." one after another in byte order (LC-101.2), then report a Written with the same ID.
type RunScripts struct {
	ID    uint64
	View  View
	Files []message.File
}

// Written is an event: the result of a WriteProbes or a RunScripts.
type Written struct {
	ID       uint64
	ExitCode int       // exit code of the script that failed
	Error    i18n.Text // reason for the failure, or "" after a success
}

// Output is an event: a recipe printed text. The effect handler limits the amount (PL-72).
type Output struct {
	ID        uint64 // ID of the Run
	Stream    string // "out" or "err"
	Offset    int64  // position of the text in its stream, in bytes
	Text      string
	Truncated bool // whether some output before this text was dropped
}

// SetLogLevel is an effect: change the log level of the process.
type SetLogLevel struct{ Level, Logger string }

// GatherLogs is an effect: report a LogPart for each chunk of the logs.
type GatherLogs struct {
	For      *message.Envelope // the request
	MaxBytes int64             // 0 for the default of the effect handler
	Since    time.Time
}

// LogPart is an event: a chunk of the logs requested by For.
type LogPart struct {
	For  *message.Envelope
	Part message.LogsChunk
}

// SwitchBus is an effect: check the connection to another broker, report a Switched, then switch to it at the
// deadline (MS-90).
type SwitchBus struct {
	For *message.Envelope // the request
	To  *message.MessagingSwitch
}

// Switched is an event: the other broker was checked. Error says why it cannot be used.
type Switched struct {
	For   *message.Envelope
	Error i18n.Text
}

// Request returns the ID of the request that the recipe runs for, or "" if the agent runs it on its own initiative.
func (r Run) Request() string {
	if r.request() == nil {
		return ""
	}
	return r.For.ID
}

// Trace returns the ID of the trace that the recipe belongs to, or "" if there is none.
func (r Run) Trace() string {
	if r.For == nil {
		return ""
	}
	return r.For.Trace
}

// Timeout returns the time limit that the request sets for each recipe (PL-70), or 0 if it sets none.
func (r Run) Timeout() time.Duration {
	if b := r.request(); b != nil {
		return b.Timeout
	}
	return 0
}

// Files returns the files to write into the directory of the instance. Before Initialize, they go into the emptied
// directory (LC-20, PL-13). If Replace is set, they replace the existing files.
func (r Run) Files() []message.File {
	if b := r.request(); b != nil && (r.Op == lifecycle.Initialize || r.Replace) {
		return b.Files
	}
	return nil
}

// request returns the instance request that the recipe runs for, or nil if there is none.
func (r Run) request() *message.InstanceRequest {
	if r.For == nil {
		return nil
	}
	b, _ := r.For.Body.(*message.InstanceRequest)
	return b
}
