// Package cluster runs each machine as a container that the engine of a cluster places.
package cluster

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Engine is the handler of a cluster.
type Engine = cluster.Engine

// Platform returns the platform of an engine. name is both the name of its handler and the kind of its machines.
func Platform(name string, noun i18n.Text, engine func() Engine) platform.Platform {
	return platform.Platform{
		Kind:           platform.Kind(name),
		Handlers:       []string{name},
		Noun:           noun,
		Remote:         true,
		Regional:       true,
		Containers:     true,
		Restarts:       true,
		EmbeddedBroker: true,
		Recipes:        platform.Run,
		Format:         4,
		BootTimeout:    10 * time.Minute,
		CreateTimeout:  target.DefaultLimits().Unknown,
		Connect:        connect,
		Open: func(d platform.Deployment) platform.Provider {
			return &provider{Deployment: d, engine: engine()}
		},
	}
}

// provider creates machines with the engine of a cluster.
type provider struct {
	platform.Deployment
	engine    Engine
	agents    agentStore              // empty unless this process is the manager
	proxies   atomic.Pointer[proxies] // nil unless this process is the manager
	locations locationCache
}

var _ interface {
	ingress.Provider
	platform.Definer
	platform.HostUser
	platform.Locator
	platform.LogReader
	platform.Observer
	platform.Reviewer
	platform.VolumeSearcher
	platform.WrittenFileLister
	target.ConsoleReader
} = (*provider)(nil)

func (p *provider) Prepare(context.Context) (platform.Network, error) {
	return platform.Loopback(), nil
}

func (p *provider) Handler() target.Handler { return p.engine }

func (p *provider) Close() { p.engine.Close() }

// Remove removes what the deployment created, except for its volumes.
func (p *provider) Remove(ctx context.Context) (err error) {
	if err := p.Site("").Remove(ctx); err != nil { // In a swarm, the proxy keeps the network in use.
		return err
	}

	for _, properties := range p.Targets() {
		known, failed := p.Secrets.Resolve(properties)
		if failed == nil { // fail fast, so that a refused push does not wait for an unreachable engine
			_, failed = p.engine.Leftovers(ctx, known, p.Domain)
		}
		if failed == nil {
			failed = p.RemoveLeftovers(ctx, p.engine, properties)
		}
		err = errors.Join(err, failed)
	}

	return err
}

func (p *provider) Targets() (list []map[string]string) {
	for _, properties := range target.Each(p.Target) {
		list = append(list, properties)
	}
	return list
}

// These are the container properties that a cluster takes from the model.
const (
	modelImage   = "docker.image"
	modelOptions = "docker.option.run."
	modelMemory  = modelOptions + "memory"
)

// SharedProperties returns the properties of the model that the manager stores for a component.
func (p *provider) SharedProperties(own map[string]string) map[string]string {
	shared := platform.ModelKeys(own)
	platform.ShareDescription(shared, own)
	return shared
}

// Properties returns the properties with which a machine is created. They combine its target with what the model may
// set.
func (p *provider) Properties(m manager.Machine, _ []string) map[string]string {
	all := target.For(p.Target, m.Path, m.Component)
	plain := maps.Clone(m.Properties) // a reference would run or read something on this host
	maps.DeleteFunc(plain, func(_, value string) bool { return len(secret.References(value)) > 0 })

	about, _ := targetkeys.Find(all["handler"])
	for key, value := range plain {
		if k, _ := targetkeys.Known(about.Keys, key); k.Model {
			all[key] = value
		}
	}

	for name, value := range platform.Variables(m.Properties, p.Recipes) {
		all[cluster.VariablePrefix+name] = value
	}

	platform.AddDescription(all, m.Properties)
	removeDisallowedPorts(all)
	addHostNames(all, plain, m)
	addReplicaNames(all, m)

	if runsImage(plain) {
		addProgram(all, plain)
		addVolumes(all, plain, m)
	} else {
		addRecipeImage(all, plain)
	}

	if target.HasProxy(p.Target) {
		trustProxy(all)
	}

	copyNonEmpty(all, map[string]string{
		cluster.MemoryKey:     cmp.Or(all[cluster.MemoryKey], plain[modelMemory]),
		cluster.AgentsKey:     p.agents.String(),
		target.ManagerAddress: p.managerAddress(),
	})

	return all
}

// addRecipeImage adds to all the image of a machine that runs recipes. described holds the properties from the model.
func addRecipeImage(all, described map[string]string) {
	pushed, _ := pushedImage(all, described)
	if all[cluster.ImageKey]+pushed == "" && cmp.Or(described[modelImage], cluster.StockImage) == cluster.StockImage {
		// Recipes find the same programs as in the containers of a lab.
		packages := slices.Concat(hostimage.Minimal, targetkeys.Items(all[target.PackagesKey]))
		all[target.PackagesKey] = strings.Join(packages, ", ")
	}

	named := described[modelImage]
	if stock := debian.Numbered(described[debian.Key]).Image(); stock != cluster.StockImage {
		named = cmp.Or(named, stock)
	}

	copyNonEmpty(all, map[string]string{cluster.ImageKey: cmp.Or(all[cluster.ImageKey], pushed, named)})
}

// managerAddress returns the address at which machines reach their manager, or "" until the manager is installed in the
// cluster.
func (p *provider) managerAddress() string {
	return cmp.Or(p.Target[target.ManagerAddress], os.Getenv(cluster.ServiceVariable))
}

// Uses returns the ways in which a machine uses this host. Only references in variables count, because no others are
// resolved.
func (p *provider) Uses(properties map[string]string, where func(key string) string) (list []trust.Use) {
	if len(p.Target) == 0 { // without a target, the container platform reports the same uses
		return nil
	}

	for name, value := range platform.Variables(properties, p.Recipes) {
		key := platform.VariablePrefix + name
		for _, r := range secret.HostReferences(value) {
			list = append(list, trust.Use{What: platform.DescribeUse(r), Line: key + " = " + value, Where: where(key)})
		}
	}

	return append(list, lostIsolation(properties, where)...)
}

// Check probes the engine of a target. It returns the name of the cluster for users, and the result of the probe.
func (p *provider) Check(ctx context.Context, c platform.Check) (i18n.Text, []api.Requirement) {
	place := p.engine.Place(c.Properties)
	probe := func(properties map[string]string) error { return p.engine.Probe(ctx, properties) }
	needs := []api.Requirement{c.Probe(place, probe)}

	if needs[0].Problem != "" || c.Element != "" || !c.Named {
		return place, needs
	}

	if target.HasProxy(p.Target) {
		needs = append(needs, p.checkEntrance(ctx)...)
	}

	return place, append(needs, p.checkSharedStorage(ctx, c.Properties)...)
}

// sharedStorageDescriber is an Engine that can find out which storage suits shared folders.
type sharedStorageDescriber interface {
	DescribeSharedStorage(ctx context.Context, properties map[string]string) (i18n.Text, error)
}

// checkSharedStorage says where shared folders are stored, if the engine can tell. It finds no problem, because they
// also work on one node.
func (p *provider) checkSharedStorage(ctx context.Context, properties map[string]string) []api.Requirement {
	engine, canTell := p.engine.(sharedStorageDescriber)
	if !canTell {
		return nil
	}

	found, err := engine.DescribeSharedStorage(ctx, properties)
	if err != nil || found == "" { // The probe has reported a cluster that does not answer.
		return nil
	}

	return []api.Requirement{{Name: "shared folders", Found: found}}
}
