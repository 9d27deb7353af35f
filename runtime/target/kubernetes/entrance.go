package kubernetes

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// The entrance of an application is an Ingress that leads to a Deployment of the proxy. The Deployment owns the other
// objects, which all have its name.

const (
	roleProxy   = "proxy"
	proxyUserID = 65532 // any user but root
)

var _ cluster.EntranceKeeper = (*Handler)(nil)

// entrance builds the objects of a cluster.Entrance.
type entrance struct{ cluster.Entrance }

func (e entrance) name() string { return nameOf(e.Key()) }

func (e entrance) selector() map[string]string {
	return map[string]string{labelRole: roleProxy, target.LabelToken: e.Key().Token()}
}

func (e entrance) meta() kubeapi.Meta {
	labels := map[string]string{"app.kubernetes.io/managed-by": "roboconf"}
	maps.Copy(labels, e.family(cluster.LabelPrefix))
	maps.Copy(labels, e.selector())
	labels[target.LabelDomain] = domainLabel(e.App.Domain)

	return kubeapi.Meta{Name: e.name(), Labels: labels}
}

// setting returns the value of a key of the target.
func (e entrance) setting(key string) string {
	return target.Read(description(), e.Properties).Text(key)
}

// family returns the properties that have a prefix, without that prefix.
func (e entrance) family(prefix string) map[string]string {
	return cluster.WithoutPrefix(e.Properties, prefix)
}

// deployment returns the Deployment of the proxy. Its pods meet the "restricted" level of Pod Security.
func (e entrance) deployment() *kubeapi.Deployment {
	pod := kubeapi.PodSpec{
		Containers:                    []kubeapi.Container{e.container()},
		AutomountServiceAccountToken:  new(false),
		EnableServiceLinks:            new(false),
		TerminationGracePeriodSeconds: int(cluster.ProxyGrace / time.Second),
		Tolerations:                   leaveLostNodesEarly(),
		Volumes: []kubeapi.Volume{
			{Name: "program", EmptyDir: &struct{}{}},
			{Name: "settings", Secret: kubeapi.SecretSource{SecretName: e.name(), DefaultMode: 0o440}},
		},
		SecurityContext: kubeapi.SecurityContext{
			RunAsUser:      new(proxyUserID),
			RunAsGroup:     new(proxyUserID),
			RunAsNonRoot:   true,
			FSGroup:        new(proxyUserID),
			SeccompProfile: kubeapi.Typed{Type: "RuntimeDefault"},
		},
	}

	Place(&pod, e.Properties)

	// The replicas that an update replaces do not count, because the new ones would otherwise end up on one node.
	spreading := awayFrom(e.selector())
	spreading[0].Term.MatchLabelKeys = []string{"pod-template-hash"}
	pod.Affinity.PodAntiAffinity.Preferred = spreading

	if e.Proxy.Architecture != "" {
		pod.NodeSelector = map[string]string{labelProcessor: e.Proxy.Architecture}
		maps.Copy(pod.NodeSelector, readOptions(target.Read(description(), e.Properties)).nodeSelector)
	}

	// A replica only reads its settings when it starts, so other settings must replace it.
	digest := fmt.Sprintf("%.8x", sha256.Sum256([]byte(e.Proxy.Settings)))
	meta := kubeapi.Meta{Labels: e.meta().Labels, Annotations: map[string]string{"rbc.settings": digest}}

	return &kubeapi.Deployment{Meta: e.meta(), Spec: kubeapi.DeploymentSpec{
		Replicas:             cluster.ProxyReplicas,
		Selector:             kubeapi.LabelSelector{MatchLabels: e.selector()},
		Template:             kubeapi.PodTemplate{Meta: meta, Spec: pod},
		MinReadySeconds:      int(endpointDelay / time.Second),
		RevisionHistoryLimit: 1,
	}}
}

