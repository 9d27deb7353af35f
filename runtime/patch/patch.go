// Package patch is the protocol with which a client changes a running container of a lab.
//
// The client runs the agent's program with Flag in the container, once, and keeps that stream open. Neither the manager
// nor the broker takes part, and no release is made.
package patch

import (
	"io/fs"

	"github.com/roboconf/workbench/internal/i18n"
)

// Flag makes the agent's program connect its input and output to the running agent.
const Flag = "--patch"

// These are paths in a container.
const (
	AgentDir = "/var/lib/roboconf-agent"
	// Dir has the socket of the agent, and what it needs to undo patches.
	Dir    = AgentDir + "/patch"
	Socket = Dir + "/socket"
	// Marker is a file in Dir that exists from the first change until a Reset.
	Marker = "patched"
)

var (
	// ErrOlderAgent means that the agent of a container does not support this protocol. The agent of a new container
	// does.
	ErrOlderAgent = i18n.Errorf("its agent is of another version, which cannot take changed files")
	// ErrClosed is wrapped by the errors of a Conn whose stream has ended.
	ErrClosed = i18n.Errorf("the connection to the container has ended")
	// ErrReset is also wrapped by those errors if the agent has closed the stream because another client or a plan has
	// undone the patches.
	ErrReset = i18n.Errorf("the copied files were undone by another command")
)

// Kind says what a path becomes.
type Kind uint8

// These are the kinds of files.
const (
	Regular Kind = iota
	Link
	Removed // a folder is removed with its last file
)

// File is the wanted state of a path.
type File struct {
	Path string      `json:"path"` // absolute, in the container
	Kind Kind        `json:"kind,omitempty"`
	Mode fs.FileMode `json:"mode,omitempty"` // 0 for the mode of the replaced file, or else 0644
	// Owner is written as for COPY --chown. "" stands for the owner of the replaced file, or else root.
	Owner   string `json:"owner,omitempty"`
	Target  string `json:"target,omitempty"` // the target of a link
	Content []byte `json:"-"`
	// Source is a file of the client that is read instead of Content, when its turn comes.
	Source string `json:"-"`
}

// Result says what Apply has done. A file that was already as wanted is in no list.
type Result struct {
	Changed []string `json:"changed,omitempty"`
	// Mounted lists the files that were skipped because they are in a volume or another mount. Written lists the files
	// that were skipped because the program has written them.
	Mounted []string `json:"mounted,omitempty"`
	Written []string `json:"written,omitempty"`
}

// Program is a deployed instance with a process or a job.
type Program struct {
	Path      string `json:"path"`
	Component string `json:"component"`
	Job       bool   `json:"job,omitempty"`
	// Source is the folder with the source of a component that is not an image. Owner is the account that owns its
	// files.
	Source string `json:"source,omitempty"`
	Owner  string `json:"owner,omitempty"`
}

// State is what a program does after a restart. If there are several programs, the greatest state is reported.
type State uint8

// These are the states of programs.
const (
	Idle     State = iota // it was left alone: the user has stopped it, or it waits for its imports
	Finished              // it has run to its end with success
	Running               // it has no port, or has not opened it yet
	Serving               // its port accepts connections
	Unready               // it runs, but does not listen or fails its check
	Ended                 // it has failed
)

// Outcome is the result of a restart.
type Outcome struct {
	State State     `json:"state"`
	Path  string    `json:"path,omitempty"`  // the path of the instance
	Cause i18n.Text `json:"cause,omitempty"` // for Unready and Ended
	Lines []string  `json:"lines,omitempty"` // the end of the output for Unready and Ended, with secrets masked
	// Revived means that the instance was not started before, so its importers get it a moment after it is ready.
	Revived bool `json:"revived,omitempty"`
	// Killed means that the previous process did not exit in time after its stop signal.
	Killed bool `json:"killed,omitempty"`
	// GaveUp means that the previous process was stopped although a request had no response yet.
	GaveUp bool `json:"gaveUp,omitempty"`
}

// Failed reports whether the program does not work.
func (o Outcome) Failed() bool { return o.State >= Unready }

// Command is a command that runs beside the program of an image. Empty fields default to the settings of that program.
type Command struct {
	Args []string `json:"args"`
	User string   `json:"user,omitempty"`
	Dir  string   `json:"dir,omitempty"`
	Env  []string `json:"env,omitempty"` // further variables, as NAME=VALUE
}
