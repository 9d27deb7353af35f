package kubernetes

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// Label values are short and cannot contain a slash. So labels hold hashes, and annotations hold target.Spec.Labels.
const (
	labelRole   = "rbc.role"
	roleMachine = "machine"
	// labelWriter is the same for all pods that would mount the same claims.
	labelWriter = "rbc.writer"
	labelHost   = "kubernetes.io/hostname"
)

const (
	// nameLimit leaves room for the hash that the controller appends in the label controller-revision-hash.
	nameLimit     = 52
	containerName = "machine"
	// The default of --service-node-port-range.
	firstNodePort, lastNodePort = 30000, 32767
)

func nameOf(k target.Key) string { return k.Name(nameLimit) }

func domainLabel(domain string) string { return target.Key{Domain: domain}.Token() }

// domainSelector selects the objects of the machines of a domain, or of all domains for "".
func domainSelector(domain string) kubeapi.Selector {
	s := kubeapi.Selector{Labels: labelRole + "=" + roleMachine}
	if domain != "" {
		s.Labels += "," + target.LabelDomain + "=" + domainLabel(domain)
	}
	return s
}

// machineKeyOf returns the key of the machine that an object belongs to. It returns false unless that machine is in the
// domain. The domain "" matches all.
func machineKeyOf(domain string, o kubeapi.Object) (target.Key, bool) {
	k, labelled := target.KeyOf(o.Metadata().Annotations)
	return k, labelled && o.Metadata().Labels[labelRole] == roleMachine && (domain == "" || k.Domain == domain)
}

// belongsTo reports whether an object was created for a machine, even if its labels were removed.
func belongsTo(o kubeapi.Object, s target.Spec) bool {
	switch o := o.(type) {
	case *kubeapi.StatefulSet:
		return o.Spec.Selector.MatchLabels[target.LabelToken] == s.Key.Token() // a selector cannot change
	case *kubeapi.PersistentVolumeClaim:
		return s.Owns(o.Annotations)
	}

	m := o.Metadata()
	return cmp.Or(m.Annotations[target.LabelToken], m.Labels[target.LabelToken]) == s.Key.Token()
}

func kindAndName(o kubeapi.Object) string { return o.Resource().Kind + " " + o.Metadata().Name }

func nameTakenError(o kubeapi.Object) error {
	return &target.Error{
		Class: target.Conflict,
		Fix:   "remove it, or use another namespace",
		Err:   i18n.Errorf("the %s exists, but was not made for this machine", kindAndName(o)),
	}
}

// options are the properties that only Kubernetes has.
type options struct {
	serviceType, storageClass string
	sharedStorageClass        string
	pullSecrets               []string
	nodeSelector              map[string]string

	backupMemory  int64
	backupSpaceGB int // 0 for the disk of the node
}

func readOptions(r *target.Reader) options {
	for name, size := range r.Family(targetkeys.VolumeSize.Name) {
		if _, err := targetkeys.ParseVolumeSize(size); err != nil {
			r.Wrong(target.VolumeSizePrefix+name, err.Error())
		}
	}

	nodes, _ := targetkeys.ParseNodeSelector(r.Text(ConstraintKey))            // cloud.Read has reported it
	backupMemory, _ := targetkeys.ParseMemory(r.Text(targetkeys.BackupMemory)) // likewise

	space := r.Text(targetkeys.BackupSpace)
	backupSpaceGB, err := targetkeys.ParseVolumeSize(space)
	if space != "" && err != nil {
		r.Wrong(targetkeys.BackupSpace, err.Error())
	}

	return options{
		serviceType:  r.OneOf(ServiceKey, clusterIP, nodePort, loadBalancer),
		storageClass: r.Text(StorageClassKey),
		pullSecrets:  r.List(PullSecretKey),
		nodeSelector: nodes,

		sharedStorageClass: r.Text(SharedStorageClassKey),
		backupMemory:       backupMemory,
		backupSpaceGB:      backupSpaceGB,
	}
}

// Place gives a pod the node selector and the pull secrets of a target.
func Place(pod *kubeapi.PodSpec, properties map[string]string) {
	readOptions(target.Read(description(), properties)).applyPlacement(pod)
}

func (o options) applyPlacement(pod *kubeapi.PodSpec) {
	pod.NodeSelector = o.nodeSelector
	for _, name := range o.pullSecrets {
		pod.ImagePullSecrets = append(pod.ImagePullSecrets, kubeapi.Named{Name: name})
	}
}

// blueprint builds the objects of a machine.
type blueprint struct {
	options
	cluster.Workload
	spec      target.Spec // see asLabelled
	successor string      // the value of annotationSuccessor; "" for other machines

	// loadService sets these fields.
	keptService      *kubeapi.Service // nil if there is none yet
	hasOwnService    bool             // An earlier release has created the machine.
	isPlainNameTaken bool

	// chooseClaims sets these fields.
	volumes []claimedVolume // Workload.Volumes with their claims
	group   nodeGroup
}

// newBlueprint parses the properties of a machine, and returns the blueprint of its objects.
func newBlueprint(s target.Spec) (*blueprint, error) {
	if strings.Count(s.Key.Scope, "/") > 1 {
		return nil, &target.Error{Class: target.Invalid, Err: i18n.Errorf("a pod cannot run inside another machine")}
	}

	r := cloud.Read(description(), s.Properties)

	// Agents look for their peers by absolute names, and the names of Services are relative to the namespace.
	s.Properties = maps.Clone(s.Properties)
	delete(s.Properties, cluster.VariablePrefix+program.PeersVariable)
	w, err := cluster.WorkloadOf(s)
	b := &blueprint{options: readOptions(r), Workload: w, spec: asLabelled(s)}
	if cluster.IsSuccessor(s) {
		b.successor = s.Key.Scope
	}

	b.chooseClaims(applicationClaims{}, workloads{})

	return b, cmp.Or(r.Err("", ""), err)
}

