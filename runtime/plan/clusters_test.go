package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

var (
	singleDatabase = []string{"/db VM", "/db/server Server", "/db/server/shop Account for=Shop,Schema"}
	shopInstances  = []string{"/web VM", "/web/schema Schema", "/web/shop Shop"}
)

// clusterInstances returns three members. The machine of the last one has another type, so the plan treats it apart.
func clusterInstances() (lines []string) {
	for _, machine := range []string{"/db VM", "/db2 VM", "/db3 BigVM"} {
		path, _, _ := strings.Cut(machine, " ")
		lines = append(lines, machine, path+"/server Member", path+"/server/shop SharedAccount for=Shop,Schema",
			path+"/peer Peer", path+"/peer/lock Lock")
	}

	return lines
}

// withDatabase returns the files of a shop with some instances for its database. code is that of its programs.
func withDatabase(database []string, code string) plan.Want {
	g := fsmtest.Graph("VM target", "BigVM target", "Server < VM BigVM exports port=5432", "Account < Server exports ip",
		"Member < VM BigVM imports Peer.*", "SharedAccount < Member exports primary_check=url",
		"Peer < VM BigVM exports ip", "Lock < Peer", "Schema < VM imports Account.*", "Shop < VM imports Account.*")
	g.Component("Member").Extends.Name = "Server"
	g.Component("SharedAccount").Extends.Name = "Account"

	app := &model.Application{
		Graph: model.NewGraph(g.Components(), nil).WithPolicies(map[string]model.Policy{
			"Schema": {Job: true}, "Shop": {KeepRunning: true}, "Member": {KeepRunning: true},
		}),
		Instances: fsmtest.Tree(slices.Concat(database, shopInstances)...),
		Rollout:   true,
		Traits: map[string]model.Traits{
			"Lock":   {Cluster: model.ClusterKeys{Quorum: model.Majority}},
			"Member": {Cluster: model.ClusterKeys{Replication: "synchronous", FailoverTime: "20s", FailoverNeeds: "Lock"}},
		},
	}

	recipes := files("Member/scripts/start.sh="+code, "Lock/scripts/start.sh="+code, "Shop/scripts/start.sh="+code)
	return plan.Want{App: app, Recipes: recipes, Start: true, Resume: true}
}

func deployed(w plan.Want) *fsmtest.Harness {
	h := fsmtest.New(w.App)
	h.Do(manager.SetRecipes{Recipes: w.Recipes})
	h.Do(manager.DeployAndStart{})
	settle(h)

	return h
}

// execute runs a plan, and checks that everything is started afterwards.
func execute(t *testing.T, h *fsmtest.Harness, w plan.Want, p plan.Plan) {
	t.Helper()
	if errs := h.Do(p.Rollout()); errs != nil {
		t.Fatalf("%v\n%s", errs, p)
	}

	h.Advance(5 * time.Minute)
	if r := h.Manager.Rollout(fsmtest.App); r.State != manager.RolloutDone || !plan.Make(w, have(h, nil)).Empty() {
		t.Fatalf("the rollout is %+v\n%s\n%s", r, p, h.States())
	}
}

// startsOf returns the steps that start an instance whose path ends with a suffix, with or without its parents.
func startsOf(p plan.Plan, app *model.Application, suffix string) (steps []plan.Step) {
	for _, s := range p.Steps {
		_, isAlone := s.Op.(manager.StartAlone)
		for path := range model.Walk(app.Instances) {
			covers := path == s.Path || (!isAlone && s.Path != "" && model.Within(path, s.Path))
			if (s.Kind == plan.Start || s.Kind == plan.Restart) && covers && strings.HasSuffix(path, suffix) {
				steps = append(steps, s)
			}
		}
	}

	return steps
}

// waitsForOneOf reports whether a step up to the last of some steps waits for one of them. Steps begin in their order.
func waitsForOneOf(p plan.Plan, steps []plan.Step) bool {
	for _, s := range p.Steps[:steps[len(steps)-1].Number] {
		if slices.ContainsFunc(steps, func(one plan.Step) bool { return one.Gate && slices.Contains(s.After, one.Number) }) {
			return true
		}
	}

	return false
}

