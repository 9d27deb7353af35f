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

// volumes are those of an environment, or of this host.
type volumes struct {
	engine  platform.VolumeStore // nil if there are no containers
	clouds  []removal.CloudVolume
	release func()
}

// volumes opens the volumes of the environment, otherwise those of this host. The caller must call release.
func (g *Gateway) volumes(ctx context.Context) (v volumes, err error) {
	var e environment.Environment
	remote := false
	if dir, name := g.files(); name != "" {
		if e, err = environment.Read(dir, name); err != nil {
			return v, err
		}
		p, _ := g.Options.Platforms.ForEnvironment(e.Target) // an engine can be asked without that
		remote = p.Regional || (p.HostsStay && p.Remote)
	}

	if remote {
		f, err := g.findOrPlan(ctx)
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

func (g *Gateway) listVolumes(ctx context.Context, _ api.None) ([]api.Volume, error) {
	v, err := g.volumes(ctx)
	if err != nil {
		return nil, err
	}
	defer v.release()

	return g.describeVolumes(ctx, v)
}

// describeVolumes returns the volumes with their owners.
func (g *Gateway) describeVolumes(ctx context.Context, v volumes) (list []api.Volume, err error) {
	list = []api.Volume{}
	if v.engine != nil {
		list, err = v.engine.Volumes(ctx, "")
	}

	for _, one := range v.clouds {
		list = append(list, one.Volume)
	}

	var f deployment.Handle
	if dir, _ := g.files(); dir != "" && len(list) > 0 {
		var missing error
		if f, missing = g.find(); errors.Is(missing, api.ErrNoDeployment) {
			f, _ = g.planned(ctx) // without that, none is its own
		}
	}

	known, _ := g.Options.Host().List() // some may be damaged
	me := g.Options.Host().User()
	for i := range list {
		list[i] = withOwner(list[i], me, f.Record, known)
	}

	return list, err
}

// withOwner says whose a volume is, for a user with some deployments who asks about one application. Volumes of earlier
// releases name only their deployment.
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

	// The deployment is not known after one with --domain, nor is the name while the descriptor is invalid.
	byFolder := inLab && v.Environment == "" && v.Owner == me.ID && v.Source == asked.Source &&
		(asked.Name == "" || asked.Name == v.App)
	v.Own = byName || byFolder
	v.Foreign = !v.Own && v.Owner != "" && v.Owner != me.ID

	return v
}

func (g *Gateway) removeVolumes(ctx context.Context, q api.VolumeRemovalRequest, send func(string) error) error {
	v, err := g.volumes(ctx)
	if err != nil {
		return err
	}
	defer v.release()

	var f deployment.Record // with what protects the environment: nothing needs to be deployed
	f.Source, f.Environment = g.files()
	if err := confirm(ctx, f, i18n.Textf("remove the volumes %s", strings.Join(q.Names, ", "))); err != nil {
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
		if err := v.remove(ctx, name); err != nil {
			return err
		}
		_ = send(name) // a client that has ended cancels ctx
	}

	if ownLeft || !ownNamed || f.Source == "" || f.Environment != "" { // hosts of an environment may have more data
		return nil
	}

	return g.removePasswords(ctx)
}

// removePasswords removes the generated secrets of a lab that is not deployed.
func (g *Gateway) removePasswords(ctx context.Context) error {
	if _, err := g.find(); errors.Is(err, api.ErrNoDeployment) {
		if f, invalid := g.planned(ctx); invalid == nil && f.Name != "" {
			return f.Generated().Remove(f.Name)
		}
	}
	return nil
}

var errNoFreeVolume = i18n.Errorf("the application has no such volume in this environment, or a machine uses it")

func (v volumes) remove(ctx context.Context, name string) error {
	switch i := slices.IndexFunc(v.clouds, func(one removal.CloudVolume) bool { return one.Name == name }); {
	case i >= 0:
		return v.clouds[i].Remove(ctx)
	case v.engine != nil:
		return v.engine.RemoveVolume(ctx, name)
	}
	return i18n.Errorf("remove the volume %s: %w", name, errNoFreeVolume)
}
