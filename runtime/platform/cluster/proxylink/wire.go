package proxylink

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"sync"
	"time"
)

// The wire has one JSON object for each request and response. It does not use net/rpc, whose reflection makes the
// linker keep the unused methods of all packages, which adds a third to the size of the program.

// method names a call of the manager.
type method string

const (
	methodConfigure     method = "Configure"
	methodIsConnectedTo method = "IsConnectedTo"
	methodVisit         method = "Visit"
	methodTakeRequests  method = "TakeRequests"
)

type request struct {
	ID       uint64          `json:"id"`
	Method   method          `json:"method"`
	Argument json.RawMessage `json:"argument"`
}

// response answers the request with the same ID. Responses may come in any order.
type response struct {
	ID     uint64          `json:"id"`
	Result json.RawMessage `json:"result,omitempty"`
	Error  string          `json:"error,omitempty"`
}

// sender writes messages to a connection for several goroutines.
type sender struct {
	mu   sync.Mutex
	conn net.Conn
}

func (s *sender) send(message any) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	return json.NewEncoder(s.conn).Encode(message)
}

// client is the manager's end of the connection to one replica.
type client struct {
	sender
	// closed is closed when no further response can arrive.
	closed chan struct{}

	callsMu sync.Mutex
	lastID  uint64
	calls   map[uint64]chan response
}

func newClient(conn net.Conn) *client {
	c := &client{sender: sender{conn: conn}, closed: make(chan struct{}), calls: map[uint64]chan response{}}
	go c.receive()

	return c
}

// close ends the connection and all calls, including one that cannot even be sent.
func (c *client) close() {
	_ = c.conn.Close() // It may already be closed.
}

// receive passes each response to its call, until the connection fails.
func (c *client) receive() {
	defer close(c.closed)
	defer c.close()

	for decoder := json.NewDecoder(c.conn); ; {
		var r response
		if decoder.Decode(&r) != nil {
			return
		}

		c.callsMu.Lock()
		waiting := c.calls[r.ID]
		delete(c.calls, r.ID)
		c.callsMu.Unlock()

		if waiting != nil {
			waiting <- r
		}
	}
}

// roundTrip sends a request and waits for its response. It disconnects a replica that exceeds the timeout.
func (c *client) roundTrip(q request, timeout time.Duration) response {
	timer := time.AfterFunc(timeout, c.close)
	defer timer.Stop()

	answered := make(chan response, 1)

	c.callsMu.Lock()
	c.lastID++
	q.ID = c.lastID
	c.calls[q.ID] = answered
	c.callsMu.Unlock()

	if err := c.send(q); err != nil {
		c.close()
	}

	select {
	case r := <-answered:
		return r
	case <-c.closed:
		return response{Error: "the connection to the proxy has ended"}
	}
}

// call calls a method of a replica, and returns its result. The timeout still applies after ctx is canceled.
func call[T any](ctx context.Context, c *client, name method, argument any, timeout time.Duration) (T, error) {
	var result T

	encoded, err := json.Marshal(argument)
	if err != nil {
		return result, err
	}

	answered := make(chan response, 1)
	go func() { answered <- c.roundTrip(request{Method: name, Argument: encoded}, timeout) }()

	select {
	case <-ctx.Done():
		return result, ctx.Err()
	case r := <-answered:
		if r.Error != "" {
			return result, errors.New(r.Error)
		}

		err = json.Unmarshal(r.Result, &result)
		return result, err
	}
}

// serve answers the requests on a connection, until it fails or has been silent for silenceTimeout. It does not wait
// for the calls in progress, because a slow visit must not delay the next connection.
func serve(conn net.Conn, handle func(request) (any, error)) {
	responses := &sender{conn: conn}

	for decoder := json.NewDecoder(conn); ; {
		_ = conn.SetReadDeadline(time.Now().Add(silenceTimeout)) // The read notices a broken connection.

		var q request
		if decoder.Decode(&q) != nil {
			return
		}

		go func() {
			_ = responses.send(respond(q, handle)) // The next read notices a broken connection.
		}()
	}
}

func respond(q request, handle func(request) (any, error)) response {
	result, err := handle(q)
	if err != nil {
		return response{ID: q.ID, Error: err.Error()}
	}

	encoded, err := json.Marshal(result)
	if err != nil {
		return response{ID: q.ID, Error: err.Error()}
	}

	return response{ID: q.ID, Result: encoded}
}

// withArgument calls a function with the decoded argument of a request.
func withArgument[A, R any](q request, do func(A) (R, error)) (any, error) {
	var argument A
	if err := json.Unmarshal(q.Argument, &argument); err != nil {
		return nil, err
	}

	return do(argument)
}
