package imaging

import (
	"context"
	"errors"
	"os"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
)

// RemoveBuilt removes the tags of the images that were built for an application, from this folder and for this
// environment. It returns the removed tags, even with an error. A dry run only returns them.
func (b Build) RemoveBuilt(ctx context.Context, application string, dryRun bool) (removed []string, err error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil, err
	}

	engines, builds, err := b.chooseEngine(ctx, root, application)
	if err != nil || !builds {
		return nil, err
	}

	e, err := docker.Connect(ctx, engines, "")
	if err != nil {
		return nil, err
	}
	defer e.Close()

	tags, err := e.TagsIn(ctx, build.RepositoryPattern(application))
	if err != nil {
		return nil, err
	}

	own := build.OwnTags(b.newEngineRequest(root, nil), application, tags)
	if dryRun {
		return own, nil
	}

	var failures error
	for _, tag := range own {
		if err := e.RemoveOwnImage(ctx, tag); err != nil {
			failures = errors.Join(failures, err)
			continue
		}

		removed = append(removed, tag)
	}

	return removed, failures
}
