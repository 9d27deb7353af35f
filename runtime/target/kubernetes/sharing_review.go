package kubernetes

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// checkSharing says which machines must run on one node because they share volumes, and checks that there is such a
// node.
func (r *review) checkSharing(ctx context.Context) error {
	groups := map[string][]claimedVolume{}
	for _, b := range r.machines {
		for _, v := range b.volumes {
			if reachesAllNodes(v.claim) || b.group.name == "" {
				continue
			}

			groups[b.group.name] = append(groups[b.group.name], v)
			if users := b.VolumeUsers[v.Name]; v.Named && len(users) > 1 {
				r.warn("", "%s", v.OneNodeWarning(abbreviateNames(users), b.spreadingAdvice(v)))
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(groups)) {
		if err := r.checkGroupHasOneNode(ctx, groups[name]); err != nil {
			return err
		}
	}

	return nil
}

// spreadingAdvice says what would let the users of a ReadWriteOnce volume spread over nodes.
func (b *blueprint) spreadingAdvice(v claimedVolume) i18n.Text {
	switch {
	case !v.Plain:
		return v.DatabaseAdvice()
	case v.stored:
		return i18n.Textf("its claim %s stays ReadWriteOnce; to spread them, set %s, and restore a backup "+
			"after destroy --volumes", v.claim.Name, SharedStorageClassKey)
	}

	return i18n.Textf("to spread them, set %s to a class with ReadWriteMany before the volume is created",
		SharedStorageClassKey)
}

// checkGroupHasOneNode refuses volumes of one node group that are bound to different nodes. If it cannot read where
// they are bound, it warns of volumes that are in use on different nodes.
func (r *review) checkGroupHasOneNode(ctx context.Context, volumes []claimedVolume) error {
	stored := map[string]claimedVolume{}
	for _, v := range volumes {
		if v.stored {
			stored[v.claim.Name] = v
		}
	}
	if len(stored) < 2 {
		return nil
	}

	s, err := r.loadStorage(ctx)
	if err != nil {
		return err
	}

	var names, boundTo, usedOn []string
	for _, claim := range slices.Sorted(maps.Keys(stored)) {
		names = append(names, stored[claim].Name)

		for _, v := range s.volumes {
			if v.Name == stored[claim].claim.Spec.VolumeName && onlyNodeOf(v) != "" {
				boundTo = append(boundTo, onlyNodeOf(v))
			}
		}

		for _, user := range (workloads{pods: r.running.pods}).usersOfClaim(claim) {
			if node := user.(*kubeapi.Pod).Spec.NodeName; node != "" {
				usedOn = append(usedOn, node)
			}
		}
	}

	boundTo = slices.Compact(slices.Sorted(slices.Values(boundTo)))
	usedOn = slices.Compact(slices.Sorted(slices.Values(usedOn)))
	switch {
	case len(boundTo) > 1:
		r.block("", "the volumes %s must be on one node, because machines mount them together, but they are bound "+
			"to %s; make a backup, and restore it after destroy --volumes",
			strings.Join(names, ", "), strings.Join(boundTo, ", "))
	case len(usedOn) > 1:
		r.warn("", "the volumes %s must be on one node, because machines mount them together, but they are in use "+
			"on %s; if they cannot move, the new pods wait", strings.Join(names, ", "), strings.Join(usedOn, ", "))
	}

	return nil
}
