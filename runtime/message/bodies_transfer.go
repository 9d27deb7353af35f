package message

import (
	"time"
)

// More messages from the manager to an agent.
type (
	// ProbesSet sends all probe files of an instance, and changed files for its next recipe.
	ProbesSet struct {
		Path  string
		Files []File
		// Version is set if Files contains changed files of a recipe. The instance takes Version.Files immediately, and
		// Version.Start and Version.Config at its next start.
		Version InstanceVersion
	}
	// LogLevel changes the log level of an agent: error, warn, info, debug, trace or off.
	LogLevel struct{ Level, Logger string }
	// LogsGather requests the logs of an agent.
	LogsGather struct {
		MaxBytes int64
		Since    time.Time // zero for all
	}
	// MessagingSwitch announces another broker (MS-90).
	MessagingSwitch struct {
		Kind     string            // type of the transport
		Settings map[string]string // as in user data
		Deadline time.Time
	}
	// FilesFetch makes an agent download the contents of files that an instance is going to need, without writing them.
	// The agent answers with a RequestResult.
	FilesFetch struct {
		Path  string
		Files []File
	}
	// BlobChunk is a piece of a file that an agent requested (MS-65).
	BlobChunk struct {
		SHA256        string
		Offset, Total int64
		Data          []byte // at most 512 KiB
		Missing       bool   // the manager does not have the file
	}
)

// More messages from an agent to the manager.
type (
	// BlobWant requests the content of files by digest.
	BlobWant struct {
		Items []string
		// Offset and Length select a part of each file. A Length of 0 means up to the end.
		Offset, Length int64
	}
	// LogsChunk is a piece of a log.
	LogsChunk struct {
		Request, File string
		Offset, Total int64
		Data          []byte
	}
	// ProbeEvent reports an event of a probe.
	ProbeEvent struct{ Path, Event, Handler, Info, Value string }
	// ProbeReport is the result of one run of a check. It precedes the ProbeEvent of that run, and may be lost.
	ProbeReport struct {
		Path     string
		Check    int    // the position of the check among the checks of the component
		Event    string // "" for a check that only measures
		Quantity string
		Value    string
		Holds    bool          // the check's event is raised, and has not been cleared
		Failure  string        // why there is no value; "" if there is one
		Every    time.Duration // the time until the next run
	}
)

// ParsedProbes is appended to the name of a component to name the probe file that agents read. That file is a JSON list
// of measure.Check.
const ParsedProbes = ".measures.json"

// The limits of a file transfer (MS-65).
const (
	MaxChunk       = 512 << 10 // bytes of a file in one message
	MaxFiles       = 5000      // files in one request
	MaxFileSize    = 64 << 20  // bytes of all files of one request before SourcesProtocol
	MaxRequestSize = 3 << 30   // bytes of all files of one request, by default
	Window         = 8 << 20   // bytes that an agent requests at a time if its files are Large
	MaxInline      = 16 << 10  // bytes of a file that can be part of a request
)

func (*ProbesSet) Type() string       { return "probes.set" }
func (*LogLevel) Type() string        { return "log.level" }
func (*LogsGather) Type() string      { return "logs.gather" }
func (*MessagingSwitch) Type() string { return "messaging.switch" }
func (*BlobChunk) Type() string       { return "blob.chunk" }
func (*FilesFetch) Type() string      { return "files.fetch" }
func (*BlobWant) Type() string        { return "blob.want" }
func (*LogsChunk) Type() string       { return "logs.chunk" }
func (*ProbeReport) Type() string     { return "probe.report" }
func (*ProbeEvent) Type() string      { return "probe.event" }
