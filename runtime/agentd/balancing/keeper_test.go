package balancing

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/plugin/balancer"
	"github.com/roboconf/workbench/runtime/replicas"
)

// newKeeper returns a keeper that starts no process, because the tests do not call Run.
func newKeeper(dir, scope string) *Keeper {
	return NewKeeper(Options{Dir: dir, Scope: scope, Command: []string{"unused"}, Log: slog.New(slog.DiscardHandler)})
}

// member returns the import of the nth member of a database with a name.
func member(n int, database string) agent.Import {
	imp := agent.Import{Prefix: "sql", App: "shop", Path: fmt.Sprintf("/db%d/web", n)}
	text := fmt.Sprintf("database=%s ip=10.0.0.%d load_balancing=tcp port=15432 primary_check=http://10.0.0.%[2]d/", database, n)
	for _, v := range strings.Fields(text) {
		name, value, _ := strings.Cut(v, "=")
		imp.Vars = append(imp.Vars, model.Variable{Name: "sql." + name, Value: model.Text(value)})
	}

	return imp
}

func viewAt(path string, imports ...agent.Import) agent.View {
	return agent.View{Path: path, Component: "Web", Imports: []agent.Imports{{Prefix: "sql", From: imports}}}
}

func view(imports ...agent.Import) agent.View { return viewAt("/vm/web", imports...) }

func fold(k *Keeper, v agent.View) []agent.Imports { return k.Fold(agent.Run{View: v}).View.Imports }

// follow tells a keeper the imports of /vm/web, and returns the members of its first pool in the file.
func follow(t *testing.T, k *Keeper, imports ...agent.Import) string {
	t.Helper()

	viewOf := func(string) agent.View { return view(imports...) }
	k.Follow(func() func(string) agent.View { return viewOf })

	entries, err := readEntries(k.options.Dir)
	if err != nil || len(entries) == 0 {
		t.Fatal(entries, err)
	}

	var words []string
	for _, m := range entries[0].Members {
		words = append(words, m.Address+map[bool]string{true: "(withdrawn)"}[m.Withdrawn])
	}

	return strings.Join(words, " ")
}

