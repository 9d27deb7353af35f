// Package operate has the commands that act on an existing deployment.
package operate

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment"
)

type statusOptions struct {
	format string
	wait   time.Duration
	usage  bool
	all    bool
}

// StatusCommand returns roboconf status.
func StatusCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := statusOptions{}
	cmd := &cobra.Command{
		Use:   "status [DIR|NAME]",
		Short: "Show the state of each instance",
		Long: "Shows the instances of a deployment, here or in an environment: states, addresses, and why an instance is not started.\n" +
			"Also shows the release, the open rollout, and the instances that are outdated, with what they need.\n" +
			"During a rollout with an order: its gate, old and new instances, their weights, and surge copies.\n" +
			"Without an argument: the lab of this project, or else its environments that are managed from this host.\n" +
			"Outside of any project, or with --all, it shows all deployments of this host.\n" +
			"A state is \"not known\" while no manager runs, and until the manager has heard the agent of the machine.\n" +
			"Exit code: 0 everything is started, 1 something is not, is not known, or a rollout is unfinished,\n" +
			"2 there is no such deployment, or it cannot be read.",
		Example: "  roboconf status\n  roboconf status --format json Lamp",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.all && len(args) > 0 {
				return i18n.Errorf("--all shows every deployment of this host; leave out the application and --at")
			}
			return o.run(cmd.Context(), s, h, args)
		},
	}

	cmd.Flags().StringVar(&o.format, "format", "text", "text or json (one object per deployment)")
	cli.DurationFlag(cmd, &o.wait, "wait", 0, "wait at most this long until everything is started")
	cmd.Flags().BoolVar(&o.usage, "usage", false, "measure processor, memory, restarts, requests and errors")
	cmd.Flags().BoolVar(&o.all, "all", false, "show the deployments of all projects")
	cli.CompleteWords(cmd, "format", "text", "json")

	return cmd
}

// run prints the status of the chosen deployments. It returns cli.ErrProblems if one of them is not complete or cannot
// be read.
func (o statusOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, args []string) error {
	write, known := map[string]func(cli.Streams, api.Status) error{
		"text": display.Status,
		"json": func(s cli.Streams, st api.Status) error { return cli.WriteJSON(s.Out, st, "") },
	}[o.format]
	if !known {
		return i18n.Errorf("unknown format %q: use one of text, json", o.format)
	}

	if o.usage && o.format == "text" {
		write = display.Usage
	}

	all, readErr := o.readStatuses(ctx, h, args, s.Report)
	if readErr != nil && len(all) == 0 {
		return readErr
	}

	if len(all) == 0 {
		s.Notify("nothing is deployed on this host; start with roboconf up DIR%s",
			environment.ElsewhereHint(appdir.Current()))
	}

	if o.format == "text" {
		s = s.Cleaned()
	}

	missing := false
	for _, st := range all {
		if err := write(s, st); err != nil {
			return err
		}
		missing = missing || !display.Complete(st)
	}

	if readErr != nil {
		s.Notify("skipped: %v", readErr)
	}

	if missing || readErr != nil {
		return cli.ErrProblems
	}

	return nil
}

// pollTimeout is how long a manager may take to answer one request of --wait. It keeps the command from exceeding the
// time that the user has given.
const pollTimeout = 2 * time.Second

// readStatuses returns the status of the chosen deployments, and an error for the deployments that cannot be read. With
// --wait, it polls until everything is started or the time is up.
func (o statusOptions) readStatuses(
	ctx context.Context, h *reach.Host, args []string, progress func(i18n.Text),
) ([]api.Status, error) {
	end := time.Now().Add(o.wait)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()

	for told := false; ; {
		timeout := api.DefaultTimeout
		if left := time.Until(end); o.wait > 0 {
			timeout = pollTimeout
			if left > pollTimeout && left < 2*pollTimeout { // the last request
				timeout = left
			}
		}

		var all []api.Status

		round, disconnect := context.WithCancel(ctx)
		deployments, err := o.chooseDeployments(round, h, args)
		if o.wait > 0 && len(deployments) == 0 && err == nil {
			err = i18n.Errorf("wait for the application: %w; start it with roboconf up", api.ErrNoDeployment)
		}

		good := len(deployments) > 0
		for _, d := range deployments {
			st, readErr := d.Status(api.WithTimeout(ctx, timeout))
			if err = errors.Join(err, readErr); readErr == nil {
				// suggested commands need the user's folder
				if (d.Remote != nil || d.Manager != nil) && o.format == "text" {
					st.Source = d.Source
				}
				if o.usage && st.Running && (display.Complete(st) || time.Until(end) < pollTimeout) {
					err = errors.Join(err, addUsage(ctx, d, st.Instances))
				}
				all = append(all, st)
			}

			good = good && readErr == nil && display.Complete(st)
		}

		disconnect()

		if good || !time.Now().Before(end) {
			return all, err
		}

		if !told && errors.Is(err, api.ErrUnresponsive) {
			progress(i18n.FromError(err))
			told = true
		}

		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (o statusOptions) chooseDeployments(ctx context.Context, h *reach.Host, args []string) ([]reach.Deployed, error) {
	if o.all {
		return h.AllDeployed(ctx)
	}

	return h.ChooseAll(ctx, appdir.Named(args))
}

// addUsage fetches the resource usage of a deployment, and stores it in instances.
func addUsage(ctx context.Context, d reach.Deployed, instances []api.Instance) error {
	usage, err := d.Usage(ctx)
	for k := range instances {
		instances[k].Usage = usage[instances[k].Path]
	}
	return err
}
