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

// hook is a command of the shell that runs as long as an instance. It gets the user data on its standard input, and
// writes the address of the machine as its first line.
type hook struct {
	command  string
	metadata string // address of the metadata service, which is followed by the id of an instance
}

// process is a machine that a hook started. It has no firewall.
type process struct {
	noMachine
	hook
	id       string
	userData []byte
	end      context.CancelFunc
	gone     chan struct{} // closed at its end

	mu      sync.Mutex
	address string
	ended   bool
}

func (h hook) launch(_ *account, i *instance, userData []byte) machine {
	p := &process{hook: h, id: i.id, userData: userData}
	p.start()
	return p
}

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

// set keeps the first line.
func (p *process) set(line string, ended bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.address == "" {
		p.address = line
	}

	p.ended = ended
}

func (p *process) get() (address string, ended bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.address, p.ended
}

func (p *process) addresses() (private, public string) {
	address, _ := p.get()
	return address, address
}

func (p *process) busy() bool {
	address, ended := p.get()
	return address == "" && !ended
}

func (p *process) poweredOff() bool {
	_, ended := p.get()
	return ended
}
func (p *process) stop()   { p.end() }
func (p *process) remove() { p.end() }
func (p *process) wait()   { <-p.gone }
