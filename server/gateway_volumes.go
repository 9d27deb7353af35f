package server

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform"
)

// volumeStores gives access to the volumes of an environment or of this host.
type volumeStores struct {
	engine  platform.VolumeStore // nil if there are no containers
	clouds  []removal.CloudVolume
	release func()
}

// openVolumeStores connects to the places that hold the environment's volumes, or this host's volumes if there is no
// environment. The caller must call release.
func (g *Gateway) openVolumeStores(ctx context.Context) (v volumeStores, err error) {
	var e environment.Environment
	remote := false
	if dir, name := g.clientFiles(); name != "" {
		if e, err = environment.Read(dir, name); err != nil {
			return v, err
		}
		p, _ := g.Options.Platforms.ForEnvironment(e.Target) // an engine can be queried even if this fails
		remote = p.Regional || (p.HostsStay && p.Remote)
	}

	if remote {
		f, err := g.findOrPlanDeployment(ctx)
		if err == nil {
			v.clouds, err = f.CloudVolumes(ctx)
		}

		if err != nil {
			return v, err
		}

		onHosts, err := f.HostVolumes(ctx)
		if err != nil {
			return v, err
		}

		v.clouds = append(v.clouds, onHosts...)
	}

	v.engine, v.release = g.Options.Platforms.VolumeStore(e.Target)
	if v.engine != nil {
		return v, nil
	}

	v.release = func() {}

	if !remote {
		return v, i18n.Errorf("the environment %s has no containers and no cloud; on a host, a volume is a folder",
			e.Name)
	}

	return v, nil
}

// handleVolumes answers api.GetVolumes with the volumes and their owners.
func (g *Gateway) handleVolumes(ctx context.Context, _ api.None) ([]api.Volume, error) {
	v, err := g.openVolumeStores(ctx)
	if err != nil {
		return nil, err
	}
	defer v.release()

	return g.describeVolumes(ctx, v)
}

// describeVolumes returns the volumes with their owners.
func (g *Gateway) describeVolumes(ctx context.Context, v volumeStores) (list []api.Volume, err error) {
	list = []api.Volume{}
	if v.engine != nil {
		list, err = v.engine.Volumes(ctx, "")
	}

	for _, one := range v.clouds {
		list = append(list, one.Volume)
	}

	var f deployment.Handle
	if dir, _ := g.clientFiles(); dir != "" && len(list) > 0 {
		var missing error
		if f, missing = g.findDeployment(); errors.Is(missing, api.ErrNoDeployment) {
			f, _ = g.plannedDeployment(ctx) // if this fails, no volume counts as the application's own
		}
	}

	known, _ := g.Options.Host().List() // some deployments may be damaged
	me := g.Options.Host().User()
	for i := range list {
		list[i] = withOwner(list[i], me, f.Record, known)
	}

	return list, err
}

// withOwner fills in who owns a volume, from the viewpoint of the user me, who has the known deployments and asks about
// one application. Volumes that older versions created are labeled only with their deployment.
func withOwner(v api.Volume, me platform.User, asked deployment.Record, known []deployment.Record) api.Volume {
	for _, f := range append(slices.Clip(known), asked) {
		if v.Owner == "" && !v.Cloud && f.Domain == v.Deployment && f.Name == v.App {
			v.Owner = me.ID
			v.User = me.Name
			v.Source = f.Source
			v.Environment = f.Environment
		}
	}

	inLab := asked.Environment == ""
	byName := asked.Domain != "" && v.Deployment == asked.Domain && (!inLab || v.App == asked.Name)

	// The folder also identifies a volume, because the domain is unknown after a deployment with --domain, and the name
	// is unknown while the descriptor is invalid.
	byFolder := inLab && v.Environment == "" && v.Owner == me.ID && v.Source == asked.Source &&
		(asked.Name == "" || asked.Name == v.App)
	v.Own = byName || byFolder
	v.Foreign = !v.Own && v.Owner != "" && v.Owner != me.ID

	return v
}

// handleVolumeRemoval answers api.PostVolumeRemoval: it removes the named volumes and sends the name of each. After the
// last volume of a lab, it also removes the lab's generated passwords.
func (g *Gateway) handleVolumeRemoval(ctx context.Context, q api.VolumeRemovalRequest, send func(string) error) error {
	v, err := g.openVolumeStores(ctx)
	if err != nil {
		return err
	}
	defer v.release()

	// The record has just enough to find out whether the environment is protected, so nothing needs to be deployed.
	var f deployment.Record
	f.Source, f.Environment = g.clientFiles()
	if err := requireConfirmation(ctx, f,
		i18n.Textf("remove the volumes %s", strings.Join(q.Names, ", "))); err != nil {
		return err
	}

	all, err := g.describeVolumes(ctx, v)
	if err != nil {
		return err
	}

	ownLeft := false
	ownNamed := false
	for _, one := range all {
		named := slices.Contains(q.Names, one.Name)
		ownLeft = ownLeft || (one.Own && !named)
		ownNamed = ownNamed || (one.Own && named)
		if named && one.Foreign && !q.Foreign {
			return api.ErrRefused.Errorf("the volume %s belongs to the user %s (%s)", one.Name, one.User, one.Source)
		}
	}

	for _, name := range q.Names {
		if err := v.removeVolume(ctx, name); err != nil {
			return err
		}
		_ = send(name) // ctx is canceled if the client disconnects
	}

	if ownLeft || !ownNamed || f.Source == "" || f.Environment != "" { // hosts of an environment may have more data
		return nil
	}

	return g.removePasswords(ctx)
}

// removePasswords removes the generated secrets of a lab that is not deployed.
func (g *Gateway) removePasswords(ctx context.Context) error {
	if _, err := g.findDeployment(); errors.Is(err, api.ErrNoDeployment) {
		if f, planErr := g.plannedDeployment(ctx); planErr == nil && f.Name != "" {
			return f.Generated().Remove(f.Name)
		}
	}
	return nil
}

var errNoFreeVolume = i18n.Errorf("the application has no such volume in this environment, or a machine uses it")

// removeVolume removes the named volume from the cloud, the host or the engine that has it.
func (v volumeStores) removeVolume(ctx context.Context, name string) error {
	switch i := slices.IndexFunc(v.clouds, func(one removal.CloudVolume) bool { return one.Name == name }); {
	case i >= 0:
		return v.clouds[i].Remove(ctx)
	case v.engine != nil:
		return v.engine.RemoveVolume(ctx, name)
	}
	return i18n.Errorf("remove the volume %s: %w", name, errNoFreeVolume)
}
