package historical_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// oneConnection is a listener that ends after its connection.
type oneConnection struct{ conn net.Conn }

func (l *oneConnection) Accept() (conn net.Conn, err error) {
	conn = l.conn
	l.conn = nil
	if conn == nil {
		err = net.ErrClosed
	}

	return conn, err
}
func (*oneConnection) Close() error   { return nil }
func (*oneConnection) Addr() net.Addr { return &net.UnixAddr{} }

// listen opens the socket over a pipe, which has no buffer.
func (s *site) listen() *websocket.Conn {
	near, far := net.Pipe()
	_ = http.Serve(&oneConnection{far}, s.handler)

	dial := func(context.Context, string, string) (net.Conn, error) { return near, nil }
	conn, _, err := websocket.Dial(s.t.Context(), "ws://localhost/roboconf-dm-websocket", &websocket.DialOptions{
		HTTPHeader: s.header, HTTPClient: &http.Client{Transport: &http.Transport{DialContext: dial}},
	})
	s.Must(err)
	s.t.Cleanup(func() { _ = conn.CloseNow() })

	return conn
}

// receive reads until notifications have come in an order; others may be between them.
func (s *site) receive(conn *websocket.Conn, patterns ...string) {
	s.t.Helper()

	for seen := ""; len(patterns) > 0; {
		kind, text, err := conn.Read(deploymenttest.Context(s.t))
		if err != nil || kind != websocket.MessageText {
			s.t.Fatalf("waiting for %s: %v, after%s", patterns[0], err, seen)
		}

		seen += "\n" + string(text)

		if fits(string(text), patterns[0]) {
			patterns = patterns[1:]
		}
	}
}

func TestNotifications(t *testing.T) { // RA-1, RA-65, RA-70, RA-71
	run(t, func(s *site) {
		const template = `"tpl":{"name":"web","displayName":"web","version":"1.0","apps":[],"tags":[]}}`
		const app = `"app":{"name":"shop","displayName":"shop","tplName":"web","tplVersion":"1.0"}`
		conn := s.listen()
		s.Must(conn.Write(s.t.Context(), websocket.MessageText, []byte("ignored")))
		s.ok(s.upload("web", nil), "{…}")
		s.receive(conn, `{"event":"CREATED",`+template)
		s.ok(create("shop", "web"), "{…}")
		s.ok(add("", "b", "VM"), "")
		s.ok(add("/b", "c", "Server"), "")
		s.receive(conn, `{"event":"CREATED",`+app+`}`, `{"event":"CREATED",`+app+`,"inst":{"name":"b","path":"/b",
			"status":"NOT_DEPLOYED","component":{"name":"VM","installer":"target"},…}}`, `{"event":"CREATED",…"/b/c"…`)
		s.ok("DELETE /app/shop/instances?instance-path=/b", "")
		s.receive(conn, `{"event":"DELETED",`+app+`,"inst":{"name":"b",…"component":…}}`)

		s.ok("POST /app/shop/deploy-all", "")

		changed := func(path, state string) string {
			return `{"event":"CHANGED",…"` + path + `","status":"` + state + `"…`
		}
		s.receive(conn, changed("/vm", "DEPLOYING"), changed("/vm", "DEPLOYED_STARTED")+`"ip.address"…`,
			changed("/vm/server", "STARTING"), changed("/vm/server", "DEPLOYED_STARTED"))
		s.ok("GET /debug/check-dm?message=one", "…")
		s.ok("GET /debug/check-agent?application-name=shop&scoped-instance-path=/vm&message=two", "…")
		s.fails(500, "GET /debug/check-dm?message=%1B[2J", "control characters")
		s.receive(conn, `{"msg":"one"}`, `{"msg":"PONG:two"}`)

		s.ok("POST /app/shop/undeploy-all", "")
		s.receive(conn, changed("/vm", lifecycle.NotDeployed.String()))
		s.ok("DELETE /applications/shop", "")
		s.ok("DELETE /applications/templates/web/1.0", "")
		s.receive(conn, `{"event":"DELETED",`+app+`}`, `{"event":"DELETED",`+template)
		s.Must(s.guard.Tokens.Remove("admin"))
		s.expectEnd(conn)
	})
}

func (s *site) expectEnd(conn *websocket.Conn) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
	defer cancel()
	if _, text, err := conn.Read(ctx); err == nil || ctx.Err() != nil {
		s.t.Errorf("the connection is still open: %s, %v", text, err)
	}
}

func TestSlowClient(t *testing.T) { // RA-72
	run(t, func(s *site) {
		const burst = 1500 // more than a subscription holds
		slow := s.listen()
		others := []*websocket.Conn{s.listen(), s.listen()}

		for n := range burst {
			s.Feed().Publish(feed.Event{What: feed.Said, Op: "echo", Text: i18n.Raw(fmt.Sprint(n))})
		}

		ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
		defer cancel()

		for _, conn := range others {
			for n := range burst {
				if _, text, err := conn.Read(ctx); string(text) != fmt.Sprintf(`{"msg":"%d"}`, n) {
					s.t.Fatalf("notification %d: %s, %v", n, text, err)
				}
			}
		}

		advance(11 * time.Second)
		s.expectEnd(slow)
		s.ok("GET /debug/check-dm?message=idle", "…")
		s.receive(others[0], `{"msg":"idle"}`)
	})
}
