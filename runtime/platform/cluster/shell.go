package cluster

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Shell runs a command in the container of a machine, and returns its exit code.
func (p *provider) Shell(ctx context.Context, m platform.Machine, t platform.Terminal, command []string) (int, error) {
	run := func(ctx context.Context, t cluster.Terminal, command []string) (int, error) {
		return p.engine.Shell(ctx, m.Spec(), t, command)
	}

	if t.Size != nil || execwire.IsHelper(command) {
		return run(ctx, cluster.Terminal(t), command)
	}

	return runConfirmed(ctx, run, cluster.Terminal(t), command)
}

// runFunc runs a command in one container, as cluster.Engine.Shell does.
type runFunc func(ctx context.Context, t cluster.Terminal, command []string) (int, error)

// runConfirmed runs a command through the agent's helper, which confirms the end of the output. Kubernetes can drop the
// last megabytes of a plain exec, and still report a success. Without a helper that knows this mode, it runs the
// command directly, so that users can still look into a machine whose agent does not start.
func runConfirmed(ctx context.Context, run runFunc, t cluster.Terminal, command []string) (int, error) {
	var hasExited atomic.Bool
	transport := func(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
		_, err := run(ctx, cluster.Terminal{In: in, Out: out, Err: errOut}, command)
		hasExited.Store(err == nil || target.ClassOf(err) != target.Unavailable)

		return err
	}

	session, err := execwire.Open(ctx, transport, execwire.Request{Mode: execwire.Plain, Path: "/", Args: command})
	if err == nil {
		in := cmp.Or[io.Reader](t.In, strings.NewReader(""))
		return session.Run(in, cmp.Or(t.Out, io.Discard), cmp.Or(t.Err, io.Discard))
	}

	// After a lost connection, the command may be running, and must not run twice.
	_, isRefused := errors.AsType[*execwire.Failure](err)
	if ctx.Err() != nil || (!isRefused && !hasExited.Load()) {
		return 0, err
	}

	return run(ctx, t, command)
}
