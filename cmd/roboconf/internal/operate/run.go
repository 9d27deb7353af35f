package operate

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/operation"
)

const runHelp = `Runs a command in a new container of a service, and removes the container afterwards. The
container has the image, variables, volumes and networks of the service, but it publishes no ports
and gets no traffic. A deployment does not interrupt it. The service does not have to be running.

The command replaces the service's own command and follows its entrypoint, as in Docker. Put the
flags of roboconf before the command. The exit code is that of the command.

If the name is that of a script in the folder commands/, runs that script instead, with NAME=VALUE
as its parameters. Ctrl-C does not cancel a script; roboconf rules shows how to do that. The exit
code is 1 if an instruction fails or if --wait times out, and 2 if the script cannot run. In a
protected environment, a script needs the name of the environment, typed in or with --confirm.`

// oneOffFlags are the flags of run that mean nothing for a script.
var oneOffFlags = []string{"index", "interactive", "tty", "no-tty", "user", "workdir", "entrypoint", "no-deps", "rm"}

// RunCommand returns roboconf run.
func RunCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	script := scriptOptions{}
	oneOff := oneOffOptions{}
	cmd := &cobra.Command{
		Use:   "run SERVICE [COMMAND...]",
		Short: "Run a one-off command in a new container",
		Long:  runHelp,
		Example: "  roboconf run web python manage.py migrate\n  roboconf run -e prod web rails console\n" +
			"  roboconf run -u root -e DEBUG=1 --entrypoint sh web\n  roboconf run --wait 5m postgresql-backup",
		Args:              checkSessionArguments,
		ValidArgsFunction: names.CompleteFirst(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runNamed(cmd, s, h, script, oneOff, args)
		},
	}

	oneOff.addFlags(cmd)
	cmd.Flags().BoolVar(&script.plan, "plan", false, "only show what would be done")
	cli.DurationFlag(cmd, &script.wait, "wait", 0, "for a script: wait this long for the states that it requests")
	reach.AddConfirm(cmd)

	return cmd
}

// runNamed runs the script that the first argument names, or else a one-off command in the service of that name.
func runNamed(
	cmd *cobra.Command, s cli.Streams, h *reach.Host, script scriptOptions, oneOff oneOffOptions, args []string,
) error {
	word, rest := args[0], args[1:]
	if err := oneOff.check(cmd); err != nil {
		return err
	}

	d, disconnect, err := connectPastSignals(cmd, s, h, oneOff.site)
	defer disconnect()

	if errors.Is(err, api.ErrNoDeployment) && isOperation(args) {
		return operationError(args)
	}
	if err != nil {
		return err
	}

	view, err := d.View(cmd.Context())
	if err != nil {
		return err
	}

	if isScript(view.App, word) {
		if slices.ContainsFunc(oneOffFlags, cmd.Flags().Changed) || len(oneOff.context.Variables) > 0 {
			return i18n.Errorf("%s is a script of the folder commands/, so it takes no flags for a container", word)
		}

		return script.run(cmd.Context(), s, d, word, rest)
	}

	r := oneOffRun{oneOffOptions: oneOff, streams: s, host: h, deployed: d, app: view.App, command: rest}
	switch err := r.findService(cmd.Context(), word); {
	case errors.Is(err, errUnknownName) && isOperation(args):
		return operationError(args)
	case errors.Is(err, errUnknownName):
		return unknownNameError(r.status, view.App, word)
	case err != nil:
		return err
	case script.wait > 0:
		return i18n.Errorf("--wait is only for scripts; roboconf run always waits for the command of a service")
	case script.plan:
		s.Print("Would run in a new container of %s: %s", r.service, r.describeCommand())
		return nil
	}

	return r.run(cmd)
}

// connectPastSignals connects to a deployment. A signal only interrupts the attempt, and does not close the connection,
// because a one-off command must receive the signal and be cleaned up afterwards.
func connectPastSignals(
	cmd *cobra.Command, s cli.Streams, h *reach.Host, site string,
) (d reach.Deployed, disconnect func(), err error) {
	ctx, disconnect := context.WithCancel(context.WithoutCancel(cmd.Context()))
	stop := context.AfterFunc(cmd.Context(), disconnect)
	defer stop()

	d, err = h.Choose(ctx, site)
	if err == nil {
		reach.EnableConfirmation(cmd, s, d.Client)
	}

	return d, disconnect, err
}

// isOperation reports whether the arguments look like those of roboconf do.
func isOperation(args []string) bool {
	return len(args) > 1 && slices.Contains(operation.Table().Verbs(), args[0])
}

func operationError(args []string) error {
	return i18n.Errorf("%s is an operation; did you mean roboconf do %s?", args[0], shellword.Join(args...))
}

// unknownNameError returns the error for a word that is neither a script nor a service.
func unknownNameError(st api.Status, app api.App, word string) error {
	scripts := scriptNames(app)
	services := slices.Clone(st.Omitted)
	for _, service := range st.Services() {
		services = append(services, service.Name)
	}

	slices.Sort(services)

	if len(scripts) == 0 {
		return i18n.Errorf("%s has no such command or service: %s. Services: %s",
			st.Name, word, strings.Join(services, ", "))
	}

	return i18n.Errorf("%s has no such command or service: %s. Services: %s. Scripts in commands/: %s",
		st.Name, word, strings.Join(services, ", "), strings.Join(scripts, ", "))
}

// separateRunCommand inserts "--" into a command line of run, before the command that follows the service. Parameters
// of the form NAME=VALUE do not begin a command, because the flags for a script have always been accepted after them.
func separateRunCommand(cmd *cobra.Command, args []string) []string {
	hasName := false
	for k := slices.Index(args, cmd.Name()) + 1; k < len(args) && args[k] != "--"; k++ {
		isFlag := strings.HasPrefix(args[k], "-") && args[k] != "-"

		switch {
		case isFlag && isFollowedByValue(cmd, args[k]):
			k++
		case isFlag:
		case !hasName:
			hasName = true
		case !strings.Contains(args[k], "="):
			return slices.Insert(slices.Clone(args), k, "--")
		}
	}

	return args
}
