package removal

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// detachTimeout is how long a cloud may keep a volume attached after the removal of its machine.
const detachTimeout = 2 * time.Minute

// CloudVolume is a kept volume in a cloud or on a host that no machine uses.
type CloudVolume struct {
	api.Volume
	remove func(context.Context) error
}

// NewCloudVolume returns a CloudVolume. remove makes a single attempt to remove the volume.
func NewCloudVolume(v api.Volume, remove func(context.Context) error) CloudVolume {
	return CloudVolume{v, remove}
}

// Remove removes the volume with its content. It retries temporary errors for up to detachTimeout.
func (v CloudVolume) Remove(ctx context.Context) error {
	for deadline := time.Now().Add(detachTimeout); ; {
		err := v.remove(ctx)
		if failed, ok := errors.AsType[*target.Error](err); !ok || !failed.Retry || time.Now().After(deadline) {
			return err
		}

		if retry.Sleep(ctx, 2*time.Second) != nil {
			return err
		}
	}
}

// Volumes are the data that outlive the machines of an application.
//
// Invariants:
//   - Volumes of other applications stay, and so do those that another deployment made for the environment.
//   - Generated secrets go only with the last data that may need them.
type Volumes struct {
	App, Domain string
	HostsStay   bool // The hosts keep the folders with the data.
	// Engine opens the volume store of the container engine. The store is nil if there are no containers.
	Engine        func() (store platform.VolumeStore, release func())
	Clouds        func(context.Context) ([]CloudVolume, error)
	RemoveSecrets func(app string) error
	// RemoveCertificates removes the certificates of a proxy that no longer serves any application. It may be nil.
	RemoveCertificates func(context.Context) error

	progress func(i18n.Text) // may be nil
}

// WithProgress returns a copy of s that calls report for each volume that it removes.
func (s Volumes) WithProgress(report func(i18n.Text)) Volumes {
	s.progress = report
	return s
}

// reportRemoval reports the removal of a volume unless err is set, and returns err.
func (s Volumes) reportRemoval(name string, err error) error {
	if err == nil && s.progress != nil {
		s.progress(i18n.Textf("removed the volume %s", name))
	}
	return err
}

// RemoveOrKeep handles the volumes of a removed application, and returns those that stay. If remove is true, it removes
// them, along with the generated secrets and certificates that are no longer needed.
func (s Volumes) RemoveOrKeep(ctx context.Context, remove bool) (api.KeptVolumes, error) {
	var kept api.KeptVolumes
	var err error
	kept.Volumes, err = s.leaveEngineVolumes(ctx, remove)

	inClouds, unknown := s.Clouds(ctx)
	switch {
	case unknown == nil:
	case remove:
		err = errors.Join(err, i18n.Errorf("find the volumes to remove: %w", unknown))
	default: // The account may lack that permission.
		kept.VolumesUnknown = i18n.FromError(unknown)
	}

	for _, v := range inClouds {
		if remove && v.Deployment == s.Domain && v.Stays == "" {
			failed := s.reportRemoval(v.Name, v.Remove(ctx))
			if err = errors.Join(err, failed); failed == nil {
				continue
			}
		}

		kept.Volumes++

		if v.Host != "" {
			kept.HostVolumes = append(kept.HostVolumes, v.Volume)
		} else {
			kept.CloudVolumes = append(kept.CloudVolumes, v.Volume)
		}
	}

	if remove && err == nil && kept.Volumes == 0 && !s.HostsStay {
		err = s.RemoveSecrets(s.App)
	}
	if remove && s.RemoveCertificates != nil {
		err = errors.Join(err, s.RemoveCertificates(ctx))
	}

	return kept, err
}

// leaveEngineVolumes removes the volumes of the containers of the application, or counts them if they stay.
func (s Volumes) leaveEngineVolumes(ctx context.Context, remove bool) (kept int, err error) {
	store, release := s.Engine()
	if store == nil {
		return 0, nil
	}
	defer release()

	all, err := store.Volumes(ctx, s.Domain)
	// Other applications may share the deployment.
	all = slices.DeleteFunc(all, func(v api.Volume) bool { return v.App != s.App })

	if !remove {
		return len(all), err
	}

	for _, v := range all {
		err = errors.Join(err, s.reportRemoval(v.Name, store.RemoveVolume(ctx, v.Name)))
	}

	return 0, err
}
