package deployment

import (
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/deployment/website"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
)

// This file connects package website to a deployment.

// siteStore returns the store of what the proxy of one server serves for the application.
func (f Record) siteStore() website.Store {
	return website.Store{
		File:            f.path(f.uniqueName("proxy", ".json")),
		MaintenanceFile: f.path(f.uniqueName("maintenance", ".json")),
		Target:          f.Target,
	}
}

// ingressSettings returns the settings of the proxy for the files in a folder.
func (f Record) ingressSettings(dir string) (ingress.Settings, error) {
	isStoredRelease := strings.HasPrefix(dir, f.path(f.uniqueName("versions", "")))
	return f.siteStore().Settings(isStoredRelease)
}

// proxyOf returns the proxy in front of the machines of a provider, or nil if they have none.
//
// The proxy is not among platform.Capabilities, because package ingress imports package platform.
func (f Record) proxyOf(provider platform.Provider) ingress.Provider {
	proxy, hasProxy := provider.(ingress.Provider)
	if !hasProxy || !target.HasProxy(f.Target) || f.Recipes != Run {
		return nil
	}
	return proxy
}

// completeForProxy returns the result of withImages, with the names and the ports that a proxy requires.
func (h Handle) completeForProxy(t *template.Template, dir string) (*template.Template, error) {
	refusal := func(err error) error {
		return api.ErrRefused.Errorf("%s: %w", config.Path(config.Environments, h.Environment), err)
	}

	settings, err := h.ingressSettings(dir)
	if err != nil {
		return nil, refusal(err)
	}

	t, err = h.withImages(settings.AllowNames(t, h.siteStore().ServerName()), dir)
	if err != nil {
		return nil, err
	}

	t, err = settings.Apply(t)
	if err != nil {
		return nil, refusal(err)
	}

	return t, nil
}

// withPageChecks applies web.check of an environment that has no proxy.
func (h Handle) withPageChecks(t *template.Template, dir string) (*template.Template, error) {
	changes, err := environment.ReadChanges(dir, h.Environment)
	if err != nil || changes.CheckPath == "" || !h.runsImages() {
		return t, err
	}

	t, err = ingress.CheckPages(t, changes.CheckPath)
	if err != nil {
		return nil, api.ErrRefused.Errorf("%s: %w", config.Path(config.Environments, h.Environment), err)
	}

	return t, nil
}

// planSite adds to c which ports are open on one server, and why HTTP clients would not reach the application.
func (p *planner) planSite(ctx context.Context, c *Plan, files release.Choice) error {
	proxy := p.proxyOf(p.provider)
	if proxy == nil {
		return nil
	}

	settings, _ := p.ingressSettings(files.Dir) // completeForProxy has checked the settings.
	review, err := p.siteStore().Review(ctx, proxy.Site(p.Name), website.Change{
		Environment: p.Environment,
		Settings:    settings,
		Template:    c.files,
		AsDeployed:  asDeployed(c.files, c.Before),
		Before:      c.Before,
		Diff:        c.Diff,
		Carried:     p.carriedNames(),
		IsFirst:     c.New,
		IsRollback:  files.Back,
		AtOnce:      files.AtOnce,
	})

	c.Notes = append(c.Notes, review.Notes...)
	c.Blockers = append(c.Blockers, review.Blockers...)
	c.settingsPlan.changed = appendNew(c.settingsPlan.changed, review.ChangedKeys)
	c.setsSite = review.NeedsApply

	return err
}

// Proxied returns the paths of the instances that get requests from the proxy of one server before the plan.
func (c Plan) Proxied() (paths []string) {
	for _, b := range ingress.Backends(c.Before) {
		paths = append(paths, b.Instances...)
	}
	return paths
}

// DelaysRequests reports whether the proxy of one server delays requests until an interruption is over, instead of
// failing them.
func (c Plan) DelaysRequests(seen visit.Result) bool {
	isShortRestart := seen.Reason == visit.Restarts && !seen.Lasting && seen.Seconds < upstream.HoldTime.Seconds()
	return isShortRestart && slices.Contains(c.Proxied(), seen.Path)
}

// proxy returns the proxy in front of the machines, or nil if they have none.
func (s *Running) proxy() ingress.Provider { return s.Current().proxyOf(s.provider) }

// addSiteHealth adds the last known state of the proxy and the certificates to a status.
func (s *Running) addSiteHealth(st *api.Status) {
	health := s.site.Health()
	st.Certificates = health.Certificates
	st.ProxyProblem = health.ProxyProblem
}

// siteHook returns a hook of the manager that prepares the proxy for a change of an instance, or nil without a proxy.
// The hook waits until managerReady is closed, because the operations of an earlier process resume while the manager
// opens.
func (s *Running) siteHook(
	managerReady <-chan struct{}, prepare func(site *website.Keeper, ctx context.Context, path string),
) func(ctx context.Context, app, path string) {
	if s.proxy() == nil {
		return nil
	}

	return func(ctx context.Context, app, path string) {
		select {
		case <-managerReady:
		case <-ctx.Done():
			return
		}

		if site := s.forEvent(app).site; site != nil { // A removed application has no site.
			prepare(site, ctx, path)
		}
	}
}

// confineToServer applies the rules of one server to the properties of a new machine, in place, and returns them.
func (s *Running) confineToServer(properties map[string]string) map[string]string {
	if proxy, onServer := s.proxy().(ingress.ServerProvider); onServer {
		settings, _ := ingress.Read(ingress.KeysOf(s.Target)) // After an error, fewer ports are public.
		settings.Confine(properties, proxy.Gateway())
	}
	return properties
}

// removeCertificates removes the certificates of one server, unless it still serves an application.
func (h Handle) removeCertificates(ctx context.Context) error {
	provider := h.openProvider(nil)
	defer provider.Close()

	if proxy, onServer := h.proxyOf(provider).(ingress.ServerProvider); onServer {
		return proxy.RemoveCertificates(ctx)
	}

	return nil
}
