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
	hints           webHints
	listened        atomic.Bool // the program has had a listening socket
	hasAnswered     atomic.Bool // the program has given an HTTP response to fetchPage
	occupiedByRelay atomic.Bool // the relay has occupied the web port to serve another port of the program
	route           atomic.Pointer[route]
}

// webHints is what one process of a service has revealed about the next one. See webSearch for its fields.
type webHints struct {
	notBefore  time.Duration
	lastChosen netip.AddrPort
}

// route says how HTTP clients reach the program.
type route struct {
	target netip.AddrPort
	note   string // describes the relay; "" without one
	err    error  // why clients cannot reach the program
}

// currentRoute returns the most recent route.
func (w *webPort) currentRoute() route {
	if r := w.route.Load(); r != nil {
		return *r
	}
	return route{err: i18n.Errorf("it listens on no port")}
}

// webSettings returns how the program of an image should serve HTTP, or nil if it has no web port.
func (spec commandSpec) webSettings() *program.Web {
	if spec.image == nil {
		return nil
	}
	return spec.image.Web
}

// checksWeb reports whether the response at the web port decides whether the service is ready.
func (spec commandSpec) checksWeb() bool {
	return spec.webSettings() != nil && spec.image.Health == nil &&
		spec.call.View.Policy.Ready.Kind == model.ReadyDefault
}

// newWebSearch returns the search for the current process of the program.
func (svc *service) newWebSearch(spec commandSpec, rec record) *webSearch {
	s := &webSearch{
		web:              svc.webRequest(spec),
		decidesReadiness: spec.checksWeb(),
		timeout:          recipeTimeout(spec.call.Dir, lifecycle.Start, 0),
		notBefore:        svc.web.hints.notBefore,
		lastChosen:       cmp.Or(rec.Web, svc.web.hints.lastChosen),
		isServing:        rec.Ready,
		gap:              portGap{inLab: spec.inLab()},
	}

	_, hasPage := pageFromEnv(svc.options.Environ)
	s.pathOfEnvironment = hasPage && spec.webSettings().Path == "/"

	return s
}

// webRequest returns the web settings of the program, with the page that the environment names unless the recipe has
// its own path.
func (svc *service) webRequest(spec commandSpec) program.Web {
	web := *spec.webSettings()
	if page, hasPage := pageFromEnv(svc.options.Environ); hasPage && web.Path == "/" {
		web.Path = page.Path
	}

	return web
}

