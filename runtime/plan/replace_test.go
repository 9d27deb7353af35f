package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// replacing returns files whose machines of workers have to be replaced.
func replacing(w plan.Want, overlaps bool, machines ...string) plan.Want {
	w.Replace = map[string]plan.Replacement{}
	w.Overlap = map[string]plan.Overlap{}
	for _, path := range machines {
		w.Replace[path] = plan.Replacement{Reason: "its image changed"}
		if overlaps {
			w.Overlap[path] = plan.OverlapServing
		}
	}

	return w
}

// asImages makes components images.
func asImages(w plan.Want, components ...string) plan.Want {
	policies := map[string]model.Policy{}
	for _, c := range components {
		policies[c] = model.Policy{Run: model.RunImage, Image: true}
	}

	w.App.Graph = w.App.Graph.WithPolicies(policies)
	return w
}

func (s *site) generation(machine string) int {
	statuses := s.Manager.Statuses(fsmtest.App)
	return statuses[slices.IndexFunc(statuses, func(st manager.Status) bool { return st.Path == machine })].Gen
}

func TestMachinesAreReplacedInTurn(t *testing.T) {
	s := newSite(t, release("a", 80, 2))
	front := s.generation("/front")
	web := s.generation("/web2")

	p := s.push(replacing(release("b", 80, 2), false, "/web1", "/web2"))
	if want := "replace /web1, then /web2: its image changed"; !strings.Contains(p.String(), want) ||
		p.Destroys() != 2 {
		t.Errorf("the plan lacks %q:\n%s", want, p)
	}

	s.expect(manager.RolloutDone, "bb")
	s.expectUpToDate(release("b", 80, 2))
	if s.generation("/front") != front || s.generation("/web2") == web {
		t.Errorf("other machines than those of the workers are new:\n%s", s.States())
	}
}

func TestSilentMachineIsReplacedWithoutItsAgent(t *testing.T) {
	s := newSite(t, release("a", 80, 2))
	next := release("a", 80, 2)
	s.Kill("/web1")
	s.Advance(5 * time.Minute)
	next.Resume = true
	s.push(replacing(next, false, "/web1"))
	s.expect(manager.RolloutDone, "aa")
	s.expectUpToDate(next)
}

func TestReplacedMachineGetsItsNewData(t *testing.T) {
	s := newSite(t, release("a", 80, 2))
	next := release("a", 80, 2)
	next.App.Instances[1].Data = map[string]string{model.DockerPorts: "8080:80"}
	if p := s.push(replacing(next, false, "/web1")); p.Refused != nil || !slices.Equal(p.Machines, []string{"/web1"}) {
		t.Fatalf("the plan replaces %q:\n%s", p.Machines, p)
	}

	s.expect(manager.RolloutDone, "aa")
	s.expectUpToDate(next)
}

func TestOnlyStatelessImageGetsItsSuccessorFirst(t *testing.T) {
	s := newSite(t, asImages(release("a", 80, 1), "Worker"))
	if p := s.push(replacing(asImages(release("b", 80, 1), "Worker"), true, "/web1")); len(p.Surge) != 1 {
		t.Fatalf("no machine serves meanwhile:\n%s", p)
	}
	s.expect(manager.RolloutDone, "b")
}

func TestReplacedImageStopsNoImageThatImportsIt(t *testing.T) {
	s := newSite(t, asImages(release("a", 80, 1), "Worker", "Balancer"))
	p := s.push(replacing(asImages(release("a", 80, 1), "Worker", "Balancer"), false, "/web1"))
	if want := "1  replace /web1: its image changed"; p.String() != want {
		t.Errorf("the plan is\n%s\nnot\n%s", p, want)
	}

	settle(s.Harness)
	if s.rollout().State != manager.RolloutDone || slices.Contains(s.Runs, "stop /front/lb") {
		t.Errorf("the rollout is %+v after %q", s.rollout(), s.Runs)
	}
}

// A machine that hands its volume or its port over ends before any other starts, also if its importer changes too.
func TestMachineThatHandsOverEndsFirst(t *testing.T) {
	files := func(lines ...string) plan.Want {
		w := release("a", 80, 1)
		w.App.Instances = fsmtest.Tree(append([]string{"/front VM", "/front/lb Balancer"}, lines...)...)
		return asImages(w, "Worker", "Balancer")
	}

	web1 := []string{"/web1 VM", "/web1/worker Worker"}
	web2 := []string{"/web2 VM", "/web2/worker Worker"}
	for name, next := range map[string]plan.Want{
		"removed":                 files(web2...),
		"removed, with importer":  replacing(files(web2...), false, "/front"),
		"replaced":                replacing(files(slices.Concat(web1, web2)...), false, "/web1"),
		"replaced, with importer": replacing(files(slices.Concat(web1, web2)...), false, "/web1", "/front"),
	} {
		s := newSite(t, files(web1...))
		s.Effects = nil
		next.First = []string{"/web1"}

		p := s.push(next)
		settle(s.Harness)
		if s.rollout().State != manager.RolloutDone || s.Effects[0] != "terminate /web1" ||
			!slices.Contains(s.Effects, "create /web2") {
			t.Errorf("%s: the rollout is %+v after %q:\n%s", name, s.rollout(), s.Effects, p)
		}

		next.Replace = nil
		next.First = nil
		s.expectUpToDate(next)
	}
}

