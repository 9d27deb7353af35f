package agentd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/agentd/journal"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// ErrHandover is the cause with which the caller cancels the context when it runs the agent again with Handover.Scope
// as its scope. It is an ErrReload.
var ErrHandover = fmt.Errorf("%w: the agent continues for another machine", ErrReload)

// Handover lets the agent of a temporary replica continue as the agent of the machine that it succeeds, while its
// programs keep running (ADR 0046). The caller passes the same value to both calls of Run.
type Handover struct {
	// Scope is the path of the machine that the agent may continue for.
	Scope string

	services *service.Detached
	listener net.Listener // the open port of readiness
}

// isHandover reports whether the agent is ending in order to continue for another machine.
func isHandover(ctx context.Context) bool { return errors.Is(context.Cause(ctx), ErrHandover) }

// takeListener returns the listener that the previous call of Run has left, or nil. h may be nil.
func (h *Handover) takeListener() net.Listener {
	if h == nil {
		return nil
	}

	listener := h.listener
	h.listener = nil

	return listener
}

// keepServices keeps the services of a supervisor for the next call of Run.
func (h *Handover) keepServices(s plugin.Supervisor) {
	if supervisor, isReal := s.(*service.Supervisor); isReal {
		h.services = supervisor.Detach()
	}
}

// takeServices returns the services that the previous call of Run has left, or nil. h may be nil.
func (h *Handover) takeServices() *service.Detached {
	if h == nil {
		return nil
	}

	services := h.services
	h.services = nil

	return services
}

// succeeds reports whether the agent continues for another machine than the one in its journal, and may do so.
func (c *Config) succeeds(previous agent.Config) bool {
	isSameApp := previous.Domain == c.Domain && previous.App == c.App
	return isSameApp && previous.Scope != c.Scope && c.Handover != nil && c.Handover.Scope == c.Scope
}

// forgetPreviousIdentity leaves the folder as that of a new agent, except for the running services. It closes the
// journal. The journal is deleted last, so the next process repeats everything after a crash.
func (c *Config) forgetPreviousIdentity(j *journal.Journal) error {
	err := service.MoveRecords(c.Dir, c.Scope)
	for _, name := range []string{"instances", "config", secretsFile} {
		err = errors.Join(err, os.RemoveAll(c.pathOf(name)))
	}

	if err != nil {
		return errors.Join(err, j.Close())
	}

	return j.Wipe()
}
