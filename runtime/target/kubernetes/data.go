package kubernetes

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

var _ cluster.DataEngine = (*Handler)(nil)

// DataVolumes returns the claims of an application. A claim that is being deleted is missing, because no new pod can
// mount it.
func (h *Handler) DataVolumes(ctx context.Context, app target.Spec) (list []cluster.DataVolume, err error) {
	err = h.withClient("list the volumes", app, func(c *kubeapi.Client) error {
		stored, err := listApplicationClaims(ctx, c, app)
		for _, claim := range stored.claims {
			if claim.Deleted() {
				continue
			}

			v := describeClaim(&claim).dataVolume()
			v.IsBlank = claim.Spec.VolumeName == ""
			v.Bytes = claim.Spec.Resources.Requests["storage"].Milli() / 1000
			list = append(list, v)
		}

		return err
	})

	return list, err
}

func (c Claim) dataVolume() cluster.DataVolume {
	return cluster.DataVolume{NamedVolume: c.NamedVolume, ID: c.ClaimName, Folder: c.Folder, AllNodes: c.AllNodes}
}

// EnsureVolumes implements cluster.DataEngine.
func (h *Handler) EnsureVolumes(
	ctx context.Context, machine target.Spec, minBytes map[target.NamedVolume]int64,
) (list []cluster.DataVolume, err error) {
	err = h.withClient("create the volumes of", machine, func(c *kubeapi.Client) error {
		mounted, err := EnsureMachineClaims(ctx, c, machine, minBytes)
		for _, claim := range mounted.Claims {
			list = append(list, claim.dataVolume())
		}

		return err
	})

	return list, err
}

// DataMachines returns a machine for each StatefulSet of an application, and for each pod that has outlived its own.
func (h *Handler) DataMachines(ctx context.Context, app target.Spec) (list []cluster.DataMachine, err error) {
	err = h.withClient("list the machines", app, func(c *kubeapi.Client) error {
		w, err := listWorkloads(ctx, c, domainSelector(app.Key.Domain))
		list = w.dataMachines(app.Key)
		return err
	})

	return list, err
}

func (w workloads) dataMachines(app target.Key) (list []cluster.DataMachine) {
	pods := slices.DeleteFunc(slices.Clone(w.pods), func(p kubeapi.Pod) bool {
		return p.Labels[labelWorker] != "" || p.Ended()
	})

	for _, set := range w.sets {
		expected := expectedPod(&set)
		if !slices.ContainsFunc(pods, func(p kubeapi.Pod) bool { return p.Name == expected.Name }) {
			pods = append(pods, *expected)
		}
	}

	for _, pod := range pods {
		k, ours := machineKeyOf(app.Domain, &pod)
		if !ours || k.App != app.App || pod.Name != kubeapi.PodName(nameOf(k)) {
			continue
		}

		m := cluster.DataMachine{Key: k, Node: pod.Spec.NodeName, Runs: pod.Runs(), Mounts: claimMounts(pod.Spec)}
		if pod.IsUnreachable() {
			m.Unreachable = pod.Obstacle().Text
		}

		list = append(list, m)
	}

	return list
}

// claimMounts returns the claims that the container of a machine mounts.
func claimMounts(pod kubeapi.PodSpec) (list []cluster.DataMount) {
	for _, m := range containerOf(pod).VolumeMounts {
		for _, v := range pod.Volumes {
			if v.Name == m.Name && v.Claim.ClaimName != "" {
				list = append(list, cluster.DataMount{
					VolumeID: v.Claim.ClaimName, Folder: m.MountPath, ReadOnly: m.ReadOnly,
				})
			}
		}
	}

	return list
}
