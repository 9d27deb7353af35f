package container

import (
	"context"
	"net/netip"
	"os"
	"runtime"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/platform/container/proxysite"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
)

var _ ingress.ServerProvider = (*Provider)(nil)

// Site returns the configuration of an application in the proxy of the engine. It does not contact the engine
// yet.
func (p *Provider) Site(app string) ingress.Site { return p.proxySite(app) }

// RenewTools implements platform.ImageReceiver.
func (p *Provider) RenewTools(ctx context.Context, app string, rebuilt time.Time) error {
	return withEngine(ctx, p.engines, func(e *docker.Engine) error {
		return e.RenewServerImage(ctx, rebuilt, p.deployment.Progress, func() error {
			return p.proxySite(app).RenewImage(ctx)
		})
	})
}

func (p *Provider) proxySite(app string) proxysite.Site {
	d := p.deployment
	return proxysite.Site{
		Machines:   p.machines,
		Deployment: d.Domain,
		App:        app,
		Owner:      app + " (" + d.Origin.Environment + ")",
		Progress:   d.Progress,
		Program: func(ctx context.Context) (file string, err error) {
			err = withEngine(ctx, p.engines, func(e *docker.Engine) error {
				processor, err := e.Processor(ctx)

				switch {
				case err != nil:
				case d.Programs.Own != nil:
					file, err = d.Programs.Find(ctx, processor, linuxbin.Workbench)
				case runtime.GOOS == "linux" && runtime.GOARCH == processor:
					// A removal without the manager must start a proxy whose first start was interrupted.
					file, err = os.Executable()
				}

				return err
			})

			return file, err
		},
	}
}

// Gateway implements ingress.ServerProvider.
func (p *Provider) Gateway() netip.Addr { return p.gateway }

// RemoveCertificates implements ingress.ServerProvider.
func (p *Provider) RemoveCertificates(ctx context.Context) error {
	proxy, err := p.machines.Proxy(ctx)
	if err != nil {
		return err
	}
	return proxy.RemoveData(ctx)
}

// removeSites removes the applications of the deployment from the proxy, before other containers can get their
// addresses.
func (p *Provider) removeSites(ctx context.Context) error {
	if !target.OnOneServer(p.deployment.Target) {
		return nil
	}
	return p.Site("").Remove(ctx)
}
