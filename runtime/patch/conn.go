package patch

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
)

// Conn is the client's stream to the agent of one container. Calls may overlap. A cancelled call leaves the Conn
// usable, except for an Apply that is still sending.
type Conn struct {
	stream io.Closer
	done   chan struct{}
	err    error // written before done is closed

	lastID       atomic.Uint64
	pendingCalls sync.Map // chan response by ID

	sendMu sync.Mutex
	out    *bufio.Writer
}

// Open waits for the agent at the other end of a stream, which then belongs to the Conn. After an error, Open closes
// the stream.
func Open(ctx context.Context, stream io.ReadWriteCloser) (*Conn, error) {
	defer context.AfterFunc(ctx, func() { _ = stream.Close() })()

	in := bufio.NewReader(stream)
	if line, err := in.ReadString('\n'); line != greeting {
		_ = stream.Close() // nothing was written
		return nil, cmp.Or(ctx.Err(), err, ErrOlderAgent)
	}

	c := &Conn{stream: stream, done: make(chan struct{}), out: bufio.NewWriterSize(stream, bufferSize)}
	go func() {
		c.err = i18n.Errorf("%w: %w", ErrClosed, c.receiveResponses(in))
		_ = stream.Close() // it may be closed already
		close(c.done)
	}()

	return c, nil
}

// receiveResponses hands each response to the call that waits for it, until the stream ends.
func (c *Conn) receiveResponses(in *bufio.Reader) error {
	for {
		var r response
		if err := readLine(in, &r); err != nil {
			return err
		} else if r.Undone {
			return ErrReset
		}

		if caller, waits := c.pendingCalls.LoadAndDelete(r.ID); waits {
			caller.(chan response) <- r
		}
	}
}

// Close closes the stream, which also releases a Hold. The patches stay, and a running job continues.
func (c *Conn) Close() error {
	_ = c.stream.Close() // it may have ended
	<-c.done
	return nil
}

// Done returns a channel that is closed when the stream has ended.
func (c *Conn) Done() <-chan struct{} { return c.done }

// Err returns why the stream has ended, or nil while it is open.
func (c *Conn) Err() error {
	select {
	case <-c.done:
		return c.err
	default:
		return nil
	}
}

// call sends files, then a request, and waits for its response.
func (c *Conn) call(ctx context.Context, r request, files ...File) (response, error) {
	if err := ctx.Err(); err != nil {
		return response{}, err
	}

	answer := make(chan response, 1)
	r.ID = c.lastID.Add(1)
	c.pendingCalls.Store(r.ID, answer)
	defer c.pendingCalls.Delete(r.ID)

	unread := c.send(ctx, r, files)
	select {
	case got := <-answer:
		if got.Error != "" {
			return got, i18n.Errorf(got.Error)
		}
		return got, unread
	case <-c.done:
		return response{}, cmp.Or(ctx.Err(), c.err)
	case <-ctx.Done():
		go func() { _ = c.send(ctx, request{ID: r.ID, Op: opCancel}, nil) }()
		return response{}, ctx.Err()
	}
}

// send sends files, the removals first, and then a request. It returns the error of the first file that it had to leave
// out. An error of the stream closes the Conn.
func (c *Conn) send(ctx context.Context, r request, files []File) (firstErr error) {
	c.sendMu.Lock()
	defer c.sendMu.Unlock()

	if len(files) > 0 { // a paused container reads nothing
		defer context.AfterFunc(ctx, func() { _ = c.stream.Close() })()
	}

	for _, removals := range []bool{true, false} {
		for _, f := range files {
			if (f.Kind == Removed) == removals && c.Err() == nil {
				firstErr = cmp.Or(firstErr, c.sendFile(f))
			}
		}
	}

	if cmp.Or(writeLine(c.out, r), c.out.Flush()) != nil {
		_ = c.stream.Close()
	}

	return firstErr
}

func (c *Conn) sendFile(f File) (err error) {
	if !utf8.ValidString(f.Path) || !utf8.ValidString(f.Target) {
		return i18n.Errorf("the name %q is not valid UTF-8", f.Path)
	}

	if f.Kind == Regular && f.Source != "" {
		f.Content, err = os.ReadFile(f.Source)
		if err != nil {
			return err
		}
	}

	_ = writeLine(c.out, request{Op: opFile, File: f, Size: int64(len(f.Content))}) // Flush returns the error
	_, _ = c.out.Write(f.Content)
	return nil
}

// Apply removes the files of the kind Removed, then writes the others, each one atomically. After an error about one
// file, the result still says what happened to the others.
func (c *Conn) Apply(ctx context.Context, files []File) (Result, error) {
	r, err := c.call(ctx, request{Op: opApply}, files...)
	return r.Result, err
}

// Reset restores the files of the image or the release, except those that the program has written. It restarts nothing.
// If it changes a file, all other streams to the container end with ErrReset.
func (c *Conn) Reset(ctx context.Context) (changed bool, err error) {
	r, err := c.call(ctx, request{Op: opReset})
	return r.Changed, err
}

// Copied returns the files and folders that Apply or Reset has changed, and that the program has not changed since.
func (c *Conn) Copied(ctx context.Context) ([]string, error) {
	r, err := c.call(ctx, request{Op: opCopied})
	return r.Paths, err
}

// Programs returns the programs of the container.
func (c *Conn) Programs(ctx context.Context) ([]Program, error) {
	r, err := c.call(ctx, request{Op: opPrograms})
	return r.Programs, err
}

// Restart replaces the processes of the given instances, or of all instances if none is given, and starts those that
// have failed. It returns as soon as they listen. A job that is running finishes first. It then runs again to its end,
// even if the caller leaves.
func (c *Conn) Restart(ctx context.Context, instances ...string) (Outcome, error) {
	r, err := c.call(ctx, request{Op: opRestart, Paths: instances})
	return r.Outcome, err
}

// Settled waits until the processes of the given instances, or of all instances if none is given, have passed or failed
// their first check. Restart does not wait that long, and a server such as gunicorn listens before it loads the
// application.
func (c *Conn) Settled(ctx context.Context, instances ...string) (Outcome, error) {
	r, err := c.call(ctx, request{Op: opSettled, Paths: instances})
	return r.Outcome, err
}

// Run runs a command in the container until it exits. If it fails, the error has its exit code and the last line of its
// output.
func (c *Conn) Run(ctx context.Context, command Command) error {
	_, err := c.call(ctx, request{Op: opRun, Command: command})
	return err
}

// Hold makes the balancers of the container keep new requests waiting, until Release or the end of the stream.
func (c *Conn) Hold(ctx context.Context) error {
	_, err := c.call(ctx, request{Op: opHold})
	return err
}

// Release undoes a Hold.
func (c *Conn) Release(ctx context.Context) error {
	_, err := c.call(ctx, request{Op: opRelease})
	return err
}
