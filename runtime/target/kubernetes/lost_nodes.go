package kubernetes

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// FreeLostPods deletes the pods of a domain that the cluster has evicted from a node that does not answer, so that they
// start elsewhere. It returns the machines of those pods.
//
// A StatefulSet waits for its node to confirm the end of a pod, because the pod may still run. That only matters if it
// has a volume that allows one writer, so such a pod stays. Any other copy stops when it reaches the manager again.
func (h *Handler) FreeLostPods(
	ctx context.Context, properties map[string]string, domain string,
) (freed []target.Key, err error) {
	place := target.Spec{Properties: properties}
	err = h.withClient("free the pods of lost nodes", place, func(c *kubeapi.Client) error {
		pods, err := kubeapi.List[kubeapi.Pod](ctx, c, domainSelector(domain))
		if err != nil {
			return err
		}

		for _, pod := range pods {
			key, isMachine := machineKeyOf(domain, &pod)
			if !isMachine || !pod.IsStrandedOnLostNode() {
				continue
			}

			if isExclusive, err := hasExclusiveClaim(ctx, c, pod); err != nil {
				return err
			} else if isExclusive {
				continue
			}

			if err := c.DeleteWithin(ctx, &pod, 0); err != nil {
				return err
			}

			freed = append(freed, key)
		}

		return nil
	})

	return freed, err
}

// hasExclusiveClaim reports whether a pod mounts a claim that was not made for writers on several nodes.
func hasExclusiveClaim(ctx context.Context, c *kubeapi.Client, pod kubeapi.Pod) (bool, error) {
	for _, volume := range pod.Spec.Volumes {
		if volume.Claim.ClaimName == "" {
			continue
		}

		var claim kubeapi.PersistentVolumeClaim
		if _, err := c.Get(ctx, volume.Claim.ClaimName, &claim); err != nil {
			return false, err
		}

		if !slices.Contains(claim.Spec.AccessModes, "ReadWriteMany") {
			return true, nil
		}
	}

	return false, nil
}
