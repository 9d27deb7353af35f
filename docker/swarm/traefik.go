package swarm

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"net"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

const (
	httpsPort        = "443"
	handshakeTimeout = 3 * time.Second
)

// traefik describes the Traefik of a swarm. It is the zero value if no service has that image.
type traefik struct {
	service    string
	networkIDs []string
	// resolvers has the certificate resolvers that its arguments and variables name. A file may define others.
	resolvers []string
	// addresses are those of the nodes on which it runs.
	addresses []string
}

// resolverPattern matches an argument or a variable that configures a certificate resolver.
var resolverPattern = regexp.MustCompile(
	`(?i)^(?:--certificatesresolvers\.([^.=]+)\.|TRAEFIK_CERTIFICATESRESOLVERS_([^_=]+)_)`)

// isTraefikImage reports whether an image is Traefik, from any registry.
func isTraefikImage(image string) bool {
	name := path.Base(strings.Split(image, "@")[0])
	return strings.Split(name, ":")[0] == "traefik"
}

// findTraefik returns the first service that runs Traefik.
func (inv inventory) findTraefik() (found traefik) {
	at := slices.IndexFunc(inv.services, func(s swarm.Service) bool {
		return isTraefikImage(containerOf(s.Spec.TaskTemplate).Image)
	})
	if at < 0 {
		return found
	}

	service := inv.services[at]
	found.service = service.Spec.Name

	for _, attached := range service.Spec.TaskTemplate.Networks {
		found.networkIDs = append(found.networkIDs, attached.Target)
	}

	program := containerOf(service.Spec.TaskTemplate)
	for _, setting := range slices.Concat(program.Command, program.Args, program.Env) {
		if m := resolverPattern.FindStringSubmatch(setting); m != nil {
			found.resolvers = append(found.resolvers, m[1]+strings.ToLower(m[2]))
		}
	}
	found.resolvers = slices.Compact(slices.Sorted(slices.Values(found.resolvers)))

	for _, n := range inv.nodes {
		runsThere := func(t swarm.Task) bool { return t.NodeID == n.ID && isRunning(t) }
		if slices.ContainsFunc(inv.tasks[service.ID], runsThere) {
			found.addresses = append(found.addresses, nodeAddress(n.Node))
		}
	}

	return found
}

// listOverlays returns the overlay networks that services can join, and the names of those that Traefik is in.
func (s session) listOverlays(ctx context.Context, t traefik) (all, ofTraefik []string, err error) {
	found, err := s.api.NetworkList(ctx, client.NetworkListOptions{})
	slices.SortFunc(found.Items, func(a, b network.Summary) int { return strings.Compare(a.Name, b.Name) })

	for _, n := range found.Items {
		if n.Driver != "overlay" || n.Ingress {
			continue
		}

		all = append(all, n.Name)
		if slices.Contains(t.networkIDs, n.ID) {
			ofTraefik = append(ofTraefik, n.Name)
		}
	}

	return all, ofTraefik, err
}

// lacksTraefik is what a plan and env add say about a swarm without Traefik.
const lacksTraefik i18n.Text = "no service of the swarm runs Traefik, which a domain needs"

// ReviewEntrance implements cluster.EntranceKeeper.
func (h *Handler) ReviewEntrance(ctx context.Context, e cluster.Entrance) (r cluster.Review, err error) {
	err = h.withEntrance(ctx, "check Traefik", e, func(ctx context.Context, s entranceSession) error {
		inv, err := s.loadInventory(ctx)
		if err != nil {
			return err
		}

		t := inv.findTraefik()
		all, ofTraefik, err := s.listOverlays(ctx, t)
		if err != nil {
			return err
		}

		r = reviewTraefik(e, t, all, ofTraefik)
		s.reviewOtherRouters(inv.services, &r)

		return nil
	})

	return r, err
}