// container returns the container of a replica. It has the image of the manager, which has bash.
func (e entrance) container() kubeapi.Container {
	image := cmp.Or(e.setting("kubernetes.manager.image"), e.setting(cluster.ImageKey), cluster.StockImage)

	return kubeapi.Container{
		Name:                     roleProxy,
		Image:                    SystemImage(image),
		ImagePullPolicy:          "IfNotPresent",
		Command:                  e.Proxy.Command,
		ReadinessProbe:           readinessProbe(cluster.ProxyPort),
		TerminationMessagePolicy: "FallbackToLogsOnError",
		VolumeMounts: []kubeapi.Mount{
			{Name: "program", MountPath: cluster.AgentFolder},
			{Name: "settings", MountPath: path.Dir(cluster.SettingsFile), ReadOnly: true},
		},
		Resources: kubeapi.Resources{ // A quota may demand all four.
			Requests: kubeapi.Quantities{"memory": kubeapi.Bytes(64 << 20), "cpu": kubeapi.Milli(100)},
			Limits:   kubeapi.Quantities{"memory": kubeapi.Bytes(512 << 20), "cpu": kubeapi.Milli(2000)},
		},
		SecurityContext: kubeapi.SecurityContext{
			AllowPrivilegeEscalation: new(false),
			Capabilities:             kubeapi.Capabilities{Drop: []string{"ALL"}},
		},
	}
}

func (e entrance) secret() *kubeapi.Secret {
	data := map[string][]byte{path.Base(cluster.SettingsFile): []byte(e.Proxy.Settings)}
	return &kubeapi.Secret{Meta: e.meta(), Data: data}
}

func (e entrance) service() *kubeapi.Service {
	port := kubeapi.ServicePort{Name: "http", Protocol: "TCP", Port: cluster.ProxyPort, TargetPort: cluster.ProxyPort}

	return &kubeapi.Service{Meta: e.meta(), Spec: kubeapi.ServiceSpec{
		Type:     clusterIP,
		Selector: e.selector(),
		Ports:    []kubeapi.ServicePort{port},
	}}
}

// ingress returns the Ingress, which sends all requests for the names to the proxy.
func (e entrance) ingress(tls []kubeapi.IngressTLS) *kubeapi.Ingress {
	in := &kubeapi.Ingress{Meta: e.meta()}
	in.Annotations = e.family(targetkeys.IngressAnnotationPrefix)
	in.Spec.IngressClassName = e.setting(targetkeys.IngressClass)
	in.Spec.TLS = tls

	// cert-manager then gets a certificate for each item of tls ("Annotated Ingress resource" in its documentation).
	switch kind, issuer := targetkeys.ParseIssuer(e.setting(targetkeys.TLSIssuer)); {
	case kind == targetkeys.NamespaceIssuer:
		in.Annotations["cert-manager.io/issuer"] = issuer
	case issuer != "":
		in.Annotations["cert-manager.io/cluster-issuer"] = issuer
	}

	toProxy := kubeapi.IngressPath{Path: "/", PathType: "Prefix"}
	toProxy.Backend.Service.Name = e.name()
	toProxy.Backend.Service.Port.Number = cluster.ProxyPort

	for _, name := range e.Names {
		rule := kubeapi.IngressRule{Host: name}
		rule.HTTP.Paths = []kubeapi.IngressPath{toProxy}
		in.Spec.Rules = append(in.Spec.Rules, rule)
	}

	return in
}

// dependents returns the objects that the Deployment owns.
func (e entrance) dependents(tls []kubeapi.IngressTLS) []kubeapi.Object {
	return []kubeapi.Object{e.secret(), e.service(), e.ingress(tls), oneAtATime(e.meta(), e.selector())}
}

// withEntrance is like withClient, for an operation on an entrance.
func (h *Handler) withEntrance(op i18n.Text, e cluster.Entrance, run func(*kubeapi.Client, entrance) error) error {
	return h.withClient(op, target.Spec{Properties: e.Properties}, func(c *kubeapi.Client) error {
		return run(c, entrance{e})
	})
}

// ApplyEntrance implements cluster.EntranceKeeper. The names of its objects contain a hash of the deployment, so it
// takes over no foreign object.
func (h *Handler) ApplyEntrance(ctx context.Context, of cluster.Entrance) error {
	return h.withEntrance("set up the Ingress", of, func(c *kubeapi.Client, e entrance) error {
		secrets, err := e.readTLSSecrets(ctx, c)
		if err != nil {
			return err
		}

		deployment := e.deployment()
		if err := c.Apply(ctx, deployment); err != nil {
			return err
		}

		for _, o := range e.dependents(ingressTLS(secrets)) {
			o.Metadata().OwnerReferences = []kubeapi.Owner{kubeapi.AsOwner(deployment)}
			if err := c.Apply(ctx, o); err != nil {
				return err
			}
		}

		return nil
	})
}

