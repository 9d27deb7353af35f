package server

import (
	"cmp"
	"context"
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// findLostApps returns the applications of this host whose state folder was deleted while they were running.
func (g *Gateway) findLostApps(ctx context.Context) deployment.Lost {
	var target map[string]string
	if _, name := g.clientFiles(); name != "" {
		e, _, err := g.readEnvironment()
		if err != nil {
			return nil // only the environment's files say which engine to ask
		}
		target = e.Target
	}

	ctx, cancel := context.WithTimeout(ctx, api.AnswerTimeout)
	defer cancel()

	return g.Options.Host().Lost(ctx, target)
}

// handleStatus answers api.GetStatus. If the state folder was deleted but the containers are still running, the error
// says so, instead of claiming that nothing is deployed.
func (g *Gateway) handleStatus(ctx context.Context, q api.None) (api.Status, error) {
	f, err := g.findDeployment()
	if errors.Is(err, api.ErrNoDeployment) {
		return api.Status{}, cmp.Or(g.findLostApps(ctx).Of(g.Reference).Err(), err)
	}
	if err != nil {
		return api.Status{}, err
	}

	return readStatus(ctx, f, q)
}

// removeLost removes an application whose state folder was deleted. If the application is not in that situation, it
// returns the error notFound.
func (g *Gateway) removeLost(
	ctx context.Context, q api.RemovalRequest, notFound error, progress func(i18n.Text),
) (deployment.Handle, error) {
	lost := g.findLostApps(ctx)
	record, found := lost.Find(g.Reference)
	if !found {
		return deployment.Handle{}, notFound
	}

	f := g.Options.Host().Handle(record)
	if err := checkRemoval(ctx, f, q.Volumes); err != nil {
		return f, err
	}

	return f, lost.Remove(ctx, f, progress)
}
