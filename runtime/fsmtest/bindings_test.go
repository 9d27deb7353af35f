package fsmtest

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

const server, shopDB, blogDB, shop, blog = "/db/server", "/db/server/shop", "/db/server/blog", "/a/shop", "/b/blog"

// startedWithBindings returns a harness that runs two consumers, each with its own binding on one server.
func startedWithBindings(t *testing.T) *Harness {
	t.Helper()

	b := New(&model.Application{
		Graph: Graph(
			"VM target", "Server < VM exports port=random",
			"Binding < Server exports ip name=$(ROBOCONF_INSTANCE_NAME) url=$(ip):$(ANCESTOR_Server_port)/$(name)",
			"Shop < VM imports Binding.url", "Blog < VM imports Binding.url",
		),
		Instances: Tree(
			"/db VM", server+" Server", shopDB+" Binding for=Shop", blogDB+" Binding for=Blog",
			"/a VM", shop+" Shop", "/b VM", blog+" Blog",
		),
	})

	do(t, b, manager.DeployAndStart{})
	return b
}

// wantURLs compares the imported values of an instance. ADDRESS stands for that of the server.
func wantURLs(t *testing.T, b *Harness, path string, urls ...string) {
	t.Helper()

	s, _ := b.Manager.Status(App, path)
	machine, _ := b.Manager.Status(App, "/db")
	var got []string
	for _, i := range s.Imports {
		got = append(got, strings.Replace(i.Vars[0].Value.Text, machine.Address, "ADDRESS", 1))
	}

	slices.Sort(got)
	if !slices.Equal(got, urls) {
		t.Errorf("%s holds %q, want %q", path, got, urls)
	}
}

func forTypes(path, types string) manager.SetValues {
	return manager.SetValues{Path: path, Overrides: []model.Override{{Name: "for", Value: types}}}
}

// MOD-117, MOD-118.
func TestEachConsumerGetsItsOwnBinding(t *testing.T) {
	b := startedWithBindings(t)
	wantURLs(t, b, shop, "ADDRESS:10000/shop")
	wantURLs(t, b, blog, "ADDRESS:10000/blog")
	do(t, b, manager.Replicate{Path: "/db", Name: "copy"})
	do(t, b, manager.DeployAndStart{Path: "/copy"})
	if s, _ := b.Manager.Status(App, shop); len(s.Imports) != 2 || s.Imports[1].Path != "/copy/server/shop" {
		t.Errorf("with a copy of the server, the shop holds %v", s.Imports)
	}
}

// MOD-117: another "for" takes effect at once, and the exporter keeps running.
func TestChangedForMovesImporters(t *testing.T) {
	b := startedWithBindings(t)
	b.Runs = nil
	do(t, b, forTypes(shopDB, "Blog"))
	wantURLs(t, b, shop)
	wantURLs(t, b, blog, "ADDRESS:10000/blog", "ADDRESS:10000/shop")
	if recipes := []string{"stop " + shop, "update " + blog}; !slices.Equal(b.Runs, recipes) {
		t.Errorf("recipes are %q, want %q", b.Runs, recipes)
	}

	lines := explain.Why(b.Manager.Graph(App), b.Manager.Statuses(App), shop).Lines()
	if !slices.Contains(lines, "  "+shopDB+" provides Binding only to Blog") {
		t.Errorf("why says %q", lines)
	}

	do(t, b, forTypes(shopDB, "Shop"))
	wantURLs(t, b, blog, "ADDRESS:10000/blog")
	want(t, b, "ST ST ST ST ST ST ST ST")
}

// MOD-117: the journal keeps for whom an instance has published.
func TestBindingsAfterARestartOfTheirAgent(t *testing.T) {
	b := startedWithBindings(t)
	data, err := agent.EncodeJournal(b.Kill("/db"))
	if err != nil {
		t.Fatal(err)
	}

	j, err := agent.DecodeJournal(data)
	if err != nil {
		t.Fatal(err)
	}

	b.Boot(App, "/db", "", j)
	b.Settle()
	do(t, b, manager.Resync{})
	wantURLs(t, b, shop, "ADDRESS:10000/shop")
	wantURLs(t, b, blog, "ADDRESS:10000/blog")
}

