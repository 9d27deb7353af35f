package docker

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/retry"
)

// followPoolsPause is the time before the pools of a machine are followed again after an interruption.
const followPoolsPause = 2 * time.Second

// withPools returns the input of a one-off command, with the changes of the machine's pools among its frames. They are
// followed until ctx is canceled.
func (c machineContainer) withPools(ctx context.Context, instance string, client io.Reader) io.Reader {
	merged, to := io.Pipe()
	context.AfterFunc(ctx, func() { _ = merged.Close() })

	follow := func(pools io.Writer) { c.followPools(ctx, instance, pools) }
	go func() { _ = to.CloseWithError(execwire.CopyWithPools(to, client, follow)) }()

	return merged
}

// followPools writes the pools of a machine and their changes until ctx is canceled. It continues after the container
// was restarted or replaced. Until then, the one-off command keeps the replicas that it knows.
func (c machineContainer) followPools(ctx context.Context, instance string, pools io.Writer) {
	for {
		session, err := execwire.Open(ctx, c.runHelper, execwire.Request{Mode: execwire.FollowPools, Path: instance})
		if err == nil {
			_, _ = session.Run(strings.NewReader(""), pools, io.Discard)
			_, _ = io.WriteString(pools, "\n") // The last line may be incomplete.
		}

		if retry.Sleep(ctx, followPoolsPause) != nil {
			return
		}

		if current, err := c.engine.inspectMachine(ctx, c.key); err == nil {
			c = current
		}
	}
}
