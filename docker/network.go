package docker

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
)

// Network is the network that the machines of a deployment share.
type Network struct {
	Name string
	// Gateway is the address of this host for the machines.
	Gateway netip.Addr
	// Last is the last address that the engine assigns. It is used for a container that needs a fixed address.
	Last netip.Addr
}

// lastAddress returns the highest usable address of a subnet.
func lastAddress(subnet netip.Prefix) netip.Addr {
	a := subnet.Masked().Addr().As4()
	for bit := subnet.Bits(); bit < 31; bit++ {
		a[bit/8] |= 0x80 >> (bit % 8)
	}
	return netip.AddrFrom4(a)
}

// networkName returns the name of a deployment's network.
func networkName(deployment string) string { return "roboconf-" + strings.ToLower(deployment) }

// Network returns the network of a deployment and creates it if necessary. Its containers can have fixed addresses,
// so that a disconnected machine gets the same one again.
func (e *Engine) Network(ctx context.Context, deployment string) (Network, error) {
	name := networkName(deployment)
	found, err := e.api.NetworkInspect(ctx, name, client.NetworkInspectOptions{})
	if isNotFound(err) {
		options := client.NetworkCreateOptions{
			Driver: "bridge",
			Labels: map[string]string{LabelDeployment: deployment, LabelRole: "network"},
		}
		if err = e.createNetwork(ctx, name, options); err == nil {
			found, err = e.api.NetworkInspect(ctx, name, client.NetworkInspectOptions{})
		}
	}

	if err != nil {
		return Network{}, toUnscopedError(i18n.Textf("create the network %s", name), err)
	}

	if found.Network.Labels[LabelDeployment] != deployment {
		return Network{}, i18n.Errorf("create the network %s: a network with that name exists that does not "+
			"belong to this deployment; remove or rename it", name)
	}

	for _, c := range found.Network.IPAM.Config {
		if c.Gateway.Is4() {
			return Network{name, c.Gateway, lastAddress(c.Subnet)}, nil
		}
	}

	return Network{}, i18n.Errorf("create the network %s: the engine assigned no gateway", name)
}

// errSubnetLost means that the engine has refused the subnet that it had proposed.
var errSubnetLost = i18n.Errorf("another network may have taken its addresses")

// createNetwork creates a network. It tries again if other users of the engine create networks at the
// same moment.
func (e *Engine) createNetwork(ctx context.Context, name string, o client.NetworkCreateOptions) error {
	const (
		tries = 10
		pause = 50 * time.Millisecond
	)

	for try := 1; ; try++ {
		err := e.tryCreateNetwork(ctx, name, o)
		if try == tries || !errors.Is(err, errSubnetLost) {
			return err
		}

		if retry.Sleep(ctx, rand.N(time.Duration(try)*pause)) != nil {
			return err
		}
	}
}

// tryCreateNetwork creates the network twice. The first time the engine chooses a free subnet. The second time that
// subnet is given explicitly, because the engine accepts fixed addresses only then. Once is enough if o has
// a subnet.
func (e *Engine) tryCreateNetwork(ctx context.Context, name string, o client.NetworkCreateOptions) error {
	free, err := e.api.NetworkCreate(ctx, name, o)
	if err != nil || o.IPAM != nil {
		return err
	}

	found, err := e.api.NetworkInspect(ctx, free.ID, client.NetworkInspectOptions{})
	if err != nil {
		return err
	}

	if _, err := e.api.NetworkRemove(ctx, free.ID, client.NetworkRemoveOptions{}); err != nil {
		return err
	}

	var config []network.IPAMConfig
	for _, c := range found.Network.IPAM.Config {
		config = append(config, network.IPAMConfig{Subnet: c.Subnet, Gateway: c.Gateway})
	}

	o.IPAM = &network.IPAM{Config: config}

	if _, err = e.api.NetworkCreate(ctx, name, o); err != nil && !isConflict(err) {
		return i18n.Errorf("%w: %w", errSubnetLost, err)
	}

	return err
}

