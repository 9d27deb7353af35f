package imaging

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform/cluster"
)

// pushBackupImage pushes the image with restic to the registry of a cluster that has backups, unless it is there. It
// does nothing if this host has no container engine, because the cluster can also install restic from Debian's mirrors.
func (b Build) pushBackupImage(ctx context.Context) error {
	name := cluster.BackupImage(b.clusterTarget())
	if name == "" {
		return nil
	}

	hasEngine := false
	err := withEngine(ctx, func(e *docker.Engine) error {
		hasEngine = true
		if e.InRegistry(ctx, name) {
			return nil
		}

		tag, err := prepareExactly(ctx, e, name, docker.ServerImage(), b.Progress)
		if err == nil {
			err = checkProcessor(ctx, e, tag, b.nodeProcessors(ctx))
		}
		if err != nil {
			return err
		}

		return b.pushQuietly(ctx, e, tag, name)
	})
	if !hasEngine {
		return nil
	}

	return err
}

// pushQuietly pushes an image with one line of progress. The last line of the output of docker is part of its error.
func (b Build) pushQuietly(ctx context.Context, e *docker.Engine, tag, name string) error {
	b.output(i18n.Textf("pushing %s", name))

	var output strings.Builder
	if err := pushImage(ctx, e, tag, name, &output); err != nil {
		lines := strings.Split(strings.TrimSpace(output.String()), "\n")
		return i18n.Errorf("%w; nothing was changed; check engine.registry and docker login\n  | %s",
			err, lines[len(lines)-1])
	}

	return nil
}
