package kubernetes

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// logTail is the number of past lines with which a log starts.
const logTail = 200

// Facts returns the pod, the node, the image, the memory limit and the endpoints of a machine.
func (h *Handler) Facts(ctx context.Context, s target.Spec) (f cluster.Facts, err error) {
	err = h.withStatefulSet(ctx, "describe the machine", s, func(c *kubeapi.Client, set *kubeapi.StatefulSet) error {
		pod, waiting, err := c.PodOf(ctx, set)
		if err != nil {
			return err
		}

		pod = cmp.Or(pod, expectedPod(set))
		own := containerOf(pod.Spec)
		f = cluster.Facts{Kind: i18n.Textf("pod %s", pod.Name), Image: shortImageName(own.Image)}
		f.Memory = own.Resources.Limits["memory"].Milli() / 1000

		f.Node = pod.Spec.NodeName
		if f.Node != "" {
			f.Kind = i18n.Textf("%s on %s", f.Kind, f.Node)
		}

		if waiting.Text != "" {
			f.Kind = i18n.Join(", ", f.Kind, waiting.Text)
		}

		service, err := storedService(ctx, c, s.Key, set)
		if service != nil {
			f.Endpoints = publicEndpoints(service, pod.Status.HostIP)
			f.Access = accessAdvice(service, pod.Status.HostIP, c.Namespace)
		}

		return err
	})

	return f, err
}

// expectedPod returns the pod that the controller would create for a StatefulSet.
func expectedPod(set *kubeapi.StatefulSet) *kubeapi.Pod {
	pod := &kubeapi.Pod{Meta: set.Spec.Template.Meta, Spec: set.Spec.Template.Spec}
	pod.Name = kubeapi.PodName(set.Name)
	return pod
}

// publicEndpoints returns the most public address of each port. A load balancer that has no address yet is reached
// through its node ports.
func publicEndpoints(s *kubeapi.Service, node string) (all []cluster.Endpoint) {
	for _, p := range s.Spec.Ports {
		e := cluster.Endpoint{
			Host:     s.Spec.ClusterIP,
			Port:     p.Port,
			Machine:  int(p.TargetPort),
			Protocol: strings.ToLower(p.Protocol),
		}

		if in := s.Status.LoadBalancer.Ingress; len(in) > 0 {
			e.Host = cmp.Or(in[0].Hostname, in[0].IP)
		} else if p.NodePort != 0 {
			e.Host = node
			e.Port = p.NodePort
		}

		if e.Host != "" {
			all = append(all, e)
		}
	}

	return all
}

// accessAdvice says how to reach a Service whose endpoints may be unreachable from a laptop. It returns "" for any
// other Service. kubectl forwards only TCP, and chooses a free local port for ":PORT" (kubectl port-forward --help).
func accessAdvice(s *kubeapi.Service, node, namespace string) i18n.Text {
	tcp := slices.IndexFunc(s.Spec.Ports, func(p kubeapi.ServicePort) bool { return p.Protocol == "TCP" })
	address, _ := netip.ParseAddr(node) // the pod may have no node yet
	var reason i18n.Text
	switch {
	case tcp < 0 || len(s.Status.LoadBalancer.Ingress) > 0:
		return ""
	case s.Spec.Type == loadBalancer:
		reason = "the load balancer has no address yet, which roboconf status will show"
	case s.Spec.Type == clusterIP:
		reason = "its address works only inside the cluster"
	case address.IsPrivate():
		reason = i18n.Textf("%s is a private address", node)
	default:
		return ""
	}

	return i18n.Textf("%s; to reach it from anywhere, run kubectl -n %s port-forward service/%s :%d",
		reason, namespace, s.Name, s.Spec.Ports[tcp].Port)
}

// Shell runs a command in the pod of a machine, and returns its exit code.
func (h *Handler) Shell(ctx context.Context, s target.Spec, t cluster.Terminal, command []string) (int, error) {
	exit := 0
	err := h.withRunningPod(ctx, "run a command on", s, func(c *kubeapi.Client, pod *kubeapi.Pod) (err error) {
		if len(command) == 0 {
			command = cluster.Shell(runsImage(pod))
		}
		exit, err = c.Exec(ctx, pod.Name, containerName, command, t)
		return err
	})

	return exit, err
}

// FollowLog passes the output of a machine since the time after to take, until ctx is canceled or the container exits.
func (h *Handler) FollowLog(ctx context.Context, s target.Spec, after time.Time, take func(time.Time, string)) error {
	return h.withClient("read the log of", s, func(c *kubeapi.Client) error {
		o := kubeapi.LogOptions{Container: containerName, After: after, Tail: logTail, Follow: true}
		return c.Log(ctx, kubeapi.PodName(statefulSetName(s)), o, take)
	})
}
