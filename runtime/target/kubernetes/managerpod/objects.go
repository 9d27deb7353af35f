package managerpod

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"maps"
	"net"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

//go:embed main.sh
var mainScript string

const (
	containerName = "manager"
	agentPort     = 28568
	userID        = 65532 // any user but root
	stateDir      = "/var/lib/roboconf"
	// claimBytes has room for two programs, the releases and the logs.
	claimBytes = 2 << 30

	roleLabel  = "rbc.role"
	ownerLabel = "rbc.manages" // its value is the domain
	// These annotations of the pod hold a hash of its description, and the address of the Service.
	revisionAnnotation = "rbc.revision"
	addressAnnotation  = "rbc.address"
)

// workloadOf returns the image, the resources and the labels of the manager.
func workloadOf(properties map[string]string) (cluster.Workload, error) {
	p := maps.Clone(properties)
	p[cluster.ImageKey] = cmp.Or(p["kubernetes.manager.image"], p[cluster.ImageKey])
	p[cluster.MemoryKey] = cmp.Or(p["kubernetes.manager.memory"], "512m")
	p[cluster.CPUsKey] = cmp.Or(p["kubernetes.manager.cpus"], "0.25")
	return cluster.WorkloadOf(target.Spec{Properties: p})
}

// objectName returns the name of all objects of the manager. A domain has at most 39 characters, so the pod gets a
// valid name.
func (p *Pod) objectName() string { return "roboconf-" + p.Domain }

func (p *Pod) selector() map[string]string {
	return map[string]string{roleLabel: containerName, ownerLabel: p.Domain}
}

func (p *Pod) meta() kubeapi.Meta {
	labels := maps.Clone(p.workload.Labels)
	maps.Copy(labels, p.selector())
	return kubeapi.Meta{Name: p.objectName(), Labels: labels}
}

// owns reports whether a push has created an object for this manager.
func (p *Pod) owns(o kubeapi.Object) bool { return o.Metadata().Labels[ownerLabel] == p.Domain }

// accountObjects returns the service account of the manager, its Role and their binding. The Role has the optional
// rules besides kubeapi.Rules.
func (p *Pod) accountObjects(meta kubeapi.Meta, optional ...kubeapi.Rule) []kubeapi.Object {
	return []kubeapi.Object{
		&kubeapi.ServiceAccount{Meta: meta},
		&kubeapi.Role{Meta: meta, Rules: append(kubeapi.Rules(), optional...)},
		&kubeapi.RoleBinding{
			Meta:     meta,
			RoleRef:  kubeapi.Subject{APIGroup: kubeapi.RBACGroup, Kind: "Role", Name: p.objectName()},
			Subjects: []kubeapi.Subject{{Kind: "ServiceAccount", Name: p.objectName(), Namespace: p.api.Namespace}},
		},
	}
}

// accountRules returns the permissions that a user needs to create and remove the account.
func accountRules() []kubeapi.Rule {
	verbs := []string{"get", "create", "patch", "delete"}
	return []kubeapi.Rule{
		{APIGroups: []string{""}, Resources: []string{"serviceaccounts"}, Verbs: verbs},
		{APIGroups: []string{kubeapi.RBACGroup}, Resources: []string{"roles", "rolebindings"}, Verbs: verbs},
	}
}

// Role returns the account of the manager, its Role and their binding as YAML. They have no labels, so neither a push
// nor a removal touches them.
func (p *Pod) Role() (string, error) {
	var text strings.Builder
	fmt.Fprintf(&text, "# Apply this with kubectl apply -f. Users who push need the same Role:\n"+
		"#   kubectl -n %s create rolebinding %s-users --role %[2]s --user NAME\n", p.api.Namespace, p.objectName())

	out := yaml.NewEncoder(&text)
	out.SetIndent(2)
	meta := kubeapi.Meta{Name: p.objectName(), Namespace: p.api.Namespace}
	for _, o := range p.accountObjects(meta, kubeapi.OptionalRules()...) {
		var document yaml.Node
		if err := yaml.Unmarshal(kubeapi.Manifest(o), &document); err != nil {
			return "", err
		}

		useBlockStyle(&document)

		if err := out.Encode(&document); err != nil {
			return "", err
		}
	}

	err := out.Close()
	return text.String(), err
}

// useBlockStyle changes nodes that were parsed from JSON to the usual block style of YAML. Lists of words stay on one
// line.
func useBlockStyle(n *yaml.Node) {
	if n.Kind != yaml.SequenceNode || n.Content[0].Kind != yaml.ScalarNode {
		n.Style = 0
	}

	for _, child := range n.Content {
		useBlockStyle(child)
	}
}

