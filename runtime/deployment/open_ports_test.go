package deployment

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

func TestOpenPortsOfAHost(t *testing.T) {
	t.Parallel()

	const public, private = "203.0.113.5", "10.0.0.5"
	web := []model.PublishedPort{{Machine: 80}}
	db := []model.PublishedPort{{Machine: 5432}}
	for _, c := range []struct {
		host     hostExposure
		want     string
		warnings int
	}{
		{hostExposure{id: "a", exported: private}, "open on a, only at 10.0.0.5: port 5432 of /db", 0},
		{hostExposure{id: "a", exported: "a.test"}, "all addresses of a: port 80 of /lb, port 5432 of /db", 0},
		{
			hostExposure{id: "a:2", exported: public, isOnlyMachine: true, wanted: web},
			`embedded.address.a\:2 = 127.0.0.1`,
			1,
		},
		{hostExposure{id: public, exported: private, reached: private, wanted: web}, "of a private network", 1},
		{
			hostExposure{id: public, exported: private, reached: public, wanted: web},
			"published on " + public + ": port 80",
			0,
		},
		{hostExposure{id: "a", exported: private, reached: public}, "a firewall closes them: port 80 of /lb", 1},
		{hostExposure{id: "a", exported: private, wanted: db}, "published, but only open at 10.0.0.5", 1},
		{hostExposure{id: "a", exported: private, wanted: db, published: db}, "published on a: port 5432", 0},
		{hostExposure{id: "a", exported: private, previous: public}, "restart to move from 203.0.113.5 to 10.0.0.5", 1},
		{hostExposure{id: "a", previous: private, oldAgent: true}, "all addresses of a: port 80 of /lb, port 5432", 0},
		{hostExposure{id: "a", exported: "a.test", previous: private}, "from 10.0.0.5 to a.test: port 5432", 1},
	} {
		c.host.listeners = []listeningPort{{"/lb", 80, false}, {"/db", 5432, true}}
		var said strings.Builder
		for _, l := range c.host.notes() {
			fmt.Fprintln(&said, l.String())
		}

		if !strings.Contains(said.String(), c.want) || strings.Count(said.String(), "! ") != c.warnings {
			t.Errorf("%+v:\n%s", c.host, &said)
		}
	}
}

func TestListenersOfPackages(t *testing.T) {
	t.Parallel()

	sample, err := template.Read("../../samples/openpaas")
	if err != nil {
		t.Fatal(err)
	}

	confined := map[uint16]bool{}
	for _, machine := range sample.App.Instances {
		for _, l := range listenersOn(sample, "/"+machine.Name) {
			if _, twice := confined[l.port]; twice && l.port == 389 {
				t.Errorf("%s repeats the port of its server", l.path)
			}
			confined[l.port] = l.confined
		}
	}

	if front, listed := confined[80]; !listed || front || !confined[8404] || !confined[389] {
		t.Errorf("confined: %v", confined)
	}
}
