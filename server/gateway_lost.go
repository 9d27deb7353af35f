package server

import (
	"cmp"
	"context"
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// lost returns the applications of this host whose state folder was deleted while they ran.
func (g *Gateway) lost(ctx context.Context) deployment.Lost {
	var target map[string]string
	if _, name := g.files(); name != "" {
		e, _, err := g.environment()
		if err != nil {
			return nil // only its files say which engine to ask
		}
		target = e.Target
	}

	ctx, cancel := context.WithTimeout(ctx, api.AnswerTimeout)
	defer cancel()

	return g.Options.Host().Lost(ctx, target)
}

// status returns the status of the deployment. It does not claim that there is none while its containers run.
func (g *Gateway) status(ctx context.Context, q api.None) (api.Status, error) {
	f, err := g.find()
	if errors.Is(err, api.ErrNoDeployment) {
		return api.Status{}, cmp.Or(g.lost(ctx).Of(g.Reference).Err(), err)
	}
	if err != nil {
		return api.Status{}, err
	}

	return status(ctx, f, q)
}

// removeLost removes the application if its state is lost. Otherwise it returns notFound.
func (g *Gateway) removeLost(
	ctx context.Context, q api.RemovalRequest, notFound error, progress func(i18n.Text),
) (deployment.Handle, error) {
	lost := g.lost(ctx)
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
