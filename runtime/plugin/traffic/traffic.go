// Package traffic reads how many requests the package haproxy has passed to each backend.
package traffic

import (
	"bufio"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// Dial connects to the metrics of a balancer.
type Dial func() (net.Conn, error)

// Timeout is the time limit for reading the metrics once.
const Timeout = time.Second

type count struct{ requests, errors int64 }

// counts maps the key of each backend to its counters.
type counts map[string]count

func (c counts) add(key string, n count) {
	c[key] = count{c[key].requests + n.requests, c[key].errors + n.errors}
}

// keepErrorsMonotonic keeps the error counts from falling below an earlier reading of the same worker. They could fall
// because the limit that parseMetrics applied to that reading included open requests.
func (c counts) keepErrorsMonotonic(earlier counts) counts {
	for key, n := range c {
		if was := earlier[key]; n.requests >= was.requests {
			c[key] = count{n.requests, max(n.errors, was.errors)}
		}
	}
	return c
}

// Meter adds up the counters of the workers of a balancer, because each reload starts a new worker that counts from 0.
// The zero value is ready to use.
type Meter struct {
	mu sync.Mutex
	// previous holds the counts of the workers that were replaced.
	previous counts
	// current is the last reading of the current worker, or nil if that reading failed.
	current counts
	// oldWorker is the connection to the worker that a reload is replacing.
	oldWorker *connection
}

// Read returns the counts of those backends that the balancer knows.
func (m *Meter) Read(dial Dial, backends []string) (list []message.BackendCount) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.oldWorker == nil { // during a reload, either worker might answer
		c := connect(dial)
		m.current = c.readCounts().keepErrorsMonotonic(m.current)
		c.close()
	}

	if m.current == nil {
		return nil
	}

	total := m.total()
	uses := countKeys(backends)
	for _, path := range backends {
		if n, known := total[backendKey(path)]; known && uses[backendKey(path)] == 1 {
			list = append(list, message.BackendCount{Path: path, Requests: n.requests, Errors: n.errors})
		}
	}

	return list
}

func (m *Meter) total() counts {
	total := counts{}
	maps.Copy(total, m.previous)
	for key, n := range m.current {
		total.add(key, n)
	}

	return total
}

// BeginReload connects to the current worker before a reload. With "option idle-close-on-response", the worker answers
// once more on that connection after it has been replaced (HAProxy, configuration manual).
func (m *Meter) BeginReload(dial Dial) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.oldWorker = connect(dial)
	m.readOldWorker()
}

func (m *Meter) readOldWorker() {
	if now := m.oldWorker.readCounts(); now != nil {
		m.current = now.keepErrorsMonotonic(m.current)
	}
}

// Replaced tells the meter that the reload has replaced the worker. It keeps the last counts of the previous worker for
// the backends that stay, and lets that worker exit.
func (m *Meter) Replaced(backends []string) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.oldWorker == nil {
		return
	}

	m.readOldWorker()
	m.oldWorker.close()
	stay := countKeys(backends)
	m.previous = m.total()
	m.current = counts{}
	maps.DeleteFunc(m.previous, func(key string, _ count) bool { return stay[key] == 0 })
}

// EndReload must be called after BeginReload, whether the worker was replaced or not.
func (m *Meter) EndReload() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.oldWorker.close()
	m.oldWorker = nil
}

// connection is a connection to one worker. Its socket is nil after a failure.
type connection struct{ socket net.Conn }

func connect(dial Dial) *connection {
	if socket, err := dial(); err == nil {
		return &connection{socket}
	}
	return &connection{}
}

func (c *connection) close() {
	if c.socket != nil {
		_ = c.socket.Close() // no output is buffered
		c.socket = nil
	}
}

// readCounts returns the counts of the worker, or nil if it does not answer.
func (c *connection) readCounts() counts {
	if c.socket == nil {
		return nil
	}

	text, err := fetchMetrics(c.socket)
	if err != nil {
		c.close()
		return nil
	}

	return parseMetrics(string(text))
}

// fetchMetrics requests the server metrics over an open connection with HTTP, and returns the body of the response. It
// sets the deadline of the connection to Timeout, reads at most 16 MiB, and fails for a status other than 200.
func fetchMetrics(socket net.Conn) ([]byte, error) {
	const maxBytes = 16 << 20
	_ = socket.SetDeadline(time.Now().Add(Timeout)) // the write reports a closed socket

	if _, err := io.WriteString(socket, "GET /metrics?scope=server HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
		return nil, err
	}

	answer, err := http.ReadResponse(bufio.NewReader(io.LimitReader(socket, maxBytes)), nil)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()

	if answer.StatusCode != http.StatusOK {
		return nil, errors.New(answer.Status)
	}

	return io.ReadAll(answer.Body)
}

// parseMetrics returns the counts in the metrics of HAProxy's servers (addons/promex/README). The metrics count only
// the responses that a server has sent, so the requests without a response are added. Version 3.0 counts a closed
// connection as two errors, so the errors are limited to the number of sessions.
func parseMetrics(metrics string) counts {
	all := counts{}
	sessions := map[string]int64{}
	unanswered := map[string]int64{}
	for line := range strings.Lines(metrics) {
		metric, rest, _ := strings.Cut(line, "{")

		labels, value, _ := strings.Cut(rest, "} ")
		_, server, _ := strings.Cut(labels, `server="`)
		name, _, numbered := strings.Cut(server, ":")
		n, err := strconv.ParseUint(strings.TrimSpace(value), 10, 48)
		if err != nil || !numbered {
			continue
		}

		responses := metric == "haproxy_server_http_responses_total"
		switch {
		case metric == "haproxy_server_sessions_total":
			sessions[backendKey(name)] += int64(n)
		case metric == "haproxy_server_connection_errors_total", metric == "haproxy_server_response_errors_total":
			unanswered[backendKey(name)] += int64(n)
		case responses && strings.Contains(labels, `code="5xx"`):
			all.add(backendKey(name), count{int64(n), int64(n)})
		case responses && !strings.Contains(labels, `code="1xx"`):
			all.add(backendKey(name), count{requests: int64(n)})
		}
	}

	for key, n := range unanswered {
		n = max(0, min(n, sessions[key]-all[key].requests))
		all.add(key, count{n, n})
	}

	return all
}

// backendKey returns the same key for the path of an instance and for the name that backends.sh of the package gives
// its server.
func backendKey(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '.' && r != '-'
	}), "_")
}

// countKeys returns how many of the paths have each key.
func countKeys(paths []string) map[string]int {
	uses := map[string]int{}
	for _, path := range paths {
		uses[backendKey(path)]++
	}
	return uses
}
