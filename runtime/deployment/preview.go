package deployment

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Planned returns the deployment of an application or, if there is none, the deployment that a first plan would create.
// It only uses the options Root, Source, Domain, Environment, Target, Machines, Recipes and Progress.
func Planned(ctx context.Context, o Options, name string) (Handle, error) {
	source, err := absoluteDir(o.Source)
	if err != nil {
		return Handle{}, err
	}

	dir, err := folderFor(o.Root, o.Domain, source, o.Environment)
	if err != nil {
		return Handle{}, err
	}

	f, err := o.Host().readHandle(dir)
	if errors.Is(err, fs.ErrNotExist) {
		f = o.Host().Handle(Record{Dir: dir})
		f.Domain = o.newDomain(name, source)
		f.Machines, f.Recipes = o.initialPlatform(ctx)
		f.Environment = o.Environment
		f.Target = o.Target
	} else if err != nil {
		return f, err
	}

	f.Application = Application{Name: name, Source: source}
	return f, nil
}

// Retargets reports whether the options have other targets than a deployment.
func (o Options) Retargets(f Record) bool { return o.Target != nil && !maps.Equal(o.Target, f.Target) }

// settingsFingerprint returns a text that changes whenever the files change that a manager reads while it runs.
func (p *planner) settingsFingerprint() string {
	// The plan reports files that cannot be read.
	own, _ := release.FilesDigest(filepath.Join(p.source, ".roboconf"))
	return own + p.digestContext(nil)
}

// changesSettingsOf reports whether the planned files have other settings than a deployment.
func (p *planner) changesSettingsOf(deployed Handle) bool {
	unchanged := planner{Handle: deployed, source: deployed.Source}
	return unchanged.settingsFingerprint() != p.settingsFingerprint()
}

// Preview returns the plan that a manager with these options would make, without needing a manager. It changes nothing.
// It uses the same options as Planned, plus Draft.
func Preview(ctx context.Context, o Options, w release.Wanted) (Plan, error) {
	f, err := o.Host().FindFolder(o.Source, o.Environment)
	if !errors.Is(err, api.ErrNoDeployment) {
		var c Plan
		if err == nil {
			c, err = f.previewExisting(ctx, o, w)
		}

		if f.Dir == "" || !f.Vanished(ctx, err) {
			return c, err
		}
	}

	name, err := checkedApplicationName(cmp.Or(o.Draft, o.Source))
	if err == nil {
		f, err = Planned(ctx, o, name)
	}

	if err != nil {
		return Plan{}, err
	}

	return newPreviewPlanner(f, o, w).previewPlan(ctx, o.Trust, api.App{}, w)
}

// previewExisting implements Preview for a deployment that exists.
func (h Handle) previewExisting(ctx context.Context, o Options, w release.Wanted) (Plan, error) {
	if err := h.CheckOptions(o.Machines, o.Recipes); err != nil {
		if target.OnOneServer(o.Target) && !target.OnOneServer(h.Target) {
			err = api.ErrRefused.Errorf("%s", environment.OneServerAddedText(h.Environment))
		}
		return Plan{}, err
	}

	app, err := h.App(ctx)
	if err != nil {
		return Plan{}, err
	}

	// If the manager is too old to answer, the next manager shows the whole plan.
	if app.Requested == nil && h.Platform().Containers {
		app.Requested, _ = client.Get(ctx, h.Manager(), api.GetRequested, api.None{})
	}

	p := newPreviewPlanner(h, o, w)
	p.retargeted = o.Retargets(h.Record)
	if o.Target != nil {
		p.Target = o.Target
	}

	c, err := p.previewPlan(ctx, o.Trust, app, w)
	c.retargeted = p.retargeted
	c.changesSettings = o.Draft != "" && p.changesSettingsOf(h)

	if reason := h.disconnectionBlocker(p.Record, app); reason != "" {
		c.Blockers = append(c.Blockers, reason)
	}

	now := time.Now()
	if reason := p.earlyRemovalBlocker(h.Record, app, now); reason != "" {
		c.Blockers = append(c.Blockers, reason)
	} else if c.Empty() && c.retargeted {
		notes, _ := p.previewExpiry(now, p.plansProtection())
		c.Notes = slices.Concat(c.Notes, planline.Notes(h.expiredNotes(app, now)), notes)
	}

	return c, err
}

