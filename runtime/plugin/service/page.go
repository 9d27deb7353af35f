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

// pageCheck holds a program back until it answers its program.Page without a server error. It is pure.
type pageCheck struct {
	page    program.Page
	timeout time.Duration // timeout.start

	passed bool
	last   answer
	since  time.Duration // the age of the program when it first gave that answer
}

// newPageCheck returns the check of a machine with some variables. It has passed already if the machine has none.
func newPageCheck(variables []string, timeout time.Duration, wasReady bool) *pageCheck {
	page, wanted := pageOf(variables)
	return &pageCheck{page: page, timeout: timeout, passed: wasReady || !wanted}
}

// pageOf returns the page of a machine with some variables. It reports false if the machine has none.
func pageOf(variables []string) (program.Page, bool) {
	value, _ := environ.Environ{Vars: variables}.Lookup(program.PageVariable)
	return program.ParsePage(value)
}

// judge takes an answer, and returns the state of the program. The state is 0 while it may still be starting.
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

	// A server of another protocol gives no answer, but neither does one that fails during its start. That one ends
	// soon.
	if (a.kind == closed || a.kind == refused) && lasted < errorTime {
		return 0, nil
	}

	c.passed = true
	return agent.ServiceReady, nil
}

// problemOf says what is wrong with an answer, and for how long that can be part of a normal start.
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

// socket returns the one to ask among those of the program. expected are the ports that its image and recipe name.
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

// checkPage requests the page of a program that has passed its other checks.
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
