package service

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// These durations say how long a program has to be idle, without opening a new socket, before the web port is relayed
// to another port. The wait is needed because a program that opens the web port later would find it taken.
const (
	usualPortTime   = time.Second
	unusualPortTime = 6 * time.Second
	sidePortTime    = 15 * time.Second
	busyTime        = 30 * time.Second // added for a program that is never idle
)

// After these durations, a program with a web port is reported as not ready. It is still checked afterwards.
const (
	errorTimeout       = 4 * time.Second  // with errors as responses
	unavailableTimeout = 30 * time.Second // with the statuses 502 to 504, which servers send while they start
	quietStartTimeout  = 20 * time.Second // without a socket, output or CPU use
	idleStartTimeout   = 45 * time.Second // without a socket or CPU use
	compileTimeout     = 2 * time.Minute  // in a lab, without a response but with CPU use
)

// portTestTime is how long a socket at the web port may be a mere test of whether the port is free, unless it answers.
const portTestTime = 2 * time.Second

var (
	// usualPorts are the defaults of web frameworks.
	usualPorts = []uint16{
		80, 1323, 3000, 3001, 4000, 4200, 4321, 4567, 5000, 5001, 5173, 7860, 8000, 8080, 8501, 8888, 9292,
	}
	// sidePorts are the usual ports for metrics and profiles.
	sidePorts = []uint16{2112, 6060, 8081, 9090, 9091, 9100, 9102, 9394, 9404, 9464}
)

// endpoint is a listening socket of the program. Its times are measured from the start of the program.
type endpoint struct {
	address                         netip.AddrPort
	openedAt                        time.Duration
	requestPending                  bool
	response                        response
	firstResponseAt, lastResponseAt time.Duration // the times of the first and the last response
	// outputOffset comes from the response before the last one, because an error may be logged after its response.
	outputOffset int64
}

// webSearch finds the socket on which a program serves HTTP, and decides whether the program is ready. It does no I/O.
type webSearch struct {
	web              program.Web
	decidesReadiness bool          // no other check says whether the program is ready
	timeout          time.Duration // timeout.start; 0 for the default
	// notBefore is the age until which the web port is left to the program, because an earlier process wanted it.
	notBefore time.Duration

	pathOfEnvironment bool // web.Path comes from web.check in the environment

	endpoints []*endpoint
	chosen    *endpoint
	// lastChosen is the address that was chosen last, possibly for an earlier process of the program or of the agent.
	lastChosen        netip.AddrPort
	isServing         bool // the program has been ready, and has listened since
	hasStoppedServing bool // the program has closed its port after it was ready
	gap               portGap
}

// updateEndpoints replaces the endpoints by the sockets on which the program listens now. It keeps what is known about
// the sockets that remain.
func (s *webSearch) updateEndpoints(age time.Duration, sockets []netip.AddrPort) {
	s.endpoints = slices.DeleteFunc(s.endpoints, func(e *endpoint) bool { return !slices.Contains(sockets, e.address) })
	if !slices.Contains(s.endpoints, s.chosen) {
		s.chosen = nil
	}

	for _, at := range sockets {
		if !slices.ContainsFunc(s.endpoints, func(e *endpoint) bool { return e.address == at }) {
			s.endpoints = append(s.endpoints, &endpoint{address: at, openedAt: age})
		}
	}
}

// takeDueEndpoints returns the endpoints that get a request now, and marks their requests as pending. The pauses
// between requests grow, because programs log each one.
func (s *webSearch) takeDueEndpoints(age time.Duration) (list []*endpoint) {
	best := cmp.Or(s.chosen, s.bestEndpoint())
	for _, e := range s.endpoints {
		again := (e == s.chosen && s.decidesReadiness && !s.isServing) ||
			(s.chosen == nil && e.response.kind <= timedOut)

		pause := retryPause(e.lastResponseAt - e.firstResponseAt)
		if e == s.chosen && e.response.kind == timedOut {
			pause = 0 // the request itself was the pause
		}

		switch {
		case e.requestPending, e != best && (s.chosen != nil || (best != nil && s.isExpected(best)) || s.isDebugger(e)):
		case e.response.kind == notRequested, again && age-e.lastResponseAt >= pause:
			e.requestPending = true
			list = append(list, e)
		}
	}

	return list
}

