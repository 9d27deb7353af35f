package main

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"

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

// podOf returns the pod for the manager of an environment in Kubernetes. It sends no request.
func podOf(dir string, e environment.Environment) (*managerpod.Pod, error) {
	properties := target.For(e.Target, "", "")
	for element, other := range target.Each(e.Target) {
		for _, key := range []string{kubeapi.KubeconfigKey, kubeapi.ContextKey, kubeapi.NamespaceKey} {
			if other[key] != properties[key] && e.Manager.IsPod() {
				return nil, fmt.Errorf("the target of %s has another %s, but the manager only has rights in its own "+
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
		Domain: deployment.ClusterDomain(app, e.Name), App: app, Environment: e.Name, Target: properties,
		Listen: e.Web.Listen,
	})
}

// withPod adds to the options what reaches a manager in Kubernetes, and what answers while there is none.
func withPod(o remote.Options, e environment.Environment) (remote.Options, error) {
	pod, err := podOf(o.Dir, e)
	if err != nil {
		return o, err
	}
	g, err := localGateway(deployment.In(o.Dir, e.Name))
	if err != nil {
		return o, err
	}
	engine := func() cluster.Engine { return pod.StandIn(kubernetes.New()) }
	g.Options.Platforms = append(platform.Registry{cluster.Platform(kubernetes.Name, "", engine)}, platforms()...)
	g.Folder, o.Pod, o.StandIn = true, pod, g.Connect
	return o, nil
}

// connectPlanner is connectLocal for the first plan of an environment. In Kubernetes, that includes its manager.
func connectPlanner(ctx context.Context, dir, name string) (*client.Client, error) {
	e, err := environment.Open(dir, name)
	if reference := deployment.In(dir, name); err != nil || !e.Manager.IsPod() || usesLogin(reference) {
		return connectLocal(ctx, reference)
	}
	o, err := withPod(remote.Options{Dir: dir}, e)
	if err != nil {
		return nil, err
	}
	c, disconnect := o.StandIn()
	context.AfterFunc(ctx, func() {
		_ = disconnect() // it has no manager
		o.Pod.Close()
	})
	return c, nil
}

func envRoleCommand(s streams) *cobra.Command {
	return &cobra.Command{
		Use: "role NAME [DIR]", Short: "Print the rights that an environment needs in Kubernetes",
		Long: "Prints the account of the manager, its Role and their binding as YAML, for an administrator of the cluster.\n" +
			"A user who may create Roles in the namespace does not need this: push creates them, and destroy removes them.",
		Example: "  roboconf env role prod | kubectl apply -f -",
		Args:    cobra.RangeArgs(1, 2), ValidArgsFunction: completeEnvironmentName,
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, args[1:])
			if err != nil {
				return err
			}
			e, err := environment.Read(a.Dir, args[0])
			if err != nil {
				return err
			}
			if handler := platform.HandlerOf(e.Target); handler != kubernetes.Name {
				return fmt.Errorf("the environment %s has the handler %s; only Kubernetes has Roles", e.Name, handler)
			}
			pod, err := podOf(a.Dir, e)
			if err != nil {
				return err
			}
			text, err := pod.Role()
			if err == nil {
				_, err = fmt.Fprint(s.out, text)
			}
			return err
		},
	}
}
