package imaging

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cluster"
	"github.com/roboconf/workbench/runtime/platform/container"
)

// addMachineImages builds the machine images that the registry of a cluster lacks, such as the image for the recipe of
// a database. It adds them to images, which maps the names to push to their local tags.
func (b Build) addMachineImages(
	ctx context.Context, e *docker.Engine, t *template.Template, images map[string]string,
) error {
	machines := cluster.Images(b.clusterTarget(), t)
	for _, name := range slices.Sorted(maps.Keys(machines)) {
		if e.InRegistry(ctx, name) {
			continue
		}

		err := reach.Consent(b.Dir, b.Trust)(platform.Uses(t.App, t.Targets, container.ImageUses))
		if err == nil {
			images[name], err = prepareExactly(ctx, e, name, machines[name], b.Progress)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// prepareExactly builds the image of a machine that will be pushed under name. It returns an error if the engine could
// only provide a substitute.
func prepareExactly(
	ctx context.Context, e *docker.Engine, name string, image docker.Image, progress func(i18n.Text),
) (tag string, err error) {
	if tag, err = e.Prepare(ctx, image, progress); err == nil && tag != image.Tag {
		err = i18n.Errorf("%s was not pushed, because it must be based on %s; pull or load the image of that "+
			"release, or change %s", name, image.System().String(), debian.Key)
	}
	return tag, err
}

// nodeProcessors returns the CPU architectures of the nodes of the cluster. It returns nil if this host cannot query
// the cluster, as when it only has a token.
func (b Build) nodeProcessors(ctx context.Context) []string {
	own := b.clusterTarget()
	reference := deployment.In(b.Dir, b.Environment)
	root, err := deployment.Root(os.Getenv)
	if own == nil || reach.UsesLogin(reference) ||
		cmp.Or(err, deployment.CheckKubeconfigs(root, reference, own)) != nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, api.AnswerTimeout)
	defer cancel()

	return cluster.Processors(ctx, b.Host.Platforms().ForTarget(own), own)
}

type imageFinder interface {
	Find(ctx context.Context, name, platform string) (id string, err error)
}

// checkProcessor returns an error if an image runs on none of the given CPU architectures. It accepts any image if the
// list is empty.
func checkProcessor(ctx context.Context, e imageFinder, tag string, processors []string) error {
	if len(processors) == 0 {
		return nil
	}

	for _, processor := range processors {
		if id, err := e.Find(ctx, tag, "linux/"+processor); err != nil || id != "" {
			return err
		}
	}

	return i18n.Errorf("%s was not pushed, because the nodes have a different architecture, %s; build on an engine "+
		"with that architecture (DOCKER_HOST=ssh://USER@HOST), or set a component to platform = linux/%s",
		tag, strings.Join(processors, ", "), processors[0])
}
