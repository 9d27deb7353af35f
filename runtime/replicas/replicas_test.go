package replicas

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// newImport returns an import whose variables are written as NAME=VALUE, separated by spaces.
func newImport(prefix, path, vars string) agent.Import {
	imp := agent.Import{Prefix: prefix, App: "shop", Path: path}
	for _, v := range strings.Fields(vars) {
		name, value, _ := strings.Cut(v, "=")
		imp.Vars = append(imp.Vars, model.Variable{Name: prefix + "." + name, Value: model.Text(value)})
	}

	return imp
}

func users(n int) agent.Import {
	return newImport("Users", fmt.Sprintf("/users%d/users", n),
		fmt.Sprintf("USERS_URL=http://10.0.0.%d:800%[1]d ip=10.0.0.%[1]d load_balancing=http port=800%[1]d weight=%[1]d", n))
}

func database(prefix, name string, n int) agent.Import {
	return newImport(prefix, fmt.Sprintf("/db%d/server/%s", n, name), fmt.Sprintf("ip=10.0.1.%d load_balancing=tcp "+
		"port=5432 primary_check=https://10.0.1.%[1]d:8008/primary url=postgresql://%[2]s:${secret:%[2]s}@10.0.1.%[1]d:5432/%[2]s",
		n, name))
}

func viewOf(imports ...agent.Import) agent.View {
	v := agent.View{Path: "/orders/orders", Component: "Orders"}
	for _, imp := range imports {
		at := slices.IndexFunc(v.Imports, func(i agent.Imports) bool { return i.Prefix == imp.Prefix })
		if at < 0 {
			at = len(v.Imports)
			v.Imports = append(v.Imports, agent.Imports{Prefix: imp.Prefix})
		}
		v.Imports[at].From = append(v.Imports[at].From, imp)
	}

	return v
}

// fold folds a recipe. The services get the addresses 127.61.0.1:61000, 127.61.0.2:61000 and so on.
func fold(r agent.Run) agent.Run {
	var keys []string
	var folded []Folded
	for _, s := range Find(&r.View) {
		if !slices.Contains(keys, s.Key) {
			keys = append(keys, s.Key)
		}

		host := netip.AddrFrom4([4]byte{127, 61, 0, byte(1 + slices.Index(keys, s.Key))})
		folded = append(folded, Folded{s, netip.AddrPortFrom(host, 61000)})
	}

	return Fold(r, folded)
}

func foldView(imports ...agent.Import) []agent.Imports {
	return fold(agent.Run{View: viewOf(imports...)}).View.Imports
}

func format(imp agent.Import) string {
	var words []string
	for _, v := range imp.Vars {
		words = append(words, v.Name+"="+v.Value.Text)
	}

	return strings.Join(words, " ")
}

func TestReplicasBecomeOneImport(t *testing.T) {
	view := viewOf(users(1), users(2))
	from := fold(agent.Run{View: view}).View.Imports[0].From

	want := "Users.USERS_URL=http://127.61.0.1:61000 Users.ip=127.61.0.1 Users.load_balancing=http Users.port=61000 " +
		"Users.weight=1"
	if len(from) != 1 || format(from[0]) != want {
		t.Errorf("got %v, want %s", from, want)
	}

	if !reflect.DeepEqual(view, viewOf(users(1), users(2))) {
		t.Errorf("the view of the state machine was changed: %v", view)
	}
}

