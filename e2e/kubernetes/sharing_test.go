//go:build e2e && soak && linux

package kubernetes

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

const sharedStorage = "kubernetes.shared-storage-class = " + clustertest.SharedClass

// imageCluster returns the cluster for a story about images, with more lines for its target.
func (s site) imageCluster(t testing.TB, target string) story.Cluster {
	c := s.cluster(t)
	c.Flags = []string{"--on", "kubernetes", "--publish", "NodePort"}
	c.Target = target

	return c
}

// The class of the bed that stands in for network disks lets any node mount a ReadWriteOnce claim, so only the affinity
// of the pods keeps them together.
func TestSharedFolderOnOneNode(t *testing.T) {
	s := newSite(t, clustertest.NewKubernetes(t))
	story.Sharing(t, s.imageCluster(t, "kubernetes.storage-class = "+clustertest.SharedClass),
		story.SharingFacts{SharesPorts: true})
}

func TestSharedFolderOnAllNodes(t *testing.T) {
	s := newSite(t, clustertest.NewKubernetes(t))
	story.Sharing(t, s.imageCluster(t, ""), story.SharingFacts{SharedStorage: sharedStorage, SharesPorts: true})
}

// plainDeployment has the probe of our pods, and waits as long as they do until requests go elsewhere.
const plainDeployment = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: plain}, spec: {
	selector: {matchLabels: {plain: p}}, strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}},
	template: {metadata: {labels: {plain: p}}, spec: {automountServiceAccountToken: false,
	containers: [{name: plain, image: %q, lifecycle: {preStop: {sleep: {seconds: 4}}},
	readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 1}, volumeMounts: [%s]}],
	volumes: [%s]}}}}`

func BenchmarkUpdate(b *testing.B) {
	bed := clustertest.NewKubernetes(b)
	for _, withVolume := range []bool{false, true} {
		b.Run(fmt.Sprint("uploads=", withVolume), func(b *testing.B) {
			s := newSite(b, bed)
			story.BenchmarkUpdate(b, s.imageCluster(b, ""), sharedStorage, withVolume, s.plainUpdate(b, withVolume))
		})
	}
}

// plainUpdate returns the update of a Deployment with one replica.
func (s site) plainUpdate(b *testing.B, withVolume bool) story.PlainUpdate {
	var mount, volume string
	if withVolume {
		mount = "{name: uploads, mountPath: /app/uploads}"
		volume = "{name: uploads, persistentVolumeClaim: {claimName: plain}}"
		s.Do(b, "POST", s.path("/persistentvolumeclaims"), `{metadata: {name: plain}, spec: {accessModes: [ReadWriteMany],
			storageClassName: `+clustertest.SharedClass+`, resources: {requests: {storage: 1Gi}}}}`)
	}

	deployments := "/apis/apps/v1/namespaces/" + s.namespace + "/deployments"
	method, path := "POST", deployments

	return func(b *testing.B, image string) {
		s.Do(b, method, path, fmt.Sprintf(plainDeployment, image, mount, volume))
		method, path = "PUT", deployments+"/plain"

		wait.True(b, "the update of the Deployment", func() bool {
			var pods struct{ Items []kubeapi.Pod }
			must(b, json.Unmarshal(s.Do(b, "GET", s.path("/pods?labelSelector=plain"), ""), &pods))

			return len(pods.Items) == 1 && pods.Items[0].Spec.Containers[0].Image == image &&
				pods.Items[0].Condition("Ready").Status == "True"
		})
	}
}
