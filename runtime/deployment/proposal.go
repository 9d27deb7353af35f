package deployment

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// proposalTTL is how long a proposed plan may be applied without checking quotas, prices and hosts again.
const proposalTTL = 5 * time.Minute

// proposal is the plan that was most recently made for a client, with a digest of its inputs.
type proposal struct {
	plan      Plan
	inputs    [sha256.Size]byte
	createdAt time.Time
}

// WithFiles returns a copy of s whose plans use the files in the folder draft, or the application's own files if draft
// is empty. For unadmitted, see Options.Unadmitted.
func (s *Running) WithFiles(draft string, unadmitted bool) *Running {
	with := *s
	with.draft = draft
	with.unadmitted = unadmitted
	return &with
}

// newPlanner returns the planner for a request, with the files that WithFiles has chosen.
func (s *Running) newPlanner(w release.Wanted) *planner {
	return &planner{
		Handle:       s.Current(),
		provider:     s.provider,
		capabilities: s.capabilities,
		releases:     s.ReleaseStore(),
		source:       cmp.Or(s.draft, s.Source),
		pushing:      w.BringsSettings() || s.draft != "",
		unadmitted:   s.unadmitted,
		sharedSecret: s.opt.Secret,
	}
}

// Propose returns the plan that Update would apply with these parameters. It caches the plan, and does not change the
// deployment.
func (s *Running) Propose(ctx context.Context, w release.Wanted) (Plan, error) {
	p := s.newPlanner(w)
	app := s.Present()
	files, t, err := p.readWanted(w, app)
	if err != nil {
		return Plan{}, err
	}

	inputs := p.inputsDigest(t, app, files)

	c, err := p.makePlan(ctx, t, app, files)
	if err != nil {
		return c, err
	}

	own := s.Current()
	c.changesSettings = (s.draft != "" && !w.Foreign && p.changesSettingsOf(own)) ||
		(w.BringsSettings() && !c.New && own.hasOtherSettings(p.source))
	err = p.completePlan(ctx, &c, s.opt.Trust, files)
	s.proposed.Store(&proposal{c, inputs, time.Now()})

	return c, err
}

// Proposed returns the latest plan of Propose, or the zero value if there is none.
func (s *Running) Proposed() Plan {
	if p := s.proposed.Load(); p != nil {
		return p.plan
	}
	return Plan{}
}

// Plan reads the folder of the application again and returns the steps that bring the deployment to its state, for
// Apply. It stores the files and does not change the deployment.
func (s *Running) Plan(ctx context.Context) (Plan, error) { return s.planFor(ctx, release.Wanted{}) }

// planFor is like Plan, but takes the parameters of Update. It reuses the proposed plan if its inputs have not changed.
func (s *Running) planFor(ctx context.Context, w release.Wanted) (Plan, error) {
	p := s.newPlanner(w)
	files, err := p.releases.Choose(w, s.Present(), p.source)
	if err != nil {
		return Plan{}, err
	}

	t, err := s.manager.LoadWithTargetSuffix(ctx, files.Dir, true, s.uniqueName("", ""))
	if err == nil {
		t, err = p.completeTemplate(t, files.Dir)
	}
	if err == nil {
		t, err = p.withRevisions(t, &files)
	}
	if err == nil {
		err = s.writeDurations(t.App)
	}

	if err != nil {
		return Plan{}, err
	}

	app, _ := s.manager.App(s.Name)
	files.Compare(t, app)
	if proposed := s.proposed.Swap(nil); proposed.isCurrent(p.inputsDigest(t, app, files)) {
		c := proposed.plan
		c.files = withInstances(c.address.applyTo(t), c.files.App.Instances) // The plan may have selected some services.
		c.release = files
		return c, nil
	}

	c, err := p.makePlan(ctx, t, app, files)
	if err == nil {
		err = p.completePlan(ctx, &c, s.opt.Trust, files)
	}

	return c, err
}

// isCurrent reports whether the proposed plan would be the same if it were made now. That is never assumed for a plan
// that is blocked, or that relies on unknown states. p may be nil.
func (p *proposal) isCurrent(inputs [sha256.Size]byte) bool {
	return p != nil && p.inputs == inputs && time.Since(p.createdAt) < proposalTTL &&
		p.plan.blockedError() == nil && p.plan.Unknown == nil && !p.plan.dataLoss.IsUncertain()
}

// inputsDigest returns a digest of everything on this host that a plan depends on.
func (p *planner) inputsDigest(t *template.Template, app api.App, files release.Choice) [sha256.Size]byte {
	flags := []bool{
		files.Restart, files.AtOnce, files.Back, files.Live, files.FreePorts, files.NoRollback, p.unadmitted, p.pushing,
		files.NoDeps, files.ForOneOff,
	}
	return sha256.Sum256(fmt.Appendf(nil, "%q %q %d %q %d %t %q %q %q %q %q", files.Content, files.Dir, files.Release,
		app.Name, app.Version, flags, p.digestContext(t.Targets), p.settingsFingerprint(),
		files.Revisions, files.Services, p.grantedSecretsWith(p.plannedSettingsDir())))
}
