//go:build e2e && linux

package kubernetes

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// withDomain returns the cluster of a new namespace that has a certificate, and its ingress controller.
func withDomain(t *testing.T) (story.Cluster, story.Ingress) {
	const secret = "pages-tls"

	s := newSite(t, clustertest.NewKubernetes(t))
	in := story.Ingress{
		Address:     clustertest.IngressAddress,
		Certificate: clustertest.NewCertificate(t),
		Found:       []string{"traefik", secret},
	}
	s.AddTLSSecret(t, s.namespace, secret, in.Certificate)

	c := s.cluster(t)
	c.Flags = []string{"--on", "kubernetes"}
	c.Left = func(t testing.TB, domain string) (volumes, others []string) {
		volumes, others = s.left(t, domain)
		return volumes, slices.DeleteFunc(others, func(name string) bool { return name == "secrets/"+secret })
	}

	return c, in
}

func TestDomainOnKubernetes(t *testing.T) {
	c, in := withDomain(t)
	story.Domain(t, c, in)
}

func TestNodesOfKubernetes(t *testing.T) {
	c, in := withDomain(t)
	story.Nodes(t, c, in)
}

func TestOwnNginxOnKubernetes(t *testing.T) {
	c, in := withDomain(t)
	story.BehindNginx(t, c, in)
}

func TestNodePort(t *testing.T) {
	s := newSite(t, clustertest.NewKubernetes(t))
	c := s.cluster(t)
	c.Flags = []string{"--on", "kubernetes", "--publish", "NodePort"}

	story.PublishedPort(t, c, func(t *testing.T) {
		if names := s.names(t, "services"); !slices.Contains(names, "services/pages-web") {
			t.Errorf("the Services are %q", names)
		}

		wait.True(t, "a running pod of the program that is not ready", func() bool {
			var pods struct{ Items []kubeapi.Pod }
			must(t, json.Unmarshal(s.Do(t, "GET", s.path("/pods"), ""), &pods))

			web := slices.DeleteFunc(pods.Items, func(p kubeapi.Pod) bool {
				return !strings.HasPrefix(p.Name, "pages-web")
			})
			return len(web) == 1 && web[0].Runs() && web[0].Condition("Ready").Status == "False"
		})
	})
}
