package swarm

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// The entrance of an application is a service with the replicas of the proxy, and a secret with their settings. The
// labels of the service tell Traefik about its names.

const (
	// labelProxyOf marks the objects of an entrance. Its value is the domain. labelProxyApp holds the application.
	labelProxyOf  = "rbc.proxy"
	labelProxyApp = "rbc.proxy.app"
	// labelProxySpec holds a digest of the spec from which a service was last created or updated.
	labelProxySpec = "rbc.proxy.spec"
)

var _ cluster.EntranceKeeper = (*Handler)(nil)

// entranceSession is a session for an entrance.
type entranceSession struct {
	session
	entrance cluster.Entrance
}

// withEntrance is like withSession, for an operation on an entrance.
func (h *Handler) withEntrance(
	ctx context.Context, op i18n.Text, e cluster.Entrance, do func(context.Context, entranceSession) error,
) error {
	spec := target.Spec{Key: e.Key(), Properties: e.Properties}
	return h.withSession(ctx, op, spec, func(ctx context.Context, s session) error {
		return do(ctx, entranceSession{s, e})
	})
}

func (s entranceSession) ownLabels() map[string]string {
	return map[string]string{labelProxyOf: s.entrance.App.Domain, labelProxyApp: s.entrance.App.App}
}

// hostRule returns the rule of a router for the names.
func hostRule(names []string) string {
	var matchers []string
	for _, name := range names {
		if webrules.IsWildcard(name) {
			matchers = append(matchers, fmt.Sprintf("HostRegexp(`^[^.]+%s$`)", regexp.QuoteMeta(name[1:])))
		} else {
			matchers = append(matchers, fmt.Sprintf("Host(`%s`)", name))
		}
	}

	return strings.Join(matchers, " || ")
}

// traefikLabels returns the labels with which Traefik sends the requests for the names to the proxy. The proxy
// redirects those that the second router gets without TLS.
func traefikLabels(router string, e cluster.Entrance) map[string]string {
	secure := "traefik.http.routers." + router
	plain := secure + "-http"

	labels := map[string]string{
		"traefik.enable": "true",
		// Traefik 3.2.2 has renamed this label to traefik.swarm.network. It still reads this one, but refuses both.
		"traefik.docker.network": setting(e.Properties, targetkeys.TraefikNetwork),

		"traefik.http.services." + router + ".loadbalancer.server.port": fmt.Sprint(cluster.ProxyPort),

		secure + ".rule": hostRule(e.Names),
		secure + ".tls":  "true",
		plain + ".rule":  hostRule(e.Names),
	}

	if resolver := setting(e.Properties, targetkeys.TraefikResolver); resolver != "" {
		labels[secure+".tls.certresolver"] = resolver
	}

	for name, value := range cluster.WithoutPrefix(e.Properties, targetkeys.TraefikLabelPrefix) {
		labels[strings.ReplaceAll(name, "<router>", router)] = value
	}

	return labels
}

// proxySpec returns the spec of the service of the proxy. A replica only counts as running once its health check has
// passed, so Traefik sends it nothing before.
func (s entranceSession) proxySpec(networkID string, secret *swarm.SecretReference) swarm.ServiceSpec {
	const user = "65532" // any user but root

	secret.File = &swarm.SecretReferenceFileTarget{Name: cluster.SettingsFile, UID: user, GID: user, Mode: 0o400}
	replica := &swarm.ContainerSpec{
		Image:           s.Image,
		Command:         s.entrance.Proxy.Command,
		User:            user + ":" + user,
		Labels:          s.ownLabels(),
		Secrets:         []*swarm.SecretReference{secret},
		StopSignal:      "SIGTERM",
		StopGracePeriod: new(cluster.ProxyGrace),
		Mounts: []mount.Mount{{
			// A mount of the type tmpfs would not allow programs.
			Type:   mount.TypeVolume,
			Target: cluster.AgentFolder,
			VolumeOptions: &mount.VolumeOptions{DriverConfig: &mount.Driver{
				Name:    "local",
				Options: map[string]string{"type": "tmpfs", "device": "tmpfs", "o": "uid=" + user},
			}},
		}},
		Healthcheck: &container.HealthConfig{
			Test:        []string{"CMD", "bash", "-c", fmt.Sprintf(": <>/dev/tcp/127.0.0.1/%d", cluster.ProxyPort)},
			Interval:    2 * time.Second,
			StartPeriod: 10 * time.Minute,
			Retries:     5,
		},
	}

	placement := &swarm.Placement{Constraints: append([]string{"node.platform.os == linux"}, s.constraints...)}
	if architecture := s.entrance.Proxy.Architecture; architecture != "" {
		placement.Platforms = []swarm.Platform{{OS: "linux", Architecture: architecture}}
	}

	labels := s.ownLabels()
	maps.Copy(labels, s.Labels)
	maps.Copy(labels, traefikLabels(s.serviceName(), s.entrance))

	spec := swarm.ServiceSpec{
		Annotations: swarm.Annotations{Name: s.serviceName(), Labels: labels},
		Mode: swarm.ServiceMode{
			Replicated: &swarm.ReplicatedService{Replicas: new(uint64(cluster.ProxyReplicas))},
		},
		EndpointSpec: &swarm.EndpointSpec{Mode: swarm.ResolutionModeDNSRR},
		UpdateConfig: &swarm.UpdateConfig{Parallelism: 1, Order: swarm.UpdateOrderStartFirst},
		TaskTemplate: swarm.TaskSpec{
			ContainerSpec: replica,
			Placement:     placement,
			Networks: []swarm.NetworkAttachmentConfig{
				{Target: networkID}, {Target: setting(s.entrance.Properties, targetkeys.TraefikNetwork)},
			},
		},
	}

	text, _ := json.Marshal(spec) // A spec has only plain fields.
	spec.Labels[labelProxySpec] = fmt.Sprintf("%.8x", sha256.Sum256(text))

	return spec
}

