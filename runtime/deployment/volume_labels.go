package deployment

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/platform"
)

// labelVolumes identifies the volumes that an earlier release has made, so that a backup can name them. It tries again
// until that has worked, or until ctx is canceled.
func (s *Running) labelVolumes(ctx context.Context) {
	labeler := s.capabilities.VolumeLabeler
	if labeler == nil {
		return
	}

	for {
		err := s.labelVolumesOnce(ctx, labeler)
		if err == nil || ctx.Err() != nil {
			return
		}

		s.log.Warn("label volumes", "error", err)
		if retry.Sleep(ctx, relabelRetryDelay) != nil {
			return
		}
	}
}

func (s *Running) labelVolumesOnce(ctx context.Context, labeler platform.VolumeLabeler) (failed error) {
	f := s.Current()
	for _, a := range f.Applications() {
		f.Application = a
		app, _ := s.manager.App(a.Name)

		for _, st := range app.Statuses {
			if !st.Machine || st.MachineID == "" || st.Surge {
				continue
			}

			spec, err := f.specOf(s.provider, app, st)
			if err == nil {
				err = labeler.LabelVolumes(ctx, spec)
			}
			failed = errors.Join(failed, err)
		}
	}

	return failed
}
