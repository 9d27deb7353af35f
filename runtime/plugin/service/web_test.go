package service

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// server is a socket of a program.
type server struct {
	at            string
	opens, closes time.Duration // 0 for never closing
	answer        response
}

var page = response{kind: httpResponse, status: 200}

// search follows a program in steps of 100 ms. It returns its first state, and the number of requests for each socket
// within a minute.
func search(s webSearch, b behaviour, servers ...server) (first string, requests map[string]int) {
	s.web = program.Web{Port: 8000, Path: "/", Host: "localhost:8000"}
	s.decidesReadiness = true

	requests = map[string]int{}
	for age := time.Duration(0); age < time.Minute || (first == "" && age < time.Hour); age += 100 * time.Millisecond {
		answers := map[netip.AddrPort]response{}
		var open []netip.AddrPort
		for _, k := range servers {
			if at := netip.MustParseAddrPort(k.at); age >= k.opens && age < cmp.Or(k.closes, never) {
				answers[at] = k.answer
				open = append(open, at)
			}
		}

		s.updateEndpoints(age, open)
		for _, e := range s.takeDueEndpoints(age) {
			requests[e.address.String()]++
			e.recordResponse(age, answers[e.address])
		}

		o := observation{age: age, silence: max(0, age-b.silent), idle: max(0, age-b.idle)}
		s.chooseEndpoint(o)
		if state, err := s.evaluate(o); state == agent.ServiceReady {
			first = cmp.Or(first, fmt.Sprint(age, ": ready at ", s.chosen.address))
		} else if state == agent.ServiceUnready {
			first = cmp.Or(first, fmt.Sprint(age, ": ", err))
		}
	}

	return first, requests
}

