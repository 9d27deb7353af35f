package deployment

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
)

const servedFormat = 1

// served is what the proxy of one server has for an application. After a refused certificate, the environment has other
// settings.
type served struct {
	Version int               `json:"version"` // 0 if it has nothing
	Keys    map[string]string `json:"keys"`    // see ingress.SiteKeys
	URL     string            `json:"url"`
	Server  string            `json:"server"` // see serverName
}

func (f Record) servedFile() string { return f.path(f.own("proxy", ".json")) }

func (f Record) served() (served, error) {
	if !target.OnOneServer(f.Target) {
		return served{}, nil
	}
	return jsonfile.Read[served](f.servedFile(), servedFormat)
}

// siteURL returns the address of the application in the proxy; "" for none.
func (f Record) siteURL() string {
	was, _ := f.served() // a plan reports errors
	if now := ingress.ReachedAt(); was.URL != "" && now != "" && now != was.Server {
		with, _ := ingress.Read(was.Keys) // they were valid
		return with.URL(now)
	}
	return was.URL
}

// serverName returns how users reach the server. A manager that starts with its host may not be told.
func (f Record) serverName() string {
	was, _ := f.served() // a plan reports errors
	return cmp.Or(ingress.ReachedAt(), was.Server, ingress.ServerName())
}

// ingressFor returns the settings for the files in a folder. A kept release gets the names that are served.
func (f Record) ingressFor(dir string) (ingress.Settings, error) {
	keys := target.ServerSettings(f.Target)
	if was, _ := f.served(); was.Version != 0 && strings.HasPrefix(dir, f.path(f.own("versions", ""))) {
		for _, key := range ingress.SiteKeys {
			keys[key] = was.Keys[key]
		}
	}
	return ingress.Read(keys)
}

// Proxied returns the paths of the instances that get visitors from the proxy of one server before the plan.
func (c Plan) Proxied() (paths []string) {
	for _, b := range ingress.Backends(c.Before) {
		paths = append(paths, b.Instances...)
	}
	return paths
}

// Holds reports whether the proxy of one server lets requests wait for the end of an interruption.
func (c Plan) Holds(seen visit.Result) bool {
	return seen.Reason == visit.Restarts && !seen.Lasting && seen.Seconds < upstream.HoldTime.Seconds() &&
		slices.Contains(c.Proxied(), seen.Path)
}

// siteKeys returns the ingress.SiteKeys of the environment.
func (f Record) siteKeys() map[string]string {
	keys := target.ServerSettings(f.Target)
	maps.DeleteFunc(keys, func(key, _ string) bool { return !slices.Contains(ingress.SiteKeys, key) })
	return keys
}

// proxyOf returns a provider if its machines are behind the proxy of one server; otherwise nil.
func (f Record) proxyOf(where platform.Provider) ingress.Provider {
	if proxy, ok := where.(ingress.Provider); ok && target.OnOneServer(f.Target) && f.Recipes == Run {
		return proxy
	}
	return nil
}

// completedOnServer is Record.withImages, with the names and the ports of one server.
func (f *Record) completedOnServer(t *template.Template, dir string) (*template.Template, error) {
	with, err := f.ingressFor(dir)
	if err == nil {
		if t, err = f.withImages(with.AllowNames(t, f.serverName()), dir); err != nil {
			return nil, err
		}
		t, err = with.Apply(t)
	}

	if err != nil {
		return nil, api.ErrRefused.Errorf("%s: %w", config.Path(config.Environments, f.Environment), err)
	}

	return t, nil
}

// planSite adds to a plan what is open on one server, and why visitors would not reach the application.
func (f *Record) planSite(ctx context.Context, where platform.Provider, c *Plan, files release.Choice) error {
	proxy := f.proxyOf(where)
	if proxy == nil {
		return nil
	}

	with, _ := f.ingressFor(files.Dir) // completedOnServer has checked them

	was, err := f.served()
	if err != nil {
		return err
	}

	c.Notes = slices.Concat(c.Notes, ingress.DevelopmentNotes(c.from, f.Environment),
		with.PortNotes(asDeployed(c.from, c.Before), f.serverName()))

	if len(ingress.WebMachines(c.from)) == 0 {
		return nil
	}

	c.Notes = append(c.Notes, ingress.HoldNotes(c.Before, c.Diff, files.AtOnce)...)

	c.setsSite = !files.Back || was.Version == 0
	if !c.setsSite { // the way back must not depend on an authority
		return nil
	}

	keys := f.siteKeys()
	changed := slices.DeleteFunc(slices.Clone(ingress.SiteKeys), func(k string) bool { return was.Keys[k] == keys[k] })
	if len(changed) > 0 && !c.New {
		c.settingsPlan.changed = appendNew(c.settingsPlan.changed, changed)
		c.Notes = append(c.Notes, planline.Notef("%s changed: the proxy applies that without closing a connection",
			strings.Join(changed, ", ")))
	}

	previous, _ := ingress.Read(was.Keys) // they were valid
	for _, name := range with.Names {
		if slices.Contains(previous.Names, name) || with.Trusted != nil {
			continue
		}

		if problem, certain := ingress.CheckName(ctx, name); certain && with.Certificate == "" {
			c.Blockers = append(c.Blockers, problem)
		} else if problem != "" {
			c.Notes = append(c.Notes, planline.Warningf(problem))
		}
	}

	refusals, err := proxy.Site(f.Name).Review(ctx, with)
	c.Blockers = append(c.Blockers, refusals...)
	return err
}

// confined returns the properties of a new machine with the rules of one server.
func (s *Running) confined(properties map[string]string) map[string]string {
	if f := s.Current(); f.proxyOf(s.provider) != nil {
		with, _ := ingress.Read(target.ServerSettings(f.Target)) // then fewer ports are public
		with.Confine(properties, f.proxyOf(s.provider).Gateway())
	}
	return properties
}

// removeCertificates removes those of one server, unless it still has an application.
func (f Record) removeCertificates(ctx context.Context) error {
	provider := f.openProvider(nil)
	defer provider.Close()

	if proxy := f.proxyOf(provider); proxy != nil {
		return proxy.RemoveCertificates(ctx)
	}

	return nil
}
