package kubeapi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// PodName returns the name of the first pod of a StatefulSet.
func PodName(set string) string { return set + "-0" }

// Runs reports whether the containers of a pod run, as far as the API server knows.
func (p *Pod) Runs() bool {
	waits := func(c ContainerStatus) bool { return c.State.Running == nil }
	return p.Status.Phase == "Running" && !p.Deleted() && !p.isNodeLost() && p.Status.PodIP != "" &&
		!slices.ContainsFunc(p.Status.ContainerStatuses, waits)
}

// IsStrandedOnLostNode reports whether the cluster has evicted a pod from a node that does not answer, and waits for
// that node to confirm it (pkg/controller/tainteviction in Kubernetes).
func (p *Pod) IsStrandedOnLostNode() bool {
	return p.Deleted() && (p.isNodeLost() || p.Condition("DisruptionTarget").Reason == "DeletionByTaintManager")
}

// Ended reports whether the containers of a pod will never run again.
func (p *Pod) Ended() bool { return p.Status.Phase == "Succeeded" || p.Status.Phase == "Failed" }

// Condition returns the condition of a type, such as Ready, or the zero value if the pod lacks it.
func (p *Pod) Condition(kind string) Condition {
	for _, c := range p.Status.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return Condition{}
}

// IsUnreachable reports whether the containers of a pod may still run, although it accepts no commands.
func (p *Pod) IsUnreachable() bool { return !p.Ended() && (p.Deleted() || p.isNodeLost()) }

// isNodeLost reports whether the node of the pod has stopped answering. It recognizes MarkPodsNotReady of the node
// controller, which changes only the condition Ready.
func (p *Pod) isNodeLost() bool {
	ready := p.Condition("Ready")
	return ready.Status == "False" && ready.Reason != "ReadinessGatesNotReady" &&
		p.Condition("ContainersReady").Status == "True"
}

// PodOf returns the pod of a stored StatefulSet, or nil. If the pod does not run, waiting says why, as in "waiting for
// a node: …".
func (c *Client) PodOf(ctx context.Context, set *StatefulSet) (pod *Pod, waiting Obstacle, err error) {
	pod = &Pod{}
	switch found, err := c.Get(ctx, PodName(set.Name), pod); {
	case err != nil:
		return nil, Obstacle{}, err
	case !found && set.Spec.Replicas == 0:
		return nil, Obstacle{Text: "scaled to 0 replicas"}, nil
	case !found:
		return nil, newObstacle("waiting for its pod", c.lastWarning(ctx, set.UID)), nil
	case pod.Runs() && !pod.OwnedBy(set):
		return pod, Obstacle{Text: i18n.Textf("waiting for an earlier pod %s to terminate", pod.Name)}, nil
	case pod.Runs():
		return pod, Obstacle{}, nil
	}

	return pod, c.ObstacleOf(ctx, pod), nil
}

// ObstacleOf returns why a pod does not run. It reads the events of the pod if its status does not say.
func (c *Client) ObstacleOf(ctx context.Context, pod *Pod) Obstacle {
	if waiting := pod.Obstacle(); waiting.Text != "" {
		return waiting
	}

	return newObstacle("starting its pod", c.lastWarning(ctx, pod.UID))
}

// Obstacle returns why the pod does not run, as far as its status shows.
func (p *Pod) Obstacle() Obstacle {
	switch node := p.Spec.NodeName; {
	case p.isNodeLost(), p.IsStrandedOnLostNode(): // Only its eviction shows it for a pod that was not ready.
		return Obstacle{Hindered: true, Text: i18n.Textf("waiting for the node %s, which does not answer; if it "+
			"is off for good, an administrator "+
			"frees its pods with: kubectl taint node %[1]s node.kubernetes.io/out-of-service=:NoExecute", node)}
	case p.Deleted():
		return Obstacle{Text: i18n.Textf("waiting for the pod %s to terminate", p.Name)}
	case p.Ended():
		return newObstacle("waiting for a new pod", p.Status.Message)
	case node == "":
		message, _, _ := strings.Cut(p.Condition("PodScheduled").Message, " preemption:")
		message, _, _ = strings.Cut(message, " no new claims to deallocate") // this is about devices
		if strings.Contains(message, "PersistentVolume's node affinity") ||
			strings.Contains(message, "volume node affinity") {
			return newObstacle("waiting for the node that has its volume", message)
		}
		return newObstacle("waiting for a node", message)
	}

	for _, c := range slices.Concat(p.unfinishedInit(), p.Status.ContainerStatuses) {
		waits := c.State.Waiting
		ended := cmp.Or(c.State.Terminated, c.LastState.Terminated)
		switch {
		case c.State.Running != nil:
		case waits != nil && strings.Contains(waits.Reason, "Image"):
			o := newObstacle(i18n.Textf("waiting for the image %s on %s",
				c.Image, p.Spec.NodeName), cmp.Or(waits.Message, waits.Reason))
			o.Image = c.Image
			return o
		case ended != nil:
			return newObstacle(i18n.Textf("restarting after exit code %d", ended.ExitCode),
				cmp.Or(ended.Message, ended.Reason))
		case waits != nil && waits.Message != "":
			return newObstacle("starting its pod", waits.Message)
		}
	}

	return Obstacle{}
}

// unfinishedInit returns the init containers that have not exited successfully.
func (p *Pod) unfinishedInit() []ContainerStatus {
	return slices.DeleteFunc(slices.Clone(p.Status.InitContainerStatuses), func(c ContainerStatus) bool {
		return c.State.Terminated != nil && c.State.Terminated.ExitCode == 0
	})
}

// lastWarning returns the last warning event about an object. Only events show that a pod was refused or a mount
// failed.
func (c *Client) lastWarning(ctx context.Context, uid string) string {
	// The readiness probe fails whenever a program starts, and the agent reports why.
	fields := "type=Warning,reason!=FailedScheduling,reason!=Unhealthy,involvedObject.uid=" + uid
	events, _ := List[Event](ctx, c, Selector{Fields: fields}) // the state is known without them
	if len(events) == 0 {
		return ""
	}

	return slices.MaxFunc(events, func(a, b Event) int { return a.LastTimestamp.Compare(b.LastTimestamp) }).Message
}

// Obstacle says why a pod does not run. The zero value means that nothing is in the way.
type Obstacle struct {
	Text     i18n.Text
	Hindered bool   // the cluster names a problem
	Image    string // the image that it waits for, if any
}

// newObstacle returns an obstacle for a pod that waits for what. It is Hindered if the cluster gave a reason.
func newObstacle(what i18n.Text, reason string) Obstacle {
	reason = strings.Join(strings.Fields(reason), " ")
	return Obstacle{Text: i18n.Join(": ", what, i18n.Raw(reason)), Hindered: reason != ""}
}
