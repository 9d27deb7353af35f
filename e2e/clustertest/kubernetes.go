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
	// APIServer is the address of Kubernetes in the outer network.
	APIServer = "https://" + Gateway + ":6443"
	// User is the owner of UserToken. It has no rights until a test binds a role to it.
	User = "user"
)

var kubernetes = kind{script: "kubernetes.sh", variable: KubernetesVariable, nodes: 2}

// Kubernetes is a bed with a control plane and two nodes. The outer network reaches the addresses of pods and services;
// only headless services have names in DNS. A silent node is not ready after 20 seconds, and its pods are evicted 15
// seconds later.
type Kubernetes struct {
	*Bed
	admin, user string // tokens
	client      *http.Client
}

// StartKubernetes starts a cluster, which the caller closes.
func StartKubernetes(ctx context.Context) (*Bed, error) {
	programs, err := e2e.Kubernetes.Find()
	if err != nil {
		return nil, err
	}

	b, err := kubernetes.start(ctx, programs)
	if err != nil {
		return nil, err
	}

	k, err := connect(b)
	if err == nil {
		err = errors.Join(b.pushPause(ctx), k.addClasses(ctx), k.addVolumes(ctx), k.serveNames(ctx))
	}

	if err != nil {
		return nil, errors.Join(err, b.Close())
	}

	return b, nil
}

// NewKubernetes returns the cluster that KubernetesVariable names, or starts one that ends with the test.
func NewKubernetes(t testing.TB) *Kubernetes {
	t.Helper()
	e2e.Kubernetes.Require(t)
	k, err := connect(kubernetes.open(t, StartKubernetes))
	must(t, err)
	return k
}

func connect(b *Bed) (*Kubernetes, error) {
	admin, errAdmin := b.read("admin.token")
	user, errUser := b.read("user.token")
	certificate, err := b.read("server.crt")
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(certificate))

	client := b.HTTPClient()
	client.Transport.(*http.Transport).TLSClientConfig = &tls.Config{RootCAs: trusted}

	return &Kubernetes{b, admin, user, client}, errors.Join(errAdmin, errUser, err)
}

// AdminToken returns a token with all rights.
func (k *Kubernetes) AdminToken() string { return k.admin }

// UserToken returns the token of User.
func (k *Kubernetes) UserToken() string { return k.user }

// Kubeconfig writes a file whose current context, bed, has a namespace and a token. It returns the path.
func (k *Kubernetes) Kubeconfig(t testing.TB, namespace, token string) string {
	t.Helper()

	text, err := k.read("kubeconfig")
	must(t, err)
	text = strings.NewReplacer(k.admin, token, "namespace: default", "namespace: "+namespace).Replace(text)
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

	request.Header.Set("Authorization", "Bearer "+k.admin)
	request.Header.Set("Content-Type", "application/yaml")

	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}

	answer, _, err := send(k.client, request)
	return answer, err
}

// Do is Request for a call that must succeed.
func (k *Kubernetes) Do(t testing.TB, method, path, body string) []byte {
	t.Helper()
	answer, err := k.Request(lasting(t), method, path, body)
	must(t, err)
	return answer
}

// object has the fields that the bed reads, of objects of any kind and of their lists.
type object struct {
	Metadata struct {
		Name, Namespace, UID, ResourceVersion string
		Labels                                map[string]string
	}
	Spec   struct{ Taints []map[string]string }
	Status struct{ Phase string }
	Items  []object
}

func (k *Kubernetes) get(ctx context.Context, path string) (o object, err error) {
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

	must(t, k.addVolumes(t.Context()))

	for _, needed := range []string{"/serviceaccounts/default", "/configmaps/kube-root-ca.crt"} {
		wait.Until(t, path+needed, func() error {
			_, err := k.get(t.Context(), path+needed)
			return err
		})
	}

	return name
}

func uniqueName(prefix string) string { return prefix + "-" + strings.ToLower(rand.Text()[:8]) }

