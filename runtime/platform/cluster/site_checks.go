package cluster

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cluster/proxylink"
	"github.com/roboconf/workbench/runtime/platform/container/front"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// This file finds out whether visitors reach the proxy, and with which certificates.

const (
	// entranceTimeout is how long an ingress controller may take to apply a change. Traefik polls a swarm every 15
	// seconds by default.
	entranceTimeout = 25 * time.Second
	// knockTimeout limits one request to the ingress controller.
	knockTimeout = 3 * time.Second
)

// Review implements ingress.Site.
func (s site) Review(ctx context.Context, settings ingress.Settings) ([]i18n.Text, error) {
	_, blockers, err := s.ReviewCluster(ctx, settings, nil)
	return blockers, err
}

// ReviewCluster implements ingress.ClusterSite.
func (s site) ReviewCluster(
	ctx context.Context, settings ingress.Settings, carried []string,
) (notes, blockers []i18n.Text, err error) {
	entrance, err := s.entrance(settings.Names)
	if err != nil { // The user is asked for secrets after the plan.
		return []i18n.Text{i18n.Textf("warning: the cluster is not checked: %s", err)}, nil, nil
	}

	entrance.Carried = carried
	review, err := s.engine.ReviewEntrance(ctx, entrance)

	return review.Notes, review.Blockers, err
}

// checkEntrance says what the cluster has and lacks for the domain of the environment.
func (p *provider) checkEntrance(ctx context.Context) (needs []api.Requirement) {
	const name = "domain"

	settings, err := ingress.Read(ingress.KeysOf(p.Target))
	if err != nil { // The files have a finding.
		return nil
	}

	entrance, err := site{provider: p}.entrance(settings.Names)
	var review cluster.Review
	if err == nil {
		review, err = p.engine.ReviewEntrance(ctx, entrance)
	}
	if err != nil {
		review.Blockers = append(review.Blockers, i18n.FromError(err))
	}

	for _, blocker := range review.Blockers {
		needs = append(needs, api.Requirement{Name: name, Problem: blocker, Fix: platform.FixTargets})
	}

	if needs == nil {
		found := i18n.Join("; ", slices.Insert(review.Notes, 0, review.Found)...)
		needs = append(needs, api.Requirement{Name: name, Found: found})
	}

	return needs
}

// Certificates implements ingress.Upkeep.
func (s site) Certificates(ctx context.Context, settings ingress.Settings) ([]ingress.Certificate, error) {
	link, err := s.link()
	if err != nil {
		return nil, err
	}

	if !link.HasReplica() {
		return nil, proxylink.ErrNoReplica
	}

	entrance, err := s.entrance(settings.Names)
	if err != nil {
		return nil, err
	}

	stored, err := s.engine.Certificates(ctx, entrance)

	var list []ingress.Certificate
	for _, one := range stored {
		c := ingress.Certificate{Name: one.Name, Own: !one.IsRenewed, Advice: one.Advice}
		if leaf := cluster.LeafFor(one.Name, one.Chain); leaf != nil {
			c.NotBefore = leaf.NotBefore
			c.NotAfter = leaf.NotAfter
		}

		list = append(list, c)
	}

	return list, err
}

// PublicAddresses returns the addresses or host names of the ingress controller, if the cluster knows them.
func (s site) PublicAddresses(ctx context.Context) ([]string, error) {
	entrance, err := s.entrance(nil)
	if err != nil {
		return nil, err
	}

	state, err := s.engine.ObserveEntrance(ctx, entrance)
	return state.Addresses, err
}

// CheckEntrance implements ingress.ClusterSite.
func (s site) CheckEntrance(ctx context.Context, settings ingress.Settings) (warnings []i18n.Text) {
	ctx, cancel := context.WithTimeout(ctx, entranceTimeout)
	defer cancel()

	var addresses []string
	for len(addresses) == 0 {
		addresses, _ = s.PublicAddresses(ctx) // After an error, the cluster is asked again.
		if len(addresses) == 0 && retry.Sleep(ctx, time.Second/2) != nil {
			return []i18n.Text{"the cluster names no address for the domain, so it is not known whether its ingress " +
				"controller serves it"}
		}
	}

	for _, name := range settings.Names {
		if problem := s.awaitEntrance(ctx, webrules.Example(name), addresses); problem != "" {
			return append(warnings, problem)
		}

		mayPointElsewhere := settings.Trusted != nil || webrules.IsWildcard(name)
		if !mayPointElsewhere && !ingress.LeadsTo(context.WithoutCancel(ctx), name, addresses) {
			warnings = append(warnings, i18n.Textf("%s does not lead to the cluster yet: point its DNS record at %s",
				name, addresses[0]))
		}
	}

	return warnings
}

// awaitEntrance waits until a request for a name reaches the proxy through one of the addresses. It returns the last
// problem if ctx ends first.
func (s site) awaitEntrance(ctx context.Context, name string, addresses []string) i18n.Text {
	for {
		var problem i18n.Text
		leadsHere := func(address string) bool {
			problem = s.knock(context.WithoutCancel(ctx), name, address)
			return problem == ""
		}

		if slices.ContainsFunc(addresses, leadsHere) || retry.Sleep(ctx, time.Second/4) != nil {
			return problem
		}
	}
}

// knock requests the identity of the proxy from an address, and returns "" if the proxy of this site has answered.
func (s site) knock(ctx context.Context, name, address string) i18n.Text {
	ctx, cancel := context.WithTimeout(ctx, knockTimeout)
	defer cancel()

	url := "https://" + net.JoinHostPort(address, strconv.Itoa(ingress.HTTPSPort)) + front.IdentityPath
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return i18n.FromError(err)
	}
	request.Host = name

	// The request has no secret, and a wrong certificate has an alert of its own.
	config := &tls.Config{ServerName: name, InsecureSkipVerify: true}
	response, err := (&http.Transport{DisableKeepAlives: true, TLSClientConfig: config}).RoundTrip(request)
	if err != nil {
		return i18n.Textf("the manager cannot reach the ingress controller at %s, so https://%s/ is not checked: %v",
			address, name, err)
	}
	defer response.Body.Close()

	answer, _ := io.ReadAll(io.LimitReader(response.Body, 1<<10)) // A broken answer is a wrong one.
	if string(answer) != s.id() {
		return i18n.Textf("https://%s/ does not reach the application: the ingress controller at %s answers with %d "+
			"by itself, or leads elsewhere; see its log", name, address, response.StatusCode)
	}

	return ""
}
