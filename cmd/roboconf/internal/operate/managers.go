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
		Short: "Restart the managers of environments after a reboot",
		Long: "Starts the managers that are no longer running, after a reboot or a crash, for all applications that " +
			"were deployed from this computer. The services keep running while their manager is down.\n\n" +
			"Inside a project, only the managers of that project are started, unless you add --all.\n\n" +
			"If a manager runs on its own host (manager = ssh://USER@HOST), deploy sets up systemd or cron to run " +
			"this command there at boot.",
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
		s.Notify("skipped the environments of other projects; use --all to include them")
	}

	return scope.Own, errors.Join(err, scope.Damaged)
}
