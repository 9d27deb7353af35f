package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"

	"github.com/charmbracelet/x/term"
	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/platform"
)

func shellCommand(s streams) *cobra.Command {
	named := ""
	cmd := &cobra.Command{
		Use:   "shell [DIR|NAME] PATH [-- PROGRAM ARGUMENTS...]",
		Short: "Open a shell on a machine",
		Long: "Opens a shell on the machine of the instance at PATH, as root, or runs a program there. A machine that is a container has its own\n" +
			"file system; a machine that is a process has a folder of this host. The exit code is that of the program.",
		Example: "  roboconf shell /app1\n  roboconf shell --site Lamp /back/mysql -- mysql -e 'show databases'",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := theSite(cmd.Context(), named)
			if err != nil {
				return err
			}
			nameImplied(s, named, d)
			root, _ := deployment.Root(os.Getenv)
			f, err := hostAt(root).Find(deployment.In(d.Source, d.Environment))
			if err != nil {
				return err
			}
			return shell(cmd.Context(), s, f, args[0], args[1:])
		},
	}
	cmd.Flags().StringVar(&named, "site", "", "folder or name of the application (default: this folder, or the only deployment)")
	return cmd
}

// exitCode is the exit code of the program that ran in the shell. It is returned without a message.
type exitCode int

func (e exitCode) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

func shell(ctx context.Context, s streams, f deployment.Record, path string, command []string) error {
	t := platform.Terminal{In: s.in, Out: s.out, Err: s.err}
	if in, out := terminalOf(s.in), terminalOf(s.out); in != nil && out != nil {
		t.Size = func() (int, int) {
			width, height, err := term.GetSize(out.Fd())
			if err != nil {
				return 80, 24
			}
			return width, height
		}
		resized := make(chan os.Signal, 1)
		signal.Notify(resized, resizes...)
		defer signal.Stop(resized)
		t.Resized = merged(ctx, resized)
		if f.Platform().SharesHost {
			ctx = context.WithoutCancel(ctx) // Ctrl-C is handled by the program in the shell
		} else { // a container handles every key itself
			was, err := term.MakeRaw(in.Fd())
			if err != nil {
				return fmt.Errorf("use this terminal: %w", err)
			}
			defer func() { _ = term.Restore(in.Fd(), was) }() // there is nothing else to try
		}
	}
	code, err := deployment.Shell(ctx, f, path, t, command...)
	if err == nil && code != 0 {
		return exitCode(code)
	}
	return err
}

// merged converts signals to values without content, and merges pending ones.
func merged(ctx context.Context, from <-chan os.Signal) <-chan struct{} {
	news := make(chan struct{}, 1)
	go func() {
		for {
			select {
			case <-from:
			case <-ctx.Done():
				return
			}
			select {
			case news <- struct{}{}:
			default:
			}
		}
	}()
	return news
}

// terminalOf returns the file of a stream if it is a terminal, otherwise nil.
func terminalOf(stream any) *os.File {
	if f, ok := stream.(*os.File); ok && term.IsTerminal(f.Fd()) {
		return f
	}
	return nil
}
