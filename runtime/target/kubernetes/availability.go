package kubernetes

import (
	"context"
	"fmt"
	"time"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// This file keeps a service available: the cluster knows which replicas are ready, spreads them over its nodes, and
// evicts them one at a time (ADR 0065).

const (
	// labelService is the same for the pods that can answer the same requests, including temporary replicas.
	labelService = "rbc.service"
	// labelReplicas is the same for the pods that should not share a node.
	labelReplicas = "rbc.replicas"
)

const (
	// endpointDelay is how long a pod may still get requests after it has stopped being ready. The probe takes up to a
	// second, and Traefik applies changes at most every two seconds (providersThrottleDuration).
	endpointDelay = 4 * time.Second
	// lostNodeSeconds is how long a pod without volumes of its own stays on a node that does not answer. The default of
	// Kubernetes is 300.
	lostNodeSeconds = 15
)

// readinessProbe returns a probe that succeeds while a port is open. A closed port refuses at once, so the long timeout
// only keeps a busy node or a lost packet from taking a working replica out.
func readinessProbe(port kubeapi.PortNumber) *kubeapi.Probe {
	return &kubeapi.Probe{
		TCPSocket: kubeapi.ProbePort{Port: port}, PeriodSeconds: 1, TimeoutSeconds: 10, FailureThreshold: 1,
	}
}

// awayFrom returns an affinity for nodes that have no pod with the given labels. The scheduler still uses such a node
// if there is no other one.
func awayFrom(labels map[string]string) []kubeapi.WeightedTerm {
	term := kubeapi.AffinityTerm{LabelSelector: kubeapi.LabelSelector{MatchLabels: labels}, TopologyKey: labelHost}
	return []kubeapi.WeightedTerm{{Weight: 100, Term: term}}
}

// leaveLostNodesEarly returns the tolerations of a pod that can start on any node.
func leaveLostNodesEarly() (list []kubeapi.Toleration) {
	for _, taint := range []string{"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"} {
		list = append(list, kubeapi.Toleration{
			Key: taint, Operator: "Exists", Effect: "NoExecute", TolerationSeconds: lostNodeSeconds,
		})
	}

	return list
}

// oneAtATime returns a budget with which a drain only evicts a ready pod while all others with the labels are ready.
// It never blocks a drain because of a single pod, or of a pod that is not ready.
func oneAtATime(meta kubeapi.Meta, labels map[string]string) *kubeapi.PodDisruptionBudget {
	return &kubeapi.PodDisruptionBudget{Meta: meta, Spec: kubeapi.BudgetSpec{
		Selector:                   kubeapi.LabelSelector{MatchLabels: labels},
		MaxUnavailable:             1,
		UnhealthyPodEvictionPolicy: "AlwaysAllow",
	}}
}

// groupKey returns a key that the machines of an application with the same name have in common.
func (b *blueprint) groupKey(kind, name string) target.Key {
	return target.Key{Domain: b.spec.Key.Domain, App: b.spec.Key.App, Scope: kind + ":" + name}
}

func (b *blueprint) serviceKey() target.Key { return b.groupKey("service", b.Service) }

func (b *blueprint) replicasKey() target.Key { return b.groupKey("replicas", b.Replicas) }

func (b *blueprint) replicasSelector() map[string]string {
	return map[string]string{labelReplicas: b.replicasKey().Token()}
}

// addAvailability gives the pod of a machine its readiness probe, and keeps it away from its replicas.
func (b *blueprint) addAvailability(t *kubeapi.PodTemplate) {
	t.Meta.Labels[labelService] = b.serviceKey().Token()
	t.Meta.Labels[labelReplicas] = b.replicasKey().Token()

	t.Spec.Containers[0].ReadinessProbe = readinessProbe(cluster.ReadinessPort)

	if b.group.name == "" {
		t.Spec.Affinity.PodAntiAffinity.Preferred = awayFrom(b.replicasSelector())
	}
	if !b.hasClaimOfOneNode() {
		t.Spec.Tolerations = leaveLostNodesEarly()
	}
}

// readinessSettings returns the lines of the user data with which the agent answers the readiness probe.
func (b *blueprint) readinessSettings() string {
	text := b.Readiness

	// A temporary replica of recipes lacks the ports of its original, but is behind the same Service.
	isBehindService := len(b.Ports) > 0 || (b.spec.SurgeOf != "" && b.Program == nil)
	if isBehindService {
		text += fmt.Sprintf("agent.stop-delay = %s\n", endpointDelay)
	}

	return text
}

// ensureBudget creates the disruption budget of the machine's replicas. Each of their StatefulSets owns it, so it goes
// with the last one. A Role from an earlier release does not allow budgets, which is no reason to refuse a machine.
func (b *blueprint) ensureBudget(ctx context.Context, c *kubeapi.Client, set *kubeapi.StatefulSet) error {
	// A node group only starts elsewhere when all of its pods have left, so a budget would block the drain for ever.
	if set.Spec.Template.Meta.Labels[labelNodeGroup] != "" {
		return nil
	}

	key := b.replicasKey()
	budget := oneAtATime(b.metaFor(nameOf(key), target.Spec{Key: key}), b.replicasSelector())
	budget.OwnerReferences = []kubeapi.Owner{kubeapi.AsOwner(set)}

	err := c.ApplyAs(ctx, set.Name, budget)
	if kubeapi.ReasonOf(err) == kubeapi.NoRight {
		return nil
	}

	return err
}
