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
type hook struct {
	command string
	// metadataURL is the URL of the metadata service, to which the ID of an instance is appended.
	metadata string
}

// processMachine is a machine that is a process of a commandLauncher. It has no firewall.
type process struct {
	noMachine
	hook
	id       string
	userData []byte
	end      context.CancelFunc
	gone     chan struct{} // closed when the process has exited

	mu      sync.Mutex
	address string
	ended   bool
}

// launch starts the command for a new instance. It is a launcher.
func (h hook) launch(_ *account, i *instance, userData []byte) machine {
	p := &process{hook: h, id: i.id, userData: userData}
	p.start()
	return p
}

// start waits until the previous process of the machine has exited, if there was one, and then runs the command in the
// background.
func (p *process) start() {
	if p.gone != nil {
		<-p.gone
	}

	p.address = ""
	p.ended = false

	ctx, end := context.WithCancel(context.Background())
	p.end = end
	p.gone = make(chan struct{})

	cmd := exec.CommandContext(ctx, "sh", "-c", p.command)
	cmd.Env = append(os.Environ(), "EC2_INSTANCE="+p.id, "EC2_METADATA="+p.metadata+p.id)
	cmd.Stdin = bytes.NewReader(p.userData)
	cmd.Stderr = os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second

	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}

	go func() {
		defer close(p.gone)

		if err == nil {
			for lines := bufio.NewScanner(out); lines.Scan(); {
				p.set(lines.Text(), false)
			}
			err = cmd.Wait()
		}

		if err != nil && ctx.Err() == nil {
			_, _ = os.Stderr.WriteString("the machine of " + p.id + ": " + err.Error() + "\n")
		}

		p.set("", true)
	}()
}

// updateStatus records whether the process has exited. It stores line as the address, unless an earlier line has
// already set it.
func (p *process) set(line string, ended bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.address == "" {
		p.address = line
	}

	p.ended = ended
}

// status returns the address that the process has printed, and whether the process has exited.
func (p *process) get() (address string, ended bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.address, p.ended
}

// addresses returns the address that the process has printed as both the private and the public address.
func (p *process) addresses() (private, public string) {
	address, _ := p.get()
	return address, address
}

// isBusy reports whether the process is running but has not printed its address yet.
func (p *process) busy() bool {
	address, ended := p.get()
	return address == "" && !ended
}

// isPoweredOff reports whether the process has exited.
func (p *process) poweredOff() bool {
	_, ended := p.get()
	return ended
}
func (p *process) stop()   { p.end() }
func (p *process) remove() { p.end() }
func (p *process) wait()   { <-p.gone }
