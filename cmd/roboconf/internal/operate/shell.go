package operate

import (
	"context"
	"os"
	"os/signal"

	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/term"
	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// ShellCommand returns roboconf shell.
func ShellCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	named := ""
	cmd := &cobra.Command{
		Use:   "shell [DIR|NAME] PATH [-- PROGRAM ARGUMENTS...]",
		Short: "Open a shell on a machine",
		Long: "Opens a shell on the machine of the instance at PATH, as root, or runs a program there. " +
			"A machine that is a container has its own\n" +
			"file system; a machine that is a process has a folder of this host. The exit code is that of the program.\n" +
			"For the folder, the account and the variables of an instance, use roboconf exec.",
		Example: "  roboconf shell /app1\n  roboconf shell --site Lamp /back/mysql -- mysql -e 'show databases'",
		Args:    cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := h.Choose(cmd.Context(), named)
			if err != nil {
				return err
			}

			return runShell(cmd.Context(), s, d.Client, api.ShellRequest{
				Path:    addLeadingSlash(cmd.Context(), d, args[0]),
				Command: args[1:],
			})
		},
	}

	cmd.Flags().StringVar(&named, "site", "", appdir.SiteUsage)
	return cmd
}

func runShell(ctx context.Context, s cli.Streams, c *client.Client, q api.ShellRequest) error {
	q.TerminalSize = terminalSize(s)
	return attachStreams(ctx, s, func(ctx context.Context, t client.Streams) (int, error) { return c.Shell(ctx, q, t) })
}

// terminalSize returns the size of the user's terminal. It returns the zero size unless both input and output are a
// terminal.
func terminalSize(s cli.Streams) api.TerminalSize {
	if out := cli.TerminalOf(s.Out); out != nil && cli.TerminalOf(s.In) != nil {
		return sizeOrDefault(out)
	}
	return api.TerminalSize{}
}

// attachStreams calls run with the user's streams, for a program on a machine. A terminal is in raw mode until run
// returns. A nonzero exit code is returned as a cli.ExitCode.
func attachStreams(ctx context.Context, s cli.Streams, run func(context.Context, client.Streams) (int, error)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	t := client.Streams{In: s.In, Out: s.Out, Err: s.Err}
	if in, err := uv.NewCancelReader(s.In); err == nil { // a regular file cannot be polled
		defer in.Cancel() // later input must not be consumed here
		t.In = in
	}

	in := cli.TerminalOf(s.In)
	out := cli.TerminalOf(s.Out)
	if in != nil && out != nil {
		t.Sizes = watchTerminalSize(ctx, out)
		was, err := term.MakeRaw(in.Fd()) // the machine handles every key itself
		if err != nil {
			return i18n.Errorf("use this terminal: %w", err)
		}
		defer func() { _ = term.Restore(in.Fd(), was) }() // there is nothing else to try
	}

	code, err := run(ctx, t)
	if err == nil && code != 0 {
		return cli.ExitCode(code)
	}

	return err
}

// sizeOrDefault returns the size of a terminal, or 80 by 24 if it is unknown.
func sizeOrDefault(terminal *os.File) api.TerminalSize {
	if width, height, err := term.GetSize(terminal.Fd()); err == nil && width > 0 {
		return api.TerminalSize{Width: width, Height: height}
	}
	return api.TerminalSize{Width: 80, Height: 24}
}

// watchTerminalSize sends the size of a terminal after each change, until ctx is cancelled.
func watchTerminalSize(ctx context.Context, terminal *os.File) <-chan api.TerminalSize {
	resized := make(chan os.Signal, 1)
	sizes := make(chan api.TerminalSize)
	signal.Notify(resized, resizeSignals...)
	go func() {
		defer signal.Stop(resized)

		for pending := (chan api.TerminalSize)(nil); ; {
			select {
			case <-resized:
				pending = sizes
			case pending <- sizeOrDefault(terminal):
				pending = nil
			case <-ctx.Done():
				return
			}
		}
	}()

	return sizes
}