func TestTheImportDoesNotDependOnTheReplicas(t *testing.T) {
	want := foldView(users(1))
	for _, imports := range [][]agent.Import{{users(2)}, {users(1), users(2)}, {users(3), users(2), users(1)}} {
		if got := foldView(imports...); !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestReplicasShareTheirGeneratedSecrets(t *testing.T) {
	binding := func(path string, n int) agent.Import {
		return newImport("sql", path, fmt.Sprintf("ip=10.0.0.%d load_balancing=tcp password=${random:%s:password} port=5432", n, path))
	}

	view := viewOf(binding("/db/server/web", 1), binding("/db2/server/web", 2), binding("/db/server/stats", 1))
	if services := Find(&view); len(services) != 2 || len(services[0].Replicas)+len(services[1].Replicas) != 3 {
		t.Errorf("got %v", services)
	}

	if got := format(foldView(binding("/db2/server/web", 2))[0].From[0]); !strings.Contains(got, "${random:/db2/server/web:") {
		t.Errorf("the reference is not that of an imported replica: %s", got)
	}
}

func TestTwoBindingsStayTwoImports(t *testing.T) {
	got := foldView(database("sql", "web", 1), database("sql", "stats", 1), database("sql", "web", 2))
	if from := got[0].From; len(from) != 2 || from[0].Path == from[1].Path || format(from[0]) == format(from[1]) {
		t.Fatalf("got %v", from)
	}

	if other := foldView(database("sql", "stats", 2), database("sql", "web", 3)); !reflect.DeepEqual(other, got) {
		t.Errorf("the order of arrival matters: %v, then %v", got, other)
	}
}

func TestAnExporterHasOneAddressUnderSeveralPrefixes(t *testing.T) {
	got := foldView(database("postgres", "web", 1), database("sql", "web", 1), database("sql", "web", 2))

	want := "sql.ip=127.61.0.1 sql.load_balancing=tcp sql.port=61000 sql.url=postgresql://web:${secret:web}@127.61.0.1:61000/web"
	if sql := got[1].From[0]; format(sql) != want || sql.Path != got[0].From[0].Path {
		t.Errorf("got %v", got)
	}
}

func TestEqualValuesDoNotMixServices(t *testing.T) {
	const vars = "load_balancing=http port=80 ip=10.0.0."

	view := viewOf(
		newImport("Billing", "/billing/api", vars+"1"),
		newImport("Users", "/users/api", vars+"2"),
		newImport("api", "/billing/api", vars+"1"),
		newImport("api", "/users/api", vars+"2"),
	)

	services := Find(&view)
	if services[0].Key == services[1].Key {
		t.Errorf("two components have the key %s", services[0].Key)
	}

	for k, want := range []string{"/billing/api", "/users/api"} {
		if got := services[k].Replicas; len(got) != 1 || got[0].Path != want {
			t.Errorf("%s has the replicas %v", services[k].Prefix, got)
		}
	}
}

func TestImportsThatAreNotFolded(t *testing.T) {
	const vars = "ip=10.0.0.1 load_balancing=http port=80"

	peer := viewOf(newImport("member", "/a/a", vars))
	peer.Exports = newImport("member", "", vars).Vars

	for name, view := range map[string]agent.View{
		"backends of a balancer": viewOf(newImport("http-backend", "/a/a", vars)),
		"metrics":                viewOf(newImport("metrics", "/a/a", vars)),
		"its own component":      viewOf(newImport("Orders", "/a/a", vars)),
		"its own facet":          peer,
		"without the variable":   viewOf(newImport("Users", "/a/a", "ip=10.0.0.1 port=80")),
		"with an unknown value":  viewOf(newImport("Users", "/a/a", "ip=10.0.0.1 load_balancing=udp port=80")),
		"without a port":         viewOf(newImport("Users", "/a/a", "ip=10.0.0.1 load_balancing=tcp")),
		"with an invalid port":   viewOf(newImport("Users", "/a/a", "ip=10.0.0.1 load_balancing=tcp port=70000")),
	} {
		if services := Find(&view); services != nil {
			t.Errorf("%s: folded as %v", name, services)
		}
	}
}

func TestOtherImportsOfThePrefixStayFirst(t *testing.T) {
	plain := newImport("sql", "/old/server/web", "ip=10.0.0.9 port=5432")
	if from := foldView(database("sql", "web", 1), plain)[0].From; len(from) != 2 || !reflect.DeepEqual(from[0], plain) {
		t.Errorf("got %v", from)
	}
}

func TestAnUpdateDoesNotLoseAServiceThatHasOtherReplicas(t *testing.T) {
	lost := &agent.Change{Prefix: "Users", Import: users(2), Status: lifecycle.DeployedStopped}

	r := fold(agent.Run{View: viewOf(users(1)), Change: lost})
	if r.Change.Status != lifecycle.DeployedStarted || !reflect.DeepEqual(r.Change.Import, r.View.Imports[0].From[0]) {
		t.Errorf("with a replica left, the change is %v", r.Change)
	}

	if r := fold(agent.Run{View: viewOf(), Change: lost}); r.Change.Status != lifecycle.DeployedStopped {
		t.Errorf("without a replica, the change is %v", r.Change)
	}
}

func TestAddressesInValues(t *testing.T) {
	for _, c := range []struct{ host, name, value, want string }{
		{"10.0.0.1", "url", "http://10.0.0.1:80/a?b=80", "http://127.61.0.1:61000/a?b=80"},
		{"10.0.0.1", "url", "http://10.0.0.1/a", "http://127.61.0.1:61000/a"},
		{"10.0.0.1", "url", "http://me:pw@10.0.0.1", "http://me:pw@127.61.0.1:61000"},
		{"10.0.0.1", "url", "http://10.0.0.10:80/110.0.0.1", "http://10.0.0.10:80/110.0.0.1"},
		{"10.0.0.1", "dsn", "host=10.0.0.1 port=80 timeout=80", "host=127.61.0.1 port=61000 timeout=80"},
		{"10.0.0.1", "dsn", "Server=10.0.0.1;Port=80;", "Server=127.61.0.1;Port=61000;"},
		{"10.0.0.1", "USERS_PORT", "80", "61000"},
		{"10.0.0.1", "connections", "80", "80"},
		{"db", "url", "postgresql://db:pw@db:80/db", "postgresql://db:pw@127.61.0.1:61000/db"},
		{"db", "USERS_HOST", "db", "127.61.0.1"},
		{"db", "database", "db", "db"},
		{"fd00::1", "url", "http://[fd00::1]:80/", "http://127.61.0.1:61000/"},
	} {
		marked := template{value: model.Text(markAddress(c.name, c.value, Replica{Host: c.host, Port: 80}))}
		if got := marked.fill(netip.MustParseAddrPort("127.61.0.1:61000")).Text; got != c.want {
			t.Errorf("%s = %s: got %s, want %s", c.name, c.value, got, c.want)
		}
	}
}

func FuzzMarkAddress(f *testing.F) {
	f.Add("url", "http://me:pw@10.0.0.1:80/a", "10.0.0.1")
	f.Add("dsn", "host=db port=80", "db")
	f.Add("url", "://@", "@")

	f.Fuzz(func(t *testing.T, name, value, host string) {
		if host == "" || strings.Contains(value+host, "\x00") {
			t.Skip()
		}

		marked := markAddress(name, value, Replica{Host: host, Port: 80})
		if marked != value && !strings.Contains(value, host) && value != "80" {
			t.Errorf("%q has no address, but became %q", value, marked)
		}

		got := template{value: model.Text(marked)}.fill(netip.MustParseAddrPort("127.61.0.1:61000"))
		if strings.Contains(got.Text, "\x00") {
			t.Errorf("a mark is left in %q", got.Text)
		}
	})
}
