package main

import (
	"io"
	"os"
	"os/exec"
	"sync"

	"github.com/roboconf/workbench/internal/daemon"
)

// managerProcess is a process that waits until a command tells it which deployment to manage.
type managerProcess struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out io.ReadCloser

	released sync.Once
}

// startManager starts a process that manages a deployment later. The start of the program is most of the time that a
// manager needs.
func startManager() (*managerProcess, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	daemon.HideInheritedFiles()
	p := &managerProcess{cmd: exec.Command(self, manageWord)} // no context: it outlives this command
	p.cmd.SysProcAttr = background
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if p.out, err = p.cmd.StdoutPipe(); err != nil {
		return nil, err
	}
	return p, p.cmd.Start()
}

// release closes the connection to the process. One that manages nothing ends.
func (p *managerProcess) release() {
	p.released.Do(func() {
		_ = p.in.Close()                 // it was told everything
		go func() { _ = p.cmd.Wait() }() // how it ends is in its log
	})
}
