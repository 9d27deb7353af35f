package kubernetes

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"path"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// The objects of a successor (model.DockerSuccessor) belong to a temporary replica first, and to the original machine
// afterwards. Names and selectors cannot change, so they are those of the original from the start. Only an annotation
// of the StatefulSet says which machine they are now, and removing it completes the handover (ADR 0046).

// annotationSuccessor holds the path of the temporary replica. The pod keeps it after the handover.
const annotationSuccessor = "rbc.successor"

// handoverTimeout limits the attempt to give a successor its new settings without waiting for the kubelet.
const handoverTimeout = 10 * time.Second

// ReplicaSupport implements target.ReplicaSupporter.
func (*Handler) ReplicaSupport() target.ReplicaSupport {
	return target.ReplicaSupport{Successors: true, SharedPorts: true, SharedNames: true}
}

// asLabelled returns the machine that the objects of s are named and labelled as. For a successor, that is its
// original.
func asLabelled(s target.Spec) target.Spec {
	if cluster.IsSuccessor(s) {
		s.Key.Scope = s.SurgeOf
	}

	return s
}

// asStored returns s with what its StatefulSet says about its original, which only the manager's own specs name.
func asStored(s target.Spec, set *kubeapi.StatefulSet) target.Spec {
	s.SurgeOf = cmp.Or(s.SurgeOf, set.Annotations[annotationSurgeOf])
	return s
}

// statefulSetName returns the name of the StatefulSet of a machine, which is also the ID of the machine.
func statefulSetName(s target.Spec) string { return cmp.Or(s.ID, nameOf(asLabelled(s).Key)) }

// currentKeyOf returns the key of the machine that an object of a successor belongs to, given the key of its labels.
func currentKeyOf(labelled target.Key, o kubeapi.Object) target.Key {
	labelled.Scope = cmp.Or(o.Metadata().Annotations[annotationSuccessor], labelled.Scope)
	return labelled
}

// isOfSuccessor reports whether an object is marked as that of the successor s.
func isOfSuccessor(o kubeapi.Object, s target.Spec) bool {
	labelled, ours := machineKeyOf(s.Key.Domain, o)
	return ours && labelled != s.Key && currentKeyOf(labelled, o) == s.Key
}

// isStatefulSetOf reports whether a StatefulSet is the machine s now.
func isStatefulSetOf(set *kubeapi.StatefulSet, s target.Spec) bool {
	if set.Annotations[annotationSuccessor] != "" {
		return isOfSuccessor(set, s)
	}

	return belongsTo(set, s)
}

// destroyedAs returns the machine whose labels are on the objects that the destruction of s removes. isGone is true if
// they belong to the other side of a handover.
func destroyedAs(ctx context.Context, c *kubeapi.Client, s target.Spec) (_ target.Spec, isGone bool, err error) {
	mayBeSuccessor := statefulSetName(s) != nameOf(s.Key)
	if !mayBeSuccessor && s.Successor == "" {
		return s, false, nil
	}

	set := &kubeapi.StatefulSet{}
	found, err := c.Get(ctx, statefulSetName(s), set)
	if !found {
		return asLabelled(s), false, err
	}
	if !isStatefulSetOf(set, s) {
		return s, true, nil
	}

	s.Key.Scope = cmp.Or(set.Annotations[annotationSurgeOf], s.Key.Scope)
	return s, false, nil
}

// takeOverSuccessor makes the objects of a successor those of the machine, without stopping its program. It does
// nothing if set, the stored StatefulSet with the name of the machine, is not that of a successor.
//
// The annotation goes last. If the process dies earlier, the next one repeats all steps.
func (b *blueprint) takeOverSuccessor(ctx context.Context, c *kubeapi.Client, set *kubeapi.StatefulSet) error {
	if b.spec.SurgeOf != "" || set.Annotations[annotationSuccessor] == "" {
		return nil
	}

	secret := b.secret()
	settings := secret.Data[path.Base(cluster.SettingsFile)]
	secret.OwnerReferences = []kubeapi.Owner{kubeapi.AsOwner(set)}
	if err := c.Apply(ctx, secret); err != nil {
		return err
	}

	sendSettings(ctx, c, set, settings)

	done := map[string]*string{annotationSuccessor: nil, annotationSurgeOf: nil}
	return c.Patch(ctx, set, kubeapi.Change{Annotations: done})
}

// sendSettings gives the agent of a pod new settings immediately. A failure only costs time, because the kubelet
// updates the file of the Secret within about a minute (Kubernetes documentation, "Secrets").
func sendSettings(ctx context.Context, c *kubeapi.Client, set *kubeapi.StatefulSet, settings []byte) {
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()

	streams := cluster.Terminal{In: bytes.NewReader(settings), Out: io.Discard, Err: io.Discard}
	command := cluster.AgentCommand(execwire.ReplaceSettings, strconv.Itoa(len(settings)))
	_, _ = c.Exec(ctx, kubeapi.PodName(set.Name), containerName, command, streams)
}
