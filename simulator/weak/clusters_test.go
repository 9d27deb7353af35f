package weak

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fault"
)

const storeRecipe = "graph/Store/recipe.properties"

// cluster returns the edits that replace the database of the shop with a cluster. Each of its machines has a member of
// the store, and a member of the quorum that elects the primary.
func cluster(members int, more ...edit) []edit {
	const graph = "graph/main.graph"
	const types = `
Peer {
	installer: script;
	children: Etcd;
	exports: ip;
	imports: Peer.* (optional);
}

Etcd {
	installer: script;
	exports: port = 2379, cluster_secret = a;
}

Store {
	installer: script;
	children: Db;
	exports: replication = synchronous, folder = /srv/db;
	imports: Peer.*;
}
`
	const machine = `name: db;
count: %d;
data.machine.volumes: data:/srv/db;

instance of Peer {
	name: peer;

	instance of Etcd {
		name: etcd;
	}
}

instance of Store {
	name: store;

	instance of Db {
		name: binding;
	}
}
`

	return append([]edit{
		{graph, "", types},
		{graph, "Worker, Db;", "Worker, Peer, Store;"},
		{graph, ", folder = /srv/db;\n}", ", load_balancing = tcp;\n}"},
		{graph, "8000;\n\timports: Db.ip", "8000;\n\timports: Db.*"},
		{instances, "name: db;\n\n\tinstance of Db {\n\t\tname: db;\n\t}", fmt.Sprintf(machine, members)},
		{"graph/Web/recipe.properties", "", "reload = HUP\n"},
		{"graph/Db/recipe.properties", "run = db", "on-lost = keep"},
		{"graph/Peer/recipe.properties", "", "on-lost = keep"},
		{"graph/Etcd/recipe.properties", "", "run = etcd\nquorum = majority"},
		{storeRecipe, "", "run = store\nreload = HUP\non-missing-import = keep\nreplication = $(replication)\n" +
			"failover.time = 22s\nfailover.needs = Etcd\nswitchover.time = 5s\n"},
	}, more...)
}

var (
	asynchronous = edit{instances, "name: store;", "name: store;\nreplication: asynchronous;"}
	noFailover   = edit{storeRecipe, "failover.time = 22s\nfailover.needs = Etcd\n", ""}
)

// onHosts returns the edits that deploy the shop to SSH hosts.
func onHosts(keys string) []edit {
	return []edit{{".roboconf/targets/prod.properties", "", "id = prod\nhandler = ssh\n" + keys}, {prod, "", "target = prod"}}
}

// describe returns a line for each loss, with its effect, its data, its notes and its advice.
func describe(r *Report) (text string) {
	for _, l := range r.Losses {
		cells := append([]i18n.Text{l.Title(), l.Effect(), l.DataWords()}, r.Notes(l)...)
		text += fmt.Sprintf("%s [%s]\n", i18n.Join("|", cells...), l.Advice)
	}

	return text
}

func TestLossesOfACluster(t *testing.T) {
	for name, c := range map[string]struct {
		edits []edit
		want  []string
	}{
		"three members": {cluster(3), []string{
			"machine store (primary)|down for about 22 s (?)|data on the standbys [retries]",
			"machine store (standby)|unnoticed|data on the other members []",
			"process store (standby)|unnoticed []",
			"process etcd|unnoticed []",
			"the whole server|down until you act|data lost: store|all members of store run on it",
		}},
		"asynchronous": {cluster(3, asynchronous), []string{
			"machine store (primary)|down for about 22 s (?)|recent writes lost: store [synchronous]",
			"machine store (standby)|unnoticed|data on the other members []",
		}},
		"two members": {cluster(2), []string{
			"machine store (primary)|down until you act (?)|data on the standbys [members]",
			"machine store (standby)|down until you act (?)|data on the other members [members]",
		}},
		"no failover": {cluster(3, noFailover), []string{
			"machine store (primary)|down until you act (?)|data on the standbys [promotion]",
			"machine store (standby)|unnoticed",
		}},
		"a host each": {cluster(3, onHosts("embedded.ip = a, b, c, d, e, f")...), []string{
			"machine store (primary)|down for about 22 s (?)|data on the standbys [retries]",
			"machine /balancer|down until you act [public-address]",
		}},
		"two members on a host": {cluster(3, onHosts("embedded.ip = a, b:2201, b:2202, d, e, f")...), []string{
			"host b|down until you act (?)|data on the other members|these machines share it: /db1, /db2 [hosts]",
		}},
		"all members on a host": {cluster(3, onHosts("embedded.ip = a, b:1, b:2, b:3, e, f")...), []string{
			"host b|down until you act (?)|data lost: store|these machines share it: /db1, /db2, /db3|all members of store",
		}},
	} {
		text := describe(analyze(t, shop(t, Options{}, c.edits...)))
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s: no %q in\n%s", name, want, text)
			}
		}

		if strings.Contains(text, "split") || strings.Contains(text, "\nhost ") != strings.Contains(name, "on a host") {
			t.Errorf("%s: an unexpected row in\n%s", name, text)
		}
	}
}

