package operate

import (
	"context"
	"errors"
	"io"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

const execHelp = `Runs a program with the folder, the account and the variables of an instance, also one that has
crashed or a job that has ended. Without a program it opens a shell, and on a database its client.

INSTANCE is a name, a path, a component, or a machine with one instance. Of several copies, it
takes one that runs. The program gets a terminal if input and output are one. The exit code is
that of the program. For a shell as root on a machine, use roboconf shell.`

// ExecCommand returns roboconf exec.
func ExecCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	named := ""
	cmd := &cobra.Command{
		Use:   "exec [DIR|NAME] INSTANCE [-- PROGRAM ARGUMENTS...]",
		Short: "Run a command or a database client in an instance",
		Long:  execHelp,
		Example: "  roboconf exec web -- python manage.py shell\n  roboconf exec postgresql\n" +
			"  roboconf exec --at prod postgresql -- pg_dump >dump.sql",
		ValidArgsFunction: names.CompleteFirst(h),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || cmd.ArgsLenAtDash() == 0 {
				return errNoInstance
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			// Once the program runs, Ctrl-C is for it, so the connection must outlive the context of the command.
			ctx, cancel := signal.NotifyContext(context.WithoutCancel(cmd.Context()), syscall.SIGTERM)
			defer cancel()

			keep := context.AfterFunc(cmd.Context(), cancel)

			d, err := h.Choose(ctx, named)
			if err != nil {
				return err
			}

			path, err := chooseExecInstance(ctx, s, d, args[0])
			if err != nil {
				return err
			}

			q := execwire.Request{Mode: execwire.Pipes, Path: path, Args: args[1:]}
			finish := imaging.CollectGenerated(ctx, s, h, d, path)
			ran := false
			defer func() { finish(ran) }()

			err = runInInstance(ctx, s, d.Client, q, func(session *execwire.Session) {
				keep()
				ran = true
				// The program may already have exited.
				context.AfterFunc(cmd.Context(), func() { _ = session.Send(execwire.Interrupt, nil) })
			})

			if failure, ok := errors.AsType[*execwire.Failure](err); ok && failure.Code != 0 {
				s.Notify("%s: %s", cmd.CommandPath(), err)
				return cli.ExitCode(failure.Code)
			}

			return err
		},
	}

	cmd.Flags().StringVar(&named, "site", "", appdir.SiteUsage)
	return cmd
}

var errNoInstance = i18n.Errorf("name an instance first, such as web")

// chooseExecInstance returns the path of the instance in which a command runs. It tells the user if the instance lacks
// imports, or is one of several replicas.
func chooseExecInstance(ctx context.Context, s cli.Streams, d reach.Deployed, name string) (string, error) {
	st, err := d.Status(ctx)
	if err != nil {
		return "", err
	}

	found, err := names.Instances(st, name)
	if err == nil {
		err = names.CheckReplicas(st, name, found)
	}

	switch {
	case err != nil:
		return "", err
	case found[0].Machine:
		return "", i18n.Errorf("the machine %s has no instance; use roboconf shell %[1]s", found[0].Path)
	case found[0].State == lifecycle.Unresolved:
		s.Notify("%s waits for imports, whose variables are missing; see roboconf why %[1]s", found[0].Path)
	case len(found) > 1:
		s.Notify("in %s, one of %d copies", found[0].Path, len(found))
	}

	return found[0].Path, nil
}

// runInInstance runs the command of a request with the user's streams. It calls onStarted once the session is open.
func runInInstance(
	ctx context.Context, s cli.Streams, c *client.Client, q execwire.Request, onStarted func(*execwire.Session),
) error {
	if size := terminalSize(s); size.Width > 0 {
		q.Mode = execwire.Terminal
		q.Args = append([]string{execwire.Size(size.Width, size.Height)}, q.Args...)
	}

	session, err := openSession(ctx, c, q)
	if err != nil {
		return err
	}
	defer session.Close()

	onStarted(session)
	return attachStreams(ctx, s, func(ctx context.Context, t client.Streams) (int, error) {
		go func() {
			for {
				select {
				case size := <-t.Sizes:
					// Run reports errors of the session.
					_ = session.Send(execwire.Resize, []byte(execwire.Size(size.Width, size.Height)))
				case <-ctx.Done():
					return
				}
			}
		}()

		return session.Run(t.In, t.Out, t.Err)
	})
}

// openSession starts the helper program on the machine of an instance, and returns the session with it.
func openSession(ctx context.Context, c *client.Client, q execwire.Request) (*execwire.Session, error) {
	transport := func(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
		streams := client.Streams{In: in, Out: out, Err: errOut}
		_, err := c.Shell(ctx, api.ShellRequest{Path: q.Path, Command: command}, streams)
		return err
	}
	return openSessionOver(ctx, transport, q)
}

// openSessionOver opens a session over the given transport, and adds the path of the instance to an error.
func openSessionOver(ctx context.Context, transport execwire.Transport, q execwire.Request) (*execwire.Session, error) {
	session, err := execwire.Open(ctx, transport, q)
	if err != nil {
		return nil, i18n.Errorf("%s: %w", q.Path, err)
	}
	return session, nil
}
