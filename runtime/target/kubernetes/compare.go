package kubernetes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

type differences []target.Difference

func (d *differences) add(what, want, has string) {
	if want != has {
		*d = append(*d, target.Difference{What: what, Want: cmp.Or(want, "none"), Has: cmp.Or(has, "none")})
	}
}

// Compare returns how the objects of a machine differ from its properties. It reads the pod template instead of the
// pod, because admission controllers may change pods.
func (h *Handler) Compare(ctx context.Context, s target.Spec) ([]target.Difference, error) {
	var d differences
	err := h.withStatefulSet(ctx, "compare the machine", s, func(c *kubeapi.Client, set *kubeapi.StatefulSet) error {
		b, err := newBlueprint(asStored(s, set))
		if err == nil {
			err = b.loadService(ctx, c, set)
		}
		if err == nil {
			_, err = b.loadClaims(ctx, c)
		}

		if err != nil {
			return err
		}

		d = compareStatefulSets(b.statefulSet(), set)
		if k, labelled := target.KeyOf(set.Annotations); !labelled || k != b.spec.Key {
			d.add("labels", s.Key.String(), "")
		}

		for _, o := range b.auxiliaryObjects() {
			stored, err := c.Stored(ctx, o)
			if err != nil {
				return err
			}

			what := strings.ToLower(strings.TrimPrefix(o.Resource().Kind, "PersistentVolume"))
			switch service, ok := stored.(*kubeapi.Service); {
			case stored == nil:
				d.add(what, o.Metadata().Name, "")
			case stored.Metadata().Deleted():
				d.add(what, o.Metadata().Name, "being deleted")
			case ok && stored.Metadata().Name == b.serviceName():
				d.add("ports", describePorts(b.service()), describePorts(service))
			}
		}

		return nil
	})

	return d, err
}

// auxiliaryObjects returns the objects of a machine other than its StatefulSet.
func (b *blueprint) auxiliaryObjects() []kubeapi.Object {
	all := b.dependents()
	for _, k := range b.nameKeys() {
		all = append(all, b.nameService(k))
	}

	for _, v := range b.volumes {
		wanted := b.newClaim(v.Volume, v.Identity(b.spec))
		wanted.Name = v.claim.Name
		all = append(all, wanted)
	}

	return all
}

// compareStatefulSets returns how the actual StatefulSet has differs from want in its replicas, image, CPU, memory,
// node selector, mounts and labels. It ignores resource amounts and labels that want does not set.
func compareStatefulSets(want, has *kubeapi.StatefulSet) (d differences) {
	if has.Spec.Replicas > 1 {
		d.add("replicas", "1", fmt.Sprint(has.Spec.Replicas))
	}

	wanted := want.Spec.Template.Spec
	actual := has.Spec.Template.Spec
	w := containerOf(wanted)

	h := containerOf(actual)
	d.add("image", shortImageName(w.Image), shortImageName(h.Image))
	for _, name := range []string{"cpu", "memory"} {
		amount := w.Resources.Limits[name]
		for _, other := range []kubeapi.Quantity{h.Resources.Limits[name], h.Resources.Requests[name]} {
			if amount != "" && other.Milli() != amount.Milli() { // some clusters fill in what the target leaves open
				d.add(name, string(amount), string(other))
				break
			}
		}
	}

	d.add("nodes", describeLabels(wanted.NodeSelector), describeLabels(actual.NodeSelector))
	d.add("mounts", describeMounts(wanted), describeMounts(actual))

	for _, name := range slices.Sorted(maps.Keys(want.Labels)) {
		d.add("label "+name, want.Labels[name], has.Labels[name])
	}

	return d
}

// containerOf returns the container of the machine, ignoring containers that admission controllers may have added.
func containerOf(p kubeapi.PodSpec) kubeapi.Container {
	for _, c := range p.Containers {
		if c.Name == containerName {
			return c
		}
	}
	return kubeapi.Container{}
}

func describeLabels(labels map[string]string) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		all = append(all, name+"="+labels[name])
	}
	return strings.Join(all, ", ")
}

func describeMounts(p kubeapi.PodSpec) string {
	claims := map[string]string{}
	for _, m := range containerOf(p).VolumeMounts {
		for _, v := range p.Volumes {
			if v.Name == m.Name && v.Claim.ClaimName != "" {
				claims[m.MountPath] = v.Claim.ClaimName
			}
		}
	}

	return describeLabels(claims)
}

func describePorts(s *kubeapi.Service) string {
	var all []string
	for _, p := range s.Spec.Ports {
		port := fmt.Sprintf("%d:%d/%s", p.Port, p.TargetPort, strings.ToLower(p.Protocol))
		all = append(all, strings.TrimSuffix(port, "/tcp"))
	}

	slices.Sort(all)
	return s.Spec.Type + " " + strings.Join(all, " ")
}

// Relabel updates the labels and annotations on the objects of a machine, and the type of its Service. The pod does not
// restart.
func (h *Handler) Relabel(ctx context.Context, s target.Spec) error {
	return h.withStatefulSet(ctx, "label the machine", s, func(c *kubeapi.Client, set *kubeapi.StatefulSet) error {
		b, err := newBlueprint(asStored(s, set))
		if err == nil {
			err = b.loadService(ctx, c, set)
		}

		if err != nil {
			return err
		}

		change := kubeapi.Change{
			Labels:      map[string]*string{},
			Annotations: map[string]*string{target.LabelExpires: nil},
		}

		for name, value := range b.meta().Labels {
			change.Labels[name] = &value
		}

		for name, value := range b.spec.Labels() {
			change.Annotations[name] = &value
		}

		for _, o := range b.dependents() {
			found, err := c.Get(ctx, o.Metadata().Name, o)
			if found && (o.Metadata().OwnedBy(set) || (isKeptService(o) && belongsTo(o, b.spec))) {
				if err = c.Patch(ctx, o, change); err == nil {
					err = b.updateServiceType(ctx, c, o)
				}
			}

			if err != nil {
				return err
			}
		}

		return c.Patch(ctx, set, change)
	})
}

// updateServiceType gives a stored Service the type that the target names. It ignores other objects.
func (b *blueprint) updateServiceType(ctx context.Context, c *kubeapi.Client, stored kubeapi.Object) error {
	has, ok := stored.(*kubeapi.Service)
	if !ok || has.Spec.Type == b.serviceType {
		return nil
	}

	want := b.service()
	want.OwnerReferences = has.OwnerReferences
	return c.Apply(ctx, want)
}