func TestMachinesThatShareAHost(t *testing.T) {
	for keys, want := range map[string]string{
		"embedded.ip = a, b, c, d":                                          "[]",
		"embedded.ip = a:1, A:2, a:3, a:4":                                  "[{a [/balancer /db /web /worker] false}]",
		"embedded.ip = a:1, b, a:2, c":                                      "[{a [/balancer /web] true}]",
		"embedded.ip = a:1[ssd], b, a:2[ssd], c, d, e":                      "[]",
		"embedded.ip = a:1, a:2, b, c\nembedded.host./web = a:1":            "[{a [/balancer /web] true}]",
		"embedded.ip = a:1, a:2, b, c\nembedded.host./web = a:1\n" + worker: "[{a [/web /worker] false}]",
	} {
		if got := fmt.Sprint(shop(t, Options{}, onHosts(keys)...).sharedHosts); got != want {
			t.Errorf("%s: got %s, want %s", keys, got, want)
		}
	}
}

const worker = "embedded.host./worker = a:2"

func TestForecasts(t *testing.T) {
	s := shop(t, Options{}, cluster(3)...)

	for _, c := range []struct {
		fault       fault.Fault
		lasts       time.Duration
		least, most float64 // the outage in seconds
		failsOver   bool
	}{
		{fault.Crash{Machine: "/db1"}, 0, 22, 22, true},
		{fault.Crash{Machine: "/db1"}, time.Minute, 22, 22, true},
		{fault.Crash{Machine: "/db2"}, 0, 0, 0, false},
		{fault.Crash{Machine: "/db1/store"}, 0, 1, 8, false},
		{fault.Crash{Machine: "/db2/store"}, 0, 0, 0, false},
		{fault.Crash{Machine: "/db1/peer/etcd"}, 0, 0, 0, false},
		{fault.Partition{Machine: "/db1"}, time.Minute, 22, 22, true},
		{fault.Partition{Machine: "/db3"}, time.Minute, 0, 0, false},
		{fault.Pause{Machine: "/db1"}, 8 * time.Second, 8, 8, false},
		{fault.Pause{Machine: "/db1"}, 50 * time.Second, 22, 22, true},
		{fault.Pause{Machine: "/db2"}, 50 * time.Second, 0, 0, false},
		{fault.Kill{Machine: "/db1"}, 0, 0, 0, false},
	} {
		for _, isStopped := range []bool{false, true} {
			trial := Trial{Fault: c.fault, For: c.lasts, ManagerStopped: isStopped}

			o, err := s.Forecast(t.Context(), trial)
			if err != nil {
				t.Fatal(err)
			}

			seconds := math.Round(o.Seconds)
			if o.Lasting || o.FailsOver != c.failsOver || seconds < c.least || seconds > c.most {
				t.Errorf("%+v: %+v", trial, o)
			}
		}
	}
}

func TestPlayOfAFailover(t *testing.T) {
	primaryOf := func(s *Subject) Loss {
		losses := analyze(t, s).Losses
		return losses[slices.IndexFunc(losses, func(l Loss) bool { return l.Path == "/db1" })]
	}

	s := shop(t, Options{}, cluster(3)...)
	l := primaryOf(s)
	if begin, _, err := s.Play(l, true); fmt.Sprint(begin) != "[pause /db1]" || l.PlayTime() < 30*time.Second {
		t.Errorf("%v for %s: %v", begin, l.PlayTime(), err)
	}

	s = shop(t, Options{}, cluster(3, asynchronous)...)
	if _, _, err := s.Play(primaryOf(s), true); err == nil {
		t.Error("a loss is played although it loses writes")
	}
}

func TestAdviceGivesWayToAFix(t *testing.T) {
	r := analyze(t, shop(t, Options{}, volume))
	web := r.Losses[slices.IndexFunc(r.Losses, func(l Loss) bool { return l.Path == "/web" })]
	mentionsWeb := func(line i18n.Text) bool { return strings.Contains(line.String(), "machine /web") }

	r.Fixes = []Fix{{Remedy: AddRepair, Gains: []Gain{{Before: web}}}}
	if !slices.ContainsFunc(r.Unfixed(), mentionsWeb) {
		t.Errorf("a repair only shortens the outage, but there is no advice in %q", r.Unfixed())
	}

	r.Fixes = []Fix{{Remedy: AddCopy, Service: "web", Gains: []Gain{{Before: web}}}}
	if slices.ContainsFunc(r.Unfixed(), mentionsWeb) {
		t.Errorf("a replica removes the weak point, but there is advice in %q", r.Unfixed())
	}
}
