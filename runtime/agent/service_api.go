package agent

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// A service is the process of an instance whose policy has a command to run. The effect handler starts, reloads and
// stops it as a part of the recipes, and reports what the process does by itself. The state machine decides what
// follows.
//
//   - Start: end a process that is left, render the templates, run the start script, start the process. Ended comes as
//     soon as the process exists. ServiceChanged follows, never before Ended.
//   - Update: render the templates; run the update script, else reload or restart the process if that is needed. Ended
//     comes when it is ready again. A restart within an update causes no ServiceChanged, unless it fails.
//   - Stop: run the stop script, then end all processes. No ServiceChanged follows Ended.

// ServiceState is what the process of a service does.
type ServiceState uint8

// The states of a service.
const (
	ServiceReady    ServiceState = iota + 1 // its check succeeded, for the first time or after ServiceUnready
	ServiceUnready                          // it runs, but three checks in a row failed, or none succeeded within timeout.start
	ServiceExited                           // it has ended, and none of its processes is left
	ServiceFinished                         // the same, but it is the program of an image that was expected to end
	ServicePatched                          // a client has changed its files: a job or a failed service starts at once
)

// ServiceChanged is an event: the process of a service changed without a request.
type ServiceChanged struct {
	Path     string
	State    ServiceState
	ExitCode int             `json:",omitempty"`
	Error    i18n.Text       `json:",omitempty"` // "exit 1", "killed by SIGKILL", "port 8080: connection refused"
	Cause    lifecycle.Cause `json:",omitzero"`
	Note     string          `json:",omitempty"` // for the user, with ServiceReady
	Final    bool            `json:",omitempty"` // with ServiceExited: another start would end in the same way
	Listens  bool            `json:",omitempty"` // with ServiceUnready in a lab: balancers may send it requests
}

// ServiceOutput is an event: a service printed complete lines. The effect handler limits the amount.
type ServiceOutput struct {
	Path, Text string
	Run        string // differs for each process
	Offset     int64  // position of the text in the output of that process, in bytes
	Truncated  bool   // text before this one was left out
}

// Adopt is an effect: watch the service that an earlier agent process started, then report a ServiceChanged with its
// present state. That is ServiceExited if there is no such process.
type Adopt struct{ View View }

// Respawn is an effect: do what Start does for a service that has crashed, beside the recipe of another instance. No
// Ended follows, only a ServiceChanged. A later recipe of that service waits for it.
type Respawn struct{ View View }
