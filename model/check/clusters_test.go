package check_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// clusterFindings checks some replicas of a store with the given recipe, and returns the findings about its keys.
func clusterFindings(recipe string, replicas int) (found []string) {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"descriptor/application.properties": "name = shop\nversion = 1\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph": "VM {\ninstaller: target;\nchildren: Store;\n}\n" +
			"Store {\ninstaller: script;\nexports: mode = Synchronous, lease = soon;\n}\n",
		"graph/Store/recipe.properties": "run = store\n" + strings.ReplaceAll(recipe, ", ", "\n"),
		"instances/main.instances": fmt.Sprintf(
			"instance of VM {\nname: db;\ncount: %d;\ninstance of Store {\nname: store;\n}\n}\n", replicas),
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}

	_, problems := check.Dir(files, load.Options{})
	for _, p := range problems {
		if slices.Contains([]diag.Code{diag.XClusterKey, diag.XQuorumSize, diag.XSetting}, p.Code) {
			found = append(found, fmt.Sprint(p.Code, " ", p.Details[0].Text))
		}
	}

	return found
}

func TestClusterKeys(t *testing.T) {
	const failover = "replication = $(mode), failover.time = 20s, "

	for _, c := range []struct {
		recipe   string
		replicas int
		want     string
	}{
		{failover + "switchover.time = 5s, quorum = majority, failover.needs = Store", 3, ""},
		{"quorum = majority", 5, ""},
		{"quorum = majority", 1, "X_QUORUM_SIZE Store"},
		{"quorum = majority", 4, "X_QUORUM_SIZE Store"},
		{"quorum = all", 3, "X_SETTING all"},
		{"replication = $(mode", 3, "X_SETTING $(mode"},
		{"replication = $(missing), failover.time = 20s", 3, "X_CLUSTER_KEY replication"},
		{"replication = $(mode), failover.time = $(lease)", 3, "X_CLUSTER_KEY failover.time"},
		{"switchover.time = 5s", 3, "X_CLUSTER_KEY switchover.time"},
		{"replication = $(mode), failover.needs = Store", 3, "X_CLUSTER_KEY failover.needs"},
		{failover + "failover.needs = Etcd", 3, "X_CLUSTER_KEY failover.needs"},
		{failover + "failover.needs = Store", 3, "X_CLUSTER_KEY failover.needs"},
	} {
		if got := strings.Join(clusterFindings(c.recipe, c.replicas), "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.recipe, got, c.want)
		}
	}
}

func TestAClusterIsOneSource(t *testing.T) {
	const graph = `Web { extends: App; imports: %s; }
Member { extends: Postgres; }
Shared { extends: Account; exports: load_balancing = tcp; }
`
	members := func(bindings ...string) string {
		text := "instance of VM { name: db; count: 3; instance of Member { name: server; "
		for _, name := range bindings {
			text += "instance of Shared { name: " + name + "; } "
		}

		return text + "} }\n"
	}
	const replicated = "replication = synchronous"

	servers := strings.Replace(serversPackage, "exports: url;", "exports: url, load_balancing = none;", 1)
	servers = strings.NewReplacer("{ ", "{\n", "; ", ";\n").Replace(servers)

	for name, c := range map[string]struct {
		imports, instances, recipe, want string
	}{
		"a cluster":           {"postgres.*", members("shop"), replicated, ""},
		"without replication": {"postgres.*", members("shop"), "", "X_SPLIT_DATA"},
		"without one address": {"postgres.url", members("shop"), replicated, "X_AMBIGUOUS_SOURCE"},
		"two databases":       {"postgres.*", members("shop", "blog"), replicated, "X_AMBIGUOUS_SOURCE"},
	} {
		found := secondSourcesOf(fmt.Sprintf(graph, c.imports), c.instances, map[string]string{
			"packages/servers/graph/main.graph": servers,
			"graph/Member/recipe.properties":    c.recipe,
		})
		if code, _, _ := strings.Cut(strings.Join(found, " "), " "); code != c.want || len(found) > 1 {
			t.Errorf("%s: %q", name, found)
		}
	}
}
