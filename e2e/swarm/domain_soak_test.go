//go:build e2e && soak && linux

package swarm_test

import (
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
)

// withDomain returns the cluster of a swarm with Traefik, and that Traefik.
func withDomain(t *testing.T) (story.Cluster, story.Ingress) {
	b := newBed(t, clustertest.NewSwarm(t))
	in := story.Ingress{
		Address:     b.manager.Address,
		Certificate: clustertest.NewCertificate(t),
		Found:       []string{clustertest.TraefikNetwork},
	}
	b.StartTraefik(t, in.Certificate)

	c := b.cluster(t)
	c.Flags = []string{"--on", "swarm"}

	return c, in
}

func TestDomainOnASwarm(t *testing.T) {
	c, in := withDomain(t)
	story.Domain(t, c, in)
}

func TestOwnNginxOnASwarm(t *testing.T) {
	c, in := withDomain(t)
	story.BehindNginx(t, c, in)
}

func TestNodesOfASwarm(t *testing.T) {
	c, in := withDomain(t)
	story.Nodes(t, c, in)
}
