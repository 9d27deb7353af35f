package swarm

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// leftover is a target.Leftover that can be removed.
type leftover struct {
	target.Leftover
	remove func() error
}

// listLeftovers returns the secrets, volumes, installers and networks that no machine uses. It finds volumes through
// their records, because a manager node does not list the volumes of other nodes.
func (s session) listLeftovers(ctx context.Context) (list []leftover, err error) {
	secrets, secretsErr := s.api.SecretList(ctx, client.SecretListOptions{Filters: labelFilter(target.LabelToken)})
	networks, networksErr := s.api.NetworkList(ctx, client.NetworkListOptions{Filters: labelFilter(target.LabelDomain)})
	records, recordsErr := s.listVolumeRecords(ctx)
	// List the services last, so that the list has every service that uses one of the objects above.
	services, err := s.api.ServiceList(ctx, client.ServiceListOptions{})
	if err := cmp.Or(secretsErr, networksErr, recordsErr, err); err != nil {
		return nil, err
	}

	add := func(l target.Leftover, labels map[string]string, remove func() error) {
		l.Key, _ = target.KeyOf(labels) // The key of a network has no scope.
		l.Origin = target.OriginOf(labels)
		list = append(list, leftover{l, remove})
	}

	for _, secret := range secrets.Items {
		name := secret.Spec.Name
		labels := secret.Spec.Labels
		used := slices.ContainsFunc(services.Items, func(s swarm.Service) bool { return s.Spec.Name == name })
		if _, ours := target.KeyOf(labels); ours && !used {
			add(target.Leftover{Kind: "secret", ID: name, Created: secret.CreatedAt}, labels, func() error {
				_, err := s.api.SecretRemove(ctx, secret.ID, client.SecretRemoveOptions{})
				return err
			})
		}
	}

	for _, name := range slices.Sorted(maps.Keys(records)) {
		if c := records[name]; serviceUsingVolume(services.Items, name) == "" {
			add(target.Leftover{Kind: "volume", ID: volumeID(c), Created: c.CreatedAt, Kept: true}, c.Spec.Labels,
				func() error { return s.removeVolume(ctx, c) })
		}
	}

	for _, i := range unusedInstallers(services.Items) {
		add(target.Leftover{Kind: "service", ID: i.Spec.Name, Created: i.CreatedAt}, i.Spec.Labels,
			func() error { return s.removeInstaller(ctx, i) })
	}

	for _, n := range networks.Items {
		if n.Driver == "overlay" && n.Labels[target.LabelDomain] != "" &&
			countAttachedServices(services.Items, n.ID) == 0 {
			add(target.Leftover{Kind: "network", ID: n.Name, Created: n.Created}, n.Labels, func() error {
				_, err := s.api.NetworkRemove(ctx, n.ID, client.NetworkRemoveOptions{})
				return err
			})
		}
	}

	return list, nil
}

// Leftovers lists the unused secrets, volumes, installers and networks of a domain, or of all domains if domain is
// empty. It implements target.Cleaner.
func (h *Handler) Leftovers(
	ctx context.Context, properties map[string]string, domain string,
) (list []target.Leftover, err error) {
	spec := target.Spec{Properties: properties}
	err = h.withSession(ctx, "list the leftovers in the swarm", spec, func(ctx context.Context, s session) error {
		all, err := s.listLeftovers(ctx)
		for _, l := range all {
			if domain == "" || l.Key.Domain == domain {
				list = append(list, l.Leftover)
			}
		}
		return err
	})

	return list, err
}

// Remove deletes a leftover, unless a service has started to use it again. It implements target.Cleaner.
func (h *Handler) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	spec := target.Spec{Properties: properties}
	op := i18n.Textf("remove the %s %s", i18n.FromKey(l.Kind), l.ID)
	return h.withSession(ctx, op, spec, func(ctx context.Context, s session) error {
		all, err := s.listLeftovers(ctx)
		for _, now := range all {
			if now.Kind == l.Kind && now.ID == l.ID && now.Key == l.Key {
				err = cmp.Or(err, ignoreMissing(now.remove()))
			}
		}
		return err
	})
}