// ApplyEntrance implements cluster.EntranceKeeper.
func (h *Handler) ApplyEntrance(ctx context.Context, e cluster.Entrance) error {
	return h.withEntrance(ctx, "set up the proxy", e, func(ctx context.Context, s entranceSession) error {
		networkID, err := s.ensureNetwork(ctx)
		if err != nil {
			return err
		}

		secret, err := s.ensureProxySecret(ctx)
		if err != nil {
			return err
		}

		spec := s.proxySpec(networkID, secret)
		found, err := s.api.ServiceInspect(ctx, spec.Name, client.ServiceInspectOptions{})

		switch stored := found.Service; {
		case errdefs.IsNotFound(err):
			_, err = s.api.ServiceCreate(ctx, client.ServiceCreateOptions{
				Spec: spec, EncodedRegistryAuth: s.registryAuth(),
			})
		case err == nil && (stored.Spec.Labels[labelProxySpec] != spec.Labels[labelProxySpec] ||
			replicaCount(stored.Spec) == 0):
			_, err = s.api.ServiceUpdate(ctx, stored.ID,
				client.ServiceUpdateOptions{Version: stored.Version, Spec: spec, EncodedRegistryAuth: s.registryAuth()})
		}

		return err
	})
}

// ensureProxySecret creates the secret with the settings of the proxy, unless it exists. A secret cannot change, so its
// name depends on its content.
func (s entranceSession) ensureProxySecret(ctx context.Context) (*swarm.SecretReference, error) {
	key := s.entrance.Key()
	key.Domain += " " + s.entrance.Proxy.Settings
	name := key.Name(maxNameLength)

	found, err := s.api.SecretInspect(ctx, name, client.SecretInspectOptions{})
	if !errdefs.IsNotFound(err) {
		return &swarm.SecretReference{SecretID: found.Secret.ID, SecretName: name}, err
	}

	made, err := s.api.SecretCreate(ctx, client.SecretCreateOptions{Spec: swarm.SecretSpec{
		Annotations: swarm.Annotations{Name: name, Labels: s.ownLabels()},
		Data:        []byte(s.entrance.Proxy.Settings),
	}})

	return &swarm.SecretReference{SecretID: made.ID, SecretName: name}, err
}

// ObserveEntrance implements cluster.EntranceKeeper.
func (h *Handler) ObserveEntrance(ctx context.Context, e cluster.Entrance) (state cluster.EntranceState, err error) {
	err = h.withEntrance(ctx, "look at the proxy", e, func(ctx context.Context, s entranceSession) error {
		inv, err := s.loadInventory(ctx)
		if err != nil {
			return err
		}

		state.Addresses = inv.findTraefik().addresses

		for _, service := range inv.services {
			if tasks := inv.tasks[service.ID]; service.Spec.Name == s.serviceName() {
				for _, t := range tasks[:min(len(tasks), 2*cluster.ProxyReplicas)] {
					state.Obstacle = cmp.Or(state.Obstacle, i18n.Raw(t.Status.Err))
				}
			}
		}

		return nil
	})

	return state, err
}

// RemoveEntrances implements cluster.EntranceKeeper.
func (h *Handler) RemoveEntrances(ctx context.Context, properties map[string]string, of target.Key) error {
	filters := labelFilter(labelProxyOf + "=" + of.Domain)
	if of.App != "" {
		filters = filters.Add("label", labelProxyApp+"="+of.App)
	}

	return h.withSession(ctx, "remove the proxy", target.Spec{Properties: properties},
		func(ctx context.Context, s session) error {
			services, err := s.api.ServiceList(ctx, client.ServiceListOptions{Filters: filters})
			if err != nil {
				return err
			}

			for _, service := range services.Items {
				_, err := s.api.ServiceRemove(ctx, service.ID, client.ServiceRemoveOptions{})
				if ignoreMissing(err) != nil {
					return err
				}
			}

			secrets, err := s.api.SecretList(ctx, client.SecretListOptions{Filters: filters})
			for _, secret := range secrets.Items {
				_, err := s.api.SecretRemove(ctx, secret.ID, client.SecretRemoveOptions{})
				if ignoreMissing(err) != nil {
					return err
				}
			}

			return err
		})
}
