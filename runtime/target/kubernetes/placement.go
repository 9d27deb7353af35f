package kubernetes

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

const (
	// noProvisioner is the provisioner of a class whose volumes an administrator creates.
	noProvisioner = "kubernetes.io/no-provisioner"
	// selectedNode is the annotation with the node for which the volume of a claim was provisioned.
	selectedNode = "volume.kubernetes.io/selected-node"
)

// storage holds the storage classes, volumes and drivers of the cluster. A list is nil if the user may not read it.
type storage struct {
	classes []kubeapi.StorageClass
	volumes []kubeapi.PersistentVolume // the smallest first
	drivers []kubeapi.CSIDriver
}

// migratedDrivers maps the provisioners that used to be built in to the CSI drivers that they now need (the plugins of
// kubernetes/csi-translation-lib). A new EKS cluster has the first class, but not its driver.
var migratedDrivers = map[string]string{
	"kubernetes.io/aws-ebs": "ebs.csi.aws.com", "kubernetes.io/gce-pd": "pd.csi.storage.gke.io",
	"kubernetes.io/azure-disk": "disk.csi.azure.com", "kubernetes.io/azure-file": "file.csi.azure.com",
	"kubernetes.io/cinder": "cinder.csi.openstack.org", "kubernetes.io/vsphere-volume": "csi.vsphere.vmware.com",
}

// lacksDriver reports whether a driver is known to be missing.
func (s *storage) lacksDriver(driver string) bool {
	is := func(d kubeapi.CSIDriver) bool { return d.Name == driver }
	return driver != "" && s.drivers != nil && !slices.ContainsFunc(s.drivers, is)
}

// readStorage fetches the storage classes, the persistent volumes, smallest first, and the CSI drivers if a class
// provisions volumes. A list that the user may not read stays nil.
func readStorage(ctx context.Context, c *kubeapi.Client) (s *storage, err error) {
	s = &storage{}
	s.classes, err = listIfAllowed[kubeapi.StorageClass](ctx, c)
	if err == nil {
		s.volumes, err = listIfAllowed[kubeapi.PersistentVolume](ctx, c)
	}

	provisions := func(class kubeapi.StorageClass) bool { return class.Provisioner != noProvisioner }
	if err == nil && slices.ContainsFunc(s.classes, provisions) {
		s.drivers, err = listIfAllowed[kubeapi.CSIDriver](ctx, c)
	}

	slices.SortStableFunc(s.volumes, func(a, b kubeapi.PersistentVolume) int {
		return cmp.Compare(a.Spec.Capacity["storage"].Milli(), b.Spec.Capacity["storage"].Milli())
	})

	return s, err
}

// loadStorage returns the result of readStorage, which it calls only once.
func (r *review) loadStorage(ctx context.Context) (_ *storage, err error) {
	if r.storage == nil {
		r.storage, err = readStorage(ctx, r.client)
	}

	return r.storage, err
}

// checkVolumes adds findings about each claim that the plan needs.
func (r *review) checkVolumes(ctx context.Context) error {
	for _, it := range r.items {
		claim, ok := cmp.Or(it.stored, it.object).(*kubeapi.PersistentVolumeClaim)
		if !ok || it.err != nil {
			continue
		}

		s, err := r.loadStorage(ctx)
		if err != nil {
			return err
		}

		if it.stored != nil && it.machine != nil {
			r.checkKeptClaim(it, claim)
		}

		if claim.Spec.VolumeName == "" {
			r.checkProvisioning(it.subject, claim, s)
		} else {
			r.checkBoundClaim(it, claim, s)
		}
	}

	return nil
}

// checkKeptClaim checks that no other deployment uses an existing claim, and warns if it keeps a different size or
// class.
func (r *review) checkKeptClaim(it *plannedObject, claim *kubeapi.PersistentVolumeClaim) {
	for _, user := range r.running.usersOfClaim(claim.Name) {
		if user.Metadata().Annotations[target.LabelDomain] != it.machine.spec.Key.Domain {
			r.block(it.subject, "%s", reasonOf(claimInUseError(claim.Name, user)))
			break
		}
	}

	want := it.object.(*kubeapi.PersistentVolumeClaim).Spec
	if size := claim.Spec.Resources.Requests["storage"]; size.Milli() < want.Resources.Requests["storage"].Milli() {
		r.warn(it.subject, "the kept volume %s stays at %s", claim.Name, size)
	}

	if class := claim.Spec.StorageClassName; cmp.Or(want.StorageClassName, class) != class {
		r.warn(it.subject, "the kept volume %s stays in the storage class %q", claim.Name, class)
	}
}

