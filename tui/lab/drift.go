package lab

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/tui/live"
)

var _ live.Watched = (*Run)(nil)

// Drifts returns the changes that were made to the machines of an environment outside of Roboconf. For a lab it returns
// nothing, because the machines of this host are always compared with what runs.
func (r *Run) Drifts(ctx context.Context) ([]live.Drift, error) {
	if r.status.Environment == "" {
		return nil, nil
	}

	found, err := client.Get(ctx, r.client, api.GetDrifts, api.None{})
	list := make([]live.Drift, len(found))
	for i, d := range found {
		list[i] = live.Drift{Path: d.Path, What: d.What, Want: d.Want, Has: d.Has, Choices: d.Choices()}
	}

	return list, err
}

// Resolve returns the work that applies a choice, such as a repair, to a drift.
func (r *Run) Resolve(d live.Drift, choice string) live.Work {
	confirmed := r.confirmedName
	return func(ctx context.Context, _ func(i18n.Text)) error {
		ctx = api.WithConfirmation(ctx, confirmed)
		drift := api.Drift{Path: d.Path, What: d.What, Want: d.Want, Has: d.Has}
		return client.Post(ctx, r.client, api.PostDrift, api.DriftRequest{Drift: drift, Choice: choice})
	}
}
