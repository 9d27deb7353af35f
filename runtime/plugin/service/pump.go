package service

import (
	"os"
	"sync"
	"sync/atomic"
)

// pipeFile is the named pipe that the program of an image writes to. A regular file would not work, because programs
// reopen /dev/stdout, which truncates it (docker-library/nginx links its logs there).
const pipeFile = "output.pipe"

// pump copies what a program writes to a pipe or a terminal into the output file of its service.
type pump struct {
	from, to     *os.File
	containerLog *os.File // gets a copy of the output, or is nil
	done         chan struct{}
	closed       atomic.Bool

	mu     sync.Mutex // keeps the order of the output
	buffer []byte
}

// write copies a piece of the output. It ignores errors, because a full disk must not block the program.
func (p *pump) write(text []byte) {
	_, _ = p.to.Write(text)
	if p.containerLog != nil {
		_, _ = p.containerLog.Write(text)
	}
}

// flushPumps copies what the program has written so far into the output file.
func (svc *service) flushPumps() {
	for _, p := range svc.pumps {
		p.flush()
	}
}

// closeOutput stops copying and sending the output. final means that the process has exited, so that the rest of the
// output is sent first.
func (svc *service) closeOutput(final bool) {
	for _, p := range svc.pumps {
		p.flush()
		p.closed.Store(true)
		_ = p.from.Close() // it was only read, and may be closed already
		<-p.done
		_ = p.to.Close()
	}

	if svc.tail != nil {
		svc.tail.close(final)
	}
}
