package lab

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/tui/live"
)

var _ live.Versioned = (*Run)(nil)

// Releases returns the releases that the deployment keeps.
func (r *Run) Releases(ctx context.Context) ([]api.Release, error) {
	list, err := client.Get(ctx, r.client, api.GetReleases, api.None{})
	if r.deployment.NameSources != nil {
		r.deployment.NameSources(ctx, list)
	}
	return list, err
}

// Diff returns what a release has changed. For release 0, it builds the saved files and returns what they would change.
func (r *Run) Diff(ctx context.Context, release int) (api.Diff, error) {
	q := api.DiffQuery{Release: release}
	if release == 0 {
		p, err := r.plan(ctx, api.PlanQuery{})
		if err != nil {
			return api.Diff{}, err
		}
		q.Digest = p.Digest
	}

	return client.Get(ctx, r.client, api.GetDiff, q)
}

// IsBehind reports whether the saved files are known to differ from the last release. It neither builds nor changes
// anything.
func (r *Run) IsBehind(ctx context.Context) bool {
	p, err := client.Get(ctx, r.client, api.GetPlan, reloadQuery)
	if api.Arg(err, api.ArgUnbuilt) != "" || (err == nil && !p.Same && !p.Empty) {
		return true
	}

	list, _ := client.Get(ctx, r.client, api.GetReleases, api.None{}) // an older manager has no releases
	return len(list) > 0 && r.deployment.SourceDiffers != nil &&
		r.deployment.SourceDiffers(ctx, list[len(list)-1].Origin)
}
