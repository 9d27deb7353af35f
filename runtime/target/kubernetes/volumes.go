package kubernetes

import (
	"context"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// workloads are the StatefulSets and the pods of a namespace.
type workloads struct {
	sets []kubeapi.StatefulSet
	pods []kubeapi.Pod
}

// listWorkloads returns the selected StatefulSets and pods. It reads the pods last, because they outlive their
// StatefulSets.
func listWorkloads(ctx context.Context, c *kubeapi.Client, s kubeapi.Selector) (w workloads, err error) {
	w.sets, err = kubeapi.List[kubeapi.StatefulSet](ctx, c, s)
	if err == nil {
		w.pods, err = kubeapi.List[kubeapi.Pod](ctx, c, s)
	}

	if err != nil {
		return workloads{}, err
	}

	return w, nil
}

// usersOfClaim returns the StatefulSets and the pods that mount a claim.
func (w workloads) usersOfClaim(claim string) (all []kubeapi.Object) {
	mounts := func(v kubeapi.Volume) bool { return v.Claim.ClaimName == claim }
	for i, set := range w.sets {
		if slices.ContainsFunc(set.Spec.Template.Spec.Volumes, mounts) {
			all = append(all, &w.sets[i])
		}
	}

	for i, pod := range w.pods {
		if !pod.Ended() && slices.ContainsFunc(pod.Spec.Volumes, mounts) {
			all = append(all, &w.pods[i])
		}
	}

	return all
}

func claimInUseError(claim string, user kubeapi.Object) error {
	if pod, ok := user.(*kubeapi.Pod); ok && pod.Deleted() {
		return busyError("the volume %s is still in use: %s", claim, pod.Obstacle())
	}
	return busyError("the volume %s is in use by the %s, which must end first", claim, kindAndName(user))
}

// annotationSurgeOf is on the StatefulSet of a temporary replica that mounts the volumes of its original. Its value is
// the path of that original.
const annotationSurgeOf = "rbc.surge-of"

// claimedVolume is a volume of a machine with its claim.
type claimedVolume struct {
	cluster.Volume
	claim  *kubeapi.PersistentVolumeClaim
	stored bool // The claim exists.
}

func volumeMountName(index int) string { return "volume-" + strconv.Itoa(index+1) }

func (b *blueprint) hasNamedVolume() bool {
	return slices.ContainsFunc(b.Volumes, func(v cluster.Volume) bool { return v.Named })
}

// chooseClaims gives each volume of the machine its stored claim, or a new one, and chooses the node group.
func (b *blueprint) chooseClaims(stored applicationClaims, w workloads) {
	b.volumes = nil
	for _, v := range b.Volumes {
		id := v.Identity(b.spec)
		if claim := stored.find(id, b.VolumeUsers[v.Name]); claim != nil {
			b.volumes = append(b.volumes, claimedVolume{Volume: v, claim: claim, stored: true})
		} else {
			b.volumes = append(b.volumes, claimedVolume{Volume: v, claim: b.newClaim(v, id)})
		}
	}

	b.group = b.findNodeGroup(stored, w)
}

// loadClaims calls chooseClaims with what the cluster has, and returns the workloads that it has read. For a machine
// without volumes, the cluster is not asked.
func (b *blueprint) loadClaims(ctx context.Context, c *kubeapi.Client) (workloads, error) {
	if len(b.Volumes) == 0 {
		return workloads{}, nil
	}

	stored, err := listApplicationClaims(ctx, c, b.spec)
	if err != nil {
		return workloads{}, err
	}

	w, err := listWorkloads(ctx, c, kubeapi.Selector{})
	if err != nil {
		return workloads{}, err
	}

	b.chooseClaims(stored, w)
	return w, nil
}

// expectedClaimOwner returns the spec that must own a claim with the name of one of the machine's claims.
func (b *blueprint) expectedClaimOwner(claim *kubeapi.PersistentVolumeClaim) target.Spec {
	for _, v := range b.volumes {
		if v.claim.Name == claim.Name {
			return ownerOfClaim(b.spec, v.claim)
		}
	}

	return ownerOfClaim(b.spec, claim)
}

// ensureClaims creates the claims that a machine lacks, and checks that it may mount them now.
func (b *blueprint) ensureClaims(ctx context.Context, c *kubeapi.Client) error {
	w, err := b.loadClaims(ctx, c)
	if err != nil {
		return err
	}

	if err := b.createMissingClaims(ctx, c); err != nil {
		return err
	}

	return b.checkWriters(w)
}

// createMissingClaims creates the claims that loadClaims has not found, and identifies those of an earlier release.
func (b *blueprint) createMissingClaims(ctx context.Context, c *kubeapi.Client) (err error) {
	for _, v := range b.volumes {
		switch {
		case !v.stored:
			err = b.ensureObject(ctx, c, new(*v.claim))
		case v.claim.Deleted():
			err = busyError("the %s is being deleted", kindAndName(v.claim))
		default:
			err = labelClaim(ctx, c, v.claim, v.Identity(b.spec), v.Folder)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// checkClaimsAreFree returns an error while the machine may not mount its claims.
func (b *blueprint) checkClaimsAreFree(ctx context.Context, c *kubeapi.Client) error {
	w, err := b.loadClaims(ctx, c)
	if err != nil {
		return err
	}

	return b.checkWriters(w)
}

// checkWriters returns an error if a workload mounts a claim that the machine must not share with it.
func (b *blueprint) checkWriters(w workloads) error {
	for _, v := range b.volumes {
		for _, user := range w.usersOfClaim(v.claim.Name) {
			if !w.hasOwnerOf(user) && !b.mayShare(v.Volume, user) {
				return claimInUseError(v.claim.Name, user)
			}
		}
	}

	return nil
}

// hasOwnerOf reports whether one of the StatefulSets owns an object, and so stands for it.
func (w workloads) hasOwnerOf(o kubeapi.Object) bool {
	return slices.ContainsFunc(w.sets, func(set kubeapi.StatefulSet) bool { return o.Metadata().OwnedBy(&set) })
}

// mayShare reports whether the machine may mount a volume while a StatefulSet or a pod mounts it. A plan only starts a
// temporary replica if the volumes allow two writers, and refuses other replicas for a volume that is not plain.
func (b *blueprint) mayShare(v cluster.Volume, user kubeapi.Object) bool {
	if belongsTo(user, b.spec) {
		return true
	}

	other, isOurs := machineKeyOf(b.spec.Key.Domain, user)
	if !isOurs || other.App != b.spec.Key.App {
		return false
	}

	owner := cluster.VolumeOwner(b.spec)
	switch {
	case v.Named && (v.Plain || v.ReadOnly):
		return true
	case user.Metadata().Annotations[annotationSurgeOf] == owner:
		return true
	case other.Scope == owner: // the original of this replica, or an earlier generation of this machine
		return b.isTemporaryReplica()
	}

	return v.Named
}

// LabelVolumes gives the claims that an earlier release made for a machine their identities, so that a backup knows
// them. It creates nothing.
func (h *Handler) LabelVolumes(ctx context.Context, s target.Spec) error {
	return h.withClient("record the volumes of", s, func(c *kubeapi.Client) error {
		b, err := newBlueprint(s)
		if err != nil {
			return err
		}

		h.sharing.Lock()
		defer h.sharing.Unlock()

		_, err = b.loadClaims(ctx, c)
		for _, v := range b.volumes {
			if err == nil && v.stored {
				err = labelClaim(ctx, c, v.claim, v.Identity(s), v.Folder)
			}
		}

		return err
	})
}

// Volumes returns the claims that a new machine would get, and the existing claims of machines. It leaves out the named
// volumes that only other machines mount. For a machine without volumes, the cluster is not asked.
func (h *Handler) Volumes(ctx context.Context, s target.Spec) (plan target.VolumePlan, err error) {
	err = h.withClient("list the volumes of", s, func(c *kubeapi.Client) error {
		b, err := newBlueprint(s)
		if err != nil || len(b.Volumes) == 0 {
			return err
		}

		all, err := kubeapi.List[kubeapi.PersistentVolumeClaim](ctx, c, kubeapi.Selector{})
		if err != nil {
			return err
		}

		b.chooseClaims(claimsOfApplication(all, s), workloads{})
		plan = b.volumePlan(all)
		return nil
	})

	return plan, err
}

// volumePlan returns the result of Handler.Volumes for the claims of a namespace.
func (b *blueprint) volumePlan(all []kubeapi.PersistentVolumeClaim) (plan target.VolumePlan) {
	for _, claim := range all {
		_, labelled := target.KeyOf(claim.Annotations)
		isWanted := slices.ContainsFunc(b.volumes, func(v claimedVolume) bool { return v.claim.Name == claim.Name })
		id := describeClaim(&claim)
		isOfOthers := id.Path == cluster.ApplicationPath && len(b.VolumeUsers[id.Name]) > 0 && !isWanted

		if labelled && !claim.Deleted() && !isOfOthers {
			plan.Stored = append(plan.Stored, target.Volume{
				ID:      claim.Name,
				Name:    claim.Name,
				Created: claim.CreationTimestamp,
				Kept:    true,
				Labels:  claim.Annotations,
			})
		}
	}

	for _, v := range b.volumes {
		wanted := target.WantedVolume{Name: v.claim.Name}
		at := slices.IndexFunc(plan.Stored, func(stored target.Volume) bool { return stored.Name == wanted.Name })
		if v.stored && at >= 0 {
			wanted.Existing = &plan.Stored[at]
		}
		plan.Wanted = append(plan.Wanted, wanted)
	}

	return plan
}
