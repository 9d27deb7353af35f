package operate

import (
	"errors"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// ManagersCommand returns roboconf manage.
func ManagersCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var all bool
	manage := &cobra.Command{
		Use:   "manage",
		Short: "Start the managers of environments again after a restart of this host",
		Long: "Starts the manager of every application that was pushed from this host and has none: " +
			"after a restart of the host, or after a crash.\n" +
			"Their machines went on meanwhile. On the host of a manager (manager = ssh://USER@HOST), " +
			"push makes systemd or cron run this at boot.\n" +
			"In the folder of an application, it only starts the managers of that one, unless you add --all.",
		Example: "  roboconf manage\n  roboconf manage --all",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, invalid := deploymentsToManage(s, h, all)
			for _, f := range list {
				if f.Environment == "" || f.Superseded {
					continue
				}

				d, err := h.ConnectTo(cmd.Context(), f)
				fresh := false
				if err == nil {
					fresh, err = d.Manage(cmd.Context(), api.ManagerRequest{Known: true}, s.Report)
				}

				if err != nil {
					invalid = errors.Join(invalid, i18n.Errorf("%s: %w", deployment.In(f.Name, f.Environment), err))
				} else if fresh {
					s.Notify("%s is managed again", deployment.In(f.Name, f.Environment))
				}
			}

			return invalid
		},
	}

	manage.Flags().BoolVar(&all, "all", false, "start the managers of all projects")
	manage.AddCommand(backupCommand(s, h), restoreManagerCommand(s, h))
	return manage
}

// deploymentsToManage returns the deployments whose managers the command should start, and an error for damaged
// deployments. In the home folder it returns all of them, even if that folder has a model, because cron runs the
// command there.
func deploymentsToManage(s cli.Streams, h *reach.Host, all bool) ([]deployment.Record, error) {
	project := appdir.CurrentProject()
	if all || project == nil || !project.HasModel || appdir.IsHome(".") {
		root, err := deployment.Root(os.Getenv)
		if err != nil {
			return nil, err
		}
		return h.At(root).List()
	}

	scope, err := h.CurrentScope()
	if slices.ContainsFunc(scope.Others, func(f deployment.Record) bool { return f.Environment != "" }) {
		s.Notify("the environments of other projects are skipped; --all includes them")
	}

	return scope.Own, errors.Join(err, scope.Damaged)
}
