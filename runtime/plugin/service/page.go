package service

import (
	"context"
	"net/http"
	"net/netip"
	"slices"
	"sort"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

const pageAdvice i18n.Text = "to check another page, change web.check in the file of the environment"

// pageCheck keeps a program from becoming ready until it answers its program.Page without a server error. It does no
// I/O.
type pageCheck struct {
	page    program.Page
	timeout time.Duration // timeout.start

	passed       bool
	lastResponse response
	since        time.Duration // the age of the program when it first gave lastResponse
}

// newPageCheck returns the check for the page in the variables of a machine. The check has already passed if the
// machine has no page, or if the program has been ready before.
func newPageCheck(variables []string, timeout time.Duration, wasReady bool) *pageCheck {
	page, wanted := pageFromEnv(variables)
	return &pageCheck{page: page, timeout: timeout, passed: wasReady || !wanted}
}

// pageFromEnv returns the page in the variables of a machine. It returns false if the machine has none.
func pageFromEnv(variables []string) (program.Page, bool) {
	value, _ := environ.Environ{Vars: variables}.Lookup(program.PageVariable)
	return program.ParsePage(value)
}

// evaluate records a response, and returns the state of the program. The state is 0 while the program may still be
// starting.
func (c *pageCheck) evaluate(age time.Duration, resp response) (agent.ServiceState, error) {
	if resp.kind != c.lastResponse.kind || resp.status != c.lastResponse.status {
		c.lastResponse = resp
		c.since = age
	}
	lasted := age - c.since

	if c.refusesDomain(resp) {
		return agent.ServiceUnready, adviceError{
			problem: i18n.Textf("it answers %s with %d, because it refuses the host name %s",
				"GET "+c.page.Path, resp.status, c.page.Host),
			fix:          "allow that name, as Django does in ALLOWED_HOSTS",
			outputOffset: noCauseNeeded,
		}
	}

	problem, gracePeriod := c.classifyResponse(resp)
	if problem != "" {
		err := adviceError{problem: problem, fix: pageAdvice, outputOffset: resp.outputOffset, fixChangesCheck: true}
		if lasted < gracePeriod {
			return 0, err
		}
		return agent.ServiceUnready, err
	}

	// A server of another protocol gives no response, but neither does a server that fails during its start. The
	// failing server exits soon, so the check waits for a while.
	if (resp.kind == connClosed || resp.kind == connRefused) && lasted < errorTimeout {
		return 0, nil
	}

	c.passed = true
	return agent.ServiceReady, nil
}

// refusesDomain reports whether a program refuses the name that its visitors send. That name is only known if there is
// a domain, and the proxy calls the program directly.
func (c *pageCheck) refusesDomain(resp response) bool {
	return resp.kind == hostRefused && c.page.Secure && c.page.Port != 0
}

// classifyResponse returns what is wrong with a response, or "", and for how long that problem can be part of a normal
// start.
func (c *pageCheck) classifyResponse(resp response) (problem i18n.Text, gracePeriod time.Duration) {
	request := "GET " + c.page.Path
	mustSpeakHTTP := c.page.Port != 0

	switch {
	case resp.kind == timedOut:
		return i18n.Textf("it does not answer %s within %v", request, pageTimeout), 0
	case resp.kind == connRefused && mustSpeakHTTP:
		return i18n.Textf("nothing listens on port %d, which receives the web traffic", c.page.Port), c.timeout
	case resp.kind == connClosed && mustSpeakHTTP:
		return i18n.Textf("it closes the connection of %s without an answer", request), 2 * errorTimeout
	case isUnavailable(resp.status): // it may be a proxy whose backend is still starting
		return i18n.Textf("it answers %s with %d", request, resp.status), c.timeout
	case resp.status >= http.StatusInternalServerError:
		return i18n.Textf("it answers %s with %d", request, resp.status), errorTimeout
	}

	return "", 0
}

// chooseSocket returns the listening socket of the program to which the request is sent. expected are the ports that
// its image and its recipe name.
func (c *pageCheck) chooseSocket(listeners []netip.AddrPort, expected []uint16) (netip.AddrPort, bool) {
	if c.page.Port != 0 {
		expected = []uint16{c.page.Port}
	}

	listeners = slices.Clone(listeners)
	sort.Slice(listeners, func(i, j int) bool { return listeners[i].Compare(listeners[j]) < 0 })

	for _, at := range listeners {
		isExpected := len(expected) == 0 || slices.Contains(expected, at.Port())
		if isExpected && !at.Addr().IsLoopback() && !slices.Contains(program.DebugPorts, at.Port()) {
			return at, true
		}
	}

	return netip.AddrPort{}, false
}

// checkPage requests the page from a program that has passed its other checks, and returns the resulting state.
func (svc *service) checkPage(ctx context.Context, c *pageCheck) (agent.ServiceState, error) {
	_, rec := svc.snapshot()
	resp := svc.fetchPage(ctx, c.page)

	return c.evaluate(time.Since(rec.Began), resp)
}

// fetchPage requests a page from the program of an image.
func (svc *service) fetchPage(ctx context.Context, page program.Page) response {
	spec, rec := svc.snapshot()
	c := pageCheck{page: page}
	at, listens := c.chooseSocket(listenAddressesOf(svc.daemon.Members(), rec.Foreign), spec.image.Ports)
	if route := svc.web.currentRoute(); spec.webSettings() != nil && route.err == nil { // its web port may be relayed
		at = route.target
		listens = true
	}

	var headers []string
	if page.Secure { // otherwise many programs only redirect
		headers = append(headers, "X-Forwarded-Proto: https")
	}

	output := svc.tail.fileSize()
	resp := response{kind: connRefused}
	if listens {
		resp = requestPage(ctx, at, program.Web{Path: page.Path, Host: page.Host}, headers...)
	}
	resp.outputOffset = output

	if resp.kind >= httpResponse {
		svc.web.hasAnswered.Store(true)
	}

	return resp
}
