// Command roboconf-agent runs the agent of one machine.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/roboconf/workbench/runtime/agentd/launch"
)

// version is set by the linker: see the Makefile.
var version string

func main() { os.Exit(run()) }

// run runs the agent until it is stopped, and returns its exit code.
func run() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	again := make(chan os.Signal, 1)
	signal.Notify(again, syscall.SIGHUP)
	p := &launch.Program{
		Args:    os.Args[1:],
		Environ: os.Environ(),
		Out:     os.Stdout,
		Err:     os.Stderr,
		Version: launch.Version(version),
		Again:   again,
	}

	return p.Run(ctx)
}
