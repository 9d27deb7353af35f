package kubernetes

import (
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

var (
	// sharedProvisioners make file systems that several nodes mount at the same time.
	sharedProvisioners = []string{
		"nfs.csi.k8s.io", "smb.csi.k8s.io", "efs.csi.aws.com", "fsx.csi.aws.com", "file.csi.azure.com",
		"kubernetes.io/azure-file", "filestore.csi.storage.gke.io", "driver.longhorn.io", "csi.juicefs.com",
		"nasplugin.csi.alibabacloud.com", "fss.csi.oraclecloud.com",
	}
	// sharedProvisionerParts are in the names of provisioners whose administrator chooses the rest, as in
	// rook-ceph.cephfs.csi.ceph.com.
	sharedProvisionerParts = []string{
		"cephfs.csi.ceph.com", "manila.csi.openstack.org", "nfs-subdir-external-provisioner", "nfs-server-provisioner",
	}
	// singleNodeProvisioners make disks or folders that one node mounts at a time.
	singleNodeProvisioners = []string{
		"ebs.csi.aws.com", "kubernetes.io/aws-ebs", "pd.csi.storage.gke.io", "kubernetes.io/gce-pd",
		"disk.csi.azure.com", "kubernetes.io/azure-disk", "cinder.csi.openstack.org", "kubernetes.io/cinder",
		"csi.hetzner.cloud", "dobs.csi.digitalocean.com",
	}
)

func isSingleNodeProvisioner(name string) bool { return slices.Contains(singleNodeProvisioners, name) }

func isSharedProvisioner(name string) bool {
	isPart := func(part string) bool { return strings.Contains(name, part) }
	return slices.Contains(sharedProvisioners, name) || slices.ContainsFunc(sharedProvisionerParts, isPart)
}

// SharedStorageClasses returns the sorted names of the storage classes that suit SharedStorageClassKey. Their
// provisioner is known for that, or they have a ReadWriteMany volume that is not bound to one node. known is false if
// the user may not read storage classes.
func SharedStorageClasses(ctx context.Context, c *kubeapi.Client) (names []string, known bool, err error) {
	s, err := readStorage(ctx, c)
	if err != nil {
		return nil, false, err
	}

	return s.sharedClasses(), s.classes != nil, nil
}

func (s *storage) sharedClasses() (names []string) {
	for _, class := range s.classes {
		isShared := func(v kubeapi.PersistentVolume) bool {
			return v.Spec.StorageClassName == class.Name && onlyNodeOf(v) == "" &&
				slices.Contains(v.Spec.AccessModes, readWriteMany)
		}

		// Some disks are ReadWriteMany as raw devices, but not as file systems.
		if isSingleNodeProvisioner(class.Provisioner) || s.lacksDriver(migratedDrivers[class.Provisioner]) {
			continue
		}
		if isSharedProvisioner(class.Provisioner) || slices.ContainsFunc(s.volumes, isShared) {
			names = append(names, class.Name)
		}
	}

	slices.Sort(names)
	return names
}
