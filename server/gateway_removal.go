package server

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/removal"
)

// maxRestarts is how many times a removal is retried after its manager has died.
const maxRestarts = 3

// handleRemoval answers api.PostRemoval: it removes the application. The manager does the work if one is running or is
// needed.
func (g *Gateway) handleRemoval(ctx context.Context, q api.RemovalRequest, send func(api.RemovalPart) error) error {
	var result api.Removal
	progress := removalProgress(&result, send)

	host := g.Options.Host()
	silent := slog.New(slog.DiscardHandler)
	if f, err := host.Identify(g.Reference); err == nil {
		if err := checkRemoval(ctx, f, q.Volumes); err != nil {
			return err
		}

		if len(q.Lost) == 0 {
			g.startManagerForRemoval(ctx, f, progress.Report)
		}
	}

	f, err := host.Down(ctx, g.Reference, silent, progress, q.Lost...)
	for left := maxRestarts; errors.Is(err, api.ErrManagerEnded) && left > 0; left-- {
		progress.Report("the manager exited unexpectedly")
		if len(q.Lost) == 0 {
			g.startManagerForRemoval(ctx, f, progress.Report)
		}
		f, err = host.Down(ctx, g.Reference, silent, progress, q.Lost...)
	}

	if errors.Is(err, api.ErrNoDeployment) || errors.Is(err, api.ErrMistaken) {
		f, err = g.removeLost(ctx, q, err, progress.Report)
	}

	if errors.Is(err, deployment.ErrShared) {
		l := g.existingLaunchConfig(f)
		l.Attached = true
		if _, err = g.ensureManager(ctx, l, progress.Report); err == nil {
			f, err = host.Down(ctx, f.Reference(), silent, progress)
		}
	}

	if q.Images && (err == nil || errors.Is(err, api.ErrNoDeployment)) {
		if f, planErr := g.plannedDeployment(ctx); planErr == nil {
			_ = f.RemoveImages(ctx) // a server without an engine has no images
		}
	}

	if errors.Is(err, api.ErrNoDeployment) && q.Volumes {
		if f, planErr := g.plannedDeployment(ctx); planErr == nil {
			err = cmp.Or(f.ForgetPorts(), f.ForgetFinishedMove(ctx), err)
		}
	}

	if err != nil {
		return err
	}

	result.Application = api.Application{Name: f.Name, Source: f.Source}
	result.Environment = f.Environment

	result.KeptVolumes, err = f.Volumes().WithProgress(progress.Report).RemoveOrKeep(ctx, q.Volumes)
	if q.Volumes {
		err = errors.Join(err, f.ForgetPorts())
	}

	return cmp.Or(send(api.RemovalPart{Removed: &result}), err)
}

// removalProgress returns a function that sends the progress of a removal to the client, and records failed recipes in
// result.
func removalProgress(result *api.Removal, send func(api.RemovalPart) error) removal.Progress {
	return func(r api.Report) {
		if r.Unclean != "" {
			result.Unclean = append(result.Unclean, r.Unclean)
		}
		_ = send(api.RemovalPart{Text: r.Text}) // the context is canceled if the client disconnects
	}
}

// existingLaunchConfig returns the configuration for a manager that keeps the current settings of a deployment.
func (g *Gateway) existingLaunchConfig(f deployment.Handle) launchConfig {
	known := api.ManagerRequest{Known: true}
	return launchConfig{ManagerRequest: known, Root: g.Options.Root, Source: f.Source, Environment: f.Environment}
}

// startManagerForRemoval starts the manager of an environment if one is needed to run the stop and undeploy recipes. If
// that fails, deployment.Host.Down reports that the recipes are skipped.
func (g *Gateway) startManagerForRemoval(ctx context.Context, f deployment.Handle, progress func(i18n.Text)) {
	if !f.NeedsManagerToEnd(time.Now()) {
		return
	}

	if _, _, err := f.OnHost().FindManager(ctx, "", f.Reference()); !errors.Is(err, api.ErrNoManager) {
		return
	}

	progress("starting its manager, so that the stop and undeploy recipes run")
	_, err := g.ensureManager(ctx, g.existingLaunchConfig(f), progress)
	if err == nil {
		err = f.Manager().AwaitAgents(ctx, progress)
	}
	if err != nil {
		progress(i18n.FromError(err))
	}
}
