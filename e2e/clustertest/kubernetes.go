//go:build linux

package clustertest

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/wait"
)

const (
	// APIServer is the URL of the Kubernetes API in the outer network.
	APIServer = "https://" + Gateway + ":6443"
	// User is the user that UserToken authenticates. It has no permissions until a test binds a role to it.
	User = "user"
)

var kubernetesKind = clusterKind{script: "kubernetes.sh", envVariable: KubernetesVariable, nodes: 2}

// Kubernetes is a bed with a control plane and two nodes. The addresses of pods and services are reachable from the
// outer network, but only headless services have DNS names. A node that stops responding is marked as not ready after
// 20 seconds, and its pods are evicted 15 seconds later.
type Kubernetes struct {
	*Bed
	adminToken, userToken string
	client                *http.Client
}

// StartKubernetes starts a Kubernetes bed. The caller must close it.
func StartKubernetes(ctx context.Context) (*Bed, error) {
	programs, err := e2e.Kubernetes.Find()
	if err != nil {
		return nil, err
	}

	b, err := kubernetesKind.start(ctx, programs)
	if err != nil {
		return nil, err
	}

	k, err := newKubernetesClient(b)
	if err == nil {
		err = errors.Join(b.pushPauseImage(ctx), k.addStorageClasses(ctx),
			k.refillVolumePools(ctx), k.startDNSServer(ctx))
	}

	if err != nil {
		return nil, errors.Join(err, b.Close())
	}

	return b, nil
}

// NewKubernetes returns the cluster that KubernetesVariable names, or starts a cluster that stops at the end of the
// test.
func NewKubernetes(t testing.TB) *Kubernetes {
	t.Helper()
	e2e.Kubernetes.Require(t)
	k, err := newKubernetesClient(kubernetesKind.attachOrStart(t, StartKubernetes))
	must(t, err)
	return k
}

// newKubernetesClient reads the tokens and the server certificate of a running bed, and returns a Kubernetes that can
// call its API.
func newKubernetesClient(b *Bed) (*Kubernetes, error) {
	admin, errAdmin := b.readFile("admin.token")
	user, errUser := b.readFile("user.token")
	certificate, err := b.readFile("server.crt")
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(certificate))

	client := b.HTTPClient()
	client.Transport.(*http.Transport).TLSClientConfig = &tls.Config{RootCAs: trusted}

	return &Kubernetes{b, admin, user, client}, errors.Join(errAdmin, errUser, err)
}

// AdminToken returns a token with all permissions.
func (k *Kubernetes) AdminToken() string { return k.adminToken }

// UserToken returns the token of User.
func (k *Kubernetes) UserToken() string { return k.userToken }

// Kubeconfig writes a kubeconfig file and returns its path. The current context, named bed, uses the given namespace
// and token.
func (k *Kubernetes) Kubeconfig(t testing.TB, namespace, token string) string {
	t.Helper()

	text, err := k.readFile("kubeconfig")
	must(t, err)
	text = strings.NewReplacer(k.adminToken, token, "namespace: default", "namespace: "+namespace).Replace(text)
	file := filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(file, []byte(text+"\n"), 0o600))

	return file
}

// Request calls the API as administrator. The body is YAML or JSON; for PATCH it is a JSON merge patch.
func (k *Kubernetes) Request(ctx context.Context, method, path, body string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, APIServer+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}

	request.Header.Set("Authorization", "Bearer "+k.adminToken)
	request.Header.Set("Content-Type", "application/yaml")

	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}

	answer, _, err := sendRequest(k.client, request)
	return answer, err
}

// Do is like Request, but fails the test on an error.
func (k *Kubernetes) Do(t testing.TB, method, path, body string) []byte {
	t.Helper()
	answer, err := k.Request(uncanceledContext(t), method, path, body)
	must(t, err)
	return answer
}

