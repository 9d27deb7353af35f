//go:build e2e && linux

package kubernetes

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// site is a namespace of a bed.
type site struct {
	*clustertest.Kubernetes
	namespace string
}

func newSite(t testing.TB, bed *clustertest.Kubernetes) site {
	s := site{bed, bed.Namespace(t)}
	s.Do(t, "PATCH", s.path(""), `{"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "baseline"}}}`)
	return s
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// path returns the path in the API of something below the namespace.
func (s site) path(rest string) string {
	group := "/api"
	for prefix, name := range map[string]string{
		"/statefulsets": "apps", "/deployments": "apps", "/role": kubeapi.RBACGroup,
		"/ingresses": kubeapi.NetworkingGroup, "/poddisruptionbudgets": "policy",
	} {
		if strings.HasPrefix(rest, prefix) {
			group = "/apis/" + name
		}
	}

	return group + "/v1/namespaces/" + s.namespace + rest
}

// list returns the metadata of the objects of a query.
func (s site) list(t testing.TB, query string) (all []kubeapi.Meta) {
	var found struct {
		Items []struct{ Metadata kubeapi.Meta }
	}
	must(t, json.Unmarshal(s.Do(t, "GET", s.path(query), ""), &found))
	for _, item := range found.Items {
		all = append(all, item.Metadata)
	}

	return all
}

func (s site) names(t testing.TB, kinds ...string) (all []string) {
	for _, kind := range kinds {
		for _, m := range s.list(t, "/"+kind+"?fieldSelector=metadata.name!=default") {
			all = append(all, kind+"/"+m.Name)
		}
	}
	return all
}

func (s site) left(t testing.TB, _ string) (volumes, others []string) {
	return s.names(t, "persistentvolumeclaims"),
		s.names(t, "statefulsets", "pods", "secrets", "services", "serviceaccounts", "roles", "rolebindings",
			"deployments", "ingresses", "poddisruptionbudgets")
}

func (s site) cluster(t testing.TB) story.Cluster {
	return story.Cluster{
		Bed: s.Bed, Env: []string{"KUBECONFIG=" + s.Kubeconfig(t, s.namespace, s.AdminToken())},
		Flags: []string{"--on", "kubernetes", "--publish", "NodePort", "--image", clustertest.LampImage},
		Safe:  s.Nodes[0], Victim: s.Nodes[1], Cordon: s.Cordon, Drain: s.Drain, RestartsManager: true, Left: s.left,
		AwaitLoss: func(t testing.TB, n clustertest.Node) {
			wait.True(t, "the eviction of the pods of "+n.Name, func() bool {
				stays := func(m kubeapi.Meta) bool { return !m.Deleted() }
				return !slices.ContainsFunc(s.list(t, "/pods?fieldSelector=spec.nodeName="+n.Name), stays)
			})
		},
		KillManager: func(t testing.TB, st api.Status) { s.inManager(t, fmt.Sprint("kill -KILL ", st.Pid)) },
	}
}

// inManager runs a script in the pod of the manager.
func (s site) inManager(t testing.TB, script string) string {
	t.Helper()

	c, err := kubeapi.Network{Dial: s.DialContext}.Connect(
		map[string]string{kubeapi.KubeconfigKey: s.Kubeconfig(t, s.namespace, s.AdminToken())})
	must(t, err)
	defer c.Close()

	var out strings.Builder
	pod := s.list(t, "/pods?labelSelector=rbc.role=manager")[0].Name
	exit, err := c.Exec(t.Context(), pod, "manager",
		[]string{"sh", "-ec", script}, cluster.Terminal{Out: &out, Err: &out})
	if exit != 0 || err != nil {
		t.Fatalf("%s: exit %d, %v: %s", script, exit, err, &out)
	}

	return out.String()
}