// AccountToken returns a token of an existing service account that expires after a time, which may be negative. The bed
// signs it, because the API server issues none for less than ten minutes. The server remembers a valid token for ten
// seconds.
func (k *Kubernetes) AccountToken(t testing.TB, namespace, account string, lifetime time.Duration) string {
	t.Helper()

	found, err := k.get(t.Context(), "/api/v1/namespaces/"+namespace+"/serviceaccounts/"+account)
	must(t, err)
	text, err := k.read("accounts.key")
	must(t, err)
	key, err := ssh.ParseRawPrivateKey([]byte(text))
	must(t, err)

	const leeway = time.Minute // the server's allowance for clocks that differ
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

// Cut is [Bed.Cut]. The outer network then reaches services through the other node.
func (k *Kubernetes) Cut(t testing.TB, n Node) {
	t.Helper()
	other := k.Nodes[1-slices.Index(k.Nodes, n)]
	output(t, k.Command(lasting(t), "ip", "route", "replace", "10.96.0.0/16", "via", other.Address))
	k.Bed.Cut(t, n)
}

// Cordon keeps new pods off a node until Undrain or the end of the test.
func (k *Kubernetes) Cordon(t testing.TB, n Node) {
	t.Helper()
	t.Cleanup(func() { k.Undrain(t, n) })
	k.Do(t, "PATCH", "/api/v1/nodes/"+n.Name, `{"spec": {"unschedulable": true}}`)
}

// Drain cordons a node and evicts its pods. It does not wait for them to end.
func (k *Kubernetes) Drain(t testing.TB, n Node) {
	t.Helper()

	k.Cordon(t, n)

	// A pod may vanish meanwhile, and a namespace that is being deleted refuses evictions.
	wait.Until(t, "the eviction of the pods of "+n.Name, func() error {
		pods, err := k.get(t.Context(), "/api/v1/pods?fieldSelector=spec.nodeName="+n.Name)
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

// KillContainers kills the containers of a node, as a loss of power does. The kubelet is suspended, so that it restarts
// none, until InService or the end of the test.
func (k *Kubernetes) KillContainers(t testing.TB, n Node) {
	t.Helper()
	t.Cleanup(func() { k.InService(t, n) })
	k.Run(t, n, `kill -STOP "$(</run/kubelet.pid)"`)
	wait.True(t, "the end of the containers of "+n.Name, func() bool {
		return k.Run(t, n, `for task in $(ctr -n k8s.io tasks list -q); do
			ctr -n k8s.io tasks kill --all -s KILL "$task"; echo "$task"; done`) == ""
	})
}

const outOfService = "node.kubernetes.io/out-of-service"

// OutOfService taints a lost node until InService or the end of the test, so that its pods start elsewhere. The
// containers of a node that is only cut off go on: call KillContainers first.
func (k *Kubernetes) OutOfService(t testing.TB, n Node) {
	t.Helper()
	t.Cleanup(func() { k.InService(t, n) })
	k.replaceTaint(t, n, map[string]string{"key": outOfService, "value": "nodeshutdown", "effect": "NoExecute"})
}

// InService undoes OutOfService and KillContainers.
func (k *Kubernetes) InService(t testing.TB, n Node) {
	t.Helper()
	k.Run(t, n, `kill -CONT "$(</run/kubelet.pid)"`)
	k.replaceTaint(t, n)
}

// replaceTaint replaces the taint outOfService. It keeps the others, which a controller changes at the same time.
func (k *Kubernetes) replaceTaint(t testing.TB, n Node, with ...map[string]string) {
	t.Helper()

	path := "/api/v1/nodes/" + n.Name
	wait.Until(t, "the taints of "+n.Name, func() error {
		node, err := k.get(lasting(t), path)
		if err != nil {
			return err
		}

		kept := slices.DeleteFunc(node.Spec.Taints, func(taint map[string]string) bool {
			return taint["key"] == outOfService
		})
		taints, _ := json.Marshal(append(kept, with...)) // they are strings
		_, err = k.Request(lasting(t), "PATCH", path,
			fmt.Sprintf(`{"metadata": {"resourceVersion": %q}, "spec": {"taints": %s}}`,
				node.Metadata.ResourceVersion, taints))

		return err
	})
}

// StopAPIServer kills the API server. It stays away until StartAPIServer or the end of the test.
func (k *Kubernetes) StopAPIServer(t testing.TB) {
	t.Helper()
	t.Cleanup(func() { k.StartAPIServer(t) })
	output(t, k.script(lasting(t), "stop_apiserver"))
}

// StartAPIServer undoes StopAPIServer and waits until the server is ready.
func (k *Kubernetes) StartAPIServer(t testing.TB) {
	t.Helper()
	output(t, k.script(lasting(t), "start_apiserver"))
}
