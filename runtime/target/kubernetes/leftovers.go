package kubernetes

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// leftoverKind is a kind of object that a machine can leave behind.
type leftoverKind struct {
	name      string
	newObject func() kubeapi.Object
	list      func(context.Context, *kubeapi.Client, kubeapi.Selector) ([]kubeapi.Object, error)
}

func newLeftoverKind[T interface{ Resource() kubeapi.Resource }, P interface {
	*T
	kubeapi.Object
}](name string) leftoverKind {
	list := func(ctx context.Context, c *kubeapi.Client, s kubeapi.Selector) (all []kubeapi.Object, err error) {
		items, err := kubeapi.List[T](ctx, c, s)
		for i := range items {
			all = append(all, P(&items[i]))
		}
		return all, err
	}

	return leftoverKind{name, func() kubeapi.Object { return P(new(T)) }, list}
}

const (
	kindService = "service"
	kindVolume  = "volume"
)

// leftoverKinds returns the kinds in the order of their removal.
func leftoverKinds() []leftoverKind {
	return []leftoverKind{
		newLeftoverKind[kubeapi.Pod]("pod"), newLeftoverKind[kubeapi.Service](kindService),
		newLeftoverKind[kubeapi.Secret]("secret"),
		newLeftoverKind[kubeapi.PersistentVolumeClaim](kindVolume),
	}
}

// holderOf returns the StatefulSet that needs the object l, or nil if that object really is a leftover.
func (w workloads) holderOf(l target.Leftover) kubeapi.Object {
	if users := (workloads{sets: w.sets}).usersOfClaim(l.ID); l.Kind == kindVolume && len(users) > 0 {
		return users[0]
	}

	for i := range w.sets {
		named := w.sets[i].Spec.Template.Meta.Labels[nameLabel(l.Key)] != ""
		if l.Kind != kindVolume && (named || belongsTo(&w.sets[i], target.Spec{Key: l.Key})) {
			return &w.sets[i]
		}
	}

	return nil
}

// Leftovers returns the objects of a domain that no machine needs. An object counts until its finalizers have run, so a
// deleted Service stays for as long as its load balancer exists (KEP-980, "Finalizer Protection for Service
// LoadBalancers").
func (h *Handler) Leftovers(
	ctx context.Context, properties map[string]string, domain string,
) (all []target.Leftover, err error) {
	err = h.withClient("list the leftovers", target.Spec{Properties: properties}, func(c *kubeapi.Client) error {
		var found []target.Leftover
		var services []kubeapi.Object
		for _, kind := range leftoverKinds() {
			objects, err := kind.list(ctx, c, domainSelector(domain))
			if err != nil {
				return err
			}

			for _, o := range objects {
				if isKeptService(o) {
					services = append(services, o)
				}

				if k, ours := machineKeyOf(domain, o); ours && !isActiveWorker(o) {
					found = append(found, target.Leftover{
						Key:     k,
						Origin:  target.OriginOf(o.Metadata().Annotations),
						Kind:    kind.name,
						ID:      o.Metadata().Name,
						Created: o.Metadata().CreationTimestamp,
						Kept:    kind.name == kindVolume,
					})
				}
			}
		}

		// The workloads are read last and without a selector, so that new and unlabelled ones count too.
		sets, err := kubeapi.List[kubeapi.StatefulSet](ctx, c, kubeapi.Selector{})
		if err == nil {
			w := workloads{sets: sets}
			all = slices.DeleteFunc(found, func(l target.Leftover) bool {
				isSelecting := func(o kubeapi.Object) bool { return o.Metadata().Name == l.ID && w.selects(o) }
				return w.holderOf(l) != nil || (l.Kind == kindService && slices.ContainsFunc(services, isSelecting))
			})
		}

		return err
	})

	return all, err
}

// Remove deletes a leftover. It refuses an object that is in use again.
func (h *Handler) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	op := i18n.Textf("remove the %s %s", i18n.FromKey(l.Kind), l.ID)
	return h.withClient(op, target.Spec{Properties: properties}, func(c *kubeapi.Client) error {
		kinds := leftoverKinds()
		at := slices.IndexFunc(kinds, func(k leftoverKind) bool { return k.name == l.Kind })
		if at < 0 {
			return &target.Error{
				Class: target.Invalid,
				Err:   i18n.Errorf("machines of Kubernetes leave no %s", i18n.FromKey(l.Kind)),
			}
		}

		o := kinds[at].newObject()
		_, err := c.Get(ctx, l.ID, o)
		if k, ours := machineKeyOf("", o); err != nil || !ours || k != l.Key {
			return err
		}

		w, err := listWorkloads(ctx, c, kubeapi.Selector{})
		if err != nil {
			return err
		}

		if users := w.usersOfClaim(l.ID); l.Kind == kindVolume && len(users) > 0 {
			return claimInUseError(l.ID, users[0])
		}

		if set := w.holderOf(l); set != nil {
			return busyError("the %s needs it", kindAndName(set))
		}

		if w.selects(o) {
			return busyError("another replica needs it")
		}

		return c.Delete(ctx, o)
	})
}