// MOD-117: a stop does not wait for the importer of another binding.
func TestDrainAsksOnlyRealImporters(t *testing.T) {
	b := startedWithBindings(t)
	do(t, b, manager.Add{Parent: server, Instance: Tree("/more Binding for=Shop")[0]})
	do(t, b, manager.DeployAndStart{})
	b.Sent = nil
	do(t, b, manager.Request{Path: shopDB, State: lifecycle.DeployedStopped})

	var asked []string
	for _, e := range b.Sent {
		if _, ok := e.Body.(*message.ImportsSynced); ok {
			asked = append(asked, e.From.Scope)
		}
	}

	if !slices.Equal(asked, []string{"/db", model.Parent(shop)}) {
		t.Errorf("the drain waited for %q", asked)
	}
}

// LC-63, MOD-118: a value that changes through a reference is published after the restart, not before.
func TestReferenceFollowsTheParent(t *testing.T) {
	b := startedWithBindings(t)
	do(t, b, manager.SetValues{Path: server, Overrides: []model.Override{{Name: "port", Value: "5433"}}})
	do(t, b, manager.Resync{})
	wantURLs(t, b, shop, "ADDRESS:10000/shop")
	if s, _ := b.Manager.Status(App, shopDB); s.Outdated == "" {
		t.Error("the binding is not outdated")
	}

	do(t, b, manager.Restart{Path: server})
	wantURLs(t, b, shop, "ADDRESS:5433/shop")
	if s, _ := b.Manager.Status(App, shopDB); s.Outdated != "" {
		t.Error("the binding is still outdated")
	}
}

// An agent of an earlier release would publish a binding to all importers, so it is not asked to start one.
func TestEarlierAgentStartsNoBinding(t *testing.T) {
	b := startedWithBindings(t)
	do(t, b, manager.Request{Path: shopDB, State: lifecycle.DeployedStopped})

	at := slices.IndexFunc(b.Sent, func(e *message.Envelope) bool {
		return e.Type == "agent.heartbeat" && e.From.Scope == "/db"
	})
	earlier := *b.Sent[at]
	earlier.Body = &message.AgentHeartbeat{Address: earlier.Body.(*message.AgentHeartbeat).Address}
	b.InjectManager(fsm.Delivered{Msg: &earlier})
	b.Do(manager.Request{Path: shopDB, State: lifecycle.DeployedStarted})

	last := b.Finished[len(b.Finished)-1]
	if last.Outcome != message.Rejected || !strings.Contains(last.Reason.String(), "earlier release") {
		t.Errorf("the request ended with %+v", last)
	}

	wantURLs(t, b, shop)
}

// MS-66: an agent of an earlier release would take the reference for the password.
func TestEarlierAgentGetsNoRequestThatNeedsASecret(t *testing.T) {
	for path, rejected := range map[string]bool{server: true, shopDB: true, shop: true, blog: false} {
		b := New(&model.Application{
			Graph: Graph(
				"VM target", "Server < VM exports ip password=${secret:db}", "Binding < Server",
				"Shop < VM imports Server.*", "Blog < VM imports Server.ip",
			),
			Instances: Tree("/db VM", server+" Server", shopDB+" Binding",
				"/a VM", shop+" Shop", "/b VM", blog+" Blog"),
		})

		do(t, b, manager.DeployAndStart{})
		do(t, b, manager.Request{Path: path, State: lifecycle.NotDeployed})

		earlier := *b.Sent[slices.IndexFunc(b.Sent, func(e *message.Envelope) bool {
			return e.Type == "agent.heartbeat" && strings.HasPrefix(path, e.From.Scope+"/")
		})]
		earlier.Body = &message.AgentHeartbeat{Address: earlier.Body.(*message.AgentHeartbeat).Address, Protocol: 1}
		b.InjectManager(fsm.Delivered{Msg: &earlier})
		b.Do(manager.Request{Path: path, State: lifecycle.DeployedStopped})

		last := b.Finished[len(b.Finished)-1]
		if rejected != (last.Outcome == message.Rejected) ||
			rejected != strings.Contains(last.Reason.String(), "needs a secret") {
			t.Errorf("the request for %s ended with %+v", path, last)
		}
	}
}
