package swarm

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/swarm"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

func TestLabelsForTraefik(t *testing.T) {
	got := traefikLabels("shop", cluster.Entrance{
		Names: []string{"shop.example.org", "*.shops.example.org"},
		Properties: map[string]string{
			targetkeys.TraefikNetwork:  "edge",
			targetkeys.TraefikResolver: "le",

			targetkeys.TraefikLabelPrefix + "traefik.http.routers.<router>.middlewares": "limit",
		},
	})

	const rule = "Host(`shop.example.org`) || HostRegexp(`^[^.]+\\.shops\\.example\\.org$`)"
	want := map[string]string{
		"traefik.enable":         "true",
		"traefik.docker.network": "edge",

		"traefik.http.services.shop.loadbalancer.server.port": fmt.Sprint(cluster.ProxyPort),

		"traefik.http.routers.shop.rule":             rule,
		"traefik.http.routers.shop.tls":              "true",
		"traefik.http.routers.shop.tls.certresolver": "le",
		"traefik.http.routers.shop.middlewares":      "limit",
		"traefik.http.routers.shop-http.rule":        rule,
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	if !hasRouterFor(got, "shop.example.org") || hasRouterFor(got, "example.org") {
		t.Error("the names of the routers are not recognized")
	}
}

func TestARouterForOnePathTakesNoName(t *testing.T) {
	labels := map[string]string{"traefik.http.routers.api.rule": "Host(`shop.example.org`) && PathPrefix(`/api`)"}
	if hasRouterFor(labels, "shop.example.org") {
		t.Error("the name counts as taken")
	}
}

func TestTraefikIsFoundByItsImage(t *testing.T) {
	withImage := func(id, image string) swarm.Service {
		s := swarm.Service{ID: id}
		s.Spec.Name = id
		s.Spec.TaskTemplate.Networks = []swarm.NetworkAttachmentConfig{{Target: "network-of-" + id}}
		s.Spec.TaskTemplate.ContainerSpec = &swarm.ContainerSpec{
			Image: image,
			Args: []string{
				"--certificatesResolvers.le.acme.email=a@example.org", "--certificatesresolvers.le.acme.storage=/a",
			},
			Env: []string{"TRAEFIK_CERTIFICATESRESOLVERS_DNS_ACME_EMAIL=a@example.org"},
		}

		return s
	}

	services := []swarm.Service{
		withImage("demo", "traefik/whoami"), withImage("edge", "example.org:5000/traefik:v3@sha256:0"),
	}
	tasks := []swarm.Task{{
		ServiceID: "edge", NodeID: "id-b",
		DesiredState: swarm.TaskStateRunning, Status: swarm.TaskStatus{State: swarm.TaskStateRunning},
	}}

	got := fmt.Sprint(newInventory(threeNodes(), services, tasks, nil).findTraefik())
	if want := "{edge [network-of-edge] [dns le] [10.1.0.1]}"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestReviewOfTraefik(t *testing.T) {
	running := traefik{service: "edge", resolvers: []string{"le"}}

	for name, c := range map[string]struct {
		traefik           traefik
		network, resolver string
		blocker, note     string
	}{
		"all is well":           {running, "public", "LE", "", ""},
		"no Traefik":            {traefik{}, "", "le", "no service of the swarm runs Traefik", ""},
		"Traefik is no service": {traefik{}, "public", "le", "", "no service of the swarm runs Traefik"},
		"an unknown network":    {traefik{}, "typo", "le", "no overlay network typo", ""},
		"another network":       {running, "private", "le", "a network of the service edge: public", ""},
		"no resolver":           {running, "public", "", "", "browsers will refuse it"},
		"an unknown resolver":   {running, "public", "typo", "no certificate resolver typo", ""},
		"resolvers in a file":   {traefik{service: "edge"}, "public", "any", "", ""},
	} {
		e := cluster.Entrance{
			Names:      []string{"shop.example.org"},
			Properties: map[string]string{targetkeys.TraefikNetwork: c.network, targetkeys.TraefikResolver: c.resolver},
		}
		r := reviewTraefik(e, c.traefik, []string{"private", "public"}, []string{"public"})

		if (c.blocker == "") != (r.Blockers == nil) || !strings.Contains(fmt.Sprint(r.Blockers), c.blocker) {
			t.Errorf("%s: the blockers are %q, want %q", name, r.Blockers, c.blocker)
		}
		if (c.note == "") != (r.Notes == nil) || !strings.Contains(fmt.Sprint(r.Notes), c.note) {
			t.Errorf("%s: the notes are %q, want %q", name, r.Notes, c.note)
		}
	}
}