func (b *blueprint) metaFor(name string, s target.Spec) kubeapi.Meta {
	labels := map[string]string{"app.kubernetes.io/managed-by": "roboconf"}
	maps.Copy(labels, b.Labels)
	labels[labelRole], labels[target.LabelToken] = roleMachine, s.Key.Token()
	labels[target.LabelDomain] = domainLabel(s.Key.Domain)
	return kubeapi.Meta{Name: name, Labels: labels, Annotations: s.Labels()}
}

func (b *blueprint) meta() kubeapi.Meta { return b.metaFor(nameOf(b.spec.Key), b.spec) }

func (b *blueprint) selector() map[string]string {
	return map[string]string{target.LabelToken: b.spec.Key.Token()}
}

// statefulSet returns the StatefulSet of the machine, which has one replica and updates its pod only when the pod is
// deleted.
func (b *blueprint) statefulSet() *kubeapi.StatefulSet {
	// The template has no origin, because a new expiry must not make a new revision.
	t := kubeapi.PodTemplate{Meta: b.metaFor("", target.Spec{Key: b.spec.Key}), Spec: b.podSpec()}
	b.addVolumeAffinity(&t)

	for _, k := range b.nameKeys() {
		t.Meta.Labels[nameLabel(k)] = "true"
	}

	b.addAvailability(&t)

	if b.Program != nil {
		b.adaptToProgram(&t)
	}

	meta := b.meta()
	if b.isTemporaryReplica() {
		meta.Annotations[annotationSurgeOf] = b.spec.SurgeOf
	}
	if b.successor != "" {
		meta.Annotations[annotationSuccessor] = b.successor
	}

	return &kubeapi.StatefulSet{Meta: meta, Spec: kubeapi.StatefulSetSpec{
		Replicas:       1,
		ServiceName:    nameOf(b.spec.Key),
		Selector:       kubeapi.LabelSelector{MatchLabels: b.selector()},
		Template:       t,
		UpdateStrategy: kubeapi.Typed{Type: "OnDelete"},
	}}
}

// podSpec returns the spec of the machine's pod. Its one container runs as root without a service account token, and
// mounts the Secret with the agent's settings and the volumes of the machine.
func (b *blueprint) podSpec() kubeapi.PodSpec {
	amounts := kubeapi.Quantities{}
	if b.MilliCPU > 0 {
		amounts["cpu"] = kubeapi.Milli(b.MilliCPU)
	}

	if b.Memory > 0 {
		amounts["memory"] = kubeapi.Bytes(b.Memory)
	}

	c := kubeapi.Container{
		Name:         containerName,
		Image:        SystemImage(b.Image),
		Command:      b.Command,
		Resources:    kubeapi.Resources{Requests: amounts, Limits: amounts},
		VolumeMounts: []kubeapi.Mount{{Name: "settings", MountPath: path.Dir(cluster.SettingsFile), ReadOnly: true}},
	}

	p := kubeapi.PodSpec{
		AutomountServiceAccountToken:  new(false),
		EnableServiceLinks:            new(false),
		TerminationGracePeriodSeconds: int(cluster.Grace / time.Second),
		SecurityContext:               kubeapi.SecurityContext{RunAsUser: new(0), RunAsGroup: new(0)},
		Volumes: []kubeapi.Volume{
			{Name: "settings", Secret: kubeapi.SecretSource{SecretName: nameOf(b.spec.Key), DefaultMode: 0o400}},
		},
	}

	for i, v := range b.volumes {
		name := volumeMountName(i)
		p.Volumes = append(p.Volumes, kubeapi.Volume{Name: name, Claim: kubeapi.ClaimSource{ClaimName: v.claim.Name}})
		c.VolumeMounts = append(c.VolumeMounts,
			kubeapi.Mount{Name: name, MountPath: v.Folder, SubPath: DataFolder, ReadOnly: v.ReadOnly})
	}

	b.applyPlacement(&p)
	p.Containers = []kubeapi.Container{c}
	return p
}

func (b *blueprint) secret() *kubeapi.Secret {
	settings := []byte(b.Settings + b.readinessSettings())
	return &kubeapi.Secret{Meta: b.meta(), Data: map[string][]byte{path.Base(cluster.SettingsFile): settings}}
}

// service returns the Service of the machine, or nil if it has no ports or is a temporary replica. A port that the
// model binds to loopback is never made public.
func (b *blueprint) service() *kubeapi.Service {
	var ports []kubeapi.ServicePort
	for _, p := range b.Ports {
		port := kubeapi.ServicePort{
			Protocol:   strings.ToUpper(p.Protocol),
			Port:       int(cmp.Or(p.Host, p.Machine)),
			TargetPort: kubeapi.PortNumber(p.Machine),
		}

		port.Name = p.Protocol + "-" + strconv.Itoa(port.Port)

		if b.serviceType == nodePort && p.Host >= firstNodePort && p.Host <= lastNodePort {
			port.NodePort = port.Port
		}
		if !slices.Contains(ports, port) && (b.serviceType == clusterIP || !p.Address.IsLoopback()) {
			ports = append(ports, port)
		}
	}

	if ports == nil || b.spec.SurgeOf != "" {
		return nil
	}

	return b.serviceWith(ports)
}

// dependents returns the objects that the StatefulSet owns, unless they are kept.
func (b *blueprint) dependents() []kubeapi.Object {
	if service := b.service(); service != nil {
		return []kubeapi.Object{b.secret(), service}
	}
	return []kubeapi.Object{b.secret()}
}
