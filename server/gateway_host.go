package server

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform"
)

// addHostRoutes adds the routes that work even when nothing is deployed.
func (g *Gateway) addHostRoutes(r router) {
	addStream(r, api.PostRestore, g.handleRestore)
	addReply(r, api.GetPreflight, g.handlePreflight)
	addStream(r, api.GetOrphans, g.handleOrphans)
	addAction(r, api.PostClean, g.handleClean)
	addReply(r, api.GetVolumes, g.handleVolumes)
	addStream(r, api.PostVolumeRemoval, g.handleVolumeRemoval)
	addImageRoutes(r, g.findOrPlanDeployment)
	ownerFinder(g.findOwner).addRoutes(r)
	addReply(r, api.GetGenerated, g.handleGeneratedSecrets)
	addReply(r, api.PostTrust, g.handleTrust)

	addAction(r, api.PostTrustRemoval, func(context.Context, api.None) error {
		err := deployment.TrustIn(g.Options.Root).Remove(g.trustKey())
		if errors.Is(err, trust.ErrNone) {
			return api.ErrUntrusted.Errorf("%w", err)
		}
		return err
	})
}

// readEnvironment reads the environment from the client's files, and returns it with the platform of its machines. It
// fails if the environment's targets lack permission to use this host. A user who works on their own host gives that
// permission by naming the environment.
func (g *Gateway) readEnvironment() (e environment.Environment, p platform.Platform, err error) {
	dir, name := g.clientFiles()
	if e, err = environment.Read(dir, name); errors.Is(err, environment.ErrNone) {
		return e, p, err
	} else if err != nil {
		return e, p, api.ErrFiles.Errorf("%w", err)
	}

	source, _ := deployment.SplitReference(g.Reference)

	if p, err = g.Options.Platforms.ForEnvironment(e.Target); err != nil {
		return e, p, i18n.Errorf("push %s: %w", source, err)
	}

	if os.Getenv(api.ByVariable) == "" {
		return e, p, deployment.CheckKubeconfigs(g.Options.Root, g.Reference, e.Target)
	}

	missing, err := deployment.TrustIn(g.Options.Root).Missing(g.trustKey(), deployment.TargetUses(e.Target))
	if err == nil && len(missing) > 0 {
		needed := &trust.Needed{Folder: name, Uses: missing}
		err = api.ErrUntrusted.With("environment", name).Errorf("on the host of its manager, %w", needed)
	}

	return e, p, err
}

// trustKey returns the name under which this host stores the permissions of the environment's targets.
func (g *Gateway) trustKey() string {
	source, name := deployment.SplitReference(g.Reference)
	return deployment.In(trust.Folder(source), name)
}

// handleTrust answers api.PostTrust: it permits everything that the environment's targets use on this host, and returns
// that permission.
func (g *Gateway) handleTrust(context.Context, api.None) (api.Permission, error) {
	e, err := environment.Read(g.clientFiles())
	uploads := deployment.UploadUses(g.Options.Platforms.ForTarget(e.Target))
	p := api.Permission{Folder: g.trustKey(), Uses: append(deployment.TargetUses(e.Target), uploads...)}
	if err != nil || len(p.Uses) == 0 {
		return p, err
	}

	return p, deployment.TrustIn(g.Options.Root).Allow(p.Folder, p.Uses, time.Now())
}

// handlePreflight answers api.GetPreflight: it checks whether the platform of the lab or the environment has what a
// deployment needs.
func (g *Gateway) handlePreflight(ctx context.Context, q api.PreflightQuery) (out api.Preflight, err error) {
	dir, name := g.clientFiles()
	var secrets platform.Secrets
	if o, err := g.findOwner(); err == nil { // the plan reports errors
		secrets = o.Secrets().Value
	}

	if name == "" {
		out.Where, out.Needs = g.Options.Platforms.Find(q.Machines).Check(ctx,
			"", nil, false, secrets, g.Options.Programs())
		if t, err := deployment.ReadTemplate(dir, ""); err == nil { // the plan reports errors
			out.Targets = g.Options.Platforms.CheckTargets(t.Targets, os.LookupEnv, secrets)
		}
		return out, nil
	}

	e, p, err := g.readEnvironment()
	if err != nil {
		return out, err
	}

	if !q.Named {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, api.AnswerTimeout)
		defer cancel()
	}

	out.Where, out.Needs = p.Check(ctx, name, e.Target, q.Named, secrets, g.Options.Programs())
	return out, nil
}

// findOrPlanDeployment returns the existing deployment or, if there is none, the deployment that a push to the
// environment would create.
func (g *Gateway) findOrPlanDeployment(ctx context.Context) (deployment.Handle, error) {
	f, err := g.findDeployment()
	if _, name := g.clientFiles(); errors.Is(err, api.ErrNoDeployment) && name != "" {
		return g.plannedDeployment(ctx)
	}
	return f, err
}

// plannedDeployment returns the deployment that the client's files would create.
func (g *Gateway) plannedDeployment(ctx context.Context) (deployment.Handle, error) {
	l, err := g.launchConfigFor(api.ManagerRequest{})
	if err != nil {
		return deployment.Handle{}, err
	}

	dir, _ := g.clientFiles()
	app := load.Dir(os.DirFS(dir), load.Options{}, nil).App.Descriptor.Name
	return deployment.Planned(ctx, l.deploymentOptions(g.Program, nil), app)
}

// handleGeneratedSecrets answers api.GetGenerated with the generated secrets. Like volumes, they outlive the
// deployment.
func (g *Gateway) handleGeneratedSecrets(ctx context.Context, _ api.None) ([]api.GeneratedSecret, error) {
	f, err := g.findDeployment()
	if errors.Is(err, api.ErrNoDeployment) {
		if planned, failed := g.plannedDeployment(ctx); failed == nil && planned.Name != "" {
			f = planned
			err = nil
		}
	}

	if err != nil {
		return nil, err
	}

	return f.Generated().List(f.Name)
}

// findOrphans returns the orphaned resources of the deployment. If nothing is deployed, the deployment is identified by
// the environment in the client's files.
func (g *Gateway) findOrphans(ctx context.Context) ([]deployment.Orphan, error) {
	f, err := g.findOrPlanDeployment(ctx)
	if err != nil {
		return nil, err
	}
	return deployment.Orphans(ctx, f)
}

// handleOrphans answers api.GetOrphans with the orphaned resources of the deployment.
func (g *Gateway) handleOrphans(ctx context.Context, _ api.None, send func(api.Orphan) error) error {
	list, err := g.findOrphans(ctx)
	for _, o := range list {
		if err := send(o.Orphan); err != nil {
			return err
		}
	}
	return err
}

// handleClean answers api.PostClean: it removes the orphans that the request lists and allows. It searches for orphans
// again first, because a manager may have started to use one of them.
func (g *Gateway) handleClean(ctx context.Context, q api.CleanRequest) error {
	list, err := g.findOrphans(ctx)
	for _, o := range list {
		seen := slices.ContainsFunc(q.Orphans, func(s api.Orphan) bool {
			return s.Kind == o.Kind && s.ID == o.ID && s.Path == o.Path && s.Deployment == o.Deployment
		})
		if seen && q.Allows(o.Orphan) {
			err = errors.Join(err, o.Remove(ctx))
		}
	}

	return err
}
