package traffic

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
)

const metrics = `# TYPE haproxy_server_http_responses_total counter
haproxy_server_http_responses_total{proxy="_any",server="web_1_web:0",code="1xx"} 50
haproxy_server_http_responses_total{proxy="_any",server="web_1_web:0",code="2xx"} %d
haproxy_server_http_responses_total{proxy="_any",server="web_1_web:0:backup",code="5xx"} 1
haproxy_server_connection_errors_total{proxy="_any",server="web_1_web:0"} 1
haproxy_server_sessions_total{proxy="_any",server="web_1_web:0"} 99
`

// worker answers the requests of each connection with these numbers of good responses, and two errors.
func worker(good ...int) Dial {
	return func() (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			for _, n := range good {
				if _, err := http.ReadRequest(bufio.NewReader(far)); err == nil {
					body := fmt.Sprintf(metrics, n)
					fmt.Fprintf(far, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
				}
			}
		}()

		return near, nil
	}
}

func TestCountsSurviveReloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Meter
		backends := []string{"/web 1/web", "/other/web"}
		has := func(when string, dial Dial, want string) {
			if got := fmt.Sprint(m.Read(dial, backends)); got != want {
				t.Errorf("%s: %s, want %s", when, got, want)
			}
		}

		m.BeginReload(worker(8, 18))
		has("during a reload", worker(0), "[{/web 1/web 10 2}]")
		m.Replaced(backends)
		m.EndReload()
		has("after it", worker(3), "[{/web 1/web 25 4}]")
		m.BeginReload(worker(3))
		m.EndReload()
		has("after one that failed", worker(3), "[{/web 1/web 25 4}]")
		has("without an answer", worker(), "[]")
		m.BeginReload(worker(3))
		m.Replaced(backends[1:])
		m.EndReload()
		has("after the backend has left", worker(1), "[{/web 1/web 3 2}]")
		backends[1] = "/web_1/web"
		has("with one name for two", worker(1), "[]")
	})
}

func TestClosedConnectionCountsOnce(t *testing.T) {
	got := parseMetrics(`haproxy_server_sessions_total{proxy="_any",server="web:0"} 1
haproxy_server_response_errors_total{proxy="_any",server="web:0"} 2
`)
	if got["web"] != (count{1, 1}) {
		t.Error(got)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(fmt.Sprintf(metrics, 7))

	f.Fuzz(func(t *testing.T, text string) {
		for key, n := range parseMetrics(text) {
			if n.errors < 0 || n.errors > n.requests {
				t.Errorf("%s: %v", key, n)
			}
		}
	})
}
