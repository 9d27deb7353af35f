//go:build linux

package clustertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// These are the storage classes of a Kubernetes bed. Their volumes satisfy claims of up to 100Gi.
const (
	// LocalClass is the default class. Each of its volumes is on one node, and is owned by root unless the pod has an
	// fsGroup.
	LocalClass = "local"
	// SharedClass stands in for network disks. All nodes and users can write to its volumes, even at the same time.
	SharedClass = "shared"
)

// spareVolumes is how many free volumes each pool has when a test gets its namespace.
const spareVolumes = 30

func (k *Kubernetes) addStorageClasses(ctx context.Context) error {
	for _, class := range []string{LocalClass, SharedClass} {
		if _, err := k.Request(ctx, "POST", "/apis/storage.k8s.io/v1/storageclasses", fmt.Sprintf(`{
			metadata: {name: %s, annotations: {storageclass.kubernetes.io/is-default-class: "%t"}},
			provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer}`,
			class, class == LocalClass)); err != nil {
			return err
		}
	}

	return nil
}

// refillVolumePools creates persistent volumes until each pool has spareVolumes free ones. There is one pool for each
// node, and one for SharedClass.
func (k *Kubernetes) refillVolumePools(ctx context.Context) error {
	volumes, err := k.getObject(ctx, "/api/v1/persistentvolumes")
	if err != nil {
		return err
	}

	free := map[string]int{}
	for _, v := range volumes.Items {
		if v.Status.Phase == "Available" || v.Status.Phase == "Pending" {
			free[v.Metadata.Labels["pool"]]++
		}
	}

	for _, pool := range []string{SharedClass, k.Nodes[0].Name, k.Nodes[1].Name} {
		for range spareVolumes - free[pool] {
			if err := k.addVolume(ctx, pool); err != nil {
				return err
			}
		}
	}

	return nil
}

// addVolume creates a persistent volume and its folder. pool is the name of a node, or SharedClass.
func (k *Kubernetes) addVolume(ctx context.Context, pool string) error {
	name := uniqueName(pool)

	class := SharedClass
	dir := k.path("shared", name)
	mode := os.FileMode(0o777)
	source := "accessModes: [ReadWriteOnce, ReadWriteMany], hostPath: {path: /srv/shared/" + name + "}"
	if pool != SharedClass {
		class = LocalClass
		dir = k.path(pool, "srv", name)
		mode = 0o755
		source = fmt.Sprintf(`accessModes: [ReadWriteOnce], local: {path: /srv/%s}, nodeAffinity: {required:
			{nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]}]}}`,
			name, pool)
	}

	// Like a newly formatted disk, the volume is not empty.
	if err := errors.Join(os.MkdirAll(filepath.Join(dir, "lost+found"), 0o700), os.Chmod(dir, mode)); err != nil {
		return err
	}

	_, err := k.Request(ctx, "POST", "/api/v1/persistentvolumes", fmt.Sprintf(
		"{metadata: {name: %s, labels: {pool: %s}}, spec: {storageClassName: %s, capacity: {storage: 100Gi}, %s}}",
		name, pool, class, source))

	return err
}
