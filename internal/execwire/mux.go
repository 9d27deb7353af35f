package execwire

import (
	"context"
	"encoding/binary"
	"io"
	"strings"
	"sync"
	"sync/atomic"
)

// These frames follow Ready in the mode Multiplex. Each payload starts with the ID of a channel.
const (
	channelOpen  Kind = '(' // carries the command of a Request, separated by NUL
	channelData  Kind = '='
	channelRead  Kind = '+' // acknowledges a channelData
	channelClose Kind = ')'

	idSize = 4
)

// Mux carries many sessions within one, because starting a helper may take a login and sudo. Each channel has its own
// Window, so a stalled one does not stop the others.
type Mux struct {
	sender   *Sender
	channels sync.Map // maps IDs to *channel
	lastID   atomic.Uint32
	ended    chan struct{}
}

// NewMux takes over a session of the mode Multiplex.
func NewMux(s *Session) *Mux {
	m := &Mux{sender: &s.Sender, ended: make(chan struct{})}
	go func() {
		m.dispatchFrames(s.frames, nil)
		s.Close()
	}()
	return m
}

// ServeMux is the helper's side of the mode Multiplex. It calls serve for each session, until its input ends or ctx is
// canceled.
func ServeMux(ctx context.Context, in io.Reader, out io.Writer, serve func(Request, io.ReadWriter)) {
	m := &Mux{sender: &Sender{To: out}, ended: make(chan struct{})}
	// dispatchFrames notices if the client is gone.
	_, _ = io.WriteString(out, Greeting)
	_ = m.sender.Send(Ready, nil)
	go m.dispatchFrames(in, serve)

	select {
	case <-m.ended:
	case <-ctx.Done():
	}
}

// Ended reports whether the connection to the helper is gone.
func (m *Mux) Ended() bool {
	select {
	case <-m.ended:
		return true
	default:
		return false
	}
}

// Run runs a helper command in a new channel, and copies in and out until the channel closes. It is a Transport.
func (m *Mux) Run(ctx context.Context, command []string, in io.Reader, out, _ io.Writer) error {
	c := m.addChannel(m.lastID.Add(1))
	defer c.close()

	if c.send(channelOpen, []byte(strings.Join(command, "\x00"))) != nil {
		return errConnectionLost
	}

	defer context.AfterFunc(ctx, c.close)()

	// The copy of the output reports how the session ended.
	go func() { _, _ = io.Copy(c, in) }()
	_, err := io.Copy(out, c)
	return err
}

// dispatchFrames passes incoming frames to their channels until the input ends or the peer exceeds the Window. It never
// waits for a channel. If serve is not nil, it calls serve for each new channel.
func (m *Mux) dispatchFrames(in io.Reader, serve func(Request, io.ReadWriter)) {
	defer close(m.ended)

	for {
		kind, payload, err := ReadFrame(in)
		if err != nil || len(payload) < idSize {
			return
		}

		id := binary.BigEndian.Uint32(payload)
		data := payload[idSize:]
		known, _ := m.channels.Load(id)
		switch c, open := known.(*channel); {
		case kind == channelOpen && serve != nil:
			// serve refuses an empty request.
			q, _ := ParseRequest(strings.Split(string(data), "\x00")[1:])
			added := m.addChannel(id)
			go func() {
				serve(q, added)
				added.close()
			}()
		case !open:
		case kind == channelData && len(c.inbox) == Window:
			return
		case kind == channelData:
			c.inbox <- data
		case kind == channelRead && len(c.unacknowledged) > 0:
			<-c.unacknowledged
		case kind == channelClose:
			m.channels.Delete(id)
			close(c.inbox)
			close(c.peerGone)
		}
	}
}

// channel is a bidirectional byte stream within a Mux.
type channel struct {
	mux              *Mux
	id               uint32
	inbox            chan []byte
	unread           []byte
	unacknowledged   chan struct{}
	closed, peerGone chan struct{}
	once             sync.Once
}

func (m *Mux) addChannel(id uint32) *channel {
	c := &channel{
		mux:            m,
		id:             id,
		inbox:          make(chan []byte, Window),
		unacknowledged: make(chan struct{}, Window),
		closed:         make(chan struct{}),
		peerGone:       make(chan struct{}),
	}

	m.channels.Store(id, c)
	return c
}

func (c *channel) send(kind Kind, data []byte) error {
	return c.mux.sender.Send(kind, append(binary.BigEndian.AppendUint32(nil, c.id), data...))
}

func (c *channel) close() {
	c.once.Do(func() {
		c.mux.channels.Delete(c.id)
		close(c.closed)
		_ = c.send(channelClose, nil) // The peer may be gone.
	})
}

// Read blocks until the channel has data, and acknowledges each chunk to the peer. It returns io.EOF when the channel
// is closed, and errConnectionLost when the connection has ended and all received data have been read.
func (c *channel) Read(p []byte) (int, error) {
	for len(c.unread) == 0 {
		more := false
		select {
		case c.unread, more = <-c.inbox:
		case <-c.closed:
		case <-c.mux.ended:
			if len(c.inbox) == 0 {
				return 0, errConnectionLost
			}
			c.unread, more = <-c.inbox
		}

		if !more {
			return 0, io.EOF
		}

		// The data that has arrived is useful even if the acknowledgment fails.
		_ = c.send(channelRead, nil)
	}

	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *channel) Write(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		err = errConnectionLost
		select {
		case c.unacknowledged <- struct{}{}:
			end := min(len(p), n+maxPayload-idSize)
			err = c.send(channelData, p[n:end])
			n = end
		case <-c.closed:
		case <-c.peerGone:
		case <-c.mux.ended:
		}
	}

	return n, err
}
