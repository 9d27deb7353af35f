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

func expectOutline(t *testing.T, p plan.Plan, want string) {
	t.Helper()
	if outline(p) != want {
		t.Fatalf("the plan is not %q:\n%s", want, p)
	}
}

// R31: an instance that a user has stopped serves again before the other one stops.
func TestStoppedInstanceStartsFirst(t *testing.T) {
	s := newSite(t, release("a", 80, 2))
	s.Do(manager.Request{Path: "/web2/worker", State: lifecycle.DeployedStopped})
	settle(s.Harness)
	s.Slow = fsmtest.Key(fsmtest.App, "/web2")
	expectOutline(t, s.push(release("b", 80, 2)), "change recipes; start /web2/worker; restart /web1/worker")
	s.expect(manager.RolloutDone, "bb")
}

// R31: a push or a save waits for the instance that the last one is still starting.
func TestStartingInstanceIsPartOfTheBatch(t *testing.T) {
	for _, next := range []plan.Want{
		release("b", 80, 2), release("c", 80, 2),
		live(release("b", 80, 2), "at least 1 Worker"), live(release("c", 80, 2)),
	} {
		s := newSite(t, release("a", 80, 2))
		s.Hold = true
		s.push(release("b", 80, 2))
		for _, machine := range []string{"/front", "/web1", "/web1", "/web1"} { // update, stop, initialize, deploy
			s.Advance(time.Second)
			s.End(machine, agent.Ended{})
		}

		s.Advance(time.Second)
		s.backends = []string{"/web2/worker"}

		p := s.push(next)
		s.Advance(20 * time.Second)
		if s.Running("/web1") == "" || s.Running("/front")+s.Running("/web2") != "" {
			t.Fatalf("the recipes are %q:\n%s", s.Runs, p)
		}

		s.Hold = false

		// what the held recipes do
		s.serves["/web1/worker"] = "b"
		s.code["/web1/worker"] = "b"
		s.End("/web1", agent.Ended{})
		s.expect(manager.RolloutDone, strings.Repeat(next.Recipes[0].Files[2].SHA256[:1], 2))
	}
}

func live(w plan.Want, lines ...string) plan.Want {
	w.Live = true
	return withLines(w, lines...)
}

// R31: the last serving instance waits for a lost one, whether the plan, only the manager or nobody knows of the loss.
func TestLastInstanceWaitsForALostOne(t *testing.T) {
	for _, knows := range []string{"plan", "manager", "nobody"} {
		s := newSite(t, release("a", 80, 2))
		next := release("b", 80, 2)
		p := plan.Make(next, have(s.Harness, nil))
		journal := s.Kill("/web2")

		if knows != "nobody" {
			s.Advance(5 * time.Minute)
		}
		if knows == "plan" {
			p = plan.Make(next, have(s.Harness, nil))
		}

		s.Do(p.Rollout())
		s.Advance(2 * time.Minute)
		s.expect(manager.RolloutStalled, "aa")
		s.Boot(fsmtest.App, "/web2", "boot-1", journal)

		if knows == "nobody" { // unlike a broker, the harness drops the messages for an absent agent
			s.Settle()
			s.restartManager(false)
		}

		s.expect(manager.RolloutDone, "bb")
	}
}

// While others serve, a lost instance makes the batches smaller, and comes last.
func TestLostInstanceIsPartOfTheBatch(t *testing.T) {
	s := newSite(t, release("a", 80, 9))
	s.Kill("/web1")
	s.Advance(5 * time.Minute)

	p := s.push(release("b", 80, 9))
	for _, step := range p.Steps[3:] {
		if !slices.Equal(step.After, []int{step.Number - 1}) {
			t.Fatalf("step %d is no batch of its own:\n%s", step.Number, p)
		}
	}

	s.expect(manager.RolloutStalled, "abbbbbbbb")
}

func TestOnlyDatabaseIsUpgradedOutermostFirst(t *testing.T) {
	for _, next := range []plan.Want{tiers("aab", 2), tiers("aab", 2, "at least 1 Worker")} {
		text := next.App.Scripts[len(next.App.Scripts)-1].Text
		next.Live = text != ""
		s := newTiers(t, 2, text)
		expectOutline(t, s.push(next), "change recipes; stop /front/lb; stop /web1/worker; stop /web2/worker; "+
			"restart /back/db; start /web1/worker; start /web2/worker; start /front/lb")
		s.Advance(time.Minute)
		s.expectUpToDate(next)
	}
}

func TestImportersThatKeepRunningAreNotStopped(t *testing.T) {
	lasting := func(code string) plan.Want {
		w := tiers(code, 2, "at least 2 Worker")
		w.App.Graph = w.App.Graph.WithPolicies(map[string]model.Policy{
			"Schema": {Job: true},
			"Worker": {KeepRunning: true},
		})
		return w
	}

	s := newSite(t, lasting("aaa"))
	expectOutline(t, s.push(lasting("aab")), "change recipes; restart /back/db")
	s.Advance(time.Minute)
	s.expectUpToDate(lasting("aab"))
}

func TestLiveReloadKeepsAtLeastWithoutGates(t *testing.T) {
	lines := []string{"at least 7 Worker", "canary Worker at 1", "surge Worker by 1"}
	s := newSite(t, withLines(release("a", 80, 8), lines...))
	if p := s.push(live(release("b", 80, 8), lines...)); len(p.Steps) != 9 ||
		!slices.Equal(p.Steps[2].After, []int{2}) {
		t.Errorf("the plan is\n%s", p)
	}

	s.expect(manager.RolloutDone, "bbbbbbbb")
}

// R39: at the first gate of a correction, no instance runs the version that was abandoned.
func TestAbandonedCanaryIsUpgradedFirst(t *testing.T) {
	s := newTiers(t, 3, canary...)
	s.push(tiers("baa", 3, canary...))
	s.Advance(time.Minute)
	s.must(manager.PromoteRollout{})
	s.expect(manager.RolloutRunning, "bbaa")
	s.push(tiers("caa", 3, canary...))
	s.expect(manager.RolloutRunning, "ccaa")
}

// R41
func TestHugeSurgeIsLimited(t *testing.T) {
	p := newTiers(t, 3).push(tiers("baa", 3, "surge Worker by 100000"))
	if len(p.Surge) != 20 || len(p.Notes()) != 1 {
		t.Errorf("%d copies, with the notes %q", len(p.Surge), p.Notes())
	}
}
