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

// Services simulates the processes of services. A service is ready at once, unless its command is "exit N". The zero
// value has none. Several agents may share it, and it outlives them.
type Services struct {
	mu  sync.Mutex
	all map[string]*service // by path
}

type service struct {
	view   agent.View
	state  agent.ServiceChanged // zero after a stop
	starts int
	post   func(fsm.Event) // nil while no agent listens
	owed   bool            // state is not reported yet
}

// Supervisor returns the supervisor of one agent process, which posts its events.
func (s *Services) Supervisor(post func(fsm.Event)) plugin.Supervisor { return supervisor{s, post} }

// Running returns the view with which the service of an instance was started or last updated, and whether it runs.
func (s *Services) Running(path string) (v agent.View, runs bool) {
	s.with(path, func(p *service) {
		v = p.view
		runs = p.runs()
	})
	return v, runs
}

// Starts returns how often the service of an instance was started.
func (s *Services) Starts(path string) (n int) {
	s.with(path, func(p *service) { n = p.starts })
	return n
}

// Report makes a running service change its state by itself. It reports whether the service ran.
func (s *Services) Report(change agent.ServiceChanged) (ran bool) {
	s.with(change.Path, func(p *service) {
		ran = p.runs()
		if ran {
			p.state = change
			p.owed = true
			p.report()
		}
	})

	return ran
}

// Kill kills a running service. It reports whether the service ran.
func (s *Services) Kill(path string) bool {
	return s.Report(agent.ServiceChanged{
		Path:     path,
		State:    agent.ServiceExited,
		ExitCode: 137,
		Error:    i18n.Textf("killed by %s", "SIGKILL"),
	})
}

// End ends the services of an instance and of those below it without a report.
func (s *Services) End(path string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for at, p := range s.all {
		if at == path || strings.HasPrefix(at, path+"/") {
			p.state = agent.ServiceChanged{}
			p.owed = false
		}
	}
}

func (s *Services) with(path string, do func(*service)) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.all == nil {
		s.all = map[string]*service{}
	}
	if s.all[path] == nil {
		s.all[path] = &service{}
	}

	do(s.all[path])
}

func (p *service) runs() bool {
	return p.state.State == agent.ServiceReady || p.state.State == agent.ServiceUnready
}

func (p *service) report() {
	if p.owed && p.post != nil {
		p.owed = false
		p.post(p.state)
	}
}

type supervisor struct {
	*Services
	post func(fsm.Event)
}

func (s supervisor) Run(ctx context.Context, p plugin.Plugin, c *plugin.Call) plugin.Result {
	path := c.View.Path
	serves := c.View.Policy.Service()
	if serves {
		s.with(path, func(p *service) { p.post = nil })
	}

	r := p.Run(ctx, c)
	switch ends := c.Op == lifecycle.Stop || c.Op == lifecycle.Undeploy; {
	case ends && (serves || !r.Failed()):
		s.End(path)
	case !serves || r.Failed():
	case c.Op == lifecycle.Start:
		s.with(path, func(p *service) {
			p.state = begin(c.View)
			p.view = c.View
			p.starts++
			p.owed = true
		})
	case c.Op == lifecycle.Update:
		s.with(path, func(p *service) { p.view = c.View })
	}

	return r
}

// begin returns the first state of a service.
func begin(v agent.View) agent.ServiceChanged {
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

func (s supervisor) Resume(path string) {
	s.with(path, func(p *service) {
		p.post = s.post
		p.report()
	})
}

// Adopt takes an unknown service as running, because the earlier agent process had its own Services.
func (s supervisor) Adopt(c *plugin.Call) {
	s.with(c.View.Path, func(p *service) {
		switch {
		case p.starts == 0:
			p.state = begin(c.View)
			p.view = c.View
			p.starts = 1
		case p.state.State == 0:
			p.state = agent.ServiceChanged{Path: c.View.Path, State: agent.ServiceExited, Error: "its process is gone"}
		}

		p.post = s.post
		p.owed = true
		p.report()
	})
}

func (supervisor) Drain(context.Context, *plugin.Call) {}

func (supervisor) Close(bool) error { return nil }
