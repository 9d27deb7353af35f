package balancer

import (
	"bufio"
	"context"
	"errors"
	"io"
	"math"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/retry"
)

// The packages net/http and httputil parse and send the messages. Their server and their reverse proxy are not used,
// because they would add half a megabyte to the agent on every machine.

const (
	// maxHeaderBytes limits the header of a request, as in net/http.
	maxHeaderBytes = 1 << 20
	// maxDiscardBytes limits how much of a body that no member wants is read to keep the connection.
	maxDiscardBytes = 256 << 10
	// lingerTime is how long a client that is still sending gets to read its response. A close would reset it.
	lingerTime = 500 * time.Millisecond
)

// httpClient is the connection of a client that speaks HTTP/1.
type httpClient struct {
	pool  *pool
	conn  net.Conn
	limit *io.LimitedReader // between conn and in
	in    *bufio.Reader
	out   *bufio.Writer
}

// serveHTTP sends each request of a client to a member. It relays a client that does not speak HTTP/1, such as one of
// TLS or gRPC, as a whole.
func (p *pool) serveHTTP(conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(p.lifetime, func() { reset(conn) })()

	c := httpClient{pool: p, conn: conn, limit: &io.LimitedReader{R: conn, N: math.MaxInt64}}
	c.in = bufio.NewReader(c.limit)

	switch sniff(c.in) {
	case otherProtocol:
		p.relay(bufferedConn{conn, c.in})
	case http1:
		c.out = bufio.NewWriter(conn)
		for c.serveRequest() {
		}
	}
}

// serveRequest reads and answers one request. It reports whether another one follows.
func (c *httpClient) serveRequest() (hasNext bool) {
	c.limit.N = maxHeaderBytes
	request, err := http.ReadRequest(c.in)
	c.limit.N = math.MaxInt64

	if err != nil {
		c.writeError(&http.Request{Close: true}, http.StatusBadRequest, err)
		c.linger()

		return false
	}

	ctx, cancel := context.WithCancel(c.pool.lifetime)
	defer cancel()

	request = request.WithContext(ctx)
	body := newRequestBody(request.Body)
	if request.Header.Get("Upgrade") != "" { // The connection may become a tunnel, which needs c.in.
		return c.answer(request, body) && c.awaitRequest()
	}

	staysOpen := make(chan bool, 1)
	go func() {
		keep := c.answer(request, body)
		if !keep {
			body.end()
			_ = c.conn.Close() // This ends awaitRequest.
		}
		staysOpen <- keep
	}()

	// The request of a client that leaves is cancelled, so that its member notices that too.
	<-body.ended
	if hasNext = body.isComplete.Load() && c.awaitRequest(); !hasNext {
		cancel()
	}

	return <-staysOpen && hasNext
}

// awaitRequest waits until the client begins another request. It returns false if the connection is closed instead.
func (c *httpClient) awaitRequest() bool {
	_, err := c.in.Peek(1)
	return err == nil
}

// answer forwards a request and writes its response. It reports whether the connection can take another request.
func (c *httpClient) answer(request *http.Request, body *requestBody) (keep bool) {
	if strings.EqualFold(request.Header.Get("Expect"), "100-continue") && request.ProtoAtLeast(1, 1) {
		_, _ = c.out.WriteString("HTTP/1.1 100 Continue\r\n\r\n") // The next write reports an error.
		_ = c.out.Flush()
	}

	response, err := c.pool.forward(outgoing(request, body), body)
	switch {
	case errors.Is(err, errNoMember):
		keep = c.writeError(request, http.StatusServiceUnavailable, err)
	case err != nil:
		keep = c.writeError(request, http.StatusBadGateway, err)
	case response.StatusCode == http.StatusSwitchingProtocols:
		c.tunnel(request, response)
		return false
	default:
		keep = c.writeResponse(request, response)
	}

	if !body.discard(c.conn) {
		c.linger()
		return false
	}

	return keep
}

// linger tells the client that nothing more follows, and gives it time to read its response.
func (c *httpClient) linger() {
	closeWrite(c.conn)
	_ = retry.Sleep(c.pool.lifetime, lingerTime) // The caller closes the connection in any case.
}

// outgoing returns the request for a member, which lacks only what concerns the connection of the client.
func outgoing(request *http.Request, body *requestBody) *http.Request {
	out := *request
	out.Close = false
	if request.Body != http.NoBody {
		out.Body = body
	}

	out.Header = request.Header.Clone()
	out.Header.Del("Expect")

	if out.Header.Get("Upgrade") == "" { // An upgrade concerns the connection to the member too.
		removeConnectionHeaders(out.Header)
	}

	if out.Header["User-Agent"] == nil {
		out.Header.Set("User-Agent", "") // Otherwise net/http adds its own.
	}

	return &out
}

// removeConnectionHeaders removes the headers that only concern one connection (RFC 9110, 7.6.1).
func removeConnectionHeaders(header http.Header) {
	for _, names := range header["Connection"] {
		for name := range strings.SplitSeq(names, ",") {
			if name = strings.TrimSpace(name); !strings.EqualFold(name, "Content-Length") {
				header.Del(name)
			}
		}
	}

	for _, name := range []string{"Connection", "Keep-Alive", "Proxy-Connection"} {
		delete(header, name)
	}
}

// requestBody is the body of a request on its way to a member. It can go to another member as long as nothing of it was
// read.
type requestBody struct {
	from io.Reader
	// reading is full while from is being read. Unlike a mutex, a channel lets virtual time pass in tests.
	reading chan struct{}
	// ended is closed by end, when the body is complete or no longer matters.
	ended chan struct{}
	end   func()

	wasRead, isComplete, isDiscarded atomic.Bool
}

func newRequestBody(from io.Reader) *requestBody {
	b := &requestBody{from: from, reading: make(chan struct{}, 1), ended: make(chan struct{})}
	b.end = sync.OnceFunc(func() { close(b.ended) })

	if from == http.NoBody {
		b.complete()
	}

	return b
}

func (b *requestBody) complete() {
	b.isComplete.Store(true)
	b.end()
}

func (b *requestBody) Read(p []byte) (int, error) {
	b.wasRead.Store(true)

	b.reading <- struct{}{}
	defer func() { <-b.reading }()

	if b.isDiscarded.Load() {
		return 0, io.ErrClosedPipe // Some bytes may be missing, so the member must not get the end.
	}

	n, err := b.from.Read(p)
	if errors.Is(err, io.EOF) {
		b.complete()
	}

	return n, err
}

// Close does nothing, because the next member may need the body.
func (b *requestBody) Close() error { return nil }

// discard reads what is left of the body from a connection, if that is little and arrives soon. It reports whether the
// body is complete.
func (b *requestBody) discard(conn net.Conn) bool {
	if b.isComplete.Load() {
		return true
	}

	b.isDiscarded.Store(true)

	// A deadline would also end the wait for the next request.
	timeout := time.AfterFunc(lingerTime, func() { _ = conn.SetReadDeadline(time.Now()) })

	b.reading <- struct{}{}
	_, err := io.CopyN(io.Discard, b.from, maxDiscardBytes)
	<-b.reading

	if !timeout.Stop() || !errors.Is(err, io.EOF) {
		return false
	}

	b.complete()

	return true
}
