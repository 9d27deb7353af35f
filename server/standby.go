package server

import (
	"sync/atomic"
	"time"
)

// standbyTimeout is how long a standby process waits to be given a deployment.
const standbyTimeout = 20 * time.Second

// Standby holds a process that was started in advance, for a manager that may be needed soon; see Gateway.Waiting. The
// zero value holds no process.
type Standby struct{ process atomic.Pointer[Process] }

// Start starts a standby process, which replaces the previous one. An error is ignored, because the gateway reports it
// when it starts a process itself.
func (s *Standby) Start(program Program) {
	p, err := program.StartProcess()
	if err != nil {
		return
	}

	if earlier := s.process.Swap(p); earlier != nil {
		earlier.Release()
	}

	time.AfterFunc(standbyTimeout, func() { s.releaseIfUnused(p) })
}

// Take hands the process over to the caller. It returns nil if there is none.
func (s *Standby) Take() *Process { return s.process.Swap(nil) }

// releaseIfUnused lets the process p exit, unless it has been taken or replaced.
func (s *Standby) releaseIfUnused(p *Process) {
	if s.process.CompareAndSwap(p, nil) {
		p.Release()
	}
}
