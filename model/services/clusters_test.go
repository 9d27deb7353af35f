package services_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

func TestNamesAndRolesOfACluster(t *testing.T) {
	const graph = `VM { installer: target; }
PostgreSQL { installer: script; exports: ip, port = 5432; }
Binding { installer: script; exports: primary_check = a; }
Patroni { extends: PostgreSQL; children: Binding; imports: PatroniPeer.*; }
PatroniPeer { installer: script; children: PatroniEtcd; exports: ip; }
PatroniEtcd { installer: script; exports: port = 2379, cluster_secret = a; }
`
	const instances = `instance of VM { name: db; count: 3; instance of Patroni { name: server; }
instance of PatroniPeer { name: peer; instance of PatroniEtcd { name: etcd; }
}
}
`
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"descriptor/application.properties": "name = a\nversion = 1\ngraph-entry-point = a.graph\n" +
			"instance-entry-point = a.instances\n",
		"graph/a.graph":                       graph,
		"instances/a.instances":               instances,
		"graph/PatroniEtcd/recipe.properties": "run = etcd\nquorum = majority",
		"graph/Patroni/recipe.properties": "run = patroni\nreplication = synchronous\n" +
			"failover.time = 22s\nfailover.needs = PatroniEtcd",
	} {
		files[name] = &fstest.MapFile{Data: []byte(strings.NewReplacer("{ ", "{\n", "; ", ";\n").Replace(text))}
	}

	app := load.Dir(files, load.Options{}, nil).App
	m := services.Of(app)
	if got := summary(m); got != "postgresql*3 etcd*3 postgresql>etcd" {
		t.Fatal(got)
	}

	database, quorum := m.Services[0], m.Services[1]
	if database.Kind != services.SQL || !database.Entry || quorum.Entry || database.Cluster.Quorum != quorum.Cluster {
		t.Errorf("%+v\n%+v", database, quorum)
	}

	if got := m.Roles(app); fmt.Sprint(got) != fmt.Sprint([]services.Role{services.RoleDatabase, services.RoleQuorum}) {
		t.Errorf("the roles are %v", got)
	}
}
