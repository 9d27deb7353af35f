package kubeapi

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// The first byte of a message is its stream; see k8s.io/apimachinery/pkg/util/remotecommand.
const (
	execProtocol = "v5.channel.k8s.io"
	streamIn     = 0
	streamOut    = 1
	streamErr    = 2
	streamStatus = 3
	streamResize = 4
	streamClose  = 255
)

const (
	// pingPeriod keeps load balancers from closing a quiet connection.
	pingPeriod = 15 * time.Second
	chunkSize  = 64 << 10
)

// Exec runs a command in a container, and returns its exit code. The streams of t may be nil. EOF on In is passed on. A
// read of In may still be pending when Exec returns.
func (c *Client) Exec(ctx context.Context, pod, container string, command []string, t cluster.Terminal) (int, error) {
	r := request{verb: "open", resource: Pod{}.Resource(), name: pod, subresource: "exec", query: url.Values{
		"container": {container}, "command": command, "stdin": {strconv.FormatBool(t.In != nil)}, "stdout": {"true"},
		"stderr": {strconv.FormatBool(t.Size == nil)}, "tty": {strconv.FormatBool(t.Size != nil)},
	}}

	ws, err := c.dialWebSocket(ctx, r)
	if err != nil {
		return 0, err
	}
	defer ws.CloseNow()

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	sendSize(ctx, ws, t)
	go sendPingsAndResizes(ctx, ws, t)

	if t.In != nil {
		go func() {
			if err := sendInput(ctx, ws, t.In); err != nil {
				cancel(err)
			}
		}()
	}

	end, err := receiveOutput(ctx, ws, t)
	e := r.newError()
	switch {
	case err != nil && ctx.Err() != nil:
		e.Err = context.Cause(ctx)
	case err != nil:
		e.Err = i18n.Errorf("the connection ended before the command: %w", err)
		e.Class = target.Unavailable
	case end.Status == "Success":
		return 0, nil
	default:
		for _, cause := range end.Details.Causes {
			if exit, err := strconv.Atoi(cause.Message); err == nil && cause.Reason == "ExitCode" {
				return exit, nil
			}
		}
		e.Err = errors.New(strings.ReplaceAll(end.Message, "Internal error occurred: ", ""))
	}

	return 0, e
}

// dialWebSocket opens a WebSocket with the exec protocol for a request. Only the handshake is limited by
// requestTimeout.
func (c *Client) dialWebSocket(ctx context.Context, r request) (*websocket.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	options := &websocket.DialOptions{HTTPClient: c.HTTP, Subprotocols: []string{execProtocol}}
	ws, answer, err := websocket.Dial(ctx, c.url(r), options) // net/http uses HTTP/1.1 for an upgrade
	switch {
	case err == nil:
		ws.SetReadLimit(16 << 20)
		return ws, nil
	case answer == nil || answer.Body == nil:
		return nil, c.transportError(r, err)
	}

	err = c.responseError(r, answer)
	if e, ok := errors.AsType[*target.Error](err); ok && e.Code == "" && answer.StatusCode < 500 {
		e.Fix = "running a command needs Kubernetes 1.30 or later, and proxies that pass WebSockets"
	}

	return nil, err
}

// receiveOutput copies the output of a command until its status arrives.
func receiveOutput(ctx context.Context, ws *websocket.Conn, t cluster.Terminal) (end status, err error) {
	for err == nil {
		var message []byte
		switch _, message, err = ws.Read(ctx); {
		case err != nil || len(message) < 2:
		case message[0] == streamOut && t.Out != nil:
			_, err = t.Out.Write(message[1:])
		case message[0] == streamErr && t.Err != nil:
			_, err = t.Err.Write(message[1:])
		case message[0] == streamStatus:
			err = json.Unmarshal(message[1:], &end)
			return end, err
		}
	}

	return end, err
}

// sendInput copies in to the standard input of the command. It only returns errors of the reader, because receiveOutput
// reports the errors of the connection.
func sendInput(ctx context.Context, ws *websocket.Conn, in io.Reader) error {
	message := make([]byte, 1+chunkSize)
	message[0] = streamIn
	for {
		n, err := in.Read(message[1:])
		if n > 0 && ws.Write(ctx, websocket.MessageBinary, message[:1+n]) != nil {
			return nil
		}

		if errors.Is(err, io.EOF) {
			_ = ws.Write(ctx, websocket.MessageBinary, []byte{streamClose, streamIn})
			return nil
		}

		if err != nil {
			return i18n.Errorf("read the input: %w", err)
		}
	}
}

func sendSize(ctx context.Context, ws *websocket.Conn, t cluster.Terminal) {
	if t.Size != nil {
		width, height := t.Size()
		message := fmt.Appendf([]byte{streamResize}, `{"Width":%d,"Height":%d}`, width, height)
		_ = ws.Write(ctx, websocket.MessageBinary, message) // receiveOutput reports a broken connection
	}
}

// sendPingsAndResizes sends pings and new terminal sizes until ctx is canceled.
func sendPingsAndResizes(ctx context.Context, ws *websocket.Conn, t cluster.Terminal) {
	for pings := time.Tick(pingPeriod); ; {
		select {
		case <-ctx.Done():
			return
		case _, open := <-t.Resized:
			sendSize(ctx, ws, t)
			if !open {
				t.Resized = nil
			}
		case <-pings:
			short, cancel := context.WithTimeout(ctx, pingPeriod)
			_ = ws.Ping(short) // a pong may wait behind unread data, so it is left to TCP to find a dead peer
			cancel()
		}
	}
}

// LogOptions select the output of a container.
type LogOptions struct {
	Container string
	After     time.Time // zero for the last lines
	Tail      int       // the number of last lines; 0 for all
	Follow    bool      // continue until the container exits
}

// Log passes each line of a container's output to take. Very long lines are truncated.
func (c *Client) Log(ctx context.Context, pod string, o LogOptions, take func(at time.Time, line string)) error {
	r := request{method: http.MethodGet, verb: "get", resource: Pod{}.Resource(), name: pod, subresource: "log"}
	r.query = url.Values{"container": {o.Container}, "timestamps": {"true"}, "follow": {strconv.FormatBool(o.Follow)}}
	if !o.After.IsZero() {
		r.query.Set("sinceTime", o.After.UTC().Format(time.RFC3339)) // the API takes whole seconds
	} else if o.Tail > 0 {
		r.query.Set("tailLines", strconv.Itoa(o.Tail))
	}

	body, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer body.Close()

	for lines, cut := bufio.NewReaderSize(body, chunkSize), false; ; {
		line, more, err := lines.ReadLine()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return c.transportError(r, err)
		}

		stamp, text, _ := strings.Cut(string(line), " ")
		if at, err := time.Parse(time.RFC3339Nano, stamp); err == nil && !cut && at.After(o.After) {
			take(at, text)
		}

		cut = more
	}
}