// watchWeb keeps the web port connected to the program until the context ends. If checksWeb is true, it also sets the
// state of the service.
func (svc *service) watchWeb(ctx context.Context) {
	spec, rec := svc.snapshot()
	s := svc.newWebSearch(spec, rec)
	page := newPageCheck(svc.options.Environ, recipeTimeout(spec.call.Dir, lifecycle.Start, startTimeout), rec.Ready)
	defer func() { svc.web.hints.lastChosen = s.lastChosen }()

	var requests sync.WaitGroup
	defer requests.Wait()

	answers := make(chan func())
	hinted := rec.Ready
	seen := activity{printedAt: time.Now(), busyAt: time.Now()}
	for {
		o := observation{age: time.Since(rec.Began), outputSize: svc.tail.fileSize()}
		if s.chosen == nil || !isListening(s.chosen.address) {
			members := svc.daemon.Members()
			o.silence, o.idle = seen.update(o.outputSize, members)
			s.updateEndpoints(o.age, listenAddressesOf(members, rec.Foreign))
			svc.web.listened.CompareAndSwap(false, len(s.endpoints) > 0)
		}

		s.chooseEndpoint(o)

		for _, e := range s.takeDueEndpoints(o.age) {
			requests.Go(func() {
				resp := svc.requestPage(ctx, e.address, s.web)
				select {
				case answers <- func() { e.recordResponse(time.Since(rec.Began), resp) }:
				case <-ctx.Done():
				}
			})
		}

		state, err := svc.connectWeb(s, o)
		if s.decidesReadiness && state == agent.ServiceReady && !page.passed {
			state, err = svc.checkPage(ctx, page)
		}

		if s.decidesReadiness && state == agent.ServiceReady {
			svc.announceReadiness(ctx)
		}

		switch {
		case ctx.Err() != nil || !svc.daemon.Alive():
			return
		case !s.decidesReadiness:
		case state == agent.ServiceReady:
			svc.setState(svc.readyState())
		case state == agent.ServiceUnready, spec.previous != nil && s.respondsWithError(): // immediately after a save
			svc.setStateAndReason(svc.unreadyState(err))
		case err != nil && !hinted && !s.hasStoppedServing &&
			(o.age > hintAfter || (spec.inLab() && s.respondsWithError())):
			hinted = true
			svc.tail.sendNote("not ready yet: " + problemWithoutFix(err).String())
		}

		pause := min(max(o.age/50, 5*time.Millisecond), 250*time.Millisecond)
		if state != 0 {
			pause = time.Second
		} else if s.chosen != nil && s.chosen.requestPending { // the response ends the pause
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
func (svc *service) requestPage(ctx context.Context, at netip.AddrPort, web program.Web) response {
	before := svc.tail.fileSize()
	resp := requestPage(ctx, at, web)
	resp.outputOffset = before
	if resp.kind == httpResponse && resp.status == http.StatusBadRequest {
		svc.flushPumps()
		if svc.tail.linesSince(before, refusedHostPattern().MatchString).Last() != "" {
			resp.kind = hostRefused
		}
	}

	return resp
}

// connectWeb relays the web port to the chosen endpoint if that is needed, and returns the state of the program.
func (svc *service) connectWeb(s *webSearch, o observation) (agent.ServiceState, error) {
	w := &svc.web

	e := s.chosen
	if e == nil {
		w.relay.Pause()
		state, err := s.evaluate(o)
		w.route.Store(&route{err: err})
		return state, err
	}

	next := route{target: dialAddress(e.address, e.response.onlyV6)}
	open := s.addressesToRelay()
	if err := w.relay.Listen(open, next.target); err != nil {
		next.err = i18n.Errorf("it listens on %s, and port %d cannot be relayed to it: %s",
			e.address, s.web.Port, lastErrorPart(err.Error()))
		w.route.Store(&next)
		return agent.ServiceUnready, next.err
	}

	if len(open) > 0 {
		next.note = fmt.Sprintf("listens on %s; port %d is relayed to it", e.address, s.web.Port)
		w.occupiedByRelay.Store(e.address.Port() != s.web.Port)
	}

	if before := w.route.Swap(&next); before == nil || *before != next {
		svc.recordWeb(e.address, next.note)
	}

	return s.evaluate(o)
}

// recordWeb stores where the program serves HTTP. If the address is new and needs a relay, it also adds note to the
// output.
func (svc *service) recordWeb(at netip.AddrPort, note string) {
	svc.mu.Lock()
	changed := svc.record.Web != at
	svc.record.Web = at
	if changed {
		_ = svc.record.write(svc.folder) // after an error, a later agent process searches again
	}
	svc.mu.Unlock()

	if changed && note != "" {
		svc.tail.sendNote(note)
	}
}

// addressesToRelay returns the addresses of this machine at which the program does not listen on the web port. The
// machine may have several networks, as in a swarm. kubectl port-forward connects to the loopback address.
func (s *webSearch) addressesToRelay() (list []netip.AddrPort) {
	e := s.chosen
	samePort := e.address.Port() == s.web.Port
	if samePort && e.address.Addr().IsUnspecified() && !e.response.onlyV6 {
		return nil
	}

	all, _ := net.InterfaceAddrs() // the next call tries again
	for _, a := range all {
		p, err := netip.ParsePrefix(a.String())
		at := netip.AddrPortFrom(p.Addr(), s.web.Port)
		if err == nil && (p.Addr().IsGlobalUnicast() || (p.Addr().IsLoopback() && !samePort)) &&
			!slices.ContainsFunc(s.endpoints, func(own *endpoint) bool { return own.address == at }) {
			list = append(list, at)
		}
	}

	return list
}

// closeWeb closes the relay after the program has exited. It waits until slow clients have received the rest of their
// responses, for timeout at most.
func (svc *service) closeWeb(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	svc.web.relay.Close(ctx)
}

// handlePortConflict checks whether the program has exited because the relay occupied its web port. If so, it leaves
// the web port free for longer at the next start.
func (svc *service) handlePortConflict() {
	_, rec := svc.snapshot()
	age := time.Since(rec.Began)
	if svc.web.occupiedByRelay.Load() && age < startTimeout && svc.tail.linesSince(0, cause.PortInUse).Last() != "" {
		svc.tail.sendNote("it may have wanted its web port, which was relayed; the next start leaves that port free for longer")
		svc.web.hints = webHints{notBefore: 2*age + sidePortTime}
	}
}

// activity tracks when a program last printed something and last used the CPU.
type activity struct {
	outputSize                    int64
	cpuTime                       time.Duration // the CPU time at measuredAt
	printedAt, busyAt, measuredAt time.Time
}

// update records the current size of the output and the CPU use of the processes. It returns for how long the program
// has printed nothing, and for how long it has used less than a twentieth of a CPU.
func (a *activity) update(outputSize int64, pids []int) (silence, idle time.Duration) {
	const period = 400 * time.Millisecond // the kernel counts in steps of 10 ms
	now := time.Now()
	if outputSize != a.outputSize {
		a.outputSize = outputSize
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

		if (work - a.cpuTime).Abs() > passed/20 {
			a.busyAt = now
		}

		a.cpuTime = work
		a.measuredAt = now
	}

	return now.Sub(a.printedAt), now.Sub(a.busyAt)
}
