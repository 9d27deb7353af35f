package imaging

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/cluster"
)

// pushCommand returns the command "image push", which builds the machine images of a trusted application, and pushes
// them to the registry of an environment. It fails if no machine gets its image from a registry.
func pushCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return &cobra.Command{
		Use:   "push ENVIRONMENT [DIR]",
		Short: "Push the images of an application to a registry",
		Long: "Builds the images on this computer, including their packages, pushes them to the registry of the " +
			"environment (engine.registry), and prints their names. Containers on Kubernetes and Swarm can then " +
			"start without installing packages.\n\n" +
			"The command runs docker push, so it uses the credentials from docker login.",
		Example:           "  roboconf image push prod",
		Args:              cli.RangeArgs(1, 2),
		ValidArgsFunction: appdir.CompleteEnvironmentName,
		RunE: func(cmd *cobra.Command, args []string) error {
			dir := appdir.Of(args[1:])
			e, err := environment.Read(dir, args[0])
			if err != nil {
				return err
			}

			t, err := deployment.ReadTemplate(dir, e.Name)
			if err = cmp.Or(err, CheckImagesTrusted(s, dir)); err != nil {
				return err
			}

			images := cluster.Images(e.Target, t)
			if len(images) == 0 {
				return i18n.Errorf("no machine of %s gets its image from a registry; set engine.registry instead of "+
					"engine.image in its target", e.Name)
			}

			ctx := cmd.Context()
			processors := Build{Host: h, Dir: dir, Environment: e.Name}.nodeProcessors(ctx)
			return withEngine(ctx, func(e *docker.Engine) error { return pushImages(ctx, s, e, images, processors) })
		},
	}
}

// pushImages builds the machine images, checks that they run on one of the CPU architectures, pushes them and prints
// their names.
func pushImages(
	ctx context.Context, s cli.Streams, e *docker.Engine, images map[string]docker.Image, processors []string,
) error {
	for _, name := range slices.Sorted(maps.Keys(images)) {
		tag, err := prepareExactly(ctx, e, name, images[name], s.Report)
		if err == nil {
			err = checkProcessor(ctx, e, tag, processors)
		}

		if err != nil {
			return err
		}

		if err := pushImage(ctx, e, tag, name, s.Err); err != nil {
			return err
		}

		if _, err := fmt.Fprintln(s.Out, name); err != nil {
			return err
		}
	}

	return nil
}

// pushImage gives the local image tag the name, and pushes it. It runs docker push, so that the user's logins apply.
func pushImage(ctx context.Context, e *docker.Engine, tag, name string, output io.Writer) error {
	if err := e.TagForOthers(ctx, tag, name); err != nil {
		return err
	}

	push := exec.CommandContext(ctx, "docker", "--host", e.Host(), "push", "--", name)
	push.Stdout = output
	push.Stderr = output

	if err := push.Run(); err != nil {
		return i18n.Errorf("push the image %s: %w", name, err)
	}

	return nil
}

// clusterTarget returns the target of the environment if it is a cluster, and nil otherwise. It ignores invalid files,
// because the plan reports them.
func (b Build) clusterTarget() map[string]string {
	if b.Environment == "" {
		return nil
	}

	e, _ := environment.Read(b.Dir, b.Environment)
	if about, _ := targetkeys.Find(e.Target["handler"]); !about.IsCluster() {
		return nil
	}

	return e.Target
}

// pinPulledImages adds digests to the names of pulled images in lock, if the target is a cluster. A node pulls an image
// whenever it gets a machine, and the tag may stand for another image by then.
func (b Build) pinPulledImages(ctx context.Context, e *docker.Engine, lock template.Lock) (err error) {
	if b.clusterTarget() == nil {
		return nil
	}

	for _, locked := range lock.Components {
		if p := locked.Properties; err == nil && !cluster.IsBuilt(p) {
			p[model.DockerImage], err = e.NameWithDigest(ctx, p[model.DockerImage])
		}
	}

	return err
}

// Push sends the images to the server of an environment on one server, or to the registry of a cluster. It runs after a
// plan has been accepted, because the plan names the files that an image should not publish.
func (b Build) Push(ctx context.Context) error {
	if b.isForRemoteServer() {
		return b.sendImages(ctx)
	}

	if err := b.pushBackupImage(ctx); err != nil {
		return err
	}

	own := b.clusterTarget()
	if own == nil || !build.MayHaveImages(b.Dir) {
		return nil
	}

	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return err
	}

	t, err := deployment.ReadBuilt(root, b.Dir, b.Environment)
	if err != nil {
		return err
	}

	images := cluster.BuiltImages(own, t)
	if !HasImages(t) || len(images)+len(cluster.Images(own, t)) == 0 {
		return nil
	}

	return withEngine(ctx, func(e *docker.Engine) error {
		if err := b.addMachineImages(ctx, e, t, images); err != nil {
			return err
		}

		processors := b.nodeProcessors(ctx)
		for _, name := range slices.Sorted(maps.Keys(images)) {
			if err := checkProcessor(ctx, e, images[name], processors); err != nil {
				return err
			}

			if err := b.pushQuietly(ctx, e, images[name], name); err != nil {
				return err
			}
		}

		return nil
	})
}
