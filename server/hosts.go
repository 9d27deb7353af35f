package server

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// giveUp gives up a host, after the confirmation that its environment wants.
func giveUp(ctx context.Context, d *deployment.Running, q api.LostHostRequest) (api.LostHost, error) {
	machine, err := d.MachineOn(q.Host)
	if err == nil {
		err = confirm(ctx, d.Current().Record,
			i18n.Textf("give up the host %s with the machine %s", machine.ID, machine.Key.Scope))
	}

	if err != nil {
		return api.LostHost{}, err
	}

	return d.GiveUp(ctx, machine)
}

func (g *Gateway) giveUp(ctx context.Context, q api.LostHostRequest) (api.LostHost, error) {
	f, err := g.find()
	if err != nil {
		return api.LostHost{}, err
	}
	return ask(ctx, f, api.PostLostHost, q, nil)
}
