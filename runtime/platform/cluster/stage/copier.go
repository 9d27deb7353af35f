package stage

import (
	"cmp"
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// copier is a worker that mounts some volumes of one node.
type copier struct {
	worker // zero until it is started
	place  target.Spec
	spec   cluster.WorkerSpec
}

// transfer is a volume in a copier, with its part of the backup.
type transfer struct {
	*copier
	part   target.BackupPart
	folder string // in the copier
}

// add makes the copier mount a volume.
func (c *copier) add(v cluster.DataVolume, part target.BackupPart) transfer {
	c.spec.Volumes = append(c.spec.Volumes, v)
	return transfer{c, part, cluster.WorkerFolder(len(c.spec.Volumes) - 1)}
}

// withCopiers starts copiers, calls do, and begins to remove them.
func (s *stage) withCopiers(ctx context.Context, copiers []*copier, do func() error) error {
	defer func() {
		for _, c := range copiers {
			s.removeLater(ctx, c.worker)
		}
	}()

	err := inParallel(ctx, copiers, func(ctx context.Context, c *copier) error {
		c.spec.Image = plainImage(s.places[0])

		w, err := s.Engine.StartWorker(ctx, c.place, c.spec)
		if err != nil {
			return i18n.Errorf("mount the volume %s: %w", c.spec.Volumes[0].ID, err)
		}

		c.worker = worker{w}
		return nil
	})
	if err != nil {
		return err
	}

	return do()
}

// removeLater removes a worker in the background, if it was started. Close waits for that.
func (s *stage) removeLater(ctx context.Context, w worker) {
	if w.Worker == nil {
		return
	}

	s.removals.Go(func() {
		err := w.Close(ctx)

		s.mu.Lock()
		defer s.mu.Unlock()
		s.removalErr = cmp.Or(s.removalErr, err)
	})
}