func (p *Pod) claim() *kubeapi.PersistentVolumeClaim {
	return &kubeapi.PersistentVolumeClaim{Meta: p.meta(), Spec: kubeapi.ClaimSpec{
		AccessModes:      []string{"ReadWriteOnce"},
		StorageClassName: cmp.Or(p.Target["kubernetes.manager.storage-class"], p.Target["kubernetes.storage-class"]),
		Resources:        kubeapi.Resources{Requests: kubeapi.Quantities{"storage": kubeapi.Bytes(claimBytes)}},
	}}
}

// service returns the Service through which agents reach the manager. If address is "", the cluster chooses one.
func (p *Pod) service(address string) *kubeapi.Service {
	ports := []kubeapi.ServicePort{{Name: "agents", Protocol: "TCP", Port: agentPort}}
	_, text, _ := net.SplitHostPort(p.Listen) // there may be none
	if port, err := strconv.Atoi(text); err == nil {
		ports = append(ports, kubeapi.ServicePort{Name: "console", Protocol: "TCP", Port: port})
	}

	// Agents stay connected to their manager if only the control plane has lost contact with its node.
	return &kubeapi.Service{Meta: p.meta(), Spec: kubeapi.ServiceSpec{
		ClusterIP:                address,
		Selector:                 p.selector(),
		Ports:                    ports,
		PublishNotReadyAddresses: true,
	}}
}

// statefulSet returns the StatefulSet of a manager whose Service has the given address. Its pod meets the "restricted"
// level of Pod Security.
func (p *Pod) statefulSet(address string) *kubeapi.StatefulSet {
	spec := kubeapi.PodSpec{
		Containers:                   []kubeapi.Container{p.container(address)},
		ServiceAccountName:           p.objectName(),
		EnableServiceLinks:           new(false),
		AutomountServiceAccountToken: new(true),
		Volumes: []kubeapi.Volume{
			{Name: "state", Claim: kubeapi.ClaimSource{ClaimName: p.objectName()}},
		},
		SecurityContext: kubeapi.SecurityContext{
			RunAsUser:      new(userID),
			RunAsGroup:     new(userID),
			RunAsNonRoot:   true,
			SeccompProfile: kubeapi.Typed{Type: "RuntimeDefault"},
			// By default, the kubelet makes all files accessible to the group at each start, including private keys.
			FSGroup:             new(userID),
			FSGroupChangePolicy: "OnRootMismatch",
		},
	}

	kubernetes.Place(&spec, p.Target)

	revision := fmt.Sprintf("%.8x", sha256.Sum256(kubeapi.Manifest(&kubeapi.Pod{Meta: p.meta(), Spec: spec})))
	notes := map[string]string{revisionAnnotation: revision, addressAnnotation: address}
	return &kubeapi.StatefulSet{Meta: p.meta(), Spec: kubeapi.StatefulSetSpec{
		Replicas:    1,
		ServiceName: p.objectName(),
		Selector:    kubeapi.LabelSelector{MatchLabels: p.selector()},
		// With OrderedReady, a pod that never ran is not replaced (Kubernetes, "StatefulSets", "Forced rollback").
		PodManagementPolicy: "Parallel",
		Template: kubeapi.PodTemplate{
			Meta: kubeapi.Meta{Labels: p.meta().Labels, Annotations: notes},
			Spec: spec,
		},
	}}
}

// container returns the spec of the manager's container. address is the host at which agents reach the manager. The CPU
// limit is four times the request.
func (p *Pod) container(address string) kubeapi.Container {
	w := p.workload
	return kubeapi.Container{
		Name:                     containerName,
		Image:                    kubernetes.SystemImage(w.Image),
		ImagePullPolicy:          "IfNotPresent",
		Command:                  []string{"sh", "-c", mainScript},
		TerminationMessagePolicy: "FallbackToLogsOnError",
		Env: []kubeapi.Variable{
			{Name: "HOME", Value: stateDir + "/home"},
			{Name: "USER", Value: "roboconf"},
			{Name: cluster.ServiceVariable, Value: net.JoinHostPort(address, strconv.Itoa(agentPort))},
		},
		VolumeMounts: []kubeapi.Mount{{Name: "state", MountPath: stateDir}},
		Resources: kubeapi.Resources{ // a quota may demand all four; a push briefly needs more CPU time
			Requests: kubeapi.Quantities{"memory": kubeapi.Bytes(w.Memory), "cpu": kubeapi.Milli(w.MilliCPU)},
			Limits:   kubeapi.Quantities{"memory": kubeapi.Bytes(w.Memory), "cpu": kubeapi.Milli(4 * w.MilliCPU)},
		},
		SecurityContext: kubeapi.SecurityContext{
			AllowPrivilegeEscalation: new(false),
			Capabilities:             kubeapi.Capabilities{Drop: []string{"ALL"}},
		},
	}
}