// checkProvisioning checks that a claim will get a volume. A dry run accepts any storage class.
func (r *review) checkProvisioning(subject string, claim *kubeapi.PersistentVolumeClaim, s *storage) {
	name := claim.Spec.StorageClassName
	size := claim.Spec.Resources.Requests["storage"]

	classKey := StorageClassKey
	if reachesAllNodes(claim) {
		classKey = SharedStorageClassKey
	}

	class := slices.IndexFunc(s.classes, func(c kubeapi.StorageClass) bool { return c.Name == name })
	problem := i18n.Textf("the storage class %s does not exist", name)
	switch {
	case name == "":
		problem = "the cluster has no default storage class"
	case s.classes == nil:
		r.notes.add("", i18n.Textf("not checked, for lack of permissions on the cluster: whether the storage class "+
			"%s exists, and binds volumes to one node", name))
		return
	case class >= 0 && s.lacksDriver(migratedDrivers[s.classes[class].Provisioner]):
		problem = i18n.Textf("the storage class %s needs the driver %s, which is not installed",
			name, migratedDrivers[s.classes[class].Provisioner])
	case class >= 0 && reachesAllNodes(claim) && isSingleNodeProvisioner(s.classes[class].Provisioner):
		problem = i18n.Textf("the storage class %s makes disks for one node, not ReadWriteMany", name)
	case class >= 0 && s.classes[class].Provisioner != noProvisioner:
		if provisioner := s.classes[class].Provisioner; strings.Contains(provisioner, "local") ||
			strings.Contains(provisioner, "hostpath") {
			r.warn(subject, "volumes of %s probably stay on one node, so %s", provisioner, singleNodeRisk(subject))
		} else if strings.Contains(provisioner, "csi") && s.lacksDriver(provisioner) { // a driver need not have a CSIDriver object
			r.warn(subject, "the cluster does not list the driver %s; without it, the pod waits for ever", provisioner)
		}
		return
	case class >= 0:
		problem = i18n.Textf("the storage class %s creates no volumes", name)
	}

	free := slices.IndexFunc(s.volumes, func(v kubeapi.PersistentVolume) bool {
		return v.Status.Phase == "Available" && v.Spec.StorageClassName == name &&
			v.Spec.Capacity["storage"].Milli() >= size.Milli() &&
			(!reachesAllNodes(claim) || slices.Contains(v.Spec.AccessModes, readWriteMany))
	})

	switch {
	case s.volumes == nil:
		r.warn(subject, "%s, so an administrator must provide a volume of %s; or set %s",
			problem, size, classKey)
	case free < 0:
		r.block(subject, "%s, and no volume of %s is free; set %s, or have one made", problem, size, classKey)
	default:
		if onlyNodeOf(s.volumes[free]) != "" {
			r.warn(subject, "the volume will be bound to one node, so %s", singleNodeRisk(subject))
		}
		s.volumes = slices.Delete(s.volumes, free, free+1)
	}
}

// singleNodeRisk describes the risk of a volume that only one node reaches.
func singleNodeRisk(subject string) i18n.Text {
	if subject == managerSubject {
		return "nothing heals while that node is drained or away; see kubernetes.manager.storage-class"
	}
	return "the pod waits while that node is drained or away"
}

// onlyNodeOf returns the only node that reaches a volume, or "" if there may be more.
func onlyNodeOf(v kubeapi.PersistentVolume) string {
	if terms := v.Spec.NodeAffinity.Required.NodeSelectorTerms; len(terms) == 1 {
		for _, e := range terms[0].MatchExpressions {
			if e.Key == labelHost && e.Operator == "In" && len(e.Values) == 1 {
				return e.Values[0]
			}
		}
	}

	return ""
}