// Two machines swap their ports, so both end first. The importer has the earlier name.
func TestReplacedExporterStartsBeforeItsImporter(t *testing.T) {
	files := func() plan.Want { return asImages(release("a", 80, 1), "Worker", "Balancer") }
	s := newSite(t, files())
	next := replacing(files(), false, "/front", "/web1")
	next.First = []string{"/front", "/web1"}

	p := s.push(next)
	settle(s.Harness)
	if s.rollout().State != manager.RolloutDone {
		t.Errorf("the rollout is %+v:\n%s", s.rollout(), p)
	}

	s.expectUpToDate(files())
}

func TestOnlyImageGetsASuccessorAfterABadOneAndOnTheWayBack(t *testing.T) {
	files := func(code string) plan.Want { return replacing(asImages(release(code, 80, 1), "Worker"), true, "/web1") }
	s := newSite(t, asImages(release("a", 80, 1), "Worker"))
	s.fails = func(r agent.Run) bool { return r.Op == lifecycle.Start && s.code[r.View.Path] == "b" }
	s.push(files("b"))
	s.expect(manager.RolloutPaused, "a")
	s.push(files("c"))
	s.expect(manager.RolloutDone, "c")

	back := files("a")
	back.Back = true
	s.push(back)
	s.expect(manager.RolloutDone, "a")
}

func TestSaveReplacesAllCopiesOfAnImageAtOnce(t *testing.T) {
	for _, machines := range [][]string{{"/web1"}, {"/web1", "/web2"}} {
		files := func(code string) plan.Want { return asImages(release(code, 80, len(machines)), "Worker") }
		p := newSite(t, files("a")).push(live(replacing(files("b"), true, machines...)))
		first := slices.IndexFunc(p.Steps, func(s plan.Step) bool { return s.Kind == plan.Start })
		undeploys := func(s plan.Step) bool { return s.Kind == plan.Undeploy }
		if len(p.Surge) > 0 || first < 0 || slices.ContainsFunc(p.Steps[first:], undeploys) {
			t.Errorf("the plan is\n%s", p)
		}
	}
}

func TestOnlyImageKeepsServingWithACanaryAndOnTheWayBack(t *testing.T) {
	for _, lines := range []string{"surge Worker by 1", "canary Worker at 50%\nwatch Worker for 5s"} {
		files := func(version string) plan.Want { return withLines(asImages(release(version, 80, 1), "Worker"), lines) }
		s := newSite(t, files("a"))
		next := replacing(files("b"), true, "/web1")
		for _, next.Back = range []bool{false, true} {
			if p := plan.Make(next, have(s.Harness, next.App.Instances)); len(p.Surge) != 1 {
				t.Errorf("%q, back %t: no machine serves meanwhile:\n%s", lines, next.Back, p)
			}
		}
	}
}

func TestTrialCopyProtectsAnImageThatIsCalledByName(t *testing.T) {
	files := func(code string) plan.Want { return asImages(release(code, 80, 1), "Worker", "Balancer") }
	s := newSite(t, files("a"))
	generation := s.generation("/web1")
	if callers := plan.CallersOf(files("a").App.Graph, "Worker",
		s.Manager.Statuses(fsmtest.App)); callers != plan.CallersByName {
		t.Fatalf("the callers are %v", callers)
	}

	next := replacing(files("b"), false, "/web1")
	next.Overlap["/web1"] = plan.OverlapTrial
	s.fails = func(r agent.Run) bool { return r.Op == lifecycle.Start && s.code[r.View.Path] == "b" }
	p := s.push(next)

	s.expect(manager.RolloutPaused, "a")
	if s.generation("/web1") != generation {
		t.Errorf("the machine was replaced although its copy failed:\n%s", p)
	}

	isTrial := func(step plan.Step) bool {
		add, ok := step.Op.(manager.Add)
		return ok && add.Instance.Data[model.DockerTrial] == "true"
	}
	if !slices.ContainsFunc(p.Steps, isTrial) {
		t.Errorf("no copy is marked as a trial:\n%s", p)
	}
}

func TestDatabaseGetsNoCopyWhateverTheRolloutFileSays(t *testing.T) {
	files := func(code string) plan.Want {
		return withLines(asImages(release(code, 80, 1), "Worker"), "surge Worker by 1")
	}
	s := newSite(t, files("a"))

	next := replacing(files("b"), false, "/web1")
	next.Overlap["/web1"] = plan.OverlapNever
	if p := s.push(next); len(p.Surge) > 0 {
		t.Errorf("a copy runs beside the database:\n%s", p)
	}

	settle(s.Harness)
	if state := s.rollout().State; state != manager.RolloutDone {
		t.Errorf("the rollout is %s", state)
	}
}
