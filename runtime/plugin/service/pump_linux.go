package service

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// connectStreams sets the input and the output of d, and begins to copy the output. The caller must call closeStreams
// after it has started the program.
func (svc *service) connectStreams(d *process.Direct, p program.Program) (closeStreams func(), err error) {
	closeStreams = func() {
		_ = d.Output.Close()
		_ = d.Input.Close()
	} // either file may be nil

	if p.TTY {
		var master *os.File
		master, d.Output, err = process.OpenTerminal()
		if err == nil {
			d.Input = d.Output
			d.Terminal = true
			svc.startPump(master)
		}
	} else {
		d.Output, err = openPipe(filepath.Join(svc.folder, pipeFile))
		if err == nil && p.Stdin {
			d.Input, err = openPipe(filepath.Join(svc.folder, "input.pipe"))
		}
	}

	if err == nil { // only the owner can reopen the output (runc, fixStdioPermissions)
		err = d.Output.Chown(int(d.UID), int(d.GID))
	}

	if err != nil {
		closeStreams()
		return nil, err
	}

	svc.pumpPipes()
	return closeStreams, nil
}

// openPipe creates a named pipe, and opens both of its ends (fifo(7)). So the program gets neither SIGPIPE nor the end
// of its input while no agent runs.
func openPipe(name string) (*os.File, error) {
	if err := errors.Join(os.RemoveAll(name), syscall.Mkfifo(name, 0o600)); err != nil {
		return nil, err
	}

	fd, err := syscall.Open(name, syscall.O_RDWR|syscall.O_CLOEXEC, 0) // os.OpenFile would make it non-blocking
	if err != nil {
		return nil, err
	}

	return os.NewFile(uintptr(fd), name), nil
}

// pumpPipes begins to copy the output pipe of the program, and the console pipe, which gets what is written to the
// output of process 1.
func (svc *service) pumpPipes() {
	for _, name := range []string{filepath.Join(svc.folder, pipeFile), svc.options.Console} {
		if from, err := os.OpenFile(name, os.O_RDWR|syscall.O_NONBLOCK, 0); err == nil { // it need not exist
			svc.startPump(from)
		}
	}
}

// startPump starts a goroutine that copies from a pipe or a terminal to the output file.
func (svc *service) startPump(from *os.File) {
	// If the file cannot be opened, the output is dropped.
	to, _ := os.OpenFile(filepath.Join(svc.folder, outputFile), os.O_WRONLY|os.O_APPEND, 0)
	p := &pump{from: from, to: to, done: make(chan struct{}), buffer: make([]byte, 16<<10)}
	if slices.Contains(svc.options.Environ, program.OutputVariable+"=true") {
		p.containerLog = os.Stdout
	}

	svc.pumps = append(svc.pumps, p)
	go func() {
		defer close(p.done)
		if raw, err := from.SyscallConn(); err == nil {
			_ = raw.Read(p.copyAvailable) // returns when the file is closed
		}
	}()
}

// copyAvailable copies what can be read without waiting. It returns true if nothing more can come.
func (p *pump) copyAvailable(fd uintptr) (ended bool) {
	for !p.closed.Load() {
		p.mu.Lock()
		n, err := syscall.Read(int(fd), p.buffer)
		if n > 0 {
			p.write(p.buffer[:n])
		}
		p.mu.Unlock()

		if n <= 0 && err != syscall.EINTR {
			return err != syscall.EAGAIN
		}
	}

	return true
}

// flush copies what the pipe holds now.
func (p *pump) flush() {
	const reads = 8 // a pipe holds 64 KiB (pipe(7))

	raw, err := p.from.SyscallConn()
	if err != nil {
		return
	}

	_ = raw.Control(func(fd uintptr) { // it fails after a close
		p.mu.Lock()
		defer p.mu.Unlock()

		for range reads {
			n, _ := syscall.Read(int(fd), p.buffer)
			if n <= 0 {
				return
			}
			p.write(p.buffer[:n])
		}
	})
}
