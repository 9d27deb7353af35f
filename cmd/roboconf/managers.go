package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

func managersCommand(s streams) *cobra.Command {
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
			list, wrong := hostAt(root).List() // others may be damaged
			for _, f := range list {
				if f.Environment == "" || f.Superseded {
					continue
				}
				d, err := connectTo(cmd.Context(), f)
				fresh := false
				if err == nil {
					fresh, err = d.Manage(cmd.Context(), api.ManagerRequest{Known: true}, s.report)
				}
				if err != nil {
					wrong = errors.Join(wrong, fmt.Errorf("%s: %w", deployment.In(f.Name, f.Environment), err))
				} else if fresh {
					s.say("%s is managed again", deployment.In(f.Name, f.Environment))
				}
			}
			return wrong
		},
	}
	manage.AddCommand(backupCommand(s), restoreManagerCommand(s))
	return manage
}
