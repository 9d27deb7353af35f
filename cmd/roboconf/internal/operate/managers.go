package operate

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// ManagersCommand returns roboconf manage.
func ManagersCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	manage := &cobra.Command{
		Use:   "manage",
		Short: "Start the managers of environments again after a restart of this host",
		Long: "Starts the manager of every application that was pushed from this host and has none: after a restart of the host, or after a crash.\n" +
			"Their machines went on meanwhile. On the host of a manager (manager = ssh://USER@HOST), push makes systemd or cron run this at boot.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			root, err := deployment.Root(os.Getenv)
			if err != nil {
				return err
			}
			list, wrong := h.At(root).List() // others may be damaged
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
					wrong = errors.Join(wrong, i18n.Errorf("%s: %w", deployment.In(f.Name, f.Environment), err))
				} else if fresh {
					s.Say("%s is managed again", deployment.In(f.Name, f.Environment))
				}
			}
			return wrong
		},
	}
	manage.AddCommand(backupCommand(s, h), restoreManagerCommand(s, h))
	return manage
}
