package docker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
)

// This file gives a machine the networks that its model lists, and no others. Unless the network of the deployment is
// among them, its agent reaches the broker through the relay in link.go.

// roleSeparateNetwork is the LabelRole of a network that a model defines.
const roleSeparateNetwork = "separate-network"

// attachment is the place of a container in one network of the engine.
type attachment struct {
	network  string
	ipv4     network.IPAMConfig // zero if the network has no IPv4 subnet
	settings *network.EndpointSettings
}

// hasOwnNetworks reports whether a machine needs more than the network of its deployment and the aliases in it.
func (s machineSettings) hasOwnNetworks() bool {
	return slices.ContainsFunc(s.networks, func(n image.Network) bool {
		return !n.IsDeploymentNetwork() || len(n.Aliases) > 0
	})
}

// needsLink reports whether a machine is outside of the network of its deployment.
func (s machineSettings) needsLink() bool {
	return s.networkMode.Kind != image.OwnNetworks ||
		(len(s.networks) > 0 && !slices.ContainsFunc(s.networks, image.Network.IsDeploymentNetwork))
}

// engineNetworkName returns the name that a network of a deployment has in the engine. The name depends on the
// definition, because an engine cannot change a network.
func engineNetworkName(deployment string, n image.Network) string {
	if n.EngineName != "" {
		return n.EngineName
	}

	sum := sha256.Sum256(fmt.Append(nil, n.Items()))

	return fmt.Sprintf("%s-%s-%x", networkName(deployment), n.Name, sum[:3])
}

// planAttachments creates the networks of a machine that are missing, and returns its place in each. The first one is
// the network in which the machine has the address that it exports. hostName is its name in all of them.
func (h *Handler) planAttachments(
	ctx context.Context, e *Engine, k target.Key, hostName string, cfg machineSettings,
) (list []attachment, err error) {
	for _, n := range image.PrimaryFirst(cfg.networks) {
		name := cfg.network
		if !n.IsDeploymentNetwork() {
			name = engineNetworkName(k.Domain, n)
		}

		found, err := h.ensureNetwork(ctx, e, k.Domain, name, n)
		if err != nil {
			return nil, err
		}

		// In a subnet of the model, any address may be the fixed address of another machine.
		var address netip.Addr
		if len(n.Subnets) == 0 && n.EngineName == "" {
			if address, err = h.fixedAddress(ctx, e, name, h.keptFile(k, addressSuffixIn(n))); err != nil {
				return nil, err
			}
		}

		settings := endpointSettings(slices.Concat([]string{hostName}, cfg.aliases, n.Aliases), address)
		setFixedAddresses(settings, n.Addresses)
		list = append(list, attachment{name, ipv4Config(found), settings})
	}

	return list, nil
}

// addressSuffixIn returns the end of the name of the file with the fixed address of a machine in a network.
func addressSuffixIn(n image.Network) string {
	if n.IsDeploymentNetwork() {
		return addressSuffix
	}
	return "." + n.Name + addressSuffix
}

func setFixedAddresses(settings *network.EndpointSettings, addresses []netip.Addr) {
	for _, address := range addresses {
		settings.IPAMConfig = cmp.Or(settings.IPAMConfig, &network.EndpointIPAMConfig{})
		if address.Is4() {
			settings.IPAMConfig.IPv4Address = address
		} else {
			settings.IPAMConfig.IPv6Address = address
		}
	}
}

func ipv4Config(n network.Network) network.IPAMConfig {
	for _, c := range n.IPAM.Config {
		if c.Subnet.Addr().Is4() {
			return c
		}
	}

	return network.IPAMConfig{}
}

