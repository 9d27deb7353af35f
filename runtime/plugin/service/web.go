package service

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/cause"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/relay"
)

// webPort is the state of the web port of a service. The web port is where clients expect the program to serve HTTP. If
// the program listens elsewhere, the agent relays the web port to it.
type webPort struct {
	relay relay.Relay
	// hints comes from the previous process. After the checks have ended, it is meant for the next process.
	memory   webMemory
	listened atomic.Bool // the program has had a listening socket
	taken    atomic.Bool // the relay has occupied the web port to serve another port of the program
	route    atomic.Pointer[route]
}

// webHints is what one process of a service has revealed about the next one. See webSearch for its fields.
type webMemory struct {
	notBefore time.Duration
	known     netip.AddrPort
}

// route says how HTTP clients reach the program.
type route struct {
	target netip.AddrPort
	note   string // describes the relay; "" without one
	err    error  // why clients cannot reach the program
}

// currentRoute returns the most recent route.
func (w *webPort) current() route {
	if r := w.route.Load(); r != nil {
		return *r
	}
	return route{err: i18n.Errorf("it listens on no port")}
}

// webSettings returns how the program of an image should serve HTTP, or nil if it has no web port.
func (want command) web() *program.Web {
	if want.image == nil {
		return nil
	}
	return want.image.Web
}

// checksWeb reports whether the response at the web port decides whether the service is ready.
func (want command) checksWeb() bool {
	return want.web() != nil && want.image.Health == nil && want.call.View.Policy.Ready.Kind == model.ReadyDefault
}

// newWebSearch returns the search for the current process of the program. It requests the page that the environment
// names, unless the recipe has its own path.
func (v *service) newWebSearch(want command, rec record) *webSearch {
	s := &webSearch{
		web:       *want.web(),
		decides:   want.checksWeb(),
		timeout:   limit(want.call.Dir, lifecycle.Start, 0),
		notBefore: v.web.memory.notBefore,
		known:     cmp.Or(rec.Web, v.web.memory.known),
		serves:    rec.Ready,
		gap:       gap{inLab: want.inLab()},
	}

	if page, hasPage := pageOf(v.o.Environ); hasPage && s.web.Path == "/" {
		s.web.Path = page.Path
		s.pathOfEnvironment = true
	}

	return s
}