// ObserveEntrance implements cluster.EntranceKeeper.
func (h *Handler) ObserveEntrance(ctx context.Context, of cluster.Entrance) (state cluster.EntranceState, err error) {
	err = h.withEntrance("look at the Ingress", of, func(c *kubeapi.Client, e entrance) error {
		var in kubeapi.Ingress
		if _, err := c.Get(ctx, e.name(), &in); err != nil {
			return err
		}

		for _, address := range in.Status.LoadBalancer.Ingress {
			state.Addresses = append(state.Addresses, cmp.Or(address.IP, address.Hostname))
		}

		state.Obstacle, err = e.findObstacle(ctx, c)
		return err
	})

	return state, err
}

// findObstacle returns the problem that the cluster names for a replica of the proxy, or "" if there is none.
func (e entrance) findObstacle(ctx context.Context, c *kubeapi.Client) (i18n.Text, error) {
	pods, err := kubeapi.List[kubeapi.Pod](ctx, c, kubeapi.Selector{Labels: target.LabelToken + "=" + e.Key().Token()})
	if err != nil {
		return "", err
	}

	for _, pod := range pods {
		if obstacle := pod.Obstacle(); !pod.Runs() && obstacle.Hindered {
			return obstacle.Text, nil
		}
	}

	// A quota or an admission check has refused the pods.
	var deployment kubeapi.Deployment
	_, err = c.Get(ctx, e.name(), &deployment)
	for _, condition := range deployment.Status.Conditions {
		if condition.Type == "ReplicaFailure" && condition.Status == "True" {
			return i18n.Raw(condition.Message), nil
		}
	}

	return "", err
}

// RemoveEntrances implements cluster.EntranceKeeper.
func (h *Handler) RemoveEntrances(ctx context.Context, properties map[string]string, of target.Key) error {
	labels := []string{labelRole + "=" + roleProxy, target.LabelDomain + "=" + domainLabel(of.Domain)}
	if of.App != "" {
		labels = append(labels, target.LabelToken+"="+cluster.Entrance{App: of}.Key().Token())
	}

	selector := kubeapi.Selector{Labels: strings.Join(labels, ",")}
	limits, _ := target.LimitsOf(properties, target.DefaultLimits()) // An invalid limit must not prevent a removal.

	return h.withClient("remove the Ingress", target.Spec{Properties: properties}, func(c *kubeapi.Client) error {
		for began := time.Now(); ; {
			left, err := deleteEntrances(ctx, c, selector)
			if err != nil || len(left) == 0 {
				return err
			}

			if time.Since(began) > limits.Deleting {
				return busyError("the %s is being deleted", kindAndName(left[0]))
			}

			if err := retry.Sleep(ctx, time.Second/2); err != nil {
				return err
			}
		}
	})
}

// deleteEntrances requests the removal of the selected objects of entrances, and returns those that it has found.
func deleteEntrances(
	ctx context.Context, c *kubeapi.Client, selector kubeapi.Selector,
) (found []kubeapi.Object, _ error) {
	for _, kind := range []leftoverKind{
		newLeftoverKind[kubeapi.Ingress](""), newLeftoverKind[kubeapi.Deployment](""),
		newLeftoverKind[kubeapi.Service](""), newLeftoverKind[kubeapi.Secret](""), newLeftoverKind[kubeapi.Pod](""),
	} {
		objects, err := kind.list(ctx, c, selector)
		if kubeapi.ReasonOf(err) == kubeapi.NoRight { // Then this user has created no entrance either.
			return nil, nil
		}
		if err != nil {
			return nil, err
		}

		found = slices.Concat(found, objects)
	}

	// Without an Ingress, the replicas get no more requests, so they need no time to stop.
	for _, o := range found {
		if err := c.DeleteWithin(ctx, o, 1); err != nil {
			return nil, err
		}
	}

	return found, nil
}
