package server

import (
	"cmp"
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/changes"
	"github.com/roboconf/workbench/runtime/deployment"
)

// diff compares two sets of files. Only those who may send files may read their lines.
func diff(ctx context.Context, view deployment.View, q api.DiffQuery, last deployment.Plan) (api.Diff, error) {
	c, err := deployment.Compare(ctx, view, q, last)
	if err != nil || c.From == 0 {
		return c.Diff, err
	}

	folder := cmp.Or(c.New.Folder, c.Old.Folder)
	c.Files, err = changes.Application(ctx, c.OldDir, c.NewDir, view.Current().Environment, folder)
	if api.Require(ctx, api.Author) != nil {
		changes.WithoutLines(c.Files)
	}

	return c.Diff, err
}

func (d managed) diff(ctx context.Context, q api.DiffQuery) (api.Diff, error) {
	return diff(ctx, d.Running, q, d.Proposed())
}

func (g *Gateway) diff(ctx context.Context, q api.DiffQuery) (api.Diff, error) {
	f, err := g.find()
	if err != nil {
		return api.Diff{}, err
	}

	if last, there := g.kept(); there || q.Digest == "" {
		return diff(ctx, f, q, last)
	}

	return ask(ctx, f, api.GetDiff, q, nil)
}