// retryPause returns the time until the next request to a program that has failed for some time.
func retryPause(failing time.Duration) time.Duration {
	return min(max(failing/2, 250*time.Millisecond), 30*time.Second)
}

// recordResponse stores the result of the pending request.
func (e *endpoint) recordResponse(age time.Duration, resp response) {
	if e.response.kind == notRequested {
		e.firstResponseAt = age
	}

	e.requestPending = false
	e.outputOffset = e.response.outputOffset
	e.response = resp
	e.lastResponseAt = age
}

// mayBeCompiling reports whether the program is busy before its first response, as the development server of webpack is
// for a large project. Outside of a lab, that must not delay a rollback.
func (s *webSearch) mayBeCompiling(o observation) bool {
	isBusy := o.idle < quietStartTimeout/4
	return s.gap.inLab && isBusy && s.chosen.response.kind == timedOut && o.age-s.chosen.openedAt < compileTimeout
}

// isExpected reports whether an endpoint has the web port, or the address that was chosen last.
func (s *webSearch) isExpected(e *endpoint) bool {
	return e.address.Port() == s.web.Port || e.address == s.lastChosen
}

func (s *webSearch) isDebugger(e *endpoint) bool {
	return !s.isExpected(e) && slices.Contains(program.DebugPorts, e.address.Port())
}

// requiredIdleTime returns how long the program has to be idle before an endpoint is chosen. ok is false if the
// endpoint is never chosen.
func (s *webSearch) requiredIdleTime(e *endpoint) (d time.Duration, ok bool) {
	switch kind := e.response.kind; {
	case s.isExpected(e):
		return 0, true
	case s.isDebugger(e), kind == metricsResponse, kind == connRefused, kind == connClosed, kind == timedOut,
		kind == notHTTP && e.address.Addr().IsLoopback():
		return 0, false
	case kind == notHTTP, slices.Contains(sidePorts, e.address.Port()):
		return sidePortTime, true
	case slices.Contains(usualPorts, e.address.Port()):
		return usualPortTime, true
	}

	return unusualPortTime, true
}

