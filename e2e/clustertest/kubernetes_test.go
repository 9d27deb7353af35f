//go:build e2e && soak && linux

package clustertest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

func TestKubernetes(t *testing.T) {
	e2e.Kubernetes.Require(t)
	checkHost := watchHost(t)
	k := NewKubernetes(t)
	t.Run("refusals", func(t *testing.T) { refusals(t, k) })
	t.Run("a pod installs curl and calls the API", func(t *testing.T) { podCallsAPI(t, k) })
	t.Run("a pod moves with its shared volume", func(t *testing.T) { podMoves(t, k) })

	t.Run("the API server returns", func(t *testing.T) {
		k.StopAPIServer(t)
		awaitText(t, "connection refused", call(t, k, "GET", "/version", ""))
		k.StartAPIServer(t)
		k.Do(t, "GET", "/api/v1/nodes/node1", "")
	})

	checkHost()
	checkRemoval(t, k.Bed)
}

// call returns a function that returns the answer to a request, with its error.
func call(t *testing.T, k *Kubernetes, method, path, body string) func() string {
	return func() string {
		text, err := k.Request(t.Context(), method, path, body)
		return fmt.Sprint(string(text), err)
	}
}

func refusals(t *testing.T, k *Kubernetes) {
	namespace := k.Namespace(t)
	path := "/api/v1/namespaces/" + namespace
	for token, want := range map[string]string{
		k.UserToken(): "403 Forbidden",
		k.AccountToken(t, namespace, "default", 50*time.Second): "system:serviceaccount:",
		k.AccountToken(t, namespace, "default", -time.Second):   "401 Unauthorized",
	} {
		other := *k
		other.adminToken = token
		if got := call(t, &other, "GET", path+"/pods", "")(); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}

	create := call(t, k, "POST", path+"/pods?dryRun=All",
		"{metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}")
	k.Do(t, "POST", path+"/resourcequotas", "{metadata: {name: none}, spec: {hard: {pods: 0}}}")
	awaitText(t, "exceeded quota", create)
	k.Do(t, "PATCH", path, `{"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}`)
	awaitText(t, "violates PodSecurity", create)
}

const claim = `{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, %s}}`

// podSpec returns a pod that runs a command with the claim.
func podSpec(image string, command ...string) string {
	list, _ := json.Marshal(command) // they are strings
	return fmt.Sprintf(`{terminationGracePeriodSeconds: 1, volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
		containers: [{name: a, image: %q, command: %s, volumeMounts: [{name: data, mountPath: /data, subPath: a}],
		resources: {limits: {memory: 500Mi, cpu: 1}, requests: {cpu: 500m}},
		env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]}]}`, image, list)
}

func podCallsAPI(t *testing.T, k *Kubernetes) {
	path := "/api/v1/namespaces/" + k.Namespace(t)
	k.Do(t, "POST", path+"/persistentvolumeclaims", fmt.Sprintf(claim, ""))
	k.Do(t, "POST", path+"/pods", "{metadata: {name: a}, spec: "+podSpec(cluster.StockImage, "bash", "-ec", `
		touch /data/file; apt-get update; apt-get install -y --no-install-recommends curl
		cd /var/run/secrets/kubernetes.io/serviceaccount
		curl -sS --cacert ca.crt -H "Authorization: Bearer $(<token)" https://$KUBERNETES_SERVICE_HOST/api
		sleep infinity`)+"}")

	awaitText(t, "APIVersions", call(t, k, "GET", path+"/pods/a/log", ""))
}

func podMoves(t *testing.T, k *Kubernetes) {
	path := "/v1/namespaces/" + k.Namespace(t)
	first := k.Nodes[0]
	second := k.Nodes[1]
	k.Drain(t, first)
	k.Do(t, "POST", "/api"+path+"/persistentvolumeclaims", fmt.Sprintf(claim, "storageClassName: "+SharedClass))
	k.Do(t, "POST", "/apis/apps"+path+"/statefulsets", `{metadata: {name: a}, spec: {selector: {matchLabels: {app: a}},
		template: {metadata: {labels: {app: a}}, spec: `+podSpec(Registry+"/pause:1", "/busybox", "sh", "-c",
		"echo -n $NODE, >>/data/index.html; exec /busybox httpd -f -h /data")+"}}}")
	var service struct {
		Spec struct {
			ClusterIP string
			Ports     [1]struct{ NodePort int }
		}
	}
	must(t, json.Unmarshal(k.Do(t, "POST", "/api"+path+"/services",
		"{metadata: {name: a}, spec: {type: NodePort, selector: {app: a}, ports: [{port: 80}]}}"), &service))
	for _, n := range k.Nodes {
		awaitText(t, "node2,", func() string {
			return fetchPage(k.Bed, fmt.Sprint(n.Address, ":", service.Spec.Ports[0].NodePort))
		})
	}
	visited := func() string { return fetchPage(k.Bed, service.Spec.ClusterIP) }

	k.Undrain(t, first)
	k.Drain(t, second)
	awaitText(t, "node2,node1,", visited)

	k.Undrain(t, second)
	k.Cut(t, first)
	awaitText(t, "deletionTimestamp", call(t, k, "GET", "/api"+path+"/pods/a-0", ""))
	k.KillContainers(t, first)
	k.Run(t, first, "! grep -sx busybox /proc/*/comm")
	k.OutOfService(t, first)
	awaitText(t, "node2,node1,node2,", visited)
	k.Reconnect(t, first)
	k.InService(t, first)
	awaitText(t, "KubeletReady", call(t, k, "GET", "/api/v1/nodes/"+first.Name, ""))
}
