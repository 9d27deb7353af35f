package managerpod

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"sync"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

type object = map[string]any

// claimServer is an API server with the claim of the manager of the domain d, and one claim of a machine.
type claimServer struct {
	mu      sync.Mutex
	data    object // the metadata of the claim of the machine; nil when it is gone
	denied  bool   // lists are forbidden
	deleted bool   // the claim of the manager is gone
	lists   int
}

func (s *claimServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()

	w.Header().Set("Content-Type", "application/json")

	own := object{"name": "roboconf-d", "uid": "1", "labels": object{ownerLabel: "d"}}
	answer := object{"kind": "PersistentVolumeClaim", "metadata": own}
	refuse := func(code int, reason string) {
		w.WriteHeader(code)
		answer = object{"kind": "Status", "code": code, "reason": reason, "details": object{"name": own["name"]}}
	}

	switch list := path.Base(r.URL.Path) == "persistentvolumeclaims"; {
	case list && s.denied:
		refuse(http.StatusForbidden, "Forbidden")
	case list:
		s.lists++
		answer = object{"kind": "PersistentVolumeClaimList", "items": []object{answer, {"metadata": s.data}}}
		if s.data["deletionTimestamp"] != nil {
			s.data = nil
		}
	case r.Method == http.MethodDelete:
		s.deleted = true
	case s.deleted:
		refuse(http.StatusNotFound, "NotFound")
	}

	answer["apiVersion"] = "v1"
	_ = json.NewEncoder(w).Encode(answer) // the client reports it
}

func (s *claimServer) pod(t *testing.T) *Pod {
	server := httptest.NewTLSServer(s)
	t.Cleanup(server.Close)

	file := filepath.Join(t.TempDir(), "config")
	text := fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: a,
  contexts: [{name: a, context: {cluster: a}}],
  clusters: [{name: a, cluster: {server: %q, insecure-skip-tls-verify: true}}]}`, server.URL)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	api, err := kubeapi.Connect(map[string]string{kubeapi.KubeconfigKey: file})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(api.Close)

	return &Pod{Options: Options{Domain: "d", App: "a"}, api: api}
}

func TestSecretsOutlastTheVolumes(t *testing.T) {
	t.Parallel()

	claim := func(domain, app string, deleted any) object {
		key := target.Key{Domain: domain, App: app, Scope: "/db"}
		return object{"name": "data", "annotations": key.Labels(), "deletionTimestamp": deleted}
	}

	for name, c := range map[string]struct {
		server  *claimServer
		removed bool
		lists   int
	}{
		"no volume":              {&claimServer{}, true, 1},
		"a volume":               {&claimServer{data: claim("d", "a", nil)}, false, 1},
		"of another application": {&claimServer{data: claim("d", "b", nil)}, false, 1},
		"of another deployment":  {&claimServer{data: claim("e", "a", nil)}, true, 1},
		"being deleted":          {&claimServer{data: claim("d", "a", "2026-01-01T00:00:00Z")}, true, 2},
		"unknown":                {&claimServer{denied: true}, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			s := c.server
			p := c.server.pod(t)
			err := p.StandIn(kubernetes.New()).Remove(t.Context(), nil, target.Leftover{ID: p.objectName()})

			s.mu.Lock()
			defer s.mu.Unlock()

			if s.deleted != c.removed || (err == nil) != c.removed || s.lists != c.lists {
				t.Errorf("deleted: %t, after %d lists: %v", s.deleted, s.lists, err)
			}
		})
	}
}