// bestEndpoint returns the endpoint that is most likely the web server, or nil if none can be.
func (s *webSearch) bestEndpoint() *endpoint {
	possible := slices.DeleteFunc(slices.Clone(s.endpoints), func(e *endpoint) bool {
		_, ok := s.requiredIdleTime(e)
		return !ok
	})
	if len(possible) == 0 {
		return nil
	}

	rank := func(e *endpoint) []int {
		wait, _ := s.requiredIdleTime(e)
		return []int{
			int(wait / time.Second), oneIf(e.address.Port() != s.web.Port), oneIf(!e.address.Addr().IsUnspecified()),
			oneIf(e.response.status >= http.StatusBadRequest), int(e.address.Port()), oneIf(e.address.Addr().Is6()),
		}
	}

	return slices.MinFunc(possible, func(a, b *endpoint) int { return slices.Compare(rank(a), rank(b)) })
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

// chooseEndpoint sets s.chosen to the best endpoint once that has qualified for long enough. The endpoint stays chosen
// as long as it listens.
func (s *webSearch) chooseEndpoint(o observation) {
	e := s.bestEndpoint()
	if s.chosen != nil || e == nil {
		return
	}

	wait, _ := s.requiredIdleTime(e)
	stable := o.age - s.endpoints[len(s.endpoints)-1].openedAt
	settled := o.age >= s.notBefore && stable >= wait && (o.idle >= wait || stable >= wait+busyTime)
	if (s.isExpected(e) && (e.response.kind > connClosed || o.age-e.openedAt >= portTestTime)) ||
		(e.response.kind >= notHTTP && settled) {
		s.chosen = e
		s.lastChosen = e.address
	}
}

// evaluate returns the state of the web program after the observation o, and the reason why it is not ready. The state
// is 0 while the program may still be starting, and ServiceUnready when its port or its response is overdue. It records
// in s when the program starts or stops serving.
func (s *webSearch) evaluate(o observation) (agent.ServiceState, error) {
	var overdue bool
	var err error

	if s.chosen != nil {
		s.gap.markOpen(o.outputSize)
	}

	e := s.chosen
	best := s.bestEndpoint()
	switch {
	case e == nil && (s.isServing || s.hasStoppedServing) && (best == nil || !s.isExpected(best)):
		s.isServing = false
		s.hasStoppedServing = true
		return s.gap.markClosed(o.age, o.outputSize, i18n.Textf("it no longer listens on %s", s.lastChosen))
	case e == nil && best != nil:
		return 0, i18n.Errorf("it listens on %s, and may still open port %d", s.formatEndpoints(), s.web.Port)
	case e == nil:
		err = s.portError()
		overdue = min(o.silence, o.idle) >= quietStartTimeout ||
			(o.age >= idleStartTimeout && o.idle >= quietStartTimeout/4) ||
			o.silence >= startTimeout || o.age >= maxStartTime
	case !s.isServing && s.decidesReadiness:
		overdue, err = s.responseError(e)
		overdue = overdue && !s.mayBeCompiling(o)
	}

	if s.timeout > 0 && (s.chosen == nil || s.chosen.response.kind != hostRefused) {
		overdue = o.age >= s.timeout
	}

	switch {
	case err == nil:
		s.isServing = true
		return agent.ServiceReady, nil
	case overdue:
		return agent.ServiceUnready, err
	}

	return 0, err
}

// formatEndpoints returns the sorted addresses of the endpoints, separated by commas.
func (s *webSearch) formatEndpoints() string {
	var all []string
	for _, e := range s.endpoints {
		all = append(all, e.address.String())
	}

	slices.Sort(all)
	return strings.Join(all, ", ")
}

// portError returns the error for a program that has no endpoint that could be its web server.
func (s *webSearch) portError() error {
	a := adviceError{problem: "it runs, but listens on no port", isGuess: true}
	a.fix = i18n.Textf("%s; if it needs more time, set timeout.start", notAServerAdvice)
	if len(s.endpoints) > 0 {
		a.problem = i18n.Textf("it listens on %s, but serves no page there", s.formatEndpoints())
		a.fix = i18n.Textf("let it listen on port %d, or write its port into web and ports in its recipe", s.web.Port)
	}

	return a
}

// responseError returns why the last response of an endpoint does not show that the program is ready, or nil if it
// does. overdue means that the problem has lasted for too long.
func (s *webSearch) responseError(e *endpoint) (overdue bool, err error) {
	request := "GET " + s.web.Path
	lasted := e.lastResponseAt - e.firstResponseAt
	status := e.response.status
	a := adviceError{
		fix:          "if it is no web server, write ready = tcp into its recipe",
		outputOffset: e.outputOffset,
		isGuess:      true,
	}
	switch e.response.kind {
	case notRequested:
		return false, i18n.Errorf(i18n.Textf("it has not answered %s yet", request))
	case connRefused:
		a.problem = i18n.Textf("it listens on %s, which cannot be reached", e.address)
		a.fix = "let it listen on 0.0.0.0"
		return lasted >= errorTimeout, a
	case connClosed:
		a.problem = i18n.Textf("it listens on %s, but closes the connection of %s without an answer",
			e.address, request)
		a.fixChangesCheck = true
		return lasted >= 2*errorTimeout, a
	case timedOut:
		a.problem = i18n.Textf("it listens on %s, but does not answer %s within %v", e.address, request, pageTimeout)
		a.fixChangesCheck = true
		return true, a
	case hostRefused:
		name, _, _ := strings.Cut(s.web.Host, ":")
		a.problem = i18n.Textf("it answers %s with %d, because it refuses the host name %s", request, status, name)
		a.fix = "add that name to its ALLOWED_HOSTS, or write its public host name as web.host into its recipe"
		a.outputOffset = noCauseNeeded
		return true, a
	}

	if status < http.StatusInternalServerError {
		return false, nil
	}

	a.problem = i18n.Textf("it answers %s with %d", request, status)
	a.isGuess = false
	a.fixChangesCheck = true

	a.fix = i18n.Textf("to check another path, write web = %d/PATH into its recipe", s.web.Port)
	if s.pathOfEnvironment {
		a.fix = pageAdvice
	}

	if isUnavailable(status) {
		return lasted >= unavailableTimeout, a
	}

	return lasted >= errorTimeout, a
}

// isUnavailable reports whether a status is 502, 503 or 504.
func isUnavailable(status int) bool {
	return status >= http.StatusBadGateway && status <= http.StatusGatewayTimeout
}

// respondsWithError reports whether the last response is an error page that servers do not send while they start.
func (s *webSearch) respondsWithError() bool {
	return s.chosen != nil && s.chosen.response.status >= http.StatusInternalServerError &&
		!isUnavailable(s.chosen.response.status)
}