func TestASingleServerServesUntilItsClusterHasAQuorum(t *testing.T) {
	h := deployed(withDatabase(singleDatabase, "a"))
	w := withDatabase(clusterInstances(), "a")
	p := plan.Make(w, have(h, nil))

	const awaitQuorum = "start /db/peer/lock; start /db2/peer/lock; start /db3/peer/lock; undeploy /db/server; "
	if got := outline(p); !strings.Contains(got, awaitQuorum) || strings.Contains(got, "stop") {
		t.Fatalf("the plan is\n%s", p)
	}

	undeploy := p.Steps[slices.IndexFunc(p.Steps, func(s plan.Step) bool { return s.Kind == plan.Undeploy })]
	if !slices.Contains(undeploy.After, undeploy.Number-1) || waitsForOneOf(p, startsOf(p, w.App, "/server")) {
		t.Errorf("the steps wait wrongly:\n%s", p)
	}

	if !slices.Equal(p.KeepsData, []string{"/db/server"}) {
		t.Errorf("the data of %q are kept", p.KeepsData)
	}

	execute(t, h, w, p)
}

func TestNoMemberAcceptsWritesWhenAServerLeavesItsCluster(t *testing.T) {
	h := deployed(withDatabase(clusterInstances(), "a"))
	w := withDatabase(singleDatabase, "a")
	p := plan.Make(w, have(h, nil))

	if !strings.HasPrefix(outline(p), "undeploy /db/server/shop; undeploy /db2/server/shop; undeploy /db3/server/shop; ") {
		t.Fatalf("the plan is\n%s", p)
	}

	if !slices.Contains(p.KeepsData, "/db/server") || !slices.Contains(p.KeepsData, "/db/peer") {
		t.Errorf("the data of %q are kept", p.KeepsData)
	}

	execute(t, h, w, p)
}

func TestTheMembersOfAStoppedClusterStartTogether(t *testing.T) {
	for name, prepare := range map[string]func(*fsmtest.Harness, *plan.Want){
		"stopped": func(h *fsmtest.Harness, _ *plan.Want) { h.Do(manager.StopAll{}) },
		"stopped while the shop runs": func(h *fsmtest.Harness, _ *plan.Want) {
			for _, machine := range []string{"/db", "/db2", "/db3"} {
				h.Do(manager.StopAll{Path: machine + "/server"})
				h.Do(manager.StopAll{Path: machine + "/peer"})
			}
		},
		"at once": func(_ *fsmtest.Harness, w *plan.Want) { w.AtOnce = true },
	} {
		h := deployed(withDatabase(clusterInstances(), "a"))
		w := withDatabase(clusterInstances(), "b")
		prepare(h, &w)
		settle(h)

		p := plan.Make(w, have(h, nil))
		if starts := slices.Concat(startsOf(p, w.App, "/lock"), startsOf(p, w.App, "/server")); len(starts) < 6 {
			t.Fatalf("%s: the plan is\n%s", name, p)
		}

		if waitsForOneOf(p, startsOf(p, w.App, "/lock")) || waitsForOneOf(p, startsOf(p, w.App, "/server")) {
			t.Errorf("%s: a member has to get ready alone:\n%s", name, p)
		}

		execute(t, h, w, p)
	}
}

func TestTheMembersOfARunningClusterRestartInTurn(t *testing.T) {
	h := deployed(withDatabase(clusterInstances(), "a"))
	w := withDatabase(clusterInstances(), "b")
	p := plan.Make(w, have(h, nil))

	for _, suffix := range []string{"/lock", "/server"} {
		restarts := startsOf(p, w.App, suffix)
		if len(restarts) != 3 || !waitsForOneOf(p, restarts[:2]) || !waitsForOneOf(p, restarts[1:]) {
			t.Errorf("the members of %s do not wait for each other:\n%s", suffix, p)
		}
	}

	execute(t, h, w, p)
}
