package server

import (
	"sync/atomic"
	"time"
)

// standbyTimeout is how long a process waits for a deployment.
const standbyTimeout = 20 * time.Second

// Standby keeps a process for a manager that may be needed soon, see Gateway.Waiting. The zero value has none.
type Standby struct{ process atomic.Pointer[Process] }

// Start starts a process in place of an earlier one. If that fails, the gateway reports why when it starts its own.
func (s *Standby) Start(program Program) {
	p, err := program.StartProcess()
	if err != nil {
		return
	}

	if earlier := s.process.Swap(p); earlier != nil {
		earlier.Release()
	}

	time.AfterFunc(standbyTimeout, func() { s.dismiss(p) })
}

// Take returns the process; nil if there is none.
func (s *Standby) Take() *Process { return s.process.Swap(nil) }

// dismiss ends a process, unless it was taken.
func (s *Standby) dismiss(p *Process) {
	if s.process.CompareAndSwap(p, nil) {
		p.Release()
	}
}
