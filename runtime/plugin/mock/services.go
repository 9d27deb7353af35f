package mock

import (
	"context"
	"strconv"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
)

// Services simulates the processes of services. A service is ready immediately, unless its command is "exit N". The
// zero value has no services. Several agents may share one Services, which outlives them.
type Services struct {
	mu     sync.Mutex
	byPath map[string]*service // by path
}

// service is the simulated service of one instance.
type service struct {
	view          agent.View
	state         agent.ServiceChanged // zero after a stop
	starts        int
	post          func(fsm.Event) // nil while no agent listens
	reportPending bool            // the state has not been reported yet
}

// Supervisor returns a supervisor for one agent process. It sends the changes of services to post.
func (s *Services) Supervisor(post func(fsm.Event)) plugin.Supervisor { return supervisor{s, post} }

// Running returns the view with which the service of an instance was started or last updated, and whether it runs.
func (s *Services) Running(path string) (v agent.View, runs bool) {
	s.withService(path, func(p *service) {
		v = p.view
		runs = p.isRunning()
	})
	return v, runs
}

// Starts returns how often the service of an instance was started.
func (s *Services) Starts(path string) (n int) {
	s.withService(path, func(p *service) { n = p.starts })
	return n
}

// Report changes the state of a running service, as if the service had done so itself, and tells the agent. It returns
// false if the service was not running.
func (s *Services) Report(change agent.ServiceChanged) (ran bool) {
	s.withService(change.Path, func(p *service) {
		ran = p.isRunning()
		if ran {
			p.state = change
			p.reportPending = true
			p.postPendingState()
		}
	})

	return ran
}

// Kill simulates SIGKILL for a running service. It returns false if the service was not running.
func (s *Services) Kill(path string) bool {
	return s.Report(agent.ServiceChanged{
		Path:     path,
		State:    agent.ServiceExited,
		ExitCode: 137,
		Error:    i18n.Textf("killed by %s", "SIGKILL"),
	})
}

// End stops the services of an instance and of its descendants, without telling the agent.
func (s *Services) End(path string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for at, p := range s.byPath {
		if at == path || strings.HasPrefix(at, path+"/") {
			p.state = agent.ServiceChanged{}
			p.reportPending = false
		}
	}
}

// withService calls do with the service at path, which it creates if necessary. It holds the lock during the call.
func (s *Services) withService(path string, do func(*service)) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.byPath == nil {
		s.byPath = map[string]*service{}
	}
	if s.byPath[path] == nil {
		s.byPath[path] = &service{}
	}

	do(s.byPath[path])
}

func (p *service) isRunning() bool {
	return p.state.State == agent.ServiceReady || p.state.State == agent.ServiceUnready
}

// postPendingState sends the state to the agent if that is still due and an agent listens.
func (p *service) postPendingState() {
	if p.reportPending && p.post != nil {
		p.reportPending = false
		p.post(p.state)
	}
}

// supervisor implements plugin.Supervisor for one agent process with simulated services.
type supervisor struct {
	*Services
	post func(fsm.Event)
}

// Run runs an operation with a plugin, then starts, updates or stops the simulated service. Changes of the service are
// not reported until Resume.
func (s supervisor) Run(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	path := c.View.Path
	serves := c.View.Policy.Service()
	if serves {
		s.withService(path, func(p *service) { p.post = nil })
	}

	r := p.Run(ctx, c)
	switch ends := c.Op == lifecycle.Stop || c.Op == lifecycle.Undeploy; {
	case ends && (serves || !r.Failed()):
		s.End(path)
	case !serves || r.Failed():
	case c.Op == lifecycle.Start:
		s.withService(path, func(p *service) {
			p.state = initialState(c.View)
			p.view = c.View
			p.starts++
			p.reportPending = true
		})
	case c.Op == lifecycle.Update:
		s.withService(path, func(p *service) { p.view = c.View })
	}

	return r
}

// initialState returns the state of a service that has just been started.
func initialState(v agent.View) agent.ServiceChanged {
	text, exits := strings.CutPrefix(v.Policy.Run, "exit ")
	if code, err := strconv.Atoi(text); exits && err == nil {
		return agent.ServiceChanged{
			Path:     v.Path,
			State:    agent.ServiceExited,
			ExitCode: code,
			Error:    i18n.Raw(v.Policy.Run),
		}
	}

	return agent.ServiceChanged{Path: v.Path, State: agent.ServiceReady}
}

// Resume reports the changes of a service again, beginning with a change that is still pending.
func (s supervisor) Resume(path string) {
	s.withService(path, func(p *service) {
		p.post = s.post
		p.postPendingState()
	})
}

// Adopt reports the state of a service to a new agent process. It assumes that an unknown service is running, because
// the previous agent process had its own Services.
func (s supervisor) Adopt(c *plugin.Call) {
	s.withService(c.View.Path, func(p *service) {
		switch {
		case p.starts == 0:
			p.state = initialState(c.View)
			p.view = c.View
			p.starts = 1
		case p.state.State == 0:
			p.state = agent.ServiceChanged{Path: c.View.Path, State: agent.ServiceExited, Error: "its process is gone"}
		}

		p.post = s.post
		p.reportPending = true
		p.postPendingState()
	})
}

// Drain does nothing, because simulated services have no connections.
func (supervisor) Drain(context.Context, *plugin.Call) {}

// Close does nothing, so the simulated services keep running.
func (supervisor) Close(bool) error { return nil }