// reviewTraefik says whether Traefik can reach an entrance, and has certificates for it.
func reviewTraefik(e cluster.Entrance, t traefik, overlays, ofTraefik []string) (r cluster.Review) {
	block := func(format i18n.Text, args ...any) { r.Blockers = append(r.Blockers, i18n.Textf(format, args...)) }
	warn := func(format i18n.Text, args ...any) {
		r.Notes = append(r.Notes, i18n.Textf("warning: %s", i18n.Textf(format, args...)))
	}

	switch name := setting(e.Properties, targetkeys.TraefikNetwork); {
	case t.service == "" && name == "":
		block("%s; start it in an overlay network, and name that in %s", lacksTraefik, targetkeys.TraefikNetwork)
	case t.service == "" && slices.Contains(overlays, name): // It may have another image, or be a plain container.
		warn("%s", lacksTraefik)
	case t.service == "":
		block("the swarm has no overlay network %s; correct %s", name, targetkeys.TraefikNetwork)
	case ofTraefik == nil:
		block("the service %s is in no overlay network, so it cannot reach the application", t.service)
	case !slices.Contains(ofTraefik, name):
		block("set %s in the target to a network of the service %s: %s",
			targetkeys.TraefikNetwork, t.service, strings.Join(ofTraefik, ", "))
	default:
		r.Found = i18n.Textf("Traefik is the service %s, in the network %s", t.service, name)
	}

	switch resolver := setting(e.Properties, targetkeys.TraefikResolver); {
	case resolver == "":
		warn("unless Traefik has a certificate for %s, browsers will refuse it; set %s in the target",
			strings.Join(e.Names, ", "), targetkeys.TraefikResolver)
	case t.resolvers != nil &&
		!slices.ContainsFunc(t.resolvers, func(r string) bool { return strings.EqualFold(r, resolver) }):
		block("Traefik has no certificate resolver %s; set %s in the target to one of: %s",
			resolver, targetkeys.TraefikResolver, strings.Join(t.resolvers, ", "))
	}

	return r
}

// reviewOtherRouters refuses a name that the labels of another service have. It also announces a new proxy.
func (s entranceSession) reviewOtherRouters(services []swarm.Service, r *cluster.Review) {
	if s.entrance.App.App == "" { // Then our own service is not known.
		return
	}

	exists := false
	for _, service := range services {
		if service.Spec.Name == s.serviceName() {
			exists = true
			continue
		}

		for _, name := range s.entrance.Names {
			if hasRouterFor(service.Spec.Labels, name) {
				r.Blockers = append(r.Blockers,
					i18n.Textf(
						"the service %s already has %s; remove it, or choose another domain", service.Spec.Name, name))
			}
		}
	}

	if !exists {
		r.Notes = append(r.Notes, i18n.Textf("the swarm gets the service %s, with %d replicas of the proxy and "+
			"the labels for Traefik", s.serviceName(), cluster.ProxyReplicas))
	}
}

// hasRouterFor reports whether labels define a router for all requests to a name.
func hasRouterFor(labels map[string]string, name string) bool {
	for key, rule := range labels {
		isRule := strings.HasPrefix(key, "traefik.http.routers.") && strings.HasSuffix(key, ".rule")
		if isRule && strings.Contains(rule, hostRule([]string{name})) && !strings.Contains(rule, "&&") {
			return true
		}
	}

	return false
}

// Certificates implements cluster.EntranceKeeper. Traefik keeps its keys to itself, so the result only has the
// certificates that it presents. It is empty while Traefik cannot be reached.
func (h *Handler) Certificates(ctx context.Context, e cluster.Entrance) (list []cluster.StoredCertificate, err error) {
	state, err := h.ObserveEntrance(ctx, e)
	if err != nil || len(state.Addresses) == 0 {
		return nil, err
	}

	advice := i18n.Textf("give Traefik a valid one, or set %s in the target", targetkeys.TraefikResolver)
	isRenewed := setting(e.Properties, targetkeys.TraefikResolver) != ""
	if isRenewed {
		advice = "the log of Traefik says why"
	}

	for _, name := range e.Names {
		if chain, isReached := presentedCertificate(ctx, state.Addresses[0], name); isReached {
			list = append(list, cluster.StoredCertificate{
				Name: name, Chain: chain, IsRenewed: isRenewed, Advice: advice,
			})
		}
	}

	return list, nil
}

// presentedCertificate returns the certificate that a host presents for a name, in PEM.
func presentedCertificate(ctx context.Context, host, name string) (chain []byte, isReached bool) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()

	// The caller checks the name and the expiry, and nothing is sent.
	dialer := tls.Dialer{Config: &tls.Config{ServerName: webrules.Example(name), InsecureSkipVerify: true}}
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, httpsPort))
	if err != nil {
		return nil, false
	}
	defer conn.Close()

	leaf := conn.(*tls.Conn).ConnectionState().PeerCertificates[0]
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: leaf.Raw}), true
}

// proposeEntrance adds the questions and the settings for a domain to p.
func (s session) proposeEntrance(ctx context.Context, answers target.Answers, p *target.Proposal) error {
	inv, err := s.loadInventory(ctx)
	if err != nil {
		return err
	}

	t := inv.findTraefik()
	_, networks, err := s.listOverlays(ctx, t)
	if err != nil {
		return err
	}

	p.Offer(target.TopicIngress, targetkeys.TraefikNetwork, answers, networks)
	resolver := p.Offer(target.TopicIssuer, targetkeys.TraefikResolver, answers, t.resolvers)

	if t.service == "" {
		p.Lacks = append(p.Lacks, lacksTraefik)
	} else if resolver == "" {
		p.Lacks = append(
			p.Lacks, "no certificate resolver is chosen, so Traefik must already have a certificate for the domain")
	}

	return nil
}
