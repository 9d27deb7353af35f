package main

import (
	"bufio"
	"bytes"
	"context"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

// commandLauncher runs a shell command as the machine of each instance, for as long as the instance runs. The command
// gets the user data on its standard input, and prints the address of the machine as its first line.
type commandLauncher struct {
	command string
	// metadataURL is the URL of the metadata service, to which the ID of an instance is appended.
	metadataURL string
}

// processMachine is a machine that is a process of a commandLauncher. It has no firewall.
type processMachine struct {
	noMachine
	commandLauncher
	id       string
	userData []byte
	cancel   context.CancelFunc
	done     chan struct{} // closed when the process has exited

	mu      sync.Mutex
	address string
	exited  bool
}

// launch starts the command for a new instance. It is a launcher.
func (l commandLauncher) launch(_ *account, i *instance, userData []byte) machine {
	p := &processMachine{commandLauncher: l, id: i.id, userData: userData}
	p.start()
	return p
}

// start waits until the previous process of the machine has exited, if there was one, and then runs the command in the
// background.
func (p *processMachine) start() {
	if p.done != nil {
		<-p.done
	}

	p.address = ""
	p.exited = false

	ctx, cancel := context.WithCancel(context.Background())
	p.cancel = cancel
	p.done = make(chan struct{})

	cmd := exec.CommandContext(ctx, "sh", "-c", p.command)
	cmd.Env = append(os.Environ(), "EC2_INSTANCE="+p.id, "EC2_METADATA="+p.metadataURL+p.id)
	cmd.Stdin = bytes.NewReader(p.userData)
	cmd.Stderr = os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second

	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}

	go func() {
		defer close(p.done)

		if err == nil {
			for lines := bufio.NewScanner(out); lines.Scan(); {
				p.updateStatus(lines.Text(), false)
			}
			err = cmd.Wait()
		}

		if err != nil && ctx.Err() == nil {
			_, _ = os.Stderr.WriteString("the machine of " + p.id + ": " + err.Error() + "\n")
		}

		p.updateStatus("", true)
	}()
}

// updateStatus records whether the process has exited. It stores line as the address, unless an earlier line has
// already set it.
func (p *processMachine) updateStatus(line string, exited bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.address == "" {
		p.address = line
	}

	p.exited = exited
}

// status returns the address that the process has printed, and whether the process has exited.
func (p *processMachine) status() (address string, exited bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.address, p.exited
}

// addresses returns the address that the process has printed as both the private and the public address.
func (p *processMachine) addresses() (private, public string) {
	address, _ := p.status()
	return address, address
}

// isBusy reports whether the process is running but has not printed its address yet.
func (p *processMachine) isBusy() bool {
	address, exited := p.status()
	return address == "" && !exited
}

// isPoweredOff reports whether the process has exited.
func (p *processMachine) isPoweredOff() bool {
	_, exited := p.status()
	return exited
}
func (p *processMachine) stop()   { p.cancel() }
func (p *processMachine) remove() { p.cancel() }
func (p *processMachine) wait()   { <-p.done }