// newPreviewPlanner returns a planner for a process that does not manage the deployment. It has no provider yet.
func newPreviewPlanner(h Handle, o Options, w release.Wanted) *planner {
	h.programs = o.Programs()

	return &planner{
		Handle:       h,
		releases:     h.ReleaseStore(),
		source:       cmp.Or(o.Draft, h.Source),
		pushing:      w.BringsSettings(),
		unadmitted:   o.Unadmitted,
		sharedSecret: o.Secret,
	}
}

// previewPlan opens a separate provider, and returns the plan that brings an application to the planned files.
func (p *planner) previewPlan(ctx context.Context, trusted trust.Store, app api.App, w release.Wanted) (Plan, error) {
	files, t, err := p.readWanted(w, app)
	if err != nil {
		return Plan{}, err
	}

	p.provider = p.openPreviewProvider()
	p.capabilities = platform.CapabilitiesOf(p.provider)
	defer p.provider.Close()

	c, err := p.makePlan(ctx, t, app, files)
	if err != nil {
		return c, err
	}

	if p.retargeted { // The manager also uses the new targets to reach the machines that exist.
		p.inspectTargets(ctx, &c, api.App{})
	}

	err = p.completePlan(ctx, &c, trusted, files)
	return c, err
}

// openPreviewProvider returns a provider that sees the deployment as it is after the plan. The caller closes it.
func (p *planner) openPreviewProvider() platform.Provider {
	h := p.Handle

	if p.hasDraft() { // Files that targets name, such as agents, may only be in the draft so far.
		h.Target = maps.Clone(p.Target)
		for key, value := range p.Target {
			if file, isBelow := strings.CutPrefix(value, p.Source+"/"); isBelow {
				h.Target[key] = filepath.Join(p.source, file)
			}
		}
	}

	d := h.ForPlatform()
	d.End = func(properties map[string]string) time.Time {
		if !h.asksToRemoveExpired() || h.isProtectedAfterPlan(p.pushing) {
			return time.Time{}
		}
		return h.expiryTime(properties)
	}

	return h.Platform().Open(d)
}

// readWanted reads the files that the deployment should have.
func (p *planner) readWanted(w release.Wanted, app api.App) (files release.Choice, t *template.Template, err error) {
	if files, err = p.releases.Choose(w, app, p.source); err == nil {
		t, err = template.Read(files.Dir)
	}

	if err == nil {
		t, err = p.completeTemplate(t, files.Dir)
	}
	if err == nil {
		t, err = p.withRevisions(t, &files)
	}
	if err == nil {
		files.Compare(t, app)
	}

	return files, t, err
}

// completePlan adds to c the secrets and permissions that the user must still provide, and how its files relate to the
// releases.
func (p *planner) completePlan(
	ctx context.Context, c *Plan, trusted trust.Store, files release.Choice,
) (err error) {
	c.Dir, c.release, c.missingSecrets = files.Dir, files, p.missingSecrets(c.secrets)

	if r := files.Target; r != nil {
		c.version = &api.AppVersion{Release: r.Number, Applied: r.Applied, By: r.By, Plan: r.Plan}
		c.version.Restores = files.Kept.RestoredBy(*r)
		c.Notes = append(slices.Clip(c.Notes), planline.Notef(returnNote(*c.version)).About(planline.Detail))
		if r.Result == api.ReleaseFailed || r.Result == api.ReleaseAborted {
			c.Notes = append(c.Notes, planline.Warningf(r.Outcome()))
		}
	}

	c.Notes = slices.Concat(c.Notes, c.rolloutNotes(), p.pushNotes(ctx, *c))
	c.reviewSelection()
	p.planRollback(c, files)
	p.compareWithCurrent(c, files)
	c.untrusted, err = trusted.Missing(p.Source, c.Uses)

	return err
}

// returnNote says which release a plan returns to.
func returnNote(v api.AppVersion) i18n.Text {
	if v.Plan == "" {
		return i18n.Textf("this returns to release %d, the version of %s", v.Release, v.Time())
	}
	return i18n.Textf("this returns to release %d, the version of %s, applied by %s with the plan %s",
		v.Release, v.Time(), v.By, v.Plan)
}
