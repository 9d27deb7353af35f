package kubernetes

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/runtime/target"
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

// checkWriters returns an error while anything but the machine mounts its claims.
func (b *blueprint) checkWriters(ctx context.Context, c *kubeapi.Client) error {
	if len(b.Volumes) == 0 {
		return nil
	}

	w, err := listWorkloads(ctx, c, kubeapi.Selector{})
	for _, claim := range b.claims() {
		for _, user := range w.usersOfClaim(claim.Name) {
			if !belongsTo(user, b.spec) {
				return claimInUseError(claim.Name, user)
			}
		}
	}

	return err
}

// ensureClaims creates the claims that a machine lacks, and checks that it would be their only writer.
func (b *blueprint) ensureClaims(ctx context.Context, c *kubeapi.Client) error {
	for _, claim := range b.claims() {
		if err := b.ensureObject(ctx, c, claim); err != nil {
			return err
		}
	}
	return b.checkWriters(ctx, c)
}

// Volumes returns the claims that a new machine would get, and the existing claims of machines. For a machine without
// volumes, the cluster is not asked.
func (h *Handler) Volumes(ctx context.Context, s target.Spec) (plan target.VolumePlan, err error) {
	err = h.withClient("list the volumes of", s, func(c *kubeapi.Client) error {
		b, err := newBlueprint(s)
		if err != nil || len(b.Volumes) == 0 {
			return err
		}

		stored, err := kubeapi.List[kubeapi.PersistentVolumeClaim](ctx, c, kubeapi.Selector{})
		if err != nil {
			return err
		}

		for _, v := range stored {
			if _, labelled := target.KeyOf(v.Annotations); labelled && !v.Deleted() {
				plan.Stored = append(plan.Stored,
					target.Volume{
						ID:      v.Name,
						Name:    v.Name,
						Created: v.CreationTimestamp,
						Kept:    true,
						Labels:  v.Annotations,
					})
			}
		}

		for _, claim := range b.claims() {
			w := target.WantedVolume{Name: claim.Name}
			for i, v := range plan.Stored {
				if v.Name == w.Name && s.Owns(v.Labels) {
					w.Existing = &plan.Stored[i]
				}
			}
			plan.Wanted = append(plan.Wanted, w)
		}

		return nil
	})

	return plan, err
}