// checkBoundClaim checks that a machine can run where its kept volume is.
func (r *review) checkBoundClaim(it *plannedObject, claim *kubeapi.PersistentVolumeClaim, s *storage) {
	at := slices.IndexFunc(s.volumes, func(v kubeapi.PersistentVolume) bool { return v.Name == claim.Spec.VolumeName })
	switch node := claim.Annotations[selectedNode]; {
	case claim.Status.Phase == "Lost":
		r.block(it.subject, "the storage behind the volume %s is gone; restore it, or remove the claim", claim.Name)
	case at < 0 && node != "":
		r.warn(it.subject, "the volume %s was made for the node %s, and may be bound to it", claim.Name, node)
	case at < 0:
		r.notes.add(it.subject,
			"not checked, for lack of permissions on the cluster: whether the kept volume is bound to one node")
	case onlyNodeOf(s.volumes[at]) != "":
		node = onlyNodeOf(s.volumes[at])
		isHost := func(n kubeapi.Node) bool { return n.Labels[labelHost] == node }
		if r.nodes != nil &&
			!slices.ContainsFunc(r.eligibleNodes(cmp.Or(it.machine, &blueprint{}).nodeSelector), isHost) {
			r.block(it.subject, "the volume %s is bound to the node %s, which is gone, cordoned, or excluded by %s",
				claim.Name, node, ConstraintKey)
			return
		}
		r.warn(it.subject, "the volume %s is bound to the node %s, so %s", claim.Name, node, singleNodeRisk(it.subject))
	}
}

// eligibleNodes returns the nodes that have the labels and are not cordoned.
func (r *review) eligibleNodes(labels map[string]string) []kubeapi.Node {
	return slices.DeleteFunc(slices.Clone(r.nodes), func(n kubeapi.Node) bool {
		for name, value := range labels {
			if has, found := n.Labels[name]; !found || has != value {
				return true
			}
		}
		return n.Spec.Unschedulable
	})
}

// checkPods checks what a dry run does not check: nodes, images and pull secrets.
func (r *review) checkPods(ctx context.Context) error {
	var secrets []string
	for _, it := range r.items {
		if pod, ok := it.object.(*kubeapi.Pod); ok && it.stored == nil {
			r.checkNodes(it.subject, pod)
		}

		if it.machine != nil {
			secrets = append(secrets, it.machine.pullSecrets...)
		}
	}

	slices.Sort(secrets)
	for _, name := range slices.Compact(secrets) {
		if found, err := r.client.Get(ctx, name, &kubeapi.Secret{}); err != nil {
			return err
		} else if !found {
			r.block("", "the namespace %s has no Secret %s; create it, or correct %s",
				r.client.Namespace, name, PullSecretKey)
		}
	}

	return nil
}

// checkNodes checks whether a node can take a pod. It only warns, because an autoscaler may add nodes, and nodes may
// pull images.
func (r *review) checkNodes(subject string, pod *kubeapi.Pod) {
	nodes := r.eligibleNodes(pod.Spec.NodeSelector)
	if r.nodes != nil && len(nodes) == 0 {
		r.warn(subject, "no node takes the pod: all are cordoned, or lack the labels of %s", ConstraintKey)
	}

	for _, c := range pod.Spec.Containers {
		for _, name := range []string{"cpu", "memory"} {
			need := c.Resources.Requests[name]
			fits := func(n kubeapi.Node) bool { return n.Status.Allocatable[name].Milli() >= need.Milli() }
			if len(nodes) > 0 && !slices.ContainsFunc(nodes, fits) {
				r.warn(subject, "no node has %s of %s, so the pod waits for a larger one", need, name)
			}
		}
	}

	for _, c := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		r.checkImage(shortImageName(c.Image), nodes)
	}
}

// checkImage warns if a node has failed to pull an image, or does not list it.
func (r *review) checkImage(image string, nodes []kubeapi.Node) {
	for _, pod := range r.running.pods {
		if shortImageName(pod.Obstacle().Image) == image {
			r.warn("", "the node %s cannot pull the image %s for the pod %s; check its name and %s",
				pod.Spec.NodeName, image, pod.Name, PullSecretKey)
			return
		}
	}

	var lacking []string
	for _, n := range nodes {
		if !hasImage(n, image) {
			lacking = append(lacking, n.Name)
		}
	}

	if r.nodes == nil {
		r.notes.add("", "not checked, for lack of permissions on the cluster: whether nodes have room, and can pull "+
			"the images")
	} else if lacking != nil {
		r.warn("", "the image %s is not listed on %s; whether it can be pulled shows only when a pod starts",
			image, abbreviateNames(lacking))
	}
}

// hasImage reports whether a node lists an image. A node reports full names, by default for its 50 largest images.
func hasImage(n kubeapi.Node, image string) bool {
	_, digest, pinned := strings.Cut(image, "@")

	if !strings.Contains(image[strings.LastIndex(image, "/")+1:], ":") {
		image += ":latest"
	}

	for _, stored := range n.Status.Images {
		for _, name := range stored.Names {
			if shortImageName(name) == shortImageName(image) || (pinned && strings.HasSuffix(name, "@"+digest)) {
				return true
			}
		}
	}

	return false
}
