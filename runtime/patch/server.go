package patch

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"net"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Files gives the server access to the files of a container. Conn describes the methods.
type Files interface {
	Begin() Batch
	Reset(folder string) (changed bool, err error)
	Copied() []string
}

// Batch collects the changes of one Apply.
type Batch interface {
	// Add changes a file. It need not read the content, and changes nothing if that is shorter than size.
	Add(f File, content io.Reader, size int64)
	// End removes emptied folders, and returns the first error.
	End() (Result, error)
}

// Processes gives the server access to the processes of a container. Conn describes the methods, which are called
// concurrently.
type Processes interface {
	Programs(ctx context.Context) ([]Program, error)
	Restart(ctx context.Context, instances []string) (Outcome, error)
	Settled(ctx context.Context, instances []string) (Outcome, error)
	Run(ctx context.Context, c Command) error
	Hold(ctx context.Context) (release func(), err error)
}

// Server is the agent's end of all streams.
type Server struct {
	Files     Files
	Processes Processes
	sessions  sync.Map // its keys are of type *session
}

// session is the server's state for one stream.
type session struct {
	*Server
	stream  net.Conn
	cancels sync.Map // context.CancelFunc by the ID of a request
	calls   sync.WaitGroup
	batch   Batch  // nil between two batches
	release func() // nil without a Hold
}

// Serve answers a stream until it ends or the context does, and closes it.
func (s *Server) Serve(ctx context.Context, stream net.Conn) {
	c := &session{Server: s, stream: stream}
	defer c.calls.Wait()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	context.AfterFunc(ctx, func() { _ = stream.Close() })
	_, err := io.WriteString(stream, greeting)
	s.sessions.Store(c, nil)
	defer s.sessions.Delete(c)

	for in := bufio.NewReaderSize(stream, bufferSize); err == nil; {
		var r request
		if err = readLine(in, &r); err == nil {
			content := io.LimitReader(in, r.Size)
			c.handleRequest(ctx, r, content)
			_, err = io.Copy(io.Discard, content)
		}
	}

	_, _ = c.endBatch() // the client has left
	c.endHold()
}

// Reset undoes the patches below a folder. If there were any, it closes all streams.
func (s *Server) Reset(folder string) error {
	_, err := s.resetFiles(folder, nil)
	return err
}

// resetFiles undoes the patches below a folder, and returns true if there were any. In that case, it closes all streams
// except the stream of requester.
func (s *Server) resetFiles(folder string, requester *session) (bool, error) {
	changed, err := s.Files.Reset(folder)
	for key := range s.sessions.Range {
		if other := key.(*session); changed && other != requester {
			_ = other.stream.SetWriteDeadline(time.Now().Add(time.Second)) // its client may be suspended
			other.reply(response{Undone: true}, nil)
			_ = other.stream.Close()
		}
	}

	return changed, err
}

// handleRequest handles a request. Requests about files and holds are handled in their order, and the others
// concurrently.
func (c *session) handleRequest(ctx context.Context, r request, content io.Reader) {
	var err error
	answer := response{ID: r.ID}
	switch r.Op {
	case opFile:
		if c.batch == nil {
			c.batch = c.Files.Begin()
		}
		c.batch.Add(r.File, content, r.Size)
		return

	case opCancel:
		c.cancelRequest(r.ID)
		return

	case opApply:
		answer.Result, err = c.endBatch()

	case opReset:
		answer.Changed, err = c.resetFiles("/", c)

	case opCopied:
		answer.Paths = c.Files.Copied()

	case opHold:
		if c.release == nil {
			c.release, err = c.Processes.Hold(ctx)
		}

	case opRelease:
		c.endHold()

	default:
		ctx, cancel := context.WithCancel(ctx)
		c.cancels.Store(r.ID, cancel)
		c.calls.Go(func() {
			defer c.cancelRequest(r.ID)
			c.reply(c.callProcesses(ctx, r))
		})
		return
	}

	c.reply(answer, err)
}

// callProcesses executes a request that concerns the processes.
func (c *session) callProcesses(ctx context.Context, r request) (answer response, err error) {
	answer.ID = r.ID

	switch r.Op {
	case opPrograms:
		answer.Programs, err = c.Processes.Programs(ctx)
	case opRestart:
		answer.Outcome, err = c.Processes.Restart(ctx, r.Paths)
	case opSettled:
		answer.Outcome, err = c.Processes.Settled(ctx, r.Paths)
	case opRun:
		err = c.Processes.Run(ctx, r.Command)
	default:
		err = ErrOlderAgent
	}

	return answer, cmp.Or(err, ctx.Err())
}

func (c *session) cancelRequest(id uint64) {
	if cancel, runs := c.cancels.LoadAndDelete(id); runs {
		cancel.(context.CancelFunc)()
	}
}

// reply sends a response. It needs no lock, because a net.Conn does not mix the bytes of two writes.
func (c *session) reply(r response, err error) {
	r.Error = i18n.FromError(err)
	_ = writeLine(c.stream, r) // the next read fails too
}

func (c *session) endBatch() (r Result, err error) {
	if c.batch != nil {
		r, err = c.batch.End()
	}
	c.batch = nil
	return r, err
}

func (c *session) endHold() {
	if c.release != nil {
		c.release()
	}
	c.release = nil
}
