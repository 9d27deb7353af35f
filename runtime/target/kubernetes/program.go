package kubernetes

import (
	"encoding/json"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// fillFolder is where the claims are mounted in the init container that fills them.
const fillFolder = "/.roboconf-volumes"

// adaptToProgram changes the pod template t for a machine that runs an image. Init containers run in order, each to
// completion, and an emptyDir lasts as long as the pod (Kubernetes documentation, "Init Containers" and "Volumes").
func (b *blueprint) adaptToProgram(t *kubeapi.PodTemplate) {
	pod := &t.Spec
	p := b.Program

	machine := &pod.Containers[0]
	machine.Image = fullImageName(machine.Image) // Docker has pulled or built it
	for _, v := range cluster.Environ() {
		name, value, _ := strings.Cut(v, "=")
		machine.Env = append(machine.Env, kubeapi.Variable{Name: name, Value: value})
	}

	agent := kubeapi.Mount{Name: "agent", MountPath: cluster.AgentFolder}
	pod.Volumes = append(pod.Volumes, kubeapi.Volume{Name: agent.Name, EmptyDir: &struct{}{}})

	// A pod needs the maximum of its init containers and its other containers, not their sum. But a quota requires
	// amounts for each container.
	pod.InitContainers = []kubeapi.Container{{
		Name:         "agent",
		Image:        SystemImage(p.Installer.Image),
		Command:      p.Installer.Command,
		Resources:    machine.Resources,
		VolumeMounts: []kubeapi.Mount{agent},
	}}

	agent.ReadOnly = true

	if len(b.Volumes) > 0 {
		pod.InitContainers = append(pod.InitContainers, b.fillContainer(*machine, agent))
	}

	machine.VolumeMounts = append(machine.VolumeMounts, agent)

	// The controller replaces the field hostname by the name of the pod (initIdentity in pkg/controller/statefulset).
	pod.HostnameOverride = p.Hostname

	if p.Architecture != "" {
		pod.NodeSelector = map[string]string{labelProcessor: p.Architecture}
		maps.Copy(pod.NodeSelector, b.nodeSelector)
	}

	own := t.Meta.Annotations // label values in Kubernetes are too restricted for the labels of containers
	t.Meta.Annotations = map[string]string{}
	maps.Copy(t.Meta.Annotations, p.Labels)
	maps.Copy(t.Meta.Annotations, own)
}

func runsImage(pod *kubeapi.Pod) bool {
	isAgent := func(m kubeapi.Mount) bool { return m.MountPath == cluster.AgentFolder }
	return slices.ContainsFunc(containerOf(pod.Spec).VolumeMounts, isAgent)
}

// fillContainer returns the init container that fills new volumes from the image, which Kubernetes does not do itself.
// The kubelet creates a missing subPath only when the container that mounts it starts (makeMounts in
// pkg/kubelet/kubelet_pods.go).
func (b *blueprint) fillContainer(machine kubeapi.Container, agent kubeapi.Mount) kubeapi.Container {
	mounts := []kubeapi.Mount{agent}
	volumes := []pid1.Volume{}
	for i, v := range b.Volumes {
		root := path.Join(fillFolder, volumeMountName(i))
		mounts = append(mounts, kubeapi.Mount{Name: volumeMountName(i), MountPath: root})

		volume := pid1.Volume{Folder: v.Folder, Copy: path.Join(root, DataFolder)}
		if v.NoCopy {
			volume.Folder = ""
		}
		volumes = append(volumes, volume)
	}

	list, _ := json.Marshal(volumes) // it has only strings
	return kubeapi.Container{
		Name:                     "volumes",
		Image:                    machine.Image,
		Command:                  machine.Command,
		Resources:                machine.Resources,
		VolumeMounts:             mounts,
		TerminationMessagePolicy: "FallbackToLogsOnError",
		Env: []kubeapi.Variable{
			{Name: pid1.Variable, Value: "1"},
			{Name: pid1.FillVariable, Value: strings.ReplaceAll(string(list), "$", "$$")}, // $(NAME) would be replaced
		},
	}
}

// Each name of a machine is a headless Service. Such a Service resolves to the addresses of its pods, for all ports,
// and the DNS search list of a pod includes its namespace (Kubernetes documentation, "DNS for Services and Pods").
// Machines of one application may share a name, so the Service has no owner, and becomes a leftover when the last of
// them is gone.

const (
	// nameScopePrefix starts the scope in the key of such a Service. The scope of a machine starts with a slash.
	nameScopePrefix = "name:"
	// nameLabelPrefix starts the labels by which such Services select pods.
	nameLabelPrefix = "rbc.name-"
)

// serviceNamePattern matches an RFC 1035 label (ValidateServiceName in pkg/apis/core/validation).
var serviceNamePattern = regexp.MustCompile(`^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$`)

func isServiceName(name string) bool { return serviceNamePattern.MatchString(strings.ToLower(name)) }

// nameKeys returns a key for each name of the machine that is valid for a Service.
func (b *blueprint) nameKeys() (keys []target.Key) {
	for _, name := range b.Names {
		k := target.Key{Domain: b.spec.Key.Domain, App: b.spec.Key.App, Scope: nameScopePrefix + strings.ToLower(name)}
		if isServiceName(name) && !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
	}
	return keys
}

func nameLabel(k target.Key) string { return nameLabelPrefix + k.Token() }

func (b *blueprint) nameService(k target.Key) *kubeapi.Service {
	s := target.Spec{Key: k, Origin: b.spec.Origin}
	return &kubeapi.Service{Meta: b.metaFor(strings.TrimPrefix(k.Scope, nameScopePrefix), s), Spec: kubeapi.ServiceSpec{
		Type:                     clusterIP,
		ClusterIP:                "None",
		Selector:                 map[string]string{nameLabel(k): "true"},
		PublishNotReadyAddresses: true,
	}}
}

// expectedOwner returns the spec that a stored object must belong to. That is the machine itself, except for the
// Service of a name, which has the key of that name, and for a kept Service, which has the key of its last machine.
func (b *blueprint) expectedOwner(o kubeapi.Object) target.Spec {
	if claim, ok := o.(*kubeapi.PersistentVolumeClaim); ok {
		return b.expectedClaimOwner(claim)
	}

	kept := b.keptService != nil && b.keptService.UID == o.Metadata().UID
	if k, _ := target.KeyOf(o.Metadata().Annotations); kept || slices.Contains(b.nameKeys(), k) {
		return target.Spec{Key: k}
	}
	return b.spec
}

// checkProgram refuses the keys of a recipe that this cluster cannot honour. It reads the pod of a dry run.
func (r *review) checkProgram(it *plannedObject) {
	pod, ok := it.object.(*kubeapi.Pod)
	if !ok || it.machine == nil {
		return
	}

	const rule i18n.Text = "a name in Kubernetes has only letters, digits and dashes, and begins with a letter"
	p := it.machine.Program
	for _, name := range it.machine.Names {
		if p != nil && slices.Contains(p.Aliases, name) && !isServiceName(name) {
			r.block(it.subject, "the key aliases has %s, but %s", name, rule)
		} else if !isServiceName(name) {
			r.warn(it.subject, "the name %s does not resolve, because %s", name, rule)
		}
	}

	unknown := it.err != nil && strings.Contains(it.err.Error(), "hostnameOverride")
	switch {
	case p == nil:
	// A server without the feature gate drops the field, and one before 1.34 refuses it.
	case p.Hostname != "" && (pod.Spec.HostnameOverride == "" || unknown):
		r.block(it.subject,
			"the key hostname needs the feature HostnameOverride of Kubernetes, and a name in lower case")
	case p.Hostname == "" && it.machine.hasExclusiveVolume():
		r.warn(it.subject, "a replaced machine gets another host name; if its program files data under that, "+
			"set the key hostname")
	}
}