// ensureNetwork returns a network of the engine, and creates it if it is missing and not external.
func (h *Handler) ensureNetwork(
	ctx context.Context, e *Engine, deployment, name string, n image.Network,
) (network.Network, error) {
	h.networkMu.Lock()
	defer h.networkMu.Unlock()

	found, err := e.api.NetworkInspect(ctx, name, client.NetworkInspectOptions{})
	if isNotFound(err) && !n.External {
		h.beforeChange("create the network")
		if err = e.createNetwork(ctx, name, networkOptions(deployment, n.NetworkDefinition)); err == nil {
			found, err = e.api.NetworkInspect(ctx, name, client.NetworkInspectOptions{})
		}
	}

	switch {
	case err != nil:
		return network.Network{}, i18n.Errorf("create the network %s: %w", n.Name, err)
	case n.Internal && !found.Network.Internal:
		return network.Network{}, i18n.Errorf(notInternalText(name))
	}

	return found.Network.Network, nil
}

func notInternalText(name string) i18n.Text {
	return i18n.Textf("the network %s must be internal, but the engine has one of that name that is not; remove it", name)
}

// networkOptions returns the request that creates a network of a model.
func networkOptions(deployment string, d image.NetworkDefinition) client.NetworkCreateOptions {
	o := client.NetworkCreateOptions{
		Driver:   cmp.Or(d.Driver, "bridge"),
		Options:  d.Options,
		Internal: d.Internal,
		Labels:   map[string]string{LabelDeployment: deployment, LabelRole: roleSeparateNetwork},
	}

	if d.IPv6 {
		o.EnableIPv6 = new(true)
	}

	for _, s := range d.Subnets {
		o.IPAM = cmp.Or(o.IPAM, &network.IPAM{})
		o.IPAM.Config = append(o.IPAM.Config, network.IPAMConfig{Subnet: s.Prefix, Gateway: s.Gateway, IPRange: s.Range})
	}

	return o
}

// prepareNetworks completes cfg with the networks of a new machine, or with the container whose namespace it shares.
func (h *Handler) prepareNetworks(ctx context.Context, e *Engine, spec target.Spec, cfg *machineSettings) (err error) {
	switch {
	case cfg.networkMode.Kind == image.ServiceNetwork:
		h.guestSpecs.Store(spec.Key, spec)
		cfg.namespaceOwner, err = e.awaitNamespaceOwner(ctx, spec.Key, *cfg)
	case cfg.networkMode.Kind != image.OwnNetworks:
		cfg.namespaceOwner = cfg.networkMode.Owner
	case cfg.hasOwnNetworks():
		cfg.attachments, err = h.planAttachments(ctx, e, spec.Key, networkAlias(cfg.asLabelled(spec).Key), *cfg)
		if err == nil {
			err = cfg.trustOwnGateway(ctx, e, spec.Key.Domain)
		}
	case cfg.runsImage() || h.lasting:
		cfg.address, err = h.fixedAddress(ctx, e, cfg.network, h.keptFile(spec.Key, addressSuffix))
	}

	return err
}

// trustOwnGateway makes a machine that trusts the gateway of its deployment trust that of its first network instead,
// because the proxy of one server calls from there.
func (s *machineSettings) trustOwnGateway(ctx context.Context, e *Engine, deployment string) error {
	trusted := s.env[program.TrustedProxiesVariable]
	if trusted == "" {
		return nil
	}

	shared, err := e.Network(ctx, deployment)
	if err != nil || trusted != shared.Gateway.String() {
		return err
	}

	own := s.attachments[0].ipv4
	s.env = maps.Clone(s.env)
	s.env[program.TrustedProxiesVariable] = cmp.Or(own.Gateway, own.Subnet.Masked().Addr().Next()).String()

	return nil
}

// applyNetworks changes the request for a machine that has networks of its own or a network mode. Older engines accept
// only one network at the creation, so joinOtherNetworks adds the others.
func (s machineSettings) applyNetworks(o *client.ContainerCreateOptions, deployment string) {
	var subnet netip.Prefix

	switch {
	case s.networkMode.Kind == image.NoNetwork:
		o.HostConfig.NetworkMode = network.NetworkNone
		o.NetworkingConfig = nil

	case s.networkMode.Kind != image.OwnNetworks:
		o.HostConfig.NetworkMode = container.NetworkMode("container:" + s.namespaceOwner)
		o.NetworkingConfig = nil
		o.Config.Hostname = "" // The engine refuses a host name, and uses that of the owner.

	case len(s.attachments) > 0:
		first := s.attachments[0]
		subnet = first.ipv4.Subnet
		o.HostConfig.NetworkMode = container.NetworkMode(first.network)
		o.NetworkingConfig = &network.NetworkingConfig{
			EndpointsConfig: map[string]*network.EndpointSettings{first.network: first.settings},
		}
	}

	if s.namespace != "" {
		o.Config.Labels[labelNamespace] = s.namespace
	}

	if s.needsLink() {
		mountLink(o, deployment, subnet)
	}
}

