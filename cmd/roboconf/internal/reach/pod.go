package reach

import (
	"context"
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cluster"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
	"github.com/roboconf/workbench/runtime/target/kubernetes/managerpod"
)

// PodOf returns the pod for the manager of an environment in Kubernetes. It sends no request.
func PodOf(dir string, e environment.Environment) (*managerpod.Pod, error) {
	properties := target.For(e.Target, "", "")
	for element, other := range target.Each(e.Target) {
		for _, key := range []string{kubeapi.KubeconfigKey, kubeapi.ContextKey, kubeapi.NamespaceKey} {
			if other[key] != properties[key] && e.Manager.IsPod() {
				return nil, i18n.Errorf("the target of %s has another %s, but the manager only has rights in its own "+
					"namespace; give all targets of %s the same", element, key, e.Name)
			}
		}
	}

	root, err := deployment.Root(os.Getenv)
	if err == nil {
		err = deployment.CheckKubeconfigs(root, deployment.In(dir, e.Name), e.Target)
	}

	if err != nil {
		return nil, err
	}

	api, err := kubeapi.Connect(properties)
	if err != nil {
		return nil, err
	}

	app := remote.NameOf(dir)
	return managerpod.Open(api, kubernetes.New(), managerpod.Options{
		Domain:      deployment.ClusterDomain(app, e.DeployedName()),
		App:         app,
		Environment: e.DeployedName(),
		Target:      properties,
		Listen:      e.Web.Listen,
	})
}

// withPod returns the options with two additions for a manager in Kubernetes: the pod through which the manager is
// reached, and a local gateway that answers while the manager does not exist.
func (h *Host) withPod(o remote.Options, e environment.Environment) (remote.Options, error) {
	pod, err := PodOf(o.Dir, e)
	if err != nil {
		return o, err
	}

	g, err := h.LocalGateway(deployment.In(o.Dir, e.Name))
	if err != nil {
		return o, err
	}

	engine := func() cluster.Engine { return pod.StandIn(kubernetes.New()) }
	g.Options.Platforms = append(platform.Registry{cluster.Platform(kubernetes.Name, "", engine)}, h.Platforms()...)
	g.Folder = true
	o.Pod = pod
	o.StandIn = g.Connect

	return o, nil
}

// ConnectPlanner is like ConnectLocal, but returns a client that can make the first plan of an environment. In
// Kubernetes, that plan includes the manager itself.
func (h *Host) ConnectPlanner(ctx context.Context, dir, name string) (*client.Client, error) {
	e, err := environment.Open(dir, name)
	if reference := deployment.In(dir, name); err != nil || !e.Manager.IsPod() || UsesLogin(reference) {
		return h.ConnectLocal(ctx, reference)
	}

	o, err := h.withPod(remote.Options{Dir: dir}, e)
	if err != nil {
		return nil, err
	}

	c, disconnect := o.StandIn()
	context.AfterFunc(ctx, func() {
		_ = disconnect() // the gateway runs no manager
		o.Pod.Close()
	})

	return c, nil
}
