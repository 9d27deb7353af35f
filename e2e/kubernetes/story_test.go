//go:build e2e && soak && linux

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
	if strings.HasPrefix(rest, "/statefulsets") {
		group = "/apis/apps"
	} else if strings.HasPrefix(rest, "/role") {
		group = "/apis/" + kubeapi.RBACGroup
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
		s.names(t, "statefulsets", "pods", "secrets", "services", "serviceaccounts", "roles", "rolebindings")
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

func TestStoryOnKubernetes(t *testing.T) {
	story.Run(t, newSite(t, clustertest.NewKubernetes(t)).cluster(t))
}

func TestImages(t *testing.T) {
	s := newSite(t, clustertest.NewKubernetes(t))
	c := s.cluster(t)
	c.Flags = []string{"--on", "kubernetes", "--publish", "NodePort"}
	story.Images(t, c, story.ImageFacts{Port: `3\d{4}`, Hostname: `images-store-\w+-0`, Workloads: func() string {
		return string(s.Do(t, "GET", s.path("/statefulsets"), ""))
	}, Addresses: func() int { return len(s.list(t, "/services?labelSelector=rbc.path")) }})
}

func BenchmarkTwentyMachines(b *testing.B) {
	s := newSite(b, clustertest.NewKubernetes(b))
	story.Benchmark(b, s.cluster(b), s.startBare)
}

// startBare starts StatefulSets whose pods only sleep.
func (s site) startBare(t *testing.B, count int) (remove func()) {
	for n := range count {
		s.Do(t, "POST", s.path("/statefulsets"), fmt.Sprintf(`{metadata: {name: bare%d, labels: {bare: b}}, spec: {
			selector: {matchLabels: {bare: b%[1]d}}, template: {metadata: {labels: {bare: b%[1]d}}, spec: {
			automountServiceAccountToken: false, terminationGracePeriodSeconds: 1,
			containers: [{name: bare, image: %q, command: [sleep, infinity]}]}}}}`, n, clustertest.LampImage))
	}

	await := func(want int, filter string) {
		wait.True(t, fmt.Sprint(want, " pods"), func() bool {
			return len(s.list(t, "/pods?labelSelector=bare"+filter)) == want
		})
	}

	await(count, "&fieldSelector=status.phase=Running")
	return func() {
		s.Do(t, "DELETE", s.path("/statefulsets?labelSelector=bare"), "")
		await(0, "")
	}
}