func TestAnAddressOutlastsItsAgentAndAHandover(t *testing.T) {
	dir := t.TempDir()
	want := fold(newKeeper(dir, "/vm"), view(member(1, "web")))

	// The load balancer has the address now, so it would not be chosen again.
	listener, err := net.Listen("tcp", newKeeper(dir, "/vm").PoolsOf("/vm/web")[0].Listen.String())
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	if got := fold(newKeeper(dir, "/vm2"), viewAt("/vm2/web", member(2, "web"))); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTwoAgentsOfOneHostGetDifferentAddresses(t *testing.T) {
	database := replicas.Replica{Port: 5432}
	first, second := candidates("/a /web sql", database, nil), candidates("/b /web sql", database, nil)
	if first[0] == second[0] || !balancer.Network.Contains(first[0].Addr()) {
		t.Errorf("they prefer %s and %s", first[0], second[0])
	}
}

func TestOnlyADatabaseKeepsItsPort(t *testing.T) {
	for _, c := range []struct {
		replica  replicas.Replica
		reserved []uint16
		keeps    bool
	}{
		{replicas.Replica{Port: 5432}, nil, true},
		{replicas.Replica{Port: 7000, PrimaryCheck: "http://db/"}, nil, true},
		{replicas.Replica{Port: 5432}, []uint16{5432}, false},
		{replicas.Replica{Port: 8000}, nil, false},
	} {
		if got := candidates("seed", c.replica, c.reserved)[0]; (got.Port() == c.replica.Port) != c.keeps {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestAPortThatIsTakenIsAvoided(t *testing.T) {
	listener, err := net.Listen("tcp4", ":0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	taken := listener.Addr().(*net.TCPAddr).Port
	imp := member(1, "web")
	imp.Vars[3].Value = model.Text(fmt.Sprint(taken))

	k := newKeeper(t.TempDir(), "/vm")
	fold(k, view(imp))
	if pools := k.PoolsOf("/vm/web"); len(pools) != 1 || int(pools[0].Listen.Port()) == taken {
		t.Errorf("got %v", pools)
	}
}

func TestAPoolFollowsTheImports(t *testing.T) {
	k := newKeeper(t.TempDir(), "/vm")
	fold(k, view(member(1, "web")))

	moved := member(1, "web")
	moved.Vars[1].Value = model.Text("10.0.0.9")

	for _, step := range []struct {
		what    string
		imports []agent.Import
		want    string
	}{
		{"a second member", []agent.Import{member(2, "web"), member(1, "web")}, "10.0.0.1:15432 10.0.0.2:15432"},
		{"a drain", []agent.Import{member(2, "web")}, "10.0.0.2:15432 10.0.0.1:15432(withdrawn)"},
		{"a new address", []agent.Import{member(2, "web"), moved}, "10.0.0.9:15432 10.0.0.2:15432"},
		{"no imports", nil, "10.0.0.9:15432(withdrawn) 10.0.0.2:15432(withdrawn)"},
		{"new values", []agent.Import{member(2, "shop"), member(3, "other")}, "10.0.0.2:15432 10.0.0.9:15432(withdrawn)"},
	} {
		if got := follow(t, k, step.imports...); got != step.want {
			t.Errorf("after %s: got %s, want %s", step.what, got, step.want)
		}
	}
}

func TestPoolsEndWithTheirUse(t *testing.T) {
	k := newKeeper(t.TempDir(), "/vm")
	renamed := view(member(1, "shop"))
	fold(k, view(member(1, "web")))
	fold(k, renamed)
	fold(k, viewAt("/vm/worker", member(1, "web")))

	k.Prune(&renamed)
	k.Release("/vm/worker")

	if entries, err := readEntries(k.options.Dir); err != nil || len(entries) != 1 || entries[0].Importer != "/web" {
		t.Errorf("got %v, %v", entries, err)
	}
}

func TestOnlyOtherValuesNeedAnUpdate(t *testing.T) {
	dir := t.TempDir()
	first, second, renamed := view(member(1, "web")), view(member(2, "web")), view(member(1, "shop"))

	k := newKeeper(dir, "/vm")
	fold(k, first)
	if k.IsApplied(&first) {
		t.Error("the imports are applied before the start")
	}

	k.SetApplied(&first, true)
	if next := newKeeper(dir, "/vm"); !next.IsApplied(&second) || next.IsApplied(&renamed) {
		t.Error("the next agent does not know which imports are applied")
	}
}

// firstFormat is a file that the first version has written.
const firstFormat = `{"format":1,"pools":[{"name":"sql","listen":"127.61.3.4:5432","balancing":"tcp","hasPrimary":true,` +
	`"members":[{"id":"shop:/db1/web","address":"10.0.0.1:5432","weight":1,"primaryCheck":"http://10.0.0.1/",` +
	`"withdrawn":true}],"importer":"/web","key":"sql-0123456789ab","applied":"cafe"}]}`

func TestFormatOfThePools(t *testing.T) {
	entries, err := parseEntries([]byte(firstFormat))
	if text, _ := json.Marshal(table{Format: 1, Pools: entries}); err != nil || string(text) != firstFormat {
		t.Errorf("got %s, %v", text, err)
	}

	if _, err := parseEntries([]byte(`{"format":2,"pools":{}}`)); !errors.Is(err, errNewerFormat) {
		t.Errorf("a later format gives %v", err)
	}
}

func TestADamagedFileIsWrittenAgain(t *testing.T) {
	dir := t.TempDir()
	want := fold(newKeeper(dir, "/vm"), view(member(1, "web")))
	if err := os.WriteFile(filepath.Join(dir, poolsFile), []byte(`{"form`), 0o600); err != nil {
		t.Fatal(err)
	}

	k := newKeeper(dir, "/vm")
	if got := fold(k, view(member(1, "web"))); !reflect.DeepEqual(got, want) || follow(t, k, member(1, "web")) == "" {
		t.Errorf("got %v, want %v", got, want)
	}
}

func FuzzParseEntries(f *testing.F) {
	f.Add([]byte(firstFormat))

	f.Fuzz(func(t *testing.T, text []byte) {
		entries, err := parseEntries(text)
		if err != nil {
			return
		}

		written, _ := json.Marshal(table{Format: format, Pools: entries})
		if again, err := parseEntries(written); err != nil || !reflect.DeepEqual(again, entries) {
			t.Errorf("%v became %v, %v", entries, again, err)
		}
	})
}
