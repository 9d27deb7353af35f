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

// Removal returns how far the removal of the application is.
func (s *Running) Removal() *removal.State { return s.removal }

// undeployment prepares the removal of the application by its manager. wait is how long the broker may be unavailable.
func (s *Running) undeployment(wait time.Duration, progress removal.Progress) removal.Undeployment {
	f := s.Current()
	u := removal.Undeployment{
		App:         s.Name,
		Environment: f.Environment,
		Manager:     s.manager,
		State:       s.removal,
		Grace:       s.opt.Grace,
		Output:      s.output.Follow,
		Progress:    progress,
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
			progress.Report("waiting for the agents to connect") // they need time to find a manager that has moved
			s.awaitAgents(ctx)
		}

		return nil
	}

	return u
}

// remains returns what exists of the deployment, for its removal.
func (f Record) remains() removal.Remains {
	return removal.Remains{
		Dir:           f.Dir,
		Superseded:    f.superseded(),
		Open:          f.openProvider,
		Labelled:      f.existing,
		OnHosts:       f.storedOnHosts,
		RemoveBrokers: func(ctx context.Context) error { return f.drivers.Remove(ctx, f.forBrokers(), f.State) },
		RemoveSocket:  f.RemoveSocket,
	}
}

// storedOnHosts returns the machines that the last manager had on hosts. The caller holds the lock.
func (f Record) storedOnHosts(here platform.Provider) (list []platform.Machine, err error) {
	if !f.Platform().Remote {
		return nil, nil
	}

	app, err := f.StoredApp(f.Name)
	for _, st := range app.Statuses {
		if st.MachineID == "" {
			continue
		}
		if !f.platforms.ForTarget(here.Properties(machineOf(st), nil)).HostsStay {
			continue
		}

		spec, err := f.specOf(here, app, st)
		if err != nil {
			return list, err
		}

		m := target.Machine{Key: spec.Key, ID: spec.ID}
		list = append(list, platform.Machine{Machine: m, Properties: spec.Properties})
	}

	return list, err
}

// Volumes returns the data that outlive the machines of the application.
func (f Record) Volumes() removal.Volumes {
	return removal.Volumes{
		App:                f.Name,
		Domain:             f.Domain,
		HostsStay:          f.Platform().HostsStay,
		Engine:             f.engineVolumes,
		RemoveSecrets:      f.forgetData,
		RemoveCertificates: f.removeCertificates,
		Clouds: func(ctx context.Context) ([]removal.CloudVolume, error) {
			inClouds, err := f.CloudVolumes(ctx)
			onHosts, failed := f.hostVolumes(ctx, false)
			return append(inClouds, onHosts...), errors.Join(err, failed)
		},
	}
}

func (f Record) engineVolumes() (store platform.VolumeStore, release func()) {
	provider := f.openProvider(nil)
	if store, ok := provider.(platform.VolumeStore); ok {
		return store, provider.Close
	}

	provider.Close()

	if len(f.Target) == 0 {
		return nil, nil
	}

	return f.platforms.VolumeStore(f.Target) // containers may stand beside other machines
}

// CloudVolumes returns the kept volumes that the machines of the application left in the clouds of its environment. The
// deployment need not exist any more, see Planned.
func (f Record) CloudVolumes(ctx context.Context) ([]removal.CloudVolume, error) {
	if !f.Platform().Regional {
		return nil, nil
	}

	here := f.openProvider(nil)
	defer here.Close()

	others, _ := f.OnHost().List() // some may be damaged
	left, err := f.leftovers(ctx, here, "", others)
	var list []removal.CloudVolume
	for _, o := range left {
		if o.Kept {
			v := api.Volume{Name: o.ID, Deployment: o.Deployment, App: o.key.App, Path: o.Path, Cloud: true}
			list = append(list, removal.NewCloudVolume(v, o.remove))
		}
	}

	return list, err
}