// apiObject is a Kubernetes object of any kind, or a list of objects. It has only the fields that the bed reads.
type apiObject struct {
	Metadata struct {
		Name, Namespace, UID, ResourceVersion string
		Labels                                map[string]string
	}
	Spec   struct{ Taints []map[string]string }
	Status struct{ Phase string }
	Items  []apiObject
}

// getObject reads the object or the list at a path of the API.
func (k *Kubernetes) getObject(ctx context.Context, path string) (o apiObject, err error) {
	text, err := k.Request(ctx, "GET", path, "")
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	return o, err
}

// Namespace creates a namespace that is ready for pods and claims. It is deleted at the end of the test.
func (k *Kubernetes) Namespace(t testing.TB) string {
	t.Helper()

	name := uniqueName("test")
	path := "/api/v1/namespaces/" + name
	k.Do(t, "POST", "/api/v1/namespaces", "metadata: {name: "+name+"}")
	t.Cleanup(func() { k.Do(t, "DELETE", path, "") })

	must(t, k.refillVolumePools(t.Context()))

	for _, needed := range []string{"/serviceaccounts/default", "/configmaps/kube-root-ca.crt"} {
		wait.Until(t, path+needed, func() error {
			_, err := k.getObject(t.Context(), path+needed)
			return err
		})
	}

	return name
}

func uniqueName(prefix string) string { return prefix + "-" + strings.ToLower(rand.Text()[:8]) }

// AccountToken returns a token for an existing service account. The token expires after lifetime, which may be
// negative. The bed signs the token itself, because the API server issues no tokens for less than ten minutes. The
// server caches a valid token for ten seconds.
func (k *Kubernetes) AccountToken(t testing.TB, namespace, account string, lifetime time.Duration) string {
	t.Helper()

	found, err := k.getObject(t.Context(), "/api/v1/namespaces/"+namespace+"/serviceaccounts/"+account)
	must(t, err)
	text, err := k.readFile("accounts.key")
	must(t, err)
	key, err := ssh.ParseRawPrivateKey([]byte(text))
	must(t, err)

	const leeway = time.Minute // The server allows this much clock skew.
	claims := fmt.Appendf(nil, `{"iss": %[1]q, "aud": [%[1]q], "exp": %d, "sub": "system:serviceaccount:%s:%s",
		"kubernetes.io": {"namespace": %[3]q, "serviceaccount": {"name": %q, "uid": %q}}}`,
		"https://kubernetes.default.svc", time.Now().Add(lifetime-leeway).Unix(),
		namespace, account, found.Metadata.UID)

	encode := base64.RawURLEncoding.EncodeToString
	token := encode([]byte(`{"alg":"RS256"}`)) + "." + encode(claims)
	sum := sha256.Sum256([]byte(token))
	signature, err := key.(crypto.Signer).Sign(rand.Reader, sum[:], crypto.SHA256)
	must(t, err)

	return token + "." + encode(signature)
}

// Cut disconnects a node like [Bed.Cut], after routing the traffic from the outer network to services through the other
// node.
func (k *Kubernetes) Cut(t testing.TB, n Node) {
	t.Helper()
	other := k.Nodes[1-slices.Index(k.Nodes, n)]
	mustRun(t, k.Command(uncanceledContext(t), "ip", "route", "replace", "10.96.0.0/16", "via", other.Address))
	k.Bed.Cut(t, n)
}

// Cordon keeps new pods off a node until Undrain or the end of the test.
func (k *Kubernetes) Cordon(t testing.TB, n Node) {
	t.Helper()
	t.Cleanup(func() { k.Undrain(t, n) })
	k.Do(t, "PATCH", "/api/v1/nodes/"+n.Name, `{"spec": {"unschedulable": true}}`)
}

