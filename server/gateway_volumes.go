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
	inClouds := false
	if dir, name := g.files(); name != "" {
		if e, err = environment.Read(dir, name); err != nil {
			return v, err
		}
		p, _ := g.Options.Platforms.ForEnvironment(e.Target) // an engine can be asked without that
		inClouds = p.Regional
	}
	if inClouds {
		f, err := g.findOrPlan(ctx)
		if err == nil {
			v.clouds, err = f.CloudVolumes(ctx)
		}
		if err != nil {
			return v, err
		}
	}
	if v.engine, v.release = g.Options.Platforms.VolumeStore(e.Target); v.engine != nil {
		return v, nil
	}
	if v.release = func() {}; !inClouds {
		return v, i18n.Errorf("the environment %s has no containers and no cloud; on a host, a volume is a folder", e.Name)
	}
	return v, nil
}

func (g *Gateway) listVolumes(ctx context.Context, _ api.None) ([]api.Volume, error) {
	v, err := g.volumes(ctx)
	if err != nil {
		return nil, err
	}
	defer v.release()
	list := []api.Volume{}
	if v.engine != nil {
		list, err = v.engine.Volumes(ctx, "")
	}
	for _, one := range v.clouds {
		list = append(list, one.Volume)
	}
	if dir, name := g.files(); dir != "" && len(list) > 0 {
		f, err := g.find()
		if errors.Is(err, api.ErrNoDeployment) {
			f, _ = g.planned(ctx) // without valid files, none is its own
		}
		for i, one := range list {
			list[i].Own = f.Domain != "" && one.Deployment == f.Domain && (name != "" || one.App == f.Name)
		}
	}
	return list, err
}

func (g *Gateway) removeVolumes(ctx context.Context, q api.NamesRequest, send func(string) error) error {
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
	for _, name := range q.Names {
		if err := v.remove(ctx, name); err != nil {
			return err
		}
		_ = send(name) // a client that has ended cancels ctx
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