// LacksNames reports whether the engine says that the containers of a deployment cannot look each other up by name.
// Only Podman says so, in its own API, if it had no DNS plug-in when it created the network.
func (e *Engine) LacksNames(ctx context.Context, deployment string) bool {
	address := "http://engine/v4.0.0/libpod/networks/" + url.PathEscape(networkName(deployment)) + "/json"

	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, address, nil) // the address is valid
	connect := func(ctx context.Context, _, _ string) (net.Conn, error) { return e.api.Dialer()(ctx) }
	transport := &http.Transport{DialContext: connect, DisableKeepAlives: true}
	answer, err := (&http.Client{Transport: transport, Timeout: connectTimeout}).Do(request)
	if err != nil {
		return false
	}
	defer answer.Body.Close()

	var found struct {
		DNS *bool `json:"dns_enabled"`
	}

	return json.NewDecoder(answer.Body).Decode(&found) == nil && found.DNS != nil && !*found.DNS
}

// ErrNetworkStays means that an engine does not remove an unused network.
var ErrNetworkStays = i18n.Errorf("the engine considers the network still in use; it can be removed after a restart of the engine")

// RemoveNetwork removes the networks of a deployment, and its link. It succeeds if they do not exist.
func (e *Engine) RemoveNetwork(ctx context.Context, deployment string) error {
	name := networkName(deployment)
	found, err := e.api.NetworkInspect(ctx, name, client.NetworkInspectOptions{})
	isForeign := err == nil && found.Network.Labels[LabelDeployment] != deployment
	if isNotFound(err) || isForeign {
		return nil
	}

	if err == nil {
		e.removeProbe(ctx, deployment)
		err = errors.Join(e.removeLink(ctx, deployment), e.removeSeparateNetworks(ctx, deployment))
	}
	if err == nil {
		_, err = e.api.NetworkRemove(ctx, found.Network.ID, client.NetworkRemoveOptions{})
	}

	switch {
	case err == nil, isNotFound(err):
		return nil
	case len(found.Network.Containers) == 0 && strings.Contains(err.Error(), "active endpoints"):
		return i18n.Errorf("remove the network %s: %w", name, ErrNetworkStays)
	}

	return toUnscopedError(i18n.Textf("remove the network %s", name), err)
}

// hostRoute holds the facts that decide whether containers can reach this host.
type hostRoute struct {
	host            string // the engine's address
	rootless        bool
	podman          bool // Podman's bridges exist only while a network has containers
	gatewayUnusable bool // no program on this host can listen on the gateway's address
}

// isolationReason returns why containers cannot reach this host at their gateway, or "" if they can.
func (r hostRoute) isolationReason() i18n.Text {
	switch {
	case !isLocalSocket(r.host):
		return i18n.Textf("the engine at %s is not on this host", r.host)
	case r.rootless:
		return i18n.Textf("the engine at %s is rootless, its networks are hidden from this host", r.host)
	case r.podman, r.gatewayUnusable:
		return i18n.Textf("the engine at %s separates its networks from this host", r.host)
	}

	return ""
}

// IsolationReason returns why the containers of a network cannot reach programs on this host. It returns "" if only a
// firewall could keep them from the gateway, which TryAgent finds out.
func (e *Engine) IsolationReason(ctx context.Context, n Network) (i18n.Text, error) {
	route := hostRoute{host: e.host}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", netip.AddrPortFrom(n.Gateway, 0).String())
	switch {
	case err == nil:
		err = l.Close()
	case ctx.Err() == nil:
		route.gatewayUnusable = true
		err = nil
	}

	if err != nil {
		return "", i18n.Errorf("listen on the gateway of the network %s: %w", n.Name, err)
	}

	// Another interface of this host may have the gateway's address, so the engine is asked for its type. That takes
	// Podman a second.
	if route.isolationReason() == "" {
		route.podman, route.rootless, err = e.detectKind(ctx)
		if err != nil {
			return "", toUnscopedError("ask how containers reach this host", err)
		}
	}

	return route.isolationReason(), nil
}

// detectKind reports whether the engine is Podman, and if it is not, whether it is rootless.
func (e *Engine) detectKind(ctx context.Context) (podman, rootless bool, err error) {
	version, err := e.api.ServerVersion(ctx, client.ServerVersionOptions{})
	isPodman := func(c system.ComponentVersion) bool { return c.Name == "Podman Engine" }
	if err != nil || slices.ContainsFunc(version.Components, isPodman) {
		return err == nil, false, err
	}

	info, err := e.api.Info(ctx, client.InfoOptions{})
	return false, slices.Contains(info.Info.SecurityOptions, "name=rootless"), err
}
