package operate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
)

// OrphansCommand returns roboconf orphans.
func OrphansCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "orphans [DIR|NAME]",
		Short: "List leftover machines and volumes",
		Long: "Lists the machines and volumes in an environment that are labelled for the application, but that its " +
			"manager does not know about. They can be left behind by a crash, or when the state folder of a " +
			"deployment is lost. Expired machines are also listed, unless the environment is protected. The command " +
			"works even if the application is no longer deployed.\n\n" +
			"Anything that was created by a manager on another host is marked, because that manager may still need " +
			"it. Use roboconf clean to remove the rest. Hosts that do not respond are listed at the end.\n\n" +
			"Exit code: 0 no orphans; 1 orphans were found; 2 a host could not be reached, or the command has failed.",
		Example: "  roboconf orphans -e staging",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			what, err := h.ChooseReference(appdir.Named(args))
			if err != nil {
				return err
			}

			_, list, err := findOrphans(cmd, s, h, what)
			if err := writeOrphans(s, format, list, err); err != nil {
				return err
			}

			if err == nil && len(list) > 0 {
				err = cli.ErrProblems
			}

			return err
		},
	}

	cli.FormatFlag(cmd, &format, "text or json", "text", "json")
	return cmd
}

// CleanCommand returns roboconf clean.
func CleanCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	yes := false
	q := api.CleanRequest{}
	cmd := &cobra.Command{
		Use:   "clean [DIR|NAME]",
		Short: "Remove leftover machines and volumes",
		Long: "Removes what roboconf orphans lists, after asking for confirmation. Volumes that hold data for a " +
			"future machine are kept, unless you add --kept.\n\n" +
			"Anything that another manager has created is kept too. If the host of that manager is gone for good, " +
			"add --lost with the name that roboconf orphans shows.",
		Example: "  roboconf clean -e staging\n  roboconf clean -e staging --lost shop-1a2b3c4d",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			d, list, listErr := findOrphans(cmd, s, h, appdir.Of(args))
			q.Orphans = slices.DeleteFunc(list, func(o api.Orphan) bool { return !q.Allows(o) })
			if err := writeOrphans(s, "text", q.Orphans, listErr); err != nil || len(q.Orphans) == 0 {
				return cmp.Or(err, listErr)
			}

			if !yes {
				if err := cli.Confirm(cmd.Context(), s, "Remove them?"); err != nil {
					return err
				}
			}

			if err := client.Post(cmd.Context(), d.Client, api.PostClean, q); err != nil {
				return err
			}

			s.Notify("removed: %d", len(q.Orphans))
			return nil
		},
	}

	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().StringVar(&q.Lost, "lost", "",
		"also remove what was created by this deployment, whose manager is gone for good")
	cmd.Flags().BoolVar(&q.Kept, "kept", false, "also remove volumes that hold data for a future machine")

	return cmd
}

// findOrphans returns the orphans of a deployment. If the application is not deployed, it looks for them through the
// files of its environment.
func findOrphans(
	cmd *cobra.Command, s cli.Streams, h *reach.Host, reference string,
) (d reach.Deployed, list []api.Orphan, err error) {
	d, err = h.FindDeployed(cmd.Context(), reference)
	dir, environment := deployment.SplitReference(reference)
	if err == nil && environment != "" { // only the host of the manager knows whether it is deployed
		_, err = client.Get(cmd.Context(), d.Client, api.GetApplications, api.None{})
	}
	if errors.Is(err, api.ErrNoDeployment) && environment != "" {
		d, err = h.ConnectFiles(cmd, s, dir, environment)
	}
	if err == nil {
		list, err = client.List(cmd.Context(), d.Client, api.GetOrphans, api.None{})
	}

	return d, list, err
}

// writeOrphans prints the result of findOrphans. It returns listErr, unless that only says that the list is incomplete.
func writeOrphans(s cli.Streams, format string, list []api.Orphan, listErr error) error {
	switch {
	case listErr != nil && !errors.Is(listErr, api.ErrIncomplete):
		return listErr
	case format == "json":
		return cli.WriteJSON(s.Out, append([]api.Orphan{}, list...), "")
	case len(list) == 0 && listErr == nil:
		s.Notify("no orphans found")
	}

	for _, o := range list {
		if _, err := fmt.Fprintln(s.Out, describeOrphan(s.Language(), o)); err != nil {
			return err
		}
	}

	return nil
}

func describeOrphan(lang diag.Language, o api.Orphan) string {
	text := locale.In(lang, "%s %s of %s", i18n.FromKey(o.Kind), o.ID, o.Path)
	add := func(says bool, more i18n.Text, args ...any) {
		if says {
			text += "  " + locale.In(lang, more, args...)
		}
	}

	const minute = "2006-01-02 15:04"
	add(!o.Created.IsZero(), "created %s", o.Created.Format(minute))
	add(o.Expired(time.Now()), "expired at %s", o.Expires.Local().Format(minute))
	add(o.Kept, "holds data for a future machine")
	add(!o.Certain, "created by %s on the host %s, which may still need it", o.Deployment, cmp.Or(o.Manager, "?"))

	return text
}
