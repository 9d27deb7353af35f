package deployment

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// detachTimeout is how long a cloud may hold on to a volume after the end of its machine.
const detachTimeout = 2 * time.Minute

// CloudVolume is a kept volume in a cloud that no machine uses.
type CloudVolume struct {
	api.Volume
	remove func(context.Context) error
}

// Remove removes the volume with its content.
func (v CloudVolume) Remove(ctx context.Context) error {
	for deadline := time.Now().Add(detachTimeout); ; {
		err := v.remove(ctx)
		if failed, is := errors.AsType[*target.Error](err); !is || !failed.Retry || time.Now().After(deadline) {
			return err
		}
		if target.Pause(ctx, 2*time.Second) != nil {
			return err
		}
	}
}

// CloudVolumes returns the kept volumes that the machines of the application left in the clouds of its environment. The
// deployment need not exist any more, see Planned.
func (f Record) CloudVolumes(ctx context.Context) ([]CloudVolume, error) {
	if !f.Platform().Regional {
		return nil, nil
	}
	here := f.openProvider(nil)
	defer here.Close()
	others, _ := f.OnHost().List() // some may be damaged
	left, err := f.leftovers(ctx, here, "", others)
	var list []CloudVolume
	for _, o := range left {
		if o.Kept {
			v := api.Volume{Name: o.ID, Deployment: o.Deployment, App: o.key.App, Path: o.Path, Cloud: true}
			list = append(list, CloudVolume{v, o.remove})
		}
	}
	return list, err
}

// LeaveVolumes removes the volumes of an application that was removed, or says which stay. Volumes that another
// deployment made for the environment stay in any case. Generated secrets go with the last data that may need them.
func (f Record) LeaveVolumes(ctx context.Context, remove bool) (api.KeptVolumes, error) {
	var kept api.KeptVolumes
	var err error
	kept.Volumes, err = f.leaveEngineVolumes(ctx, remove)
	inClouds, unknown := f.CloudVolumes(ctx)
	switch {
	case unknown == nil:
	case remove:
		err = errors.Join(err, i18n.Errorf("find the volumes to remove: %w", unknown))
	default: // the account may lack that right
		kept.VolumesUnknown = unknown.Error()
	}
	for _, v := range inClouds {
		if remove && v.Deployment == f.Domain {
			failed := v.Remove(ctx)
			if err = errors.Join(err, failed); failed == nil {
				continue
			}
		}
		kept.Volumes++
		kept.CloudVolumes = append(kept.CloudVolumes, v.Volume)
	}
	if remove && err == nil && kept.Volumes == 0 && !f.Platform().HostsStay { // hosts keep the folders with their data
		err = f.removeGenerated()
	}
	return kept, err
}

// leaveEngineVolumes removes the volumes of the containers of the application, or counts them if they stay.
func (f Record) leaveEngineVolumes(ctx context.Context, remove bool) (kept int, err error) {
	provider := f.openProvider(nil)
	defer provider.Close()
	store, _ := provider.(platform.VolumeStore)
	if store == nil && len(f.Target) > 0 { // containers may stand beside other machines
		var release func()
		if store, release = f.platforms.VolumeStore(f.Target); store != nil {
			defer release()
		}
	}
	if store == nil {
		return 0, nil
	}
	all, err := store.Volumes(ctx, f.Domain)
	all = slices.DeleteFunc(all, func(v api.Volume) bool { return v.App != f.Name }) // others share its deployment
	if !remove {
		return len(all), err
	}
	for _, v := range all {
		err = errors.Join(err, store.RemoveVolume(ctx, v.Name))
	}
	return 0, err
}
