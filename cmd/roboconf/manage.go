package main

import (
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
)

// manageCommand manages a deployment until that is removed; users do not call it.
func manageCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return &cobra.Command{
		Use:    reach.ManageWord,
		Hidden: true,
		Short:  "Manage a deployment in the background",
		Args:   cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			p, err := h.Program("") // the gateway names the root
			if err != nil {
				return err
			}
			return p.RunManager(cmd.Context(), s.In, s.Out)
		},
	}
}

func serveCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return &cobra.Command{
		Use:    reach.ServeWord + " APPLICATION",
		Hidden: true,
		Short:  "Answer a client on another host",
		Args:   cli.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			g, err := h.LocalGateway(args[0])
			if err != nil {
				return err
			}

			signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a manager in this process must end in order
			near, far := net.Pipe()
			go func() {
				_, _ = io.Copy(near, s.In)
				_ = near.Close()
			}()

			go func() {
				_, _ = io.Copy(s.Out, near)
				_ = near.Close()
			}()

			return g.Serve(far)
		},
	}
}
