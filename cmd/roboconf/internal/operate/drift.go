package operate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// DriftCommand returns roboconf drift.
func DriftCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var format string

	choices := map[string]*string{
		api.DriftRepair:  new(string),
		api.DriftReplace: new(string),
		api.DriftAccept:  new(string),
	}

	cmd := &cobra.Command{
		Use:   "drift [DIR|NAME]",
		Short: "List what others changed at the machines of a deployment",
		Long: "Compares the machines of a deployment with what its manager created: machines that are gone or " +
			"stopped, another size, lost labels.\n" +
			"With a path it does something: --repair starts a machine again, and returns its address and its " +
			"volumes; --replace undeploys it with\n" +
			"everything on it, then creates a new one; --accept does not report the differences any more.\n" +
			"Replacing a machine interrupts the application; the command waits until that serves again.\n" +
			reach.ConfirmHelp +
			"Exit code: 0 nothing was changed, 1 there are differences, or something did not start after --replace.",
		Example: "  roboconf drift --at staging\n  roboconf drift --at staging --replace /vm",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			named := appdir.Named(args)
			if *choices[api.DriftRepair]+*choices[api.DriftReplace]+*choices[api.DriftAccept] != "" {
				named = appdir.Of(args) // machines of an environment are only changed if the user names it
			}

			d, err := h.Choose(cmd.Context(), named)
			if err != nil {
				return err
			}

			reach.EnableConfirmation(cmd, s, d.Client)

			list, err := client.Get(cmd.Context(), d.Client, api.GetDrifts, api.None{})
			if err != nil {
				return err
			}

			for choice, at := range choices {
				if *at == "" {
					continue
				}

				if err := resolveDrifts(cmd.Context(), d, list, choice, *at); err != nil || choice != api.DriftReplace {
					return err
				}

				return awaitMachine(cmd.Context(), s, d, *at)
			}

			if format == "json" {
				err = cli.WriteJSON(s.Out, append([]api.Drift{}, list...), "")
			} else {
				err = writeDrifts(s, list)
			}

			if err == nil && len(list) > 0 {
				err = cli.ErrProblems
			}

			return err
		},
	}

	cmd.Flags().StringVar(choices[api.DriftRepair], api.DriftRepair, "", "repair the machine with this path")
	cmd.Flags().StringVar(choices[api.DriftReplace], api.DriftReplace,
		"", "replace the machine with this path by a new one")
	cmd.Flags().StringVar(choices[api.DriftAccept], api.DriftAccept,
		"", "accept what was changed at the machine with this path")
	reach.AddConfirm(cmd)
	cmd.MarkFlagsMutuallyExclusive(api.DriftRepair, api.DriftReplace, api.DriftAccept)
	cli.FormatFlag(cmd, &format, "text or json", "text", "json")

	return cmd
}

// resolveDrifts applies a choice to the drifts of the machine at path. Accepting is done for each drift, while
// repairing and replacing are done only once.
func resolveDrifts(ctx context.Context, f reach.Deployed, list []api.Drift, choice, path string) error {
	done := false
	for _, d := range list {
		if d.Path != path || !slices.Contains(d.Choices(), choice) || (done && choice != api.DriftAccept) {
			continue
		}

		if err := client.Post(ctx, f.Client, api.PostDrift, api.DriftRequest{Drift: d, Choice: choice}); err != nil {
			return err
		}

		done = true
	}

	if !done {
		return i18n.Errorf("%s %s: nothing was changed there for which that helps", choice, path)
	}

	return nil
}

// awaitMachine waits until a new machine is in service and its importers use it. It prints the instances that have
// failed. Other instances that are not started are ignored, because they may have been stopped before.
func awaitMachine(ctx context.Context, s cli.Streams, d reach.Deployed, path string) error {
	if err := d.AwaitStarted(ctx); !errors.Is(err, api.ErrStuck) {
		return err
	}

	st, err := d.Status(ctx)
	for _, i := range st.Instances {
		if i.UpdateFailed ||
			(!i.Started() && (strings.HasPrefix(i.Path+"/", path+"/") || (!i.Machine && i.Problem != ""))) {
			fmt.Fprint(s.Out, s.Text(display.NotStarted(d.Selector(), i)))
			err = cli.ErrProblems
		}
	}

	return err
}

func writeDrifts(s cli.Streams, list []api.Drift) error {
	if len(list) == 0 {
		s.Notify("no drift: the machines are as they were made")
	}

	for _, d := range list {
		if _, err := fmt.Fprintln(s.Out, s.Text(present.Drift(d))); err != nil {
			return err
		}
	}

	return nil
}
