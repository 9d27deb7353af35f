package up

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
)

// errTerminalGone is the cause of a context that was cancelled because the output has no reader any more.
var errTerminalGone = i18n.Errorf("the terminal is gone")

// cancelOnHangup returns a context that is also cancelled when the output has no more reader, as in "roboconf up |
// head", or when the terminal is closed. Its cause is then errTerminalGone. Without this, the system would kill the
// process. The caller must write to the returned streams.
func cancelOnHangup(ctx context.Context, s cli.Streams) (context.Context, cli.Streams, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	gone := func() { cancel(errTerminalGone) }
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // writing returns an error instead

	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it on purpose
		hangup, stop := signal.NotifyContext(context.WithoutCancel(ctx), syscall.SIGHUP)
		context.AfterFunc(hangup, gone)
		context.AfterFunc(ctx, stop)
	}

	s.Out = closeDetector{s.Out, gone}
	s.Err = closeDetector{s.Err, gone}
	return ctx, s, func() { cancel(nil) }
}

// closeDetector is a writer that calls onClosed when its reader has gone away.
type closeDetector struct {
	io.Writer
	onClosed func()
}

// Write writes the text, and calls onClosed if the error means that the pipe or terminal is closed.
func (w closeDetector) Write(text []byte) (int, error) {
	n, err := w.Writer.Write(text)
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.EIO) || errors.Is(err, io.ErrClosedPipe) {
		w.onClosed()
	}
	return n, err
}
