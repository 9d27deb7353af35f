package service

import (
	"net/netip"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func pageCheckAt(port uint16) *pageCheck {
	page := program.Page{Port: port, Host: "shop.test", Path: "/?a=b", Secure: true}
	return newPageCheck([]string{program.PageVariable + "=" + page.String()}, 2*time.Minute, false)
}

func TestPageCheckHoldsBackAProgramThatAnswersWithErrors(t *testing.T) {
	const starting = agent.ServiceState(0)

	for name, tt := range map[string]struct {
		port         uint16
		answer       response
		first, later agent.ServiceState // at once, and after ten seconds
	}{
		"a page": {
			8000, response{kind: httpResponse, status: 200}, agent.ServiceReady, agent.ServiceReady,
		},
		"an API without that page": {
			8000, response{kind: httpResponse, status: 404}, agent.ServiceReady, agent.ServiceReady,
		},
		"a refused domain": {
			8000, response{kind: hostRefused, status: 403}, agent.ServiceUnready, agent.ServiceUnready,
		},
		"a backend that gets another name from nginx": {
			0, response{kind: hostRefused, status: 400}, agent.ServiceReady, agent.ServiceReady,
		},
		"an exception":               {8000, response{kind: httpResponse, status: 500}, starting, agent.ServiceUnready},
		"an exception behind nginx":  {0, response{kind: httpResponse, status: 500}, starting, agent.ServiceUnready},
		"a backend that starts":      {80, response{kind: httpResponse, status: 502}, starting, starting},
		"a hanging program":          {0, response{kind: timedOut}, agent.ServiceUnready, agent.ServiceUnready},
		"a handler that crashes":     {8000, response{kind: connClosed}, starting, agent.ServiceUnready},
		"FastCGI behind nginx":       {0, response{kind: connClosed}, starting, agent.ServiceReady},
		"a dependency without ports": {0, response{kind: connRefused}, starting, agent.ServiceReady},
	} {
		check := pageCheckAt(tt.port)
		first, _ := check.evaluate(time.Minute, tt.answer)
		later, _ := check.evaluate(time.Minute+10*time.Second, tt.answer)
		if first != tt.first || later != tt.later {
			t.Errorf("%s: got %v, then %v; want %v, then %v", name, first, later, tt.first, tt.later)
		}

		if state, err := check.evaluate(time.Hour,
			response{kind: httpResponse, status: 302}); state != agent.ServiceReady ||
			!check.passed {
			t.Errorf("%s: it does not recover: %v", name, err)
		}
	}
}

func TestPageCheckNeedsItsVariable(t *testing.T) {
	if check := newPageCheck([]string{"PORT=80"}, time.Minute, false); !check.passed {
		t.Error("a machine without the variable is checked")
	}

	want := program.Page{Port: 80, Host: "shop.test", Path: "/?a=b", Secure: true}
	if check := pageCheckAt(80); check.passed || check.page != want {
		t.Errorf("got %+v, want the page %+v", check, want)
	}
}

func TestPageCheckAsksNoDebugger(t *testing.T) {
	var listeners []netip.AddrPort
	for _, address := range []string{"0.0.0.0:9000", "0.0.0.0:5678", "127.0.0.1:3000", "0.0.0.0:8000"} {
		listeners = append(listeners, netip.MustParseAddrPort(address))
	}

	for port, want := range map[uint16]uint16{0: 8000, 9000: 9000, 3000: 0} {
		if at, _ := pageCheckAt(port).chooseSocket(listeners, nil); at.Port() != want {
			t.Errorf("for port %d: asks %v, want port %d", port, at, want)
		}
	}
}