// joinOtherNetworks connects a container that has never run to the networks that it lacks.
func (h *Handler) joinOtherNetworks(ctx context.Context, c machineContainer, cfg machineSettings) error {
	if len(cfg.networks) < 2 {
		return nil
	}

	if c.Config.Labels[labelSurgeOf] != "" {
		cfg = cfg.asTemporaryReplica()
	}

	attachments, err := h.planAttachments(ctx, c.engine, c.key, networkAlias(c.labelledKey()), cfg)
	if err != nil {
		return err
	}

	for _, a := range attachments {
		if c.NetworkSettings.Networks[a.network] != nil {
			continue
		}

		h.beforeChange("connect the container")

		options := client.NetworkConnectOptions{Container: c.ID, EndpointConfig: a.settings}
		if _, err := c.engine.api.NetworkConnect(ctx, a.network, options); err != nil {
			return i18n.Errorf("connect the container to the network %s: %w", a.network, err)
		}
	}

	return nil
}

// removeSeparateNetworks removes the networks that the models of a deployment have defined. A network stays while it has
// containers of others, who can join one that has a fixed name.
func (e *Engine) removeSeparateNetworks(ctx context.Context, deployment string) error {
	filters := client.Filters{}.Add("label", LabelDeployment+"="+deployment, LabelRole+"="+roleSeparateNetwork)
	list, err := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: filters})

	for _, n := range list.Items {
		if n.Labels[LabelDeployment] != deployment || n.Labels[LabelRole] != roleSeparateNetwork {
			continue // The engine has ignored the filter.
		}

		found, failure := e.api.NetworkInspect(ctx, n.ID, client.NetworkInspectOptions{})
		if failure == nil && len(found.Network.Containers) == 0 {
			_, failure = e.api.NetworkRemove(ctx, n.ID, client.NetworkRemoveOptions{})
		}

		err = errors.Join(err, ignoreNotFound(failure))
	}

	return err
}

// NetworkObstacles returns why the engine would refuse networks of a deployment.
func (e *Engine) NetworkObstacles(ctx context.Context, deployment string, wanted []image.Network) ([]i18n.Text, error) {
	existing, err := e.api.NetworkList(ctx, client.NetworkListOptions{})
	if err != nil {
		return nil, err
	}

	var obstacles []i18n.Text
	for _, n := range wanted {
		obstacle := networkObstacle(engineNetworkName(deployment, n), n, existing.Items)
		if obstacle != "" && !slices.Contains(obstacles, obstacle) {
			obstacles = append(obstacles, obstacle)
		}
	}

	return obstacles, nil
}

// networkObstacle returns why a network cannot be used or created beside the existing ones, or "" if it can.
func networkObstacle(name string, n image.Network, existing []network.Summary) i18n.Text {
	at := slices.IndexFunc(existing, func(other network.Summary) bool { return other.Name == name })
	switch {
	case at >= 0 && n.Internal && !existing[at].Internal:
		return notInternalText(name)
	case at >= 0:
		return ""
	case n.External:
		return i18n.Textf("the external network %s does not exist; create it with: docker network create %[1]s", name)
	}

	for _, other := range existing {
		for _, taken := range other.IPAM.Config {
			overlaps := func(s image.Subnet) bool { return s.Prefix.Overlaps(taken.Subnet) }
			if slices.ContainsFunc(n.Subnets, overlaps) {
				return i18n.Textf("the subnet of the network %s overlaps with %s of the network %s; "+
					"choose another subnet, or take down what uses that network", n.Name, taken.Subnet.String(), other.Name)
			}
		}
	}

	return ""
}