func TestSearchOfTheWebPort(t *testing.T) {
	const s, web = time.Second, "0.0.0.0:8000"
	status := func(n int) []server { return []server{{at: web, answer: response{kind: httpResponse, status: n}}} }
	only := func(at string, kind responseKind) []server {
		return []server{{at: at, answer: response{kind: kind, status: 400}}}
	}
	inLab := webSearch{gap: portGap{inLab: true}}
	late := func(opens time.Duration, first []server) []server { return append(first, server{web, opens, 0, page}) }
	for name, c := range map[string]struct {
		search    webSearch
		behaviour behaviour
		servers   []server
		want      string
	}{
		"a page":     {servers: late(3*s, nil), want: "3s: ready at " + web},
		"a redirect": {servers: status(302), want: "0s: ready"},
		"an API":     {servers: status(400), want: "0s: ready"},
		"not HTTP":   {servers: only(web, notHTTP), want: "0s: ready"},
		"an error": {
			servers: status(500),
			want:    "4.8s: it answers GET / with 500; to check another path, write web = 8000/PATH",
		},
		"unavailable": {servers: status(503), want: "36.5s: it answers GET / with 503"},
		"a refused host": {
			servers: only(web, hostRefused),
			want: "0s: it answers GET / with 400, because it refuses the host name localhost; " +
				"add that name to its ALLOWED_HOSTS",
		},
		"no answer": {
			behaviour: behaviour{idle: never}, servers: only(web, timedOut),
			want: "0s: it listens on 0.0.0.0:8000, but does not answer GET /",
		},
		"no answer in a lab": {
			search: inLab, servers: only(web, timedOut),
			want: "5s: it listens on 0.0.0.0:8000, but does not answer GET /",
		},
		"it compiles before it answers": {
			search:    inLab,
			behaviour: behaviour{idle: 40 * s},
			servers:   late(40*s, []server{{web, 0, 40 * s, response{kind: timedOut}}}),
			want:      "40s: ready at " + web,
		},
		"it computes, and never answers": {
			search: inLab, behaviour: behaviour{idle: never}, servers: only(web, timedOut),
			want: "2m0s: it listens on 0.0.0.0:8000, but does not answer GET /",
		},
		"workers fail": {
			servers: only(web, connClosed),
			want:    "10.8s: it listens on 0.0.0.0:8000, but closes the connection",
		},

		"loopback": {servers: only("127.0.0.1:8000", httpResponse), want: "0s: ready at 127.0.0.1:8000"},
		"a test of the port": {
			servers: late(2*s, []server{{"127.0.0.1:8000", 0, s, response{kind: connClosed}}}),
			want:    "2s: ready at " + web,
		},
		"a usual port":    {servers: only("127.0.0.1:5000", httpResponse), want: "1s: ready at 127.0.0.1:5000"},
		"an unusual port": {servers: only("[::]:7123", httpResponse), want: "6s: ready at [::]:7123"},
		"two other ports": {
			servers: append(only("0.0.0.0:2468", httpResponse), only("0.0.0.0:3000", httpResponse)...),
			want:    "1s: ready at 0.0.0.0:3000",
		},
		"it is still loading": {
			behaviour: behaviour{idle: 20 * s}, servers: late(20*s, only("0.0.0.0:8080", httpResponse)),
			want: "20s: ready at " + web,
		},
		"it is never idle": {
			behaviour: behaviour{idle: never}, servers: only("0.0.0.0:8080", httpResponse),
			want: "31s: ready at 0.0.0.0:8080",
		},
		"a debugger first": {
			servers: late(19*s, only("127.0.0.1:9229", httpResponse)),
			want:    "19s: ready at " + web,
		},
		"metrics first": {
			servers: late(19*s, only("0.0.0.0:8080", metricsResponse)),
			want:    "19s: ready at " + web,
		},
		"a side port first": {
			servers: late(14*s, only("0.0.0.0:9090", httpResponse)),
			want:    "14s: ready at " + web,
		},
		"it wanted the port": {
			search: webSearch{notBefore: 20 * s}, servers: late(9*s, only("0.0.0.0:8080", httpResponse)),
			want: "9s: ready at " + web,
		},
		"a private protocol": {
			servers: only("127.0.0.1:6379", notHTTP),
			want:    "20s: it listens on 127.0.0.1:6379, but serves no page there",
		},
		"a public protocol": {
			servers: only("0.0.0.0:7000", notHTTP),
			want:    "15s: ready at 0.0.0.0:7000",
		},
		"after another agent": {
			search:  webSearch{lastChosen: netip.MustParseAddrPort("[::]:7123"), isServing: true},
			servers: only("[::]:7123", httpResponse),
			want:    "0s: ready",
		},
		"its socket has ended": {
			search:  webSearch{lastChosen: netip.MustParseAddrPort(web), isServing: true},
			servers: only("[::]:9090", httpResponse),
			want:    "0s: it no longer listens on " + web,
		},

		"a silent worker": {want: "20s: it runs, but listens on no port; if it is not a server, remove web and ports"},
		"a worker that talks": {
			behaviour: behaviour{silent: never},
			want:      "45s: it runs, but listens on no port",
		},
		"a long installation": {
			behaviour: behaviour{silent: never, idle: never}, servers: late(600*s, nil),
			want: "10m0s: ready",
		},
		"timeout.start": {
			search: webSearch{timeout: 300 * s}, servers: late(200*s, nil),
			want: "3m20s: ready",
		},
	} {
		if got, _ := search(c.search, c.behaviour, c.servers...); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestFewRequests(t *testing.T) {
	_, got := search(webSearch{}, behaviour{}, server{at: "127.0.0.1:5678"}, server{at: "127.0.0.1:5000", answer: page})
	if fmt.Sprint(got) != "map[127.0.0.1:5000:1]" {
		t.Errorf("a ready program with a debugger gets %v", got)
	}

	_, got = search(webSearch{}, behaviour{}, server{
		at:     "0.0.0.0:8000",
		answer: response{kind: httpResponse, status: 500},
	})
	if n := got["0.0.0.0:8000"]; n < 5 || n > 15 {
		t.Errorf("a failing program gets %d requests in a minute", n)
	}
}

func TestReadAnswer(t *testing.T) {
	const bad = "HTTP/1.1 400 Bad Request\r\n\r\n"
	for text, want := range map[string]response{
		"": {kind: connClosed}, "SSH-2.0": {kind: notHTTP}, "Hello\n": {kind: notHTTP},
		"HTTP/1.0 302 Found\r\nLocation: /login\r\n\r\n":                     {kind: httpResponse, status: 302},
		"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 500 No\r\n\r\n":            {kind: httpResponse, status: 500},
		"HTTP/1.1 200 OK\r\n\r\nOn DisallowedHost":                           {kind: httpResponse, status: 200},
		"HTTP/1.1 200 OK\r\nContent-Type: text/plain; version=0.0.4\r\n\r\n": {kind: metricsResponse, status: 200},
		"HTTP/1.1 403 Forbidden\r\n\r\n<h1>Blocked hosts: localhost</h1>":    {kind: hostRefused, status: 403},
		bad + `{"error": "name is missing"}`:                                 {kind: httpResponse, status: 400},
		bad + "<title>400 Bad Request</title>":                               {kind: httpResponse, status: 400},
		bad + "<title>Bad Request (400)</title>":                             {kind: hostRefused, status: 400},
		bad + "DisallowedHost at /":                                          {kind: hostRefused, status: 400},
	} {
		if got := readResponse(strings.NewReader(text), func() {}); got != want {
			t.Errorf("%q: %+v, want %+v", text, got, want)
		}
	}
}
