package operate

import (
	"context"
	"os"
	"os/signal"
	"slices"

	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/term"
	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

const shellHelp = `Opens a shell as root in the container or on the host of a service, or runs a command there.
SERVICE can also be a path, such as /vm. The exit code is that of the command.

To get the working directory, the user and the variables of the service, use roboconf exec.`

// ShellCommand returns roboconf shell.
func ShellCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := sessionOptions{}
	cmd := &cobra.Command{
		Use:               "shell [DIR|NAME] SERVICE [COMMAND...]",
		Short:             "Open a root shell where a service runs",
		Long:              shellHelp,
		Example:           "  roboconf shell web\n  roboconf shell /back mysql -e 'show databases'",
		Args:              cli.MinimumNArgs(1),
		ValidArgsFunction: names.CompleteFirst(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := h.Choose(cmd.Context(), o.site)
			if err != nil {
				return err
			}

			path, err := o.chooseMachine(cmd.Context(), s, d, args[0], args[1:])
			if err != nil {
				return err
			}

			q := api.ShellRequest{Path: path, Command: args[1:], TerminalSize: o.terminalSize(s)}
			run := func(ctx context.Context, t client.Streams) (int, error) { return d.Shell(ctx, q, t) }

			return attachStreams(cmd.Context(), o.streams(s), q.Width > 0, run)
		},
	}

	o.addFlags(cmd)
	return cmd
}

// chooseMachine returns a path on the machine that a word stands for. It tells the user if there were several.
func (o sessionOptions) chooseMachine(
	ctx context.Context, s cli.Streams, d reach.Deployed, word string, command []string,
) (string, error) {
	if isPath(word) && o.index == 0 {
		return word, nil
	}

	st, err := d.Status(ctx)
	if err != nil {
		return "", err
	}

	found, err := o.candidates(st, word)
	if err != nil {
		return "", err
	}

	chosen := found[0]
	if named, exists := names.At(st, "/"+word); exists && o.index == 0 {
		chosen = named
		found = nil
	}

	machine := names.MachineOf(st, chosen)
	if machine.State == lifecycle.NotDeployed && !chosen.Unknown && names.Label(st, chosen.Path) != chosen.Path {
		return "", i18n.Errorf("%s is not running. To run a command in a new container: %s",
			names.Label(st, chosen.Path), runAdvice(d, st, chosen, command))
	}

	isElsewhere := func(i api.Instance) bool { return names.MachineOf(st, i).Path != machine.Path }
	if slices.ContainsFunc(found, isElsewhere) {
		if err := names.CheckReplicas(st, word, found); err != nil {
			return "", err
		}

		s.Notify("Using %s, one of %d replicas. Choose another with --index.", names.Label(st, chosen.Path), len(found))
	}

	return chosen.Path, nil
}

// onlyMachineOf returns a path on the machine that a word stands for, or an error if there are several machines.
func onlyMachineOf(ctx context.Context, d reach.Deployed, word string) (string, error) {
	if isPath(word) {
		return word, nil
	}

	st, err := d.Status(ctx)
	if err != nil {
		return "", err
	}

	if _, exists := names.At(st, "/"+word); exists {
		return "/" + word, nil
	}

	return names.OnlyMachine(st, word)
}

// terminalSize returns the size of the user's terminal. It returns the zero size unless both input and output are a
// terminal.
func terminalSize(s cli.Streams) api.TerminalSize {
	if out := cli.TerminalOf(s.Out); out != nil && cli.TerminalOf(s.In) != nil {
		return sizeOrDefault(out)
	}
	return api.TerminalSize{}
}

// attachStreams calls run with the user's streams, for a program on a machine. If the program has a terminal, that of
// the user is in raw mode until run returns. A nonzero exit code is returned as a cli.ExitCode.
func attachStreams(
	ctx context.Context, s cli.Streams, hasTerminal bool, run func(context.Context, client.Streams) (int, error),
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	t := client.Streams{In: s.In, Out: s.Out, Err: s.Err}
	if in, err := uv.NewCancelReader(s.In); err == nil { // a regular file cannot be polled
		defer in.Cancel() // later input must not be consumed here
		t.In = in
	}

	in := cli.TerminalOf(s.In)
	out := cli.TerminalOf(s.Out)
	if hasTerminal && in != nil && out != nil {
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
