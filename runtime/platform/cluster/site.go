package cluster

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/platform/cluster/proxylink"
	"github.com/roboconf/workbench/runtime/platform/container/front"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/platform/requestlog"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

const (
	// firstStartTimeout is how long the first replica of the proxy may take to start, including the pull of its image.
	firstStartTimeout = 5 * time.Minute
	// restartTimeout replaces firstStartTimeout for a check of the health, which is repeated.
	restartTimeout = 10 * time.Second
	// obstacleInterval is how often the cluster is asked why no replica runs.
	obstacleInterval = 2 * time.Second
)

var errNoManager = i18n.Errorf("the proxy can only be changed by its manager")

// site is the entrance of one application. Outside of the manager, it can only be reviewed.
type site struct {
	provider *provider
	engine   cluster.EntranceKeeper
	app      string
}

var _ ingress.ClusterSite = site{}

// Site returns the entrance of an application. It does not contact the cluster yet.
func (p *provider) Site(app string) ingress.Site {
	return site{provider: p, engine: p.engine, app: app}
}

// entrance returns the entrance for some names, without its proxy.
func (s site) entrance(names []string) (cluster.Entrance, error) {
	p := s.provider
	properties, err := p.Secrets.Resolve(target.For(p.Target, "", ""))

	return cluster.Entrance{App: target.Key{Domain: p.Domain, App: s.app}, Properties: properties, Names: names}, err
}

// link returns what the manager keeps for the proxy of the application.
func (s site) link() (*proxyLink, error) {
	proxies := s.provider.proxies.Load()
	if proxies == nil {
		return nil, errNoManager
	}

	return proxies.of(s.app), nil
}

// id returns what the proxy answers at front.IdentityPath.
func (s site) id() string { return target.Key{Domain: s.provider.Domain, App: s.app}.Token() }

// Serve implements ingress.Site. It does not wait for certificates, because their names may still point elsewhere.
func (s site) Serve(ctx context.Context, settings ingress.Settings) error {
	link, err := s.link()
	if err != nil {
		return err
	}

	// The proxy learns new names first, because the ingress controller may send their requests at once.
	if err := link.Configure(ctx, proxylink.Config{Site: s.frontSite(settings)}); err != nil {
		return err
	}

	link.setNames(settings.Names)
	return s.start(ctx, link, firstStartTimeout)
}

func (s site) frontSite(settings ingress.Settings) *front.Site {
	served := &front.Site{
		Version:       front.Format,
		ID:            s.id(),
		Trusted:       settings.Trusted,
		Rules:         settings.Rules,
		NoWeb:         !settings.HasWeb(),
		NoCompression: settings.NoCompression,
		NoRequestLog:  settings.NoRequestLog,
	}

	for _, name := range settings.Names {
		served.Hosts = append(served.Hosts, front.Host{Name: name})
	}

	return served
}

// Start implements ingress.Upkeep.
func (s site) Start(ctx context.Context) error {
	link, err := s.link()
	if err != nil || link.HasReplica() || link.names() == nil {
		return err
	}

	return s.start(ctx, link, restartTimeout)
}

// start applies the objects of the entrance, and waits until a replica of the proxy is connected.
func (s site) start(ctx context.Context, link *proxyLink, timeout time.Duration) error {
	entrance, err := s.entrance(link.names())
	if err != nil {
		return err
	}

	entrance.Proxy, err = s.provider.proxies.Load().describe(ctx, s.app)
	if err != nil {
		return err
	}

	if err := s.engine.ApplyEntrance(ctx, entrance); err != nil {
		return err
	}

	return s.awaitReplica(ctx, link, entrance, timeout)
}

// awaitReplica waits until a replica of the proxy is connected. Meanwhile it reports what the cluster is waiting for.
func (s site) awaitReplica(ctx context.Context, link *proxyLink, e cluster.Entrance, timeout time.Duration) error {
	var obstacle i18n.Text
	for began := time.Now(); time.Since(began) < timeout; {
		if waitUpTo(ctx, obstacleInterval, link.HasReplica) || ctx.Err() != nil {
			return ctx.Err()
		}

		state, _ := s.engine.ObserveEntrance(ctx, e) // Only the reason is missing after an error.
		if state.Obstacle != "" && state.Obstacle != obstacle {
			obstacle = state.Obstacle
			s.provider.ReportProgress(i18n.Textf("the proxy: %s", obstacle))
		}
	}

	if obstacle != "" {
		return i18n.Errorf("%w: %s", proxylink.ErrNoReplica, obstacle)
	}

	return proxylink.ErrNoReplica
}

// waitUpTo waits until a condition holds, and reports whether it does within the limit.
func waitUpTo(ctx context.Context, limit time.Duration, condition func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	return retry.Until(ctx, condition)
}

// NeedsUpgrade implements ingress.Upkeep. Serve replaces the replicas of another release, one at a time.
func (site) NeedsUpgrade(context.Context) (bool, error) { return false, nil }

// Upgrade implements ingress.Upkeep.
func (site) Upgrade(context.Context) error { return nil }

// Routes implements ingress.Traffic.
func (s site) Routes(ctx context.Context) (upstream.Routes, error) {
	link, err := s.link()
	if err != nil {
		return upstream.Routes{}, err
	}

	return link.Routes(ctx)
}

// Route implements ingress.Traffic.
func (s site) Route(ctx context.Context, routes upstream.Routes) error {
	return s.configure(ctx, proxylink.Config{Routes: &routes})
}

// SetMaintenance implements ingress.Traffic.
func (s site) SetMaintenance(ctx context.Context, m upstream.Maintenance) error {
	return s.configure(ctx, proxylink.Config{Maintenance: &m})
}

func (s site) configure(ctx context.Context, change proxylink.Config) error {
	link, err := s.link()
	if err != nil {
		return err
	}

	return link.Configure(ctx, change)
}

// RequestLog implements ingress.Traffic. The manager keeps the log of all replicas.
func (s site) RequestLog(context.Context) (requestlog.Source, error) {
	link, err := s.link()
	if err != nil {
		return nil, err
	}

	return requestlog.Folder(link.logDir), nil
}

// Drain implements ingress.Site.
func (s site) Drain(ctx context.Context, server netip.AddrPort, limit time.Duration) error {
	link, err := s.link()
	if err != nil {
		return err
	}

	waitUpTo(ctx, limit, func() bool { return !link.IsConnectedTo(ctx, server) })
	return ctx.Err()
}

// Visit implements ingress.Site. It leaves out the ingress controller, see CheckEntrance.
func (s site) Visit(ctx context.Context, url string) (int, error) {
	link, err := s.link()
	if err != nil {
		return 0, err
	}

	return link.Visit(ctx, url)
}

// Remove implements ingress.Site.
func (s site) Remove(ctx context.Context) error {
	entrance, err := s.entrance(nil)
	if err != nil {
		return err
	}

	err = s.engine.RemoveEntrances(ctx, entrance.Properties, entrance.App)

	if link, noManager := s.link(); noManager == nil {
		link.setNames(nil)
		err = errors.Join(err, os.RemoveAll(link.logDir))
	}

	return err
}
