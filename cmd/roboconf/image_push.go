package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os/exec"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform/cluster"
)

func imagePush(s streams) *cobra.Command {
	return &cobra.Command{
		Use:   "push ENVIRONMENT [DIR]",
		Short: "Push the images of an application to the registry of a cluster",
		Long: "Builds the images of the machines on this host, with their packages, and pushes them to engine.registry of\n" +
			"the environment. Machines of Kubernetes and Swarm then start without installing packages.\n" +
			"It runs docker push, so the logins of docker apply. Prints the names of the images.",
		Example: "  roboconf image push prod",
		Args:    cobra.RangeArgs(1, 2), ValidArgsFunction: completeEnvironmentName,
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := folderOf(args[1:])
			e, err := environment.Read(dir, args[0])
			if err != nil {
				return err
			}
			t, err := deployment.ReadTemplate(dir, e.Name)
			if err = cmp.Or(err, trustedImages(s, dir)); err != nil {
				return err
			}
			images := cluster.Images(e.Target, t)
			if len(images) == 0 {
				return fmt.Errorf("no machine of %s gets its image from a registry; set engine.registry in its target, "+
					"in place of engine.image", e.Name)
			}
			return withEngine(cmd.Context(), func(e *docker.Engine) error { return pushImages(cmd.Context(), s, e, images) })
		},
	}
}

func pushImages(ctx context.Context, s streams, e *docker.Engine, images map[string]docker.Image) error {
	for _, name := range slices.Sorted(maps.Keys(images)) {
		tag, err := e.Prepare(ctx, images[name], s.progress())
		if err != nil {
			return err
		}
		if err := e.TagForOthers(ctx, tag, name); err != nil {
			return err
		}
		push := exec.CommandContext(ctx, "docker", "--host", e.Host(), "push", "--", name)
		push.Stdout, push.Stderr = s.err, s.err
		if err := push.Run(); err != nil {
			return fmt.Errorf("push the image %s: %w", name, err)
		}
		if _, err := fmt.Fprintln(s.out, name); err != nil {
			return err
		}
	}
	return nil
}
