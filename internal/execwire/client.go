package execwire

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Transport runs a command on a machine until the command exits or ctx is canceled.
type Transport func(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error

// Failure is an error that the helper reports.
type Failure struct {
	Code int // as in a shell: 127 for a missing program, 126 for one that cannot run; 0 for other failures
	Err  error
}

func (f *Failure) Error() string { return f.Err.Error() }

// Words returns the reason for users.
func (f *Failure) Words() i18n.Text { return i18n.FromError(f.Err) }

// Session is the client's end of a helper that has accepted its request.
type Session struct {
	Sender
	Info   Info // only set in the modes Describe and OneOff
	frames *bufio.Reader
	closed <-chan struct{}
	// Close disconnects from the helper.
	Close func()
}

// Open starts a helper, and waits until its program runs or its port is connected.
func Open(ctx context.Context, run Transport, q Request) (*Session, error) {
	ctx, cancel := context.WithCancel(ctx)
	in, toHelper := io.Pipe()
	fromHelper, out := io.Pipe()
	context.AfterFunc(ctx, func() {
		_ = toHelper.Close()
		_ = out.CloseWithError(ctx.Err())
	})

	var stderr firstBytes
	go func() { _ = out.CloseWithError(run(ctx, q.Command(), in, out, &stderr)) }()

	s := &Session{Sender: Sender{To: toHelper}, frames: bufio.NewReader(fromHelper), closed: ctx.Done(), Close: cancel}
	noise, err := s.awaitGreeting()
	// The transport has returned without a greeting. Docker prints its error message as normal output.
	if err == io.EOF {
		err = i18n.Errorf("no agent answers on its machine; roboconf status shows its state, and roboconf up or push "+
			"replaces an agent of an earlier release (%s)", strings.TrimSpace(string(noise)+string(stderr)))
	}

	if err == nil {
		err = s.awaitReady()
	}

	if err != nil {
		cancel()
		return nil, err
	}

	return s, nil
}

// awaitGreeting reads until the helper's Greeting. If that fails, it returns the beginning of the output that it got
// instead.
func (s *Session) awaitGreeting() (noise firstBytes, err error) {
	for {
		line, err := s.frames.ReadSlice('\n')
		if strings.HasSuffix(string(line), Greeting) {
			return nil, nil
		}

		_, _ = noise.Write(line)

		if err != nil && err != bufio.ErrBufferFull {
			return noise, err
		}
	}
}

// awaitReady reads the Ready frame, and stores its payload in s.Info if it has one.
func (s *Session) awaitReady() error {
	switch kind, payload, err := s.nextFrame(); {
	case err != nil:
		return err
	case kind != Ready:
		return errConnectionLost
	case len(payload) > 0:
		return json.Unmarshal(payload, &s.Info)
	}

	return nil
}

var errConnectionLost = i18n.Errorf("the connection to the machine was lost")

// nextFrame reads the next frame. It converts an Exit frame that carries a failure into an error.
func (s *Session) nextFrame() (Kind, []byte, error) {
	kind, payload, err := ReadFrame(s.frames)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), err == nil && kind == Exit && len(payload) == 0:
		err = errConnectionLost
	case err == nil && kind == Exit && len(payload) > 1:
		err = &Failure{int(payload[0]), i18n.Errorf("%s", i18n.Unpack(string(payload[1:])))}
	}

	return kind, payload, err
}

// Run copies the streams until the session ends, and returns the exit code. A read from in may still be pending when it
// returns. If out is a connection, Run closes its writing half at the end of the output.
func (s *Session) Run(in io.Reader, out, errOut io.Writer) (int, error) {
	defer s.Close()

	unacknowledged := make(chan struct{}, Window)
	half, isConnection := out.(interface{ CloseWrite() error })
	broken := make(chan error, 1)
	go func() {
		if err := s.sendInput(in, unacknowledged); err != nil && !isConnection {
			broken <- err
			// Disconnect, so that the program does not mistake half of its input for all of it.
			s.Close()
			return
		}
		// The loop below reports a lost connection.
		_ = s.Send(InputEnd, nil)
	}()

	for {
		kind, payload, err := s.nextFrame()
		switch {
		case len(broken) > 0:
			err = <-broken
		case err != nil:
		case kind == Exit:
			return int(payload[0]), nil
		case kind == Output:
			_, err = out.Write(payload)
		case kind == ErrOutput:
			_, err = errOut.Write(payload)
		case kind == Consumed && len(unacknowledged) > 0:
			<-unacknowledged
		case kind == OutputEnd && isConnection:
			err = half.CloseWrite()
		}

		if err != nil {
			return 0, err
		}
	}
}

// sendInput sends in as Input frames, within the limit of Window. It returns an error if reading fails midway. An input
// that was never readable, as under nohup(1), counts as empty.
func (s *Session) sendInput(in io.Reader, unacknowledged chan<- struct{}) error {
	for buffer, begun := make([]byte, maxPayload), false; ; {
		select {
		case unacknowledged <- struct{}{}:
		case <-s.closed:
			return context.Canceled
		}

		n, err := in.Read(buffer)
		begun = begun || n > 0
		switch lost := s.Send(Input, buffer[:n]) != nil; {
		case lost, err == io.EOF, err != nil && !begun:
			return nil
		case err != nil:
			return err
		}
	}
}

// firstBytes is a writer that keeps only the first 300 bytes.
type firstBytes []byte

func (b *firstBytes) Write(p []byte) (int, error) {
	const kept = 300
	*b = append(*b, p[:min(len(p), kept-len(*b))]...)
	return len(p), nil
}
