package kubeapi

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// serve starts a server and makes it the current context. cluster and user are fields of the kubeconfig.
func serve(t *testing.T, cluster, user string, answer http.HandlerFunc) {
	server := httptest.NewUnstartedServer(answer)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)

	file := filepath.Join(t.TempDir(), "config")
	text := fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: a, users: [{name: a, user: {%s}}],
  contexts: [{name: a, context: {cluster: a, user: a}}, {name: b, context: {cluster: b}}],
  clusters: [{name: a, cluster: {server: "%s/prefix/", %s}}]}`, user, server.URL, cluster)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	t.Setenv("KUBECONFIG", file)
}

const anyCertificate = "insecure-skip-tls-verify: true"

func getPod(t *testing.T, properties map[string]string) error {
	c, err := Connect(properties)
	if err == nil {
		defer c.Close()
		_, err = c.Get(t.Context(), "a", &Pod{})
	}
	return err
}

func TestRefusedBeforeAnyRequest(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	login := fmt.Sprintf("exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: %q}",
		missing)
	for _, c := range []struct{ cluster, user, key, value, words string }{
		{cluster: anyCertificate, key: ServerKey, value: "https://other.invalid", words: "is for https://other"},
		{key: ContextKey, value: "c", words: "has no context c; it has a, b"},
		{key: ContextKey, value: "b", words: `lacks the cluster "b"`},
		{key: KubeconfigKey, value: missing, words: missing},
		{words: "is not trusted"},
		{cluster: anyCertificate, user: login, words: "the login program of the context a failed"},
	} {
		serve(t, c.cluster, c.user, func(http.ResponseWriter, *http.Request) { t.Errorf("%s: it was sent", c.words) })
		err := getPod(t, map[string]string{c.key: c.value})
		if !strings.Contains(fmt.Sprint(err), c.words) || target.MayRetry(err) {
			t.Errorf("want a final error with %q, got %v", c.words, err)
		}
	}
}

// What a proxy answers never means that an object is gone, and a redirect does not get the token.
func TestAnswersOfProxies(t *testing.T) {
	for _, code := range []int{200, 302, 404, 429, 502} {
		serve(t, anyCertificate, "token: t", func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/prefix/api/v1/namespaces/default/pods/a" {
				t.Errorf("%d: a request for %s", code, r.URL)
			}
			w.Header().Set("Retry-After", "3")
			http.Redirect(w, r, "/login", code)
		})

		if err := getPod(t, nil); !target.MayRetry(err) || (code == 429 && err.(*target.Error).Wait != 3*time.Second) {
			t.Errorf("%d: %#v", code, err)
		}
	}
}

func TestRunningPhaseIsNotEnough(t *testing.T) {
	for words, fields := range map[string]string{
		"kubectl taint node n1 node.kubernetes.io/out-of-service": `"conditions": [{"type": "Ready", "status": "False"},
			{"type": "ContainersReady", "status": "True"}]`,
		"restarting after exit code 137: OOMKilled": `"containerStatuses": [{
			"state": {"waiting": {"reason": "CrashLoopBackOff"}},
			"lastState": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}}]`,
	} {
		var p Pod
		text := `{"spec": {"nodeName": "n1"}, "status": {"phase": "Running", "podIP": "192.0.2.1", ` + fields + "}}"
		if err := json.Unmarshal([]byte(text), &p); err != nil || p.Runs() ||
			!strings.Contains(p.Obstacle().Text.String(), words) {
			t.Errorf("want %q, got %q, runs: %t, %v", words, p.Obstacle().Text.String(), p.Runs(), err)
		}
	}
}

func TestQuantities(t *testing.T) {
	for q, want := range map[Quantity]int64{
		"": 0, "x": 0, "250m": 250, "0.5": 500, "2": 2000, "1k": 1e6, "1e3": 1e6, "1E": 1000 << 50, "100u": 1,
		"1.5Gi": 1500 << 30, "3M": 3e9, "7Ei": 1000 << 50, "16374584Ki": 16374584000 << 10, "1.1": 1100,
	} {
		if got := q.Milli(); got != want {
			t.Errorf("%q has %d thousandths, want %d", q, got, want)
		}
	}

	got := fmt.Sprintln(Bytes(0), Bytes(1536<<20), Bytes(1025), Milli(1500), Milli(2000))
	if got != "0 1536Mi 1025 1500m 2\n" {
		t.Error(got)
	}
}
