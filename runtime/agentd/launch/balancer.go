package launch

import (
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/runtime/agentd/balancing"
)

// balancerCommand returns the command that runs this program as the load balancer for imported replicas.
func balancerCommand() []string {
	self, _ := os.Executable() // After an error, the start of the load balancer fails.
	return []string{self, execwire.Subcommand, balancing.Flag}
}

// serveBalancer runs the load balancer whose files are in dir, and returns the exit code.
func (p *Program) serveBalancer(ctx context.Context, dir string) int {
	var out io.Writer = io.Discard // A full disk must not stop the calls.
	if file, err := openLog(filepath.Join(dir, balancing.LogFile), io.Discard); err == nil {
		defer file.Close()
		out = file
	}

	log := slog.New(slog.NewTextHandler(out, nil))
	if err := balancing.Serve(ctx, dir, p.Again, log); err != nil {
		log.Error("the load balancer has failed", "error", err)
		return Failed
	}

	return Fine
}
