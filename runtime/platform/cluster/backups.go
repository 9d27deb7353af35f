package cluster

import (
	"slices"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cluster/stage"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

var _ platform.BackupMaker = (*provider)(nil)

// BackupImage returns the name of docker.ServerImage in the registry of an environment, or "" if the environment does
// not need it there.
func BackupImage(environment map[string]string) string {
	own := target.For(environment, "", "")
	hasBackups := target.ServerSettings(environment)[targetkeys.Backup] != ""
	if !hasBackups || own[registryKey] == "" || own[targetkeys.BackupImage] != "" {
		return ""
	}

	return nameInRegistry(own, docker.ServerImage().Tag)
}

// BackupHandler implements platform.BackupMaker.
func (p *provider) BackupHandler() target.BackupHandler {
	engine, ok := p.engine.(cluster.DataEngine)
	if !ok {
		return nil
	}

	return stage.Handler{
		Engine: engine,
		Places: p.places,
		Model:  p.modelMachines,
		Dir:    p.Dir,
		Tools: stage.Tools{
			Pushed:   BackupImage(p.Target),
			Base:     docker.ServerRelease.Image(),
			Packages: docker.ServerPackages(),
		},
	}
}

// places returns a spec of an application for each namespace or swarm of the environment.
func (p *provider) places(app target.Key) (list []target.Spec, _ error) {
	var seen []i18n.Text
	for _, properties := range p.Targets() {
		properties, err := p.Secrets.Resolve(properties)
		if err != nil {
			return nil, err
		}

		if place := p.engine.Place(properties); !slices.Contains(seen, place) {
			seen = append(seen, place)
			list = append(list, target.Spec{Key: app, Origin: p.Origin, Properties: properties})
		}
	}

	return list, nil
}

// modelMachines returns the machines that the files of the application describe, without their variables.
func (p *provider) modelMachines(app target.Key) (list []target.Spec, _ error) {
	t, err := p.ReadFiles()
	if err != nil {
		return nil, err
	}

	for m := range platform.ModelMachines(t) {
		properties, _, err := p.plannedProperties(t, m)
		if err != nil {
			return nil, err
		}

		key := target.Key{Domain: app.Domain, App: app.App, Scope: m.Path}
		list = append(list, target.Spec{Key: key, Origin: p.Origin, Component: m.Component, Properties: properties})
	}

	return list, nil
}
