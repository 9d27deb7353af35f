package patch

import (
	"bufio"
	"io"

	"github.com/roboconf/workbench/internal/i18n"
)

// greeting is the first line of the agent, with the version. Each later line is a request or a response in JSON.
const greeting = "roboconf patch 1\n"

// bufferSize keeps the number of system calls for a compiled program low.
const bufferSize = 64 << 10

type operation string

const (
	opFile     operation = "file"   // adds to the batch; its content follows, and it gets no response
	opApply    operation = "apply"  // ends the batch
	opCancel   operation = "cancel" // the client no longer waits for the request with this ID
	opReset    operation = "reset"
	opCopied   operation = "copied"
	opPrograms operation = "programs"
	opRestart  operation = "restart"
	opSettled  operation = "settled"
	opRun      operation = "run"
	opHold     operation = "hold"
	opRelease  operation = "release"
)

type request struct {
	ID      uint64    `json:"id,omitempty"`
	Op      operation `json:"op"`
	File    File      `json:"file,omitzero"`
	Size    int64     `json:"size,omitempty"`
	Paths   []string  `json:"paths,omitempty"`
	Command Command   `json:"command,omitzero"`
}

type response struct {
	ID       uint64    `json:"id,omitempty"`
	Error    i18n.Text `json:"error,omitempty"`
	Result   Result    `json:"result,omitzero"`
	Outcome  Outcome   `json:"outcome,omitzero"`
	Programs []Program `json:"programs,omitempty"`
	Paths    []string  `json:"paths,omitempty"`
	Changed  bool      `json:"changed,omitempty"`
	Undone   bool      `json:"undone,omitempty"` // the last line before ErrReset
}

func writeLine(w io.Writer, value any) error {
	line, err := i18n.Marshal(value)
	if err == nil {
		_, err = w.Write(append(line, '\n'))
	}
	return err
}

func readLine(r *bufio.Reader, value any) error {
	line, err := r.ReadBytes('\n')
	if err != nil {
		return err
	}
	return i18n.Unmarshal(line, value)
}
