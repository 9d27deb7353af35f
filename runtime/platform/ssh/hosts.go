package ssh

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// Hosts returns the provider itself, which knows which hosts have the data of machines.
func (p *Provider) Hosts() platform.Hosts { return p }

// AllowMoves lets new machines of an application start on hosts that lack their data. It replaces the moves that were
// allowed before.
func (p *Provider) AllowMoves(app string, moves []platform.Move) error {
	hosts := map[string]string{}
	for _, m := range moves {
		hosts[m.Path] = m.Host
	}
	return p.machines.AllowMoves(app, hosts)
}

// GiveUp makes a machine count as terminated, unless its host answers. The machine is removed when the host is back.
func (p *Provider) GiveUp(ctx context.Context, s target.Spec) error {
	if err := p.machines.GiveUp(ctx, s); err != nil {
		return i18n.Errorf("give up the host %s: %w", s.ID, err)
	}
	return nil
}

// HasVolumes reports whether a machine of the application is known to have had volumes. It also returns true if the
// records cannot be read.
func (p *Provider) HasVolumes(app string) bool {
	known, err := p.machines.KnownVolumes(app)
	return len(known) > 0 || err != nil
}

// pools returns the targets that are pools of existing hosts, because an environment may have clouds too.
func (p *Provider) pools() (list []map[string]string) {
	for _, properties := range target.Each(p.deployment.Target) {
		if platform.HandlerOf(properties) == sshtarget.Name {
			list = append(list, p.Complete(properties))
		}
	}
	return list
}

func (p *Provider) listsHost(host string) bool {
	return slices.ContainsFunc(p.pools(), func(pool map[string]string) bool { return sshtarget.ListsHost(pool, host) })
}

// FreeVolumes returns the volumes of an application that no machine uses, including the volumes on hosts that have left
// the environment.
func (p *Provider) FreeVolumes(ctx context.Context, app string) (list []platform.HostVolume, err error) {
	add := func(pool map[string]string, v sshtarget.Volume) {
		name := v.Host + ":" + v.Folder
		if slices.ContainsFunc(list, func(has platform.HostVolume) bool { return has.Name == name }) {
			return // two targets may share a host
		}

		list = append(list, platform.HostVolume{
			Volume: api.Volume{
				Name:       name,
				Deployment: v.Domain,
				App:        app,
				Path:       v.Scope,
				Folder:     v.Folder,
				Host:       v.Host,
				Stays:      v.Stays,
			},
			Remove: func(ctx context.Context) error {
				own := Open(p.deployment) // p may be closed by now
				defer own.Close()
				if err := own.machines.RemoveVolume(ctx, pool, v); err != nil {
					return i18n.Errorf("remove the volume %s: %w", name, err)
				}

				return nil
			},
		})
	}

	for _, pool := range p.pools() {
		if pool, err = p.deployment.Secrets.Resolve(pool); err != nil {
			return list, err
		}

		free, err := p.machines.FreeVolumes(ctx, pool, app)
		if err != nil {
			return list, err
		}

		for _, v := range free {
			add(pool, v)
		}
	}

	known, err := p.machines.KnownVolumes(app)
	for _, v := range known {
		if !p.listsHost(v.Host) {
			v.Stays = "its host has left the environment"
			add(nil, v)
		}
	}

	return list, err
}

// reclaimInterval is how often the hosts that were given up are tried again.
const reclaimInterval = 15 * time.Second

// reclaimLoop removes the machines on hosts that were given up as soon as these hosts are back. It runs until ctx is
// canceled.
func (p *Provider) reclaimLoop(ctx context.Context) {
	resolved := map[string]string{}
	for retry.Sleep(ctx, reclaimInterval) == nil {
		for _, m := range p.machines.LostMachines() {
			properties := p.Properties(manager.Machine{
				Path:      m.Key.Scope,
				Component: m.Component,
				MachineID: m.Host,
			}, nil)

			if p.resolveSecrets(properties, resolved) {
				_ = p.machines.Reclaim(ctx, properties, m) // most such hosts never answer
			}
		}
	}
}
