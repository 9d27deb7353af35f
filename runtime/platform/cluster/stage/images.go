package stage

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

var _ target.ImagePuller = (*stage)(nil)

// PullImages implements target.ImagePuller. It starts a worker with each image, on a node that suits its machine.
func (s *stage) PullImages(ctx context.Context) error {
	model, err := s.Model(s.app)
	if err != nil {
		return err
	}

	users := map[string]target.Spec{}
	for _, m := range model {
		if image := cluster.ImageOf(m.Properties); image != "" {
			users[image] = m
		}
	}

	return inParallel(ctx, slices.Sorted(maps.Keys(users)), func(ctx context.Context, image string) error {
		m := users[image]
		place := target.Spec{Key: s.app, Origin: m.Origin, Properties: m.Properties}

		w, err := s.Engine.StartWorker(ctx, place, cluster.WorkerSpec{
			Image: image, OnlyPulls: true, Machines: []target.Spec{m},
		})
		if _, isMissing := errors.AsType[*cluster.ImageError](err); isMissing {
			return i18n.Errorf("the cluster cannot get the image of %s: %w", m.Key.Scope, err)
		}

		// Any other error is no obstacle, because a worker needs bash, which the image may lack.
		s.removeLater(ctx, worker{w})
		return nil
	})
}
