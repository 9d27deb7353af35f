package join

import (
	"io"
	"net"
	"strings"
	"testing"
	"testing/fstest"
)

func TestOnlyAgentsAreServedWithoutTLS(t *testing.T) {
	agents := fstest.MapFS{"ab12": {Data: []byte("the agent")}, "ab12.token": {Data: []byte("no agent")}}

	cluster := open(t, t.TempDir(), func(c *Config) { c.Plain = agents })
	cloud := open(t, t.TempDir())
	token := "token=" + cluster.Invite(web).Token
	const missing = "HTTP/1.0 404 Not Found\r\n\r\n"
	for _, c := range []struct {
		server        *Server
		request, want string
	}{
		{cluster, "GET /agents/ab12", "HTTP/1.0 200 OK\r\n\r\nthe agent"},
		{cluster, "GET /agents/ab13", missing},
		{cluster, "GET /agents/ab12.token", missing},
		{cluster, "GET /agents/", missing},
		{cluster, "GET /agents/../join/authority.pem", missing},
		{cluster, "GET /join?" + token, missing},
		{cluster, "POST /join?" + token, ""},
		{cluster, "GET /" + strings.Repeat("a", maxRequestBytes), ""},
		{cloud, "GET /agents/ab12", ""},
	} {
		conn, err := net.Dial("tcp", c.server.Address)
		if err != nil {
			t.Fatal(err)
		}

		_, _ = io.WriteString(conn, c.request+" HTTP/1.0\r\n\r\n") // a refusal may reset the connection

		if got, _ := io.ReadAll(conn); string(got) != c.want {
			t.Errorf("%.40s: got %q, want %q", c.request, got, c.want)
		}

		_ = conn.Close()
	}
}
