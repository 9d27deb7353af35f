package agent

import (
	"os"
	"slices"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// weighted returns a model whose server exports a weight, also to other applications.
func weighted(revision int, own string) *message.ModelSet {
	m := site(revision, "serve", "80")
	components := slices.Clone(m.Graph.Components())
	for k, c := range components {
		if changed := *c; c.Name == "Server" {
			changed.Exports = []model.Variable{{Name: "weight", Value: model.Text(own)}}
			components[k] = &changed
		}
	}

	m.Graph = model.NewGraph(components, nil).WithPolicies(m.Graph.Policies())
	m.ExternalPrefix = "Site"
	m.ExternalExports = []model.Export{{Variable: "Server.weight", Alias: "share"}}

	return m
}

// wantWeight checks the weight in the publications among the effects, and clears these.
func (x *carrier) wantWeight(want string) {
	x.t.Helper()
	for _, add := range sent[*message.ImportAdd](x) {
		if got := add.Vars[0].Value.Text; got != want {
			x.t.Fatalf("%s is %s, want %s", add.Vars[0].Name, got, want)
		}
	}
	x.wantExports(2, 0)
}

// LC-161: a weight lasts until its reset, and only importers see it.
func TestWeight(t *testing.T) {
	x := newSite(t, weighted(1, "50"))
	x.wantOutcome(x.ask(&message.InstanceWeight{Path: "/vm/unknown"}), message.Rejected)
	x.wantOutcome(x.ask(&message.InstanceWeight{Path: server}), message.Done)
	x.wantExports(0, 0)
	x.request(server, lifecycle.DeployedStarted)
	x.finish()
	x.report(server, ServiceReady)
	x.wantWeight("0")
	x.ask(&message.InstanceWeight{Path: server, Weight: 5})
	x.wantWeight("5")
	if own := x.a.effectiveExports(x.a.slotByPath[server]); own[0].Value.Text != "50" {
		t.Errorf("its recipes get %v", own)
	}
	x.ask(weighted(2, "60"))
	x.wantWeight("5")
	x.replace("b")
	x.do(fsm.Connected{})
	x.wantWeight("5")

	x.ask(&message.InstanceDrain{Path: server})
	x.ask(&message.InstanceWeight{Path: server, Weight: 7})
	x.request(server, lifecycle.DeployedStopped)
	x.finish()
	x.wantExports(0, 2)
	next := version1
	next.Start++
	x.ask(&message.InstanceRequest{
		Path:    server,
		Status:  lifecycle.DeployedStarted,
		Upgrade: true,
		Version: next,
		Files:   recipe("scripts/start.sh"),
	})
	x.finish()
	x.report(server, ServiceReady)
	x.wantWeight("7")
	x.ask(&message.InstanceWeight{Path: server, Reset: true})
	x.wantWeight("60")
}

// The instances in the journal of an agent of protocol 2 have their own weights.
func TestJournalWithoutWeightsIsRead(t *testing.T) {
	data, err := os.ReadFile("testdata/image2.json")
	if err != nil {
		t.Fatal(err)
	}

	j, err := DecodeJournal(data)
	if err != nil {
		t.Fatal(err)
	}

	a := New(Config{App: "app", Scope: "/vm", Epoch: "next", BootID: "b"}, j)
	if inst := a.instances[a.slotByPath[server]]; inst.state != lifecycle.DeployedStarted || inst.weight.Set {
		t.Errorf("the server is %s, with the weight %v", inst.state, inst.weight)
	}
}
