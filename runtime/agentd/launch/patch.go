package launch

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/patch"
)

// agentStartTimeout is how long the agent of a container that has just started may need to listen.
const agentStartTimeout = 5 * time.Second

// relayPatches connects the input and the output of this process to the running agent, until either side ends.
func (p *Program) relayPatches(ctx context.Context) int {
	var agent net.Conn
	var err error

	limited, cancel := context.WithTimeout(ctx, agentStartTimeout)
	defer cancel()
	if !retry.Until(limited, func() bool {
		agent, err = net.Dial("unix", patch.Socket)
		return err == nil
	}) {
		fmt.Fprintln(p.Err, "roboconf-agent:", err)
		return Failed
	}

	defer context.AfterFunc(ctx, func() { _ = agent.Close() })()

	go func() {
		_, _ = io.Copy(agent, os.Stdin) // the client notices the end
		_ = agent.Close()
	}()

	_, _ = io.Copy(p.Out, agent)
	return Fine
}
