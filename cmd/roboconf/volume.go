package main

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform"
)

func volumeCommand(s streams) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "volume",
		Short: "Manage the volumes of machines",
		Long: "A volume keeps a folder of a machine after the machine is removed. Declare it in the target or in the data of an instance:\n" +
			"docker.volumes = data:/var/lib/mysql. roboconf down keeps volumes, and the next machine at the same path of the same application\n" +
			"uses them again.",
		Args: cobra.NoArgs,
	}
	var format string
	var in volumePlace
	list := &cobra.Command{
		Use: "list", Short: "List the volumes of machines", Args: cobra.NoArgs, Example: "  roboconf volume list --format json\n  roboconf volume list --at staging",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if format != "text" && format != "json" {
				return fmt.Errorf("unknown format %q: use one of text, json", format)
			}
			return in.withStore(cmd, s, nil, func(e platform.VolumeStore) error {
				all, err := e.Volumes(cmd.Context(), "")
				if err != nil || format == "json" {
					return errors.Join(err, writeJSON(s.out, all, "  "))
				}
				var rows [][]string
				for _, v := range all {
					rows = append(rows, []string{v.Name, v.App, v.Path, v.Folder})
				}
				return s.styles().write(s.out, nil, rows, nil)
			})
		},
	}
	list.Flags().StringVar(&format, "format", "text", "text or json")
	completeWords(list, "format", "text", "json")
	cmd.AddCommand(list, &cobra.Command{
		Use: "remove NAME...", Short: "Remove volumes and their content", Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return in.withStore(cmd, s, args, func(e platform.VolumeStore) error {
				for _, name := range args {
					if err := e.RemoveVolume(cmd.Context(), name); err != nil {
						return err
					}
					s.say("removed %s", name)
				}
				return nil
			})
		},
	})
	for _, sub := range cmd.Commands() {
		sub.Flags().StringVar(&in.at, "at", "", "use the container engine of this environment, see roboconf push")
		sub.Flags().StringVar(&in.dir, "site", "", "with --at, the folder of the application (default: this folder)")
		completeEnvironments(sub, "at")
		if sub != list {
			addConfirm(sub)
		}
	}
	return cmd
}

// volumePlace chooses the container engine: that of an environment, or that of this host.
type volumePlace struct{ dir, at string }

// withStore calls do with the store of the volumes. With a manager on another host, the command runs there. Nothing
// needs to be deployed.
func (p volumePlace) withStore(cmd *cobra.Command, s streams, args []string, do func(platform.VolumeStore) error) error {
	if p.at == "" {
		store, release := platforms().VolumeStore(nil)
		defer release()
		return do(store)
	}
	p.dir = cmp.Or(p.dir, currentFolder())
	env, err := environment.Read(p.dir, p.at)
	if err != nil {
		return err
	}
	store, release := platforms().VolumeStore(env.Target)
	if store == nil {
		return fmt.Errorf("the environment %s has no containers; for the volumes of clouds, see roboconf orphans", p.at)
	}
	defer release()
	if answer, _ := cmd.Flags().GetString("confirm"); cmd.Name() == "remove" && (env.Protected || answer != "") && answer != p.at {
		return api.ErrConfirm
	}
	if r, err := remoteIn(p.dir, p.at); err != nil {
		return err
	} else if r != nil {
		defer r.Close()
		return r.withFiles(cmd, s, false, args...)
	}
	return do(store)
}
