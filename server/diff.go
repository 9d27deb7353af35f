package server

import (
	"cmp"
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/changes"
	"github.com/roboconf/workbench/runtime/deployment"
)

// compareFiles compares the two versions of an application's files that the query selects. Callers without the author
// role, who may not send files, see which files changed but not their lines.
func compareFiles(
	ctx context.Context, view deployment.View, q api.DiffQuery, lastPlan deployment.Plan,
) (api.Diff, error) {
	c, err := deployment.Compare(ctx, view, q, lastPlan)
	if err != nil || c.From == 0 {
		return c.Diff, err
	}

	folder := cmp.Or(c.New.Folder, c.Old.Folder)
	c.Files, err = changes.Application(ctx, c.OldDir, c.NewDir, view.Current().Environment, folder)
	if api.Require(ctx, api.Author) != nil {
		changes.RemoveHunks(c.Files)
	}

	return c.Diff, err
}

// handleDiff answers api.GetDiff in the manager.
func (d managedApp) handleDiff(ctx context.Context, q api.DiffQuery) (api.Diff, error) {
	return compareFiles(ctx, d.Running, q, d.Proposed())
}

// handleDiff answers api.GetDiff. It forwards the request only if it is about a plan that the manager made.
func (g *Gateway) handleDiff(ctx context.Context, q api.DiffQuery) (api.Diff, error) {
	f, err := g.findDeployment()
	if err != nil {
		return api.Diff{}, err
	}

	if last, there := g.localPlan(); there || q.Digest == "" {
		return compareFiles(ctx, f, q, last)
	}

	return askManager(ctx, f, api.GetDiff, q, nil)
}
