package server

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// giveUpHost makes the deployment give up a lost host, after checking the confirmation that the environment requires.
func giveUpHost(ctx context.Context, d *deployment.Running, q api.LostHostRequest) (api.LostHost, error) {
	machine, err := d.MachineOn(q.Host)
	if err == nil {
		err = requireConfirmation(ctx, d.Current().Record,
			i18n.Textf("give up the host %s with the machine %s", machine.ID, machine.Key.Scope))
	}

	if err != nil {
		return api.LostHost{}, err
	}

	return d.GiveUp(ctx, machine)
}

// handleLostHost forwards api.PostLostHost to the manager.
func (g *Gateway) handleLostHost(ctx context.Context, q api.LostHostRequest) (api.LostHost, error) {
	f, err := g.findDeployment()
	if err != nil {
		return api.LostHost{}, err
	}
	return askManager(ctx, f, api.PostLostHost, q, nil)
}
