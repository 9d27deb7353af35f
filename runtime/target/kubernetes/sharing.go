package kubernetes

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// Only the pods of one node can mount a ReadWriteOnce claim together, but the scheduler does not know that for network
// disks. So the pods that may share such claims form a node group. They have its label, and need a node with a pod of
// the group. The scheduler lets the first of them start anywhere, because it matches its own term (Kubernetes
// documentation, "Assigning Pods to Nodes"). So a group also moves as a whole when its node is drained.
//
// A pod has one term rather than one for each claim, because the scheduler only counts pods that match all terms.
const labelNodeGroup = "rbc.node-group"

// nodeGroup says with which pods a machine must share its node. The zero value lets it run anywhere.
type nodeGroup struct {
	name string // the value of labelNodeGroup
	// earlierUser is the token of a machine of an earlier release that mounts one of the claims, or "". Its pod lacks
	// the label.
	earlierUser string
}

// findNodeGroup returns the node group of a new machine. The group of the machines that already mount its claims comes
// first, because the model may have changed since they were created.
func (b *blueprint) findNodeGroup(stored applicationClaims, w workloads) (g nodeGroup) {
	if !b.needsNodeGroup() {
		return g
	}

	var named []string
	for _, v := range b.volumes {
		if reachesAllNodes(v.claim) {
			continue
		}
		if v.Named {
			named = append(named, v.Name)
		}

		for _, user := range (workloads{sets: w.sets}).usersOfClaim(v.claim.Name) {
			labels := user.(*kubeapi.StatefulSet).Spec.Template.Meta.Labels
			if name := labels[labelNodeGroup]; name != "" {
				g.name = cmp.Or(g.name, name)
			} else {
				g.earlierUser = cmp.Or(g.earlierUser, labels[target.LabelToken])
			}
		}
	}

	owner := cluster.VolumeOwner(b.spec)
	if len(named) > 0 {
		reaches := func(name string) bool { return b.willReachAllNodes(stored, name) }
		owner = cluster.ApplicationPath + "/" + b.VolumeUsers.Group(named, reaches)[0]
	}

	g.name = cmp.Or(g.name, dataKey(b.spec, owner).Token())
	return g
}

// needsNodeGroup reports whether the machine has a claim of one node that other machines may mount too. That is so for
// each claim of an image, because its temporary replica mounts it.
func (b *blueprint) needsNodeGroup() bool { return b.Program != nil && b.hasClaimOfOneNode() }

func (b *blueprint) hasClaimOfOneNode() bool {
	return slices.ContainsFunc(b.volumes, func(v claimedVolume) bool { return !reachesAllNodes(v.claim) })
}

// willReachAllNodes reports whether the claim of a named volume of the application is, or will be, ReadWriteMany.
func (b *blueprint) willReachAllNodes(stored applicationClaims, name string) bool {
	for _, v := range b.volumes {
		if v.Named && v.Name == name {
			return reachesAllNodes(v.claim)
		}
	}

	id := target.NamedVolume{Path: cluster.ApplicationPath, Name: name}
	if claim := stored.find(id, b.VolumeUsers[name]); claim != nil {
		return reachesAllNodes(claim)
	}

	return b.sharedStorageClass != "" && image.Volume{Source: name}.NamedForPlainFiles()
}

// addVolumeAffinity places a pod where it may mount its claims.
func (b *blueprint) addVolumeAffinity(t *kubeapi.PodTemplate) {
	onNodeWith := func(label, value string) kubeapi.AffinityTerm {
		selector := kubeapi.LabelSelector{MatchLabels: map[string]string{label: value}}
		return kubeapi.AffinityTerm{LabelSelector: selector, TopologyKey: labelHost}
	}
	affinity := &t.Spec.Affinity

	// ReadWriteOnce alone would let two generations of a machine write a claim on the same node.
	if b.hasExclusiveVolume() && !b.isTemporaryReplica() {
		writer := dataKey(b.spec, b.spec.Key.Scope).Token()
		t.Meta.Labels[labelWriter] = writer
		affinity.PodAntiAffinity.Required = append(affinity.PodAntiAffinity.Required, onNodeWith(labelWriter, writer))
	}

	if b.group.name != "" {
		t.Meta.Labels[labelNodeGroup] = b.group.name
		affinity.PodAffinity.Required = []kubeapi.AffinityTerm{onNodeWith(labelNodeGroup, b.group.name)}
	}

	// This term is not required, because the pod must still be able to move after that machine has been replaced.
	if b.group.earlierUser != "" {
		affinity.PodAffinity.Preferred = []kubeapi.WeightedTerm{
			{Weight: 100, Term: onNodeWith(target.LabelToken, b.group.earlierUser)},
		}
	}
}

// hasExclusiveVolume reports whether the machine writes a volume that may hold a database.
func (b *blueprint) hasExclusiveVolume() bool {
	return slices.ContainsFunc(b.Volumes, func(v cluster.Volume) bool { return !v.Plain && !v.ReadOnly })
}

// isTemporaryReplica reports whether the machine mounts the volumes of another machine during a rollout.
func (b *blueprint) isTemporaryReplica() bool { return b.spec.SurgeOf != "" && b.Program != nil }
