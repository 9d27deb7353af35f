package service

import (
	"context"
	"net/http"
	"net/netip"
	"slices"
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

	passed bool
	last   answer
	since  time.Duration // the age of the program when it first gave lastResponse
}

// newPageCheck returns the check for the page in the variables of a machine. The check has already passed if the
// machine has no page, or if the program has been ready before.
func newPageCheck(variables []string, timeout time.Duration, wasReady bool) *pageCheck {
	page, wanted := pageOf(variables)
	return &pageCheck{page: page, timeout: timeout, passed: wasReady || !wanted}
}

// pageFromEnv returns the page in the variables of a machine. It returns false if the machine has none.
func pageOf(variables []string) (program.Page, bool) {
	value, _ := environ.Environ{Vars: variables}.Lookup(program.PageVariable)
	return program.ParsePage(value)
}

// evaluate records a response, and returns the state of the program. The state is 0 while the program may still be
// starting.
func (c *pageCheck) judge(age time.Duration, a answer) (agent.ServiceState, error) {
	if a.kind != c.last.kind || a.status != c.last.status {
		c.last = a
		c.since = age
	}
	lasted := age - c.since

	problem, patience := c.problemOf(a)
	if problem != "" {
		err := advised{problem: problem, fix: pageAdvice, output: a.output, otherCheck: true}
		if lasted < patience {
			return 0, err
		}
		return agent.ServiceUnready, err
	}

	// A server of another protocol gives no response, but neither does a server that fails during its start. The
	// failing server exits soon, so the check waits for a while.
	if (a.kind == closed || a.kind == refused) && lasted < errorTime {
		return 0, nil
	}

	c.passed = true
	return agent.ServiceReady, nil
}

// classifyResponse returns what is wrong with a response, or "", and for how long that problem can be part of a normal
// start.
func (c *pageCheck) problemOf(a answer) (problem i18n.Text, patience time.Duration) {
	request := "GET " + c.page.Path
	mustSpeakHTTP := c.page.Port != 0

	switch {
	case a.kind == silent:
		return i18n.Textf("it does not answer %s within %v", request, pageTime), 0
	case a.kind == refused && mustSpeakHTTP:
		return i18n.Textf("nothing listens on port %d, which gets the visitors", c.page.Port), c.timeout
	case a.kind == closed && mustSpeakHTTP:
		return i18n.Textf("it closes the connection of %s without an answer", request), 2 * errorTime
	case isUnavailable(a.status): // it may be a proxy whose backend is still starting
		return i18n.Textf("it answers %s with %d", request, a.status), c.timeout
	case a.status >= http.StatusInternalServerError:
		return i18n.Textf("it answers %s with %d", request, a.status), errorTime
	}

	return "", 0
}

// chooseSocket returns the listening socket of the program to which the request is sent. expected are the ports that
// its image and its recipe name.
func (c *pageCheck) socket(listeners []netip.AddrPort, expected []uint16) (netip.AddrPort, bool) {
	if c.page.Port != 0 {
		expected = []uint16{c.page.Port}
	}

	listeners = slices.SortedFunc(slices.Values(listeners), netip.AddrPort.Compare)
	for _, at := range listeners {
		isExpected := len(expected) == 0 || slices.Contains(expected, at.Port())
		if isExpected && !at.Addr().IsLoopback() && !slices.Contains(program.DebugPorts, at.Port()) {
			return at, true
		}
	}

	return netip.AddrPort{}, false
}

// checkPage requests the page from a program that has passed its other checks, and returns the resulting state.
func (v *service) checkPage(ctx context.Context, c *pageCheck) (agent.ServiceState, error) {
	want, rec := v.current()
	at, listens := c.socket(listenersOf(v.daemon.Members(), rec.Foreign), want.image.Ports)
	if route := v.web.current(); want.web() != nil && route.err == nil { // its web port may be relayed
		at = route.target
		listens = true
	}

	var headers []string
	if c.page.Secure { // otherwise many programs only redirect
		headers = append(headers, "X-Forwarded-Proto: https")
	}

	output := v.tail.size()
	a := answer{kind: refused}
	if listens {
		a = ask(ctx, at, program.Web{Path: c.page.Path, Host: c.page.Host}, headers...)
	}
	a.output = output

	return c.judge(time.Since(rec.Began), a)
}
