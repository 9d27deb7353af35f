package deployment

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Removal returns the state of the removal of the application.
func (s *Running) Removal() *removal.State { return s.removal }

// newUndeployment prepares the removal of the application by its manager. wait is how long the broker may be
// unavailable.
func (s *Running) newUndeployment(wait time.Duration, progress removal.Progress) removal.Undeployment {
	f := s.Current()
	u := removal.Undeployment{
		App:         s.Name,
		Environment: f.Environment,
		Manager:     s.manager,
		State:       s.removal,
		Grace:       s.opt.Grace,
		Output:      s.output.Follow,
		Progress:    progress,
		HasServers:  f.Platform().Regional && !f.Platform().Containers,
		HasProxy:    s.proxy() != nil,
	}

	if f.Recipes != Run {
		return u
	}

	u.Connect = func(ctx context.Context) error {
		if err := s.brokers.Await(ctx, wait); err != nil {
			return err
		}

		if f.Platform().Restarts &&
			slices.ContainsFunc(s.Statuses(), func(st manager.Status) bool { return st.Unknown }) {
			// Agents need time to find a manager that has moved.
			progress.Report("waiting for the services to reconnect")
			s.awaitAgents(ctx)
		}

		return nil
	}

	return u
}

// remains returns the means to find and remove whatever still exists of the deployment.
func (h Handle) remains() removal.Remains {
	return removal.Remains{
		Dir:           h.Dir,
		Superseded:    h.checkNotSuperseded(),
		Open:          h.openProvider,
		Labelled:      h.listOwnMachines,
		OnHosts:       h.storedHostMachines,
		RemoveBrokers: func(ctx context.Context) error { return h.drivers.Remove(ctx, h.forBrokers(), h.State) },
		RemoveSocket:  h.RemoveSocket,
	}
}

// storedHostMachines returns the machines on SSH hosts, according to the state of the last manager. The caller holds
// the lock.
func (h Handle) storedHostMachines(provider platform.Provider) (list []platform.Machine, err error) {
	if !h.Platform().Remote {
		return nil, nil
	}

	app, err := h.StoredApp(h.Name)
	for _, st := range app.Statuses {
		if st.MachineID == "" {
			continue
		}
		if !h.platforms.ForTarget(provider.Properties(machineOf(st), nil)).HostsStay {
			continue
		}

		spec, err := h.specOf(provider, app, st)
		if err != nil {
			return list, err
		}

		m := target.Machine{Key: spec.Key, ID: spec.ID}
		list = append(list, platform.Machine{Machine: m, Properties: spec.Properties})
	}

	return list, err
}

// Volumes returns the data that outlive the machines of the application.
func (h Handle) Volumes() removal.Volumes {
	return removal.Volumes{
		App:                h.Name,
		Domain:             h.Domain,
		HostsStay:          h.Platform().HostsStay,
		Engine:             h.engineVolumes,
		RemoveSecrets:      h.forgetData,
		RemoveCertificates: h.removeCertificates,
		Clouds: func(ctx context.Context) ([]removal.CloudVolume, error) {
			inClouds, err := h.CloudVolumes(ctx)
			onHosts, failed := h.listHostVolumes(ctx, false)
			return append(inClouds, onHosts...), errors.Join(err, failed)
		},
	}
}

// engineVolumes returns the volume store of the container engine, and a function that releases it. Both are nil if the
// deployment has no engine.
func (h Handle) engineVolumes() (store platform.VolumeStore, release func()) {
	provider := h.openProvider(nil)
	if store := platform.CapabilitiesOf(provider).VolumeStore; store != nil {
		return store, provider.Close
	}

	provider.Close()

	if len(h.Target) == 0 {
		return nil, nil
	}

	return h.platforms.VolumeStore(h.Target) // Containers may be mixed with other machines.
}

// CloudVolumes returns the kept volumes that the machines of the application left in the clouds of its environment. The
// deployment need not exist any more, see Planned.
func (h Handle) CloudVolumes(ctx context.Context) ([]removal.CloudVolume, error) {
	if !h.Platform().Regional {
		return nil, nil
	}

	provider := h.openProvider(nil)
	defer provider.Close()

	others, _ := h.OnHost().List() // Some records may be damaged.
	left, err := h.findLeftovers(ctx, provider, "", others)
	var list []removal.CloudVolume
	for _, o := range left {
		if o.Kept {
			v := api.Volume{Name: o.ID, Deployment: o.Deployment, App: o.key.App, Path: o.Path, Cloud: true}
			list = append(list, removal.NewCloudVolume(v, o.remove))
		}
	}

	return list, err
}