// Drain cordons a node and evicts its pods. It does not wait for the pods to exit.
func (k *Kubernetes) Drain(t testing.TB, n Node) {
	t.Helper()

	k.Cordon(t, n)

	// The evictions are retried, because a pod may disappear meanwhile, and a namespace that is being deleted refuses
	// them.
	wait.Until(t, "the eviction of the pods of "+n.Name, func() error {
		pods, err := k.getObject(t.Context(), "/api/v1/pods?fieldSelector=spec.nodeName="+n.Name)
		for _, pod := range pods.Items {
			m := pod.Metadata
			_, refusal := k.Request(t.Context(), "POST", "/api/v1/namespaces/"+m.Namespace+"/pods/"+m.Name+"/eviction",
				fmt.Sprintf("{apiVersion: policy/v1, kind: Eviction, metadata: {name: %q}}", m.Name))
			err = errors.Join(err, refusal)
		}

		return err
	})
}

// Undrain undoes Drain.
func (k *Kubernetes) Undrain(t testing.TB, n Node) {
	t.Helper()
	k.Do(t, "PATCH", "/api/v1/nodes/"+n.Name, `{"spec": {"unschedulable": false}}`)
}

// KillContainers kills the containers of a node, as a power failure would. It suspends the kubelet until InService or
// the end of the test, so that no container is restarted.
func (k *Kubernetes) KillContainers(t testing.TB, n Node) {
	t.Helper()
	t.Cleanup(func() { k.InService(t, n) })
	k.Run(t, n, `kill -STOP "$(</run/kubelet.pid)"`)
	wait.True(t, "the end of the containers of "+n.Name, func() bool {
		return k.Run(t, n, `for task in $(ctr -n k8s.io tasks list -q); do
			ctr -n k8s.io tasks kill --all -s KILL "$task"; echo "$task"; done`) == ""
	})
}

const outOfServiceTaint = "node.kubernetes.io/out-of-service"

// OutOfService taints a lost node until InService or the end of the test, so that its pods start elsewhere. The
// containers of a node that is only cut off keep running, so call KillContainers first.
func (k *Kubernetes) OutOfService(t testing.TB, n Node) {
	t.Helper()
	t.Cleanup(func() { k.InService(t, n) })
	k.replaceTaint(t, n, map[string]string{"key": outOfServiceTaint, "value": "nodeshutdown", "effect": "NoExecute"})
}

// InService undoes OutOfService and KillContainers.
func (k *Kubernetes) InService(t testing.TB, n Node) {
	t.Helper()
	k.Run(t, n, `kill -CONT "$(</run/kubelet.pid)"`)
	k.replaceTaint(t, n)
}

// replaceTaint removes the out-of-service taint from a node and adds newTaints. It keeps all other taints, which a
// controller may change at the same time.
func (k *Kubernetes) replaceTaint(t testing.TB, n Node, newTaints ...map[string]string) {
	t.Helper()

	path := "/api/v1/nodes/" + n.Name
	wait.Until(t, "the taints of "+n.Name, func() error {
		node, err := k.getObject(uncanceledContext(t), path)
		if err != nil {
			return err
		}

		kept := slices.DeleteFunc(node.Spec.Taints, func(taint map[string]string) bool {
			return taint["key"] == outOfServiceTaint
		})
		taints, _ := json.Marshal(append(kept, newTaints...)) // Maps of strings always marshal.
		_, err = k.Request(uncanceledContext(t), "PATCH", path,
			fmt.Sprintf(`{"metadata": {"resourceVersion": %q}, "spec": {"taints": %s}}`,
				node.Metadata.ResourceVersion, taints))

		return err
	})
}

// StopAPIServer kills the API server. The server stays down until StartAPIServer or the end of the test.
func (k *Kubernetes) StopAPIServer(t testing.TB) {
	t.Helper()
	t.Cleanup(func() { k.StartAPIServer(t) })
	mustRun(t, k.scriptCommand(uncanceledContext(t), "stop_apiserver"))
}

// StartAPIServer undoes StopAPIServer and waits until the server is ready.
func (k *Kubernetes) StartAPIServer(t testing.TB) {
	t.Helper()
	mustRun(t, k.scriptCommand(uncanceledContext(t), "start_apiserver"))
}
