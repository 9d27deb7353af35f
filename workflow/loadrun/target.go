package loadrun

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
)

// ErrNotLab is the error for a deployment that is not a lab of this computer.
var ErrNotLab = i18n.Errorf("load only goes to the lab on this computer, never to an environment; " +
	"measure the lab, then predict with roboconf what-if --rate N -e ENVIRONMENT")

// target is the published port of a lab that gets the requests.
type target struct {
	origin  string         // the scheme, the host and the port of all URLs
	address netip.AddrPort // the only address that is ever dialled
}

// findTarget returns the target for the application's address, or for the published port of a service.
func findTarget(st api.Status, service string) (target, error) {
	if st.Environment != "" {
		return target{}, ErrNotLab
	}

	endpoint := st.Endpoint
	if service != "" {
		endpoint = api.MainEndpoint(endpointsOf(st, service))
	}

	switch {
	case endpoint == "" && service != "":
		return target{}, i18n.Errorf("the lab has no service %s that publishes a port; see roboconf status", service)
	case endpoint == "":
		return target{}, i18n.Errorf("the lab publishes no port, so it cannot get requests")
	case !strings.Contains(endpoint, "://"): // a port that is unusual for HTTP
		endpoint = "http://" + endpoint
	}

	return parseTarget(endpoint)
}

// endpointsOf returns the endpoints of the machines of a service.
func endpointsOf(st api.Status, service string) (endpoints []string) {
	for _, machine := range st.Instances {
		hasService := func(i api.Instance) bool { return i.ServiceName == service && model.Within(i.Path, machine.Path) }
		if len(machine.Endpoints) > 0 && slices.ContainsFunc(st.Instances, hasService) {
			endpoints = append(endpoints, machine.Endpoints...)
		}
	}

	return endpoints
}

// parseTarget returns the target at a URL, provided that its host is this computer. It resolves no names.
func parseTarget(endpoint string) (target, error) {
	u, err := url.Parse(endpoint)
	if err != nil {
		return target{}, err
	}

	host := u.Hostname()
	if host == "localhost" || host == "0.0.0.0" {
		host = "127.0.0.1"
	}

	port := cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	address, err := netip.ParseAddrPort(net.JoinHostPort(host, port))
	if err != nil || !isThisComputer(address.Addr()) {
		return target{}, i18n.Errorf("the lab is at %s, but load only goes to this computer", u.Host)
	}

	return target{origin: u.Scheme + "://" + u.Host, address: address}, nil
}

func isThisComputer(ip netip.Addr) bool {
	if ip.IsLoopback() {
		return true
	}

	own, _ := net.InterfaceAddrs() // without the list, only loopback is accepted
	return slices.ContainsFunc(own, func(a net.Addr) bool {
		prefix, err := netip.ParsePrefix(a.String())
		return err == nil && prefix.Addr() == ip
	})
}

// transport returns a transport that connects to the target, whatever a URL says, and uses no proxy.
func (t target) transport() *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, t.address.String())
		},
		// The certificate of a lab is not issued for a loopback address, and the connection never leaves this computer.
		TLSClientConfig:     &tls.Config{InsecureSkipVerify: true},
		MaxIdleConnsPerHost: maxClients,
	}
}

// checkRedirect lets a client follow a few redirects, as long as they stay at the target.
func (t target) checkRedirect(next *http.Request, earlier []*http.Request) error {
	const maxRedirects = 5

	switch {
	case next.URL.Scheme+"://"+next.URL.Host != t.origin:
		return i18n.Errorf("it redirects to %s://%s, which is not the address of the lab", next.URL.Scheme, next.URL.Host)
	case len(earlier) > maxRedirects:
		return i18n.Errorf("it redirects more than %d times", maxRedirects)
	}

	return nil
}