// watchWeb keeps the web port connected to the program until the context ends. If checksWeb is true, it also sets the
// state of the service.
func (v *service) watchWeb(ctx context.Context) {
	want, rec := v.current()
	s := v.newWebSearch(want, rec)
	page := newPageCheck(v.o.Environ, limit(want.call.Dir, lifecycle.Start, startTimeout), rec.Ready)
	defer func() { v.web.memory.known = s.known }()

	var requests sync.WaitGroup
	defer requests.Wait()

	answers := make(chan func())
	hinted := rec.Ready
	seen := activity{printedAt: time.Now(), busyAt: time.Now()}
	for {
		o := observation{age: time.Since(rec.Began), output: v.tail.size()}
		if s.chosen == nil || !listens(s.chosen.at) {
			members := v.daemon.Members()
			o.silence, o.idle = seen.update(o.output, members)
			s.updateEndpoints(o.age, listenersOf(members, rec.Foreign))
			v.web.listened.CompareAndSwap(false, len(s.endpoints) > 0)
		}

		s.choose(o)

		for _, e := range s.due(o.age) {
			requests.Go(func() {
				a := v.ask(ctx, e.at, s.web)
				select {
				case answers <- func() { e.answered(time.Since(rec.Began), a) }:
				case <-ctx.Done():
				}
			})
		}

		state, err := v.connectWeb(s, o)
		if s.decides && state == agent.ServiceReady && !page.passed {
			state, err = v.checkPage(ctx, page)
		}

		switch {
		case ctx.Err() != nil || !v.daemon.Alive():
			return
		case !s.decides:
		case state == agent.ServiceReady:
			v.set(v.ready())
		case state == agent.ServiceUnready, want.previous != nil && s.answersError(): // immediately after a save
			v.restate(v.unready(err))
		case err != nil && !hinted && !s.served && (o.age > hintAfter || (want.inLab() && s.answersError())):
			hinted = true
			v.tail.note("not ready yet: " + problemOf(err).String())
		}

		pause := min(max(o.age/50, 5*time.Millisecond), 250*time.Millisecond)
		if state != 0 {
			pause = time.Second
		} else if s.chosen != nil && s.chosen.asking { // the response ends the pause
			pause = 250 * time.Millisecond
		}

		select {
		case take := <-answers:
			take()
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// requestPage is like the function requestPage, but also searches the output for a refused host name, because Django
// sends a project's own error page in that case.
func (v *service) ask(ctx context.Context, at netip.AddrPort, web program.Web) answer {
	before := v.tail.size()
	a := ask(ctx, at, web)
	a.output = before
	if a.kind == inHTTP && a.status == http.StatusBadRequest {
		v.flush()
		if v.tail.since(before, refusedHost().MatchString).Last() != "" {
			a.kind = hostRefused
		}
	}

	return a
}

// connectWeb relays the web port to the chosen endpoint if that is needed, and returns the state of the program.
func (v *service) connectWeb(s *webSearch, o observation) (agent.ServiceState, error) {
	w := &v.web

	e := s.chosen
	if e == nil {
		w.relay.Pause()
		state, err := s.state(o)
		w.route.Store(&route{err: err})
		return state, err
	}

	next := route{target: dialAddress(e.at, e.answer.onlyV6)}
	open := s.relayed()
	if err := w.relay.Listen(open, next.target); err != nil {
		next.err = i18n.Errorf("it listens on %s, and port %d cannot be relayed to it: %s",
			e.at, s.web.Port, reason(err.Error()))
		w.route.Store(&next)
		return agent.ServiceUnready, next.err
	}

	if len(open) > 0 {
		next.note = fmt.Sprintf("listens on %s; port %d is relayed to it", e.at, s.web.Port)
		w.taken.Store(e.at.Port() != s.web.Port)
	}

	if before := w.route.Swap(&next); before == nil || *before != next {
		v.recordWeb(e.at, next.note)
	}

	return s.state(o)
}

// recordWeb stores where the program serves HTTP. If the address is new and needs a relay, it also adds note to the
// output.
func (v *service) recordWeb(at netip.AddrPort, note string) {
	v.mu.Lock()
	changed := v.record.Web != at
	v.record.Web = at
	if changed {
		_ = v.record.write(v.folder) // after an error, a later agent process searches again
	}
	v.mu.Unlock()

	if changed && note != "" {
		v.tail.note(note)
	}
}

// addressesToRelay returns the addresses of this machine at which the program does not listen on the web port. The
// machine may have several networks, as in a swarm. kubectl port-forward connects to the loopback address.
func (s *webSearch) relayed() (list []netip.AddrPort) {
	e := s.chosen
	samePort := e.at.Port() == s.web.Port
	if samePort && e.at.Addr().IsUnspecified() && !e.answer.onlyV6 {
		return nil
	}

	all, _ := net.InterfaceAddrs() // the next call tries again
	for _, a := range all {
		p, err := netip.ParsePrefix(a.String())
		at := netip.AddrPortFrom(p.Addr(), s.web.Port)
		if err == nil && (p.Addr().IsGlobalUnicast() || (p.Addr().IsLoopback() && !samePort)) &&
			!slices.ContainsFunc(s.endpoints, func(own *endpoint) bool { return own.at == at }) {
			list = append(list, at)
		}
	}

	return list
}

// closeWeb closes the relay after the program has exited. It waits until slow clients have received the rest of their
// responses, for timeout at most.
func (v *service) closeWeb(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	v.web.relay.Close(ctx)
}

// handlePortConflict checks whether the program has exited because the relay occupied its web port. If so, it leaves
// the web port free for longer at the next start.
func (v *service) noteWantedPort() {
	_, rec := v.current()
	age := time.Since(rec.Began)
	if v.web.taken.Load() && age < startTimeout && v.tail.since(0, cause.PortInUse).Last() != "" {
		v.tail.note("it may have wanted its web port, which was relayed; the next start leaves that port free for longer")
		v.web.memory = webMemory{notBefore: 2*age + sidePortTime}
	}
}

// activity tracks when a program last printed something and last used the CPU.
type activity struct {
	printed                       int64
	work                          time.Duration // the CPU time at measuredAt
	printedAt, busyAt, measuredAt time.Time
}

// update records the current size of the output and the CPU use of the processes. It returns for how long the program
// has printed nothing, and for how long it has used less than a twentieth of a CPU.
func (a *activity) update(printed int64, pids []int) (silence, idle time.Duration) {
	const period = 400 * time.Millisecond // the kernel counts in steps of 10 ms
	now := time.Now()
	if printed != a.printed {
		a.printed = printed
		a.printedAt = now
	}

	if slices.ContainsFunc(pids, process.Busy) {
		a.busyAt = now
	}

	if passed := now.Sub(a.measuredAt); passed >= period {
		var work time.Duration
		for _, pid := range pids {
			work += process.Work(pid)
		}

		if (work - a.work).Abs() > passed/20 {
			a.busyAt = now
		}

		a.work = work
		a.measuredAt = now
	}

	return now.Sub(a.printedAt), now.Sub(a.busyAt)
}
