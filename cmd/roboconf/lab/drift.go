package lab

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/tui/live"
)

var _ live.Watched = (*Run)(nil)

// Drifts returns what others changed at the machines of an environment. Those of this host are always compared with what runs.
func (r *Run) Drifts(ctx context.Context) ([]live.Drift, error) {
	if r.folder.Environment == "" {
		return nil, nil
	}
	found, err := deployment.ReadDrifts(ctx, r.folder)
	list := make([]live.Drift, len(found))
	for i, d := range found {
		list[i] = live.Drift{Path: d.Path, What: d.What, Want: d.Want, Has: d.Has, Choices: d.Choices()}
	}
	return list, err
}

// Resolve does something about one of them.
func (r *Run) Resolve(d live.Drift, choice string) live.Work {
	return func(ctx context.Context, _ func(string)) error {
		return deployment.ResolveDrift(ctx, r.folder, api.DriftRequest{Drift: api.Drift{Path: d.Path, What: d.What, Want: d.Want, Has: d.Has}, Choice: choice})
	}
}
