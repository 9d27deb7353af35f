package deployment

import (
	"context"
	"path/filepath"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// These are set by the external tests, because the server imports this package.
var (
	ListenInTests  func(*Running) (Listener, error)
	ConnectInTests func(ctx context.Context, o Options, reference string) *client.Client
)

func gateway(ctx context.Context, f Record) *client.Client {
	return ConnectInTests(ctx, Options{Root: filepath.Dir(f.Dir), Platforms: f.platforms, Brokers: f.drivers}, f.Reference())
}

func ReadStatus(ctx context.Context, f Record) (api.Status, error) {
	return gateway(ctx, f).Status(ctx)
}

func ReadPlan(ctx context.Context, o Options) (api.Plan, error) {
	c, err := Preview(ctx, o, false, false)
	return c.Summary(), err
}

func Propose(ctx context.Context, f Record, back bool) (api.Plan, error) {
	return client.Get(ctx, f.Manager(), api.GetPlan, api.PlanQuery{Back: back})
}

type UpdateQuery struct {
	Digest  string
	Started bool
}

func Update(ctx context.Context, f Record, q UpdateQuery, show func(api.Plan), _ func(string)) error {
	request := api.ApplyRequest{Approval: api.Approval{Digest: q.Digest}, Started: q.Started}
	return client.Stream(ctx, f.Manager(), api.PostApply, request, func(part api.ApplyPart) error {
		if part.Plan != nil {
			show(*part.Plan)
		}
		if part.Stuck {
			return api.ErrStuck
		}
		return nil
	})
}

func ReadDrifts(ctx context.Context, f Record) ([]api.Drift, error) {
	return client.Get(ctx, f.Manager(), api.GetDrifts, api.None{})
}

func ResolveDrift(ctx context.Context, f Record, q api.DriftRequest) error {
	return client.Post(ctx, f.Manager(), api.PostDrift, q)
}

func Why(ctx context.Context, f Record, path string) (api.Explanation, error) {
	return client.Get(ctx, gateway(ctx, f), api.GetWhy, api.PathQuery{Path: path})
}
