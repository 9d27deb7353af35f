package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// tiers returns the files of a site with weights, a database, a schema job, a probe and rules. code has a letter each
// for the workers, the job and the database. The port of the workers follows their letter.
func tiers(code string, workers int, lines ...string) plan.Want {
	w := release(code[:1], 80, workers)
	w.App.Graph = fsmtest.Graph("VM target", "Balancer < VM imports Worker.*", "DB < VM exports ip",
		"Schema < VM exports done=yes imports DB.ip",
		fmt.Sprintf("Worker < VM exports ip port=%d weight=1 imports DB.ip Schema.done", code[0]),
	).WithPolicies(map[string]model.Policy{"Schema": {Job: true}})

	w.App.Instances = append(w.App.Instances, fsmtest.Tree("/back VM", "/back/db DB", "/back/schema Schema")...)
	w.Recipes = append(w.Recipes, files("Schema/scripts/start.sh="+code[1:2], "DB/scripts/start.sh="+code[2:])...)

	rule := func(event, command string) model.Script {
		text := fmt.Sprintf("rule %q\nsleep period is 1s\nwhen\n%s\nthen\n%s\nend\n",
			strings.Trim(command, "@"), event, command)
		return model.Script{Name: "rules.autonomic/" + command + ".drl", Text: text}
	}

	w.App.Scripts = []model.Script{
		{Name: "probes/Worker.measures", Text: "[EVENT rest errors]\nCheck http://localhost/ THAT errors > 0\n"},
		{Name: "commands/grow.commands", Text: "replicate /web1 as web9\ndeploy and start all /web9\n"},
		{Name: "commands/shrink.commands", Text: "undeploy all /web2\ndelete /web2\n"},
		{Name: "commands/park.commands", Text: "undeploy all /web2\n"},
		rule("idle", "park"), rule("busy", "grow"), rule("idle", "shrink"), rule("sick", "@repair"),
	}

	return withLines(w, lines...)
}

// tieredSite is a site that also follows the share of requests that the code "b" gets.
type tieredSite struct {
	*site
	shares []int // in percent, after each change
}

func newTiers(t *testing.T, workers int, lines ...string) *tieredSite {
	s := &tieredSite{site: newSite(t, tiers("aaa", workers, lines...)), shares: []int{0}}
	s.Do(manager.SetRule{Do: manager.Accept})
	s.Recipe = func(r agent.Run) agent.Ended {
		if r.View.Component == "Balancer" && r.Op != lifecycle.Stop {
			s.balance(r)
		}
		return s.run(r)
	}

	return s
}

func (s *tieredSite) balance(r agent.Run) {
	weights := map[string]int{}
	for _, imp := range r.View.Imports[0].From {
		values := map[string]int{}
		for _, v := range imp.Vars {
			var n int
			_, _ = fmt.Sscan(v.Value.Text, &n) // an address is no number
			values[v.Name] = n
		}

		code := s.serves[imp.Path]
		weights[code] += values["Worker.weight"]
		if code != "" && values["Worker.port"] != int(code[0]) {
			s.t.Errorf("%s runs %s with the values %v", imp.Path, code, values)
		}
	}

	if all := weights["a"] + weights["b"] + weights["c"]; all == 0 {
		s.lost = append(s.lost, "all weights are 0")
	} else {
		s.shares = slices.Compact(append(s.shares, 100*weights["b"]/all))
	}
}

func (s *tieredSite) must(op manager.Op) {
	s.t.Helper()
	if errs := s.Do(op); errs != nil {
		s.t.Fatal(errs)
	}
	s.Settle()
}

func (s *tieredSite) expectShares(want ...int) {
	s.t.Helper()
	if !slices.Equal(s.shares, want) {
		s.t.Fatalf("the new version got %v percent, not %v", s.shares, want)
	}
}

func (s *tieredSite) expectReason(text string) {
	s.t.Helper()
	if r := s.rollout(); !strings.Contains(r.Reason, text) {
		s.t.Fatalf("the rollout is %+v", r)
	}
}

func (s *tieredSite) runs(recipe string) int {
	return strings.Count(strings.Join(s.Runs, "\n"), recipe)
}

func back(w plan.Want) plan.Want {
	w.Back = true
	w.Restart = true
	return w
}

var (
	canary = []string{"at least 2 Worker", "surge Worker by 1", "canary Worker at 5%, 50%"}
	gated  = append(slices.Clip(canary), "watch Worker for 10m unless errors")
)

func TestPlansOfStrategies(t *testing.T) {
	atOnce := tiers("bbb", 2, gated...)
	atOnce.AtOnce = true
	moved := tiers("baa", 2, canary...)
	moved.App.Instances[1].Name = "app1"
	moved.App.Instances[2].Name = "app2"

	var text strings.Builder
	for _, w := range []plan.Want{
		tiers("baa", 2, gated...), tiers("baa", 2, "blue-green Worker"), tiers("baa", 12, "at least 10 Worker"),
		tiers("baa", 12, "canary Worker at 1, 50%", "roll Worker by 4"),
		tiers("baa", 3, "never old Worker with new Worker"),
		tiers("bba", 2, "never old Worker with new Schema"), tiers("aab", 2, "at most 1 DB"), atOnce,
		tiers("bba", 2, "never old Worker with new Schema", "at least 1 Worker"),
		moved, tiers("baa", 2, "canary Worker at 5"),
		tiers("bba", 2, "blue-green Worker", "never old Worker with new Schema"),
		tiers("baa", 2, "at least 2 Worker"), tiers("aab", 2, gated...),
		tiers("baa", 2, "at least 2 Worker", "at most 2 Worker", "surge Worker by 1"),
		tiers("bba", 2, "at least 1 Worker", "at most 1 DB",
			"never old Worker with new Schema", "never new Worker without new Schema"),
	} {
		file := w.App.Scripts[len(w.App.Scripts)-1].Text
		s := newTiers(t, len(w.App.Instances)-2, file)
		p := s.push(w)
		lines := planline.Strings(append(p.Notes(), p.Lines()...))
		if c := p.Conflict; c != nil {
			lines = append([]string{c.Headline().String()}, i18n.Strings(c.Reasons)...)
			for _, fix := range c.Cures {
				lines = append(lines, i18n.Textf("cure: %s", fix.Text).String())
			}
		} else {
			for s.Advance(time.Minute); s.rollout().Stage != ""; s.Advance(time.Minute) {
				s.must(manager.PromoteRollout{})
			}
			s.expectUpToDate(w)
		}

		fmt.Fprintf(&text, "== %s\n%s\n\n", strings.ReplaceAll(file, "\n", "; "), strings.Join(lines, "\n"))
	}

	golden.Equal(t, "strategies.golden", []byte(text.String()))
}

func TestCanaryGetsItsShare(t *testing.T) {
	s := newTiers(t, 2)
	next := tiers("baa", 2, canary...)
	s.push(next)

	for range 2 {
		s.expect(manager.RolloutRunning, "baa")
		s.expectReason("waits for promote")
		s.must(manager.PromoteRollout{})
	}

	s.expect(manager.RolloutDone, "bb")
	s.expectUpToDate(next)
	if s.shares[1] != 5 || !slices.Contains(s.shares, 50) {
		t.Errorf("the shares are %v", s.shares)
	}

	if s.Do(manager.PromoteRollout{}) == nil {
		t.Error("a rollout that is done was promoted")
	}
}

func TestBlueGreenSwitchesOnceAndBack(t *testing.T) {
	for _, abort := range []bool{false, true} {
		s := newTiers(t, 2, "at least 2 Worker")
		s.push(tiers("baa", 2, "at least 2 Worker", "blue-green Worker"))
		s.expect(manager.RolloutRunning, "baba")
		s.expectShares(0)
		s.must(manager.PromoteRollout{})

		if !abort {
			s.must(manager.PromoteRollout{})
			s.expect(manager.RolloutDone, "bb")
			s.expectShares(0, 33, 50, 66, 100)
			continue
		}

		s.must(manager.AbortRollout{})
		s.push(back(tiers("aaa", 2, "at least 2 Worker")))
		if s.Do(manager.AbortRollout{}) == nil {
			t.Error("the way back was aborted")
		}

		s.expect(manager.RolloutDone, "aa")
		if s.runs("stop /web1/") > 0 {
			t.Errorf("the old version was stopped: %q", s.Runs)
		}
	}
}

func TestGateAborts(t *testing.T) {
	const worker = "/web1-surge/worker"
	for reason, fail := range map[string]func(s *tieredSite){
		"raised errors with the value 7": func(s *tieredSite) {
			s.Advance(time.Minute)
			s.must(manager.Raise{Event: "errors", Path: "/web1/worker"}) // an old one does not count
			s.must(manager.Raise{Event: "errors", Path: worker, Value: "7"})
		},
		"raised errors: 9": func(s *tieredSite) {
			s.Probes = &agent.ProbesRead{Measured: true, Holds: true, Reason: "9"}
		},
		"start: exit code 1": func(s *tieredSite) {
			s.fails = func(r agent.Run) bool { return r.Op == lifecycle.Start && r.View.Path == worker }
		},
	} {
		s := newTiers(t, 2, gated...)
		s.push(tiers("baa", 2, gated...))
		fail(s)
		s.Advance(11 * time.Minute)
		s.expectReason(reason)
		if s.rollout().State != manager.RolloutAborted || !s.rollout().Back {
			t.Fatalf("the rollout is %+v", s.rollout())
		}

		s.push(back(tiers("aaa", 2, gated...)))
		s.expect(manager.RolloutDone, "aa")
		s.expectUpToDate(tiers("aaa", 2, gated...))
		if slices.Max(s.shares) > 5 {
			t.Errorf("%s: the shares are %v", reason, s.shares)
		}
	}
}

func TestGateWithoutDataPauses(t *testing.T) {
	s := newTiers(t, 2)
	s.Probes = &agent.ProbesRead{Reason: "connection refused"}

	op := plan.Make(tiers("baa", 2, gated...), have(s.Harness, nil)).Rollout()
	op.OrBack = true
	s.must(op)
	s.Advance(10 * time.Minute)
	s.expect(manager.RolloutPaused, "baa")
	s.expectReason("no data: /web1-surge/worker: connection refused")
	if s.rollout().Back {
		t.Error("it wants the way back")
	}

	s.Probes = nil
	s.must(manager.ContinueRollout{})
	s.expectReason("stage 1 of 2: is watched")
	s.Advance(40 * time.Minute)
	s.expect(manager.RolloutDone, "bb")
}

// An abort or another release at any moment loses no request, and leaves no copy and no weight.
func TestRolloutIsReplacedAtAnyMoment(t *testing.T) {
	inPlace := []string{"at least 1 Worker", "canary Worker at 10%"}
	for _, lines := range [][]string{canary, inPlace, {"at least 2 Worker", "blue-green Worker"}} {
		for _, code := range []string{"a", "b", "c"} {
			for events := 0; ; events += stride() {
				s := newTiers(t, 2, lines...)
				next := tiers(code+"aa", 2, lines...)
				s.push(tiers("baa", 2, lines...))

				if !s.move(events) {
					break
				}

				if code == "a" {
					s.Do(manager.AbortRollout{})
					next = back(next)
				}

				p := s.push(next)
				s.move(10_000)

				weighed := func(st manager.Status) bool { return st.Weight != nil }
				if s.rollout().Open() || p.Conflict != nil || s.lost != nil ||
					slices.ContainsFunc(s.Manager.Statuses(fsmtest.App), weighed) {
					t.Errorf("%q to %s after %d events: %q %s\n%s%v",
						lines, code, events, s.lost, s.rollout().Reason, p, p.Conflict)
					break
				}

				s.expect(manager.RolloutDone, code+code)
				s.expectUpToDate(next)
			}
		}
	}
}

// stride is the distance between the moments that a test tries.
func stride() int {
	if testing.Short() {
		return 13
	}
	return 1
}

// move delivers events, promotes and lets time pass. It reports whether the rollout is still open.
func (s *tieredSite) move(events int) bool {
	for ; events > 0 && s.rollout().Open(); events-- {
		switch r := s.rollout(); {
		case s.Move():
		case r.Stage != "" && r.Until.IsZero():
			s.Do(manager.PromoteRollout{})
		default:
			s.Advance(time.Second)
		}
	}

	return s.rollout().Open()
}

// A manager that is killed after any record of its journal reaches the same end. No job runs twice.
func TestStagesSurviveTheirManager(t *testing.T) {
	lines := append(slices.Clip(canary), "watch Worker for 2s unless errors", "never old Worker with new Schema")
	for _, lose := range []bool{false, true} {
		for records, killed := 1, true; killed; records += stride() {
			s := newTiers(t, 2)
			next := tiers("bba", 2, lines...)

			var data []byte
			saved := 0
			s.Took = func(_ fsm.Event, effects []fsm.Effect) []fsm.Effect {
				if len(effects) > 0 && effects[0] == (fsm.Save{}) {
					saved++
					if saved == records {
						data, _ = manager.EncodeJournal(s.Manager.Journal()) // a mistake shows when it is decoded
					}
				}
				return effects
			}

			for s.push(next); data == nil && s.rollout().Open(); {
				if !s.Move() {
					s.Tick(time.Second)
				}
			}

			killed = data != nil
			if killed {
				stored, err := manager.DecodeJournal(data)
				if err != nil || stored.Damaged() != nil {
					t.Fatal(err, stored.Damaged())
				}

				s.KillManager(manager.Restore(manager.Config{
					Epoch:      "next",
					Pretend:    true,
					CheckEvery: 5 * time.Second,
				}, stored), lose)

				s.InjectManager(s.Manager.Restored())
				s.InjectManager(fsm.Connected{})
			}

			s.expect(manager.RolloutDone, "bb")
			s.expectUpToDate(next)
			if s.runs("start /back/schema") != 1 ||
				s.runs("start /web") != 3 || s.shares[1] != 5 {
				t.Fatalf("killed after %d records: shares %v, %q", records, s.shares, s.Runs)
			}
		}
	}
}

// The way back follows the lines of the release that it leaves, as far as the former instances allow.
func TestWayBackMirrorsTheRollout(t *testing.T) {
	for _, next := range []plan.Want{
		tiers("baa", 2, "at least 1 Worker", "canary Worker at 10%"),
		tiers("baa", 5, "at least 4 Worker", "canary Worker at 60%"),
	} {
		s := newTiers(t, 2, "at least 2 Worker")
		s.push(next)
		s.Advance(time.Minute)
		s.must(manager.AbortRollout{})
		s.push(back(tiers("aaa", 2, "at least 2 Worker")))
		s.expect(manager.RolloutDone, "aa")
	}
}

// An instance that is started while the way back waits for it does not get the rejected version.
func TestRepairDuringWayBack(t *testing.T) {
	s := newTiers(t, 2, canary...)
	s.push(tiers("baa", 2, canary...))
	s.Advance(time.Minute)
	s.must(manager.AbortRollout{})

	p := plan.Make(back(tiers("aaa", 2, canary...)), have(s.Harness, nil))
	s.must(manager.UndeployAll{Path: "/web2"})
	s.must(p.Rollout())
	s.expect(manager.RolloutStalled, "ba")
	s.must(manager.DeployAndStart{Path: "/web2"})
	s.expect(manager.RolloutDone, "aa")
}

func TestCanaryAmongUnchangedInstancesHasNoWeight(t *testing.T) {
	s := newTiers(t, 6)
	next := tiers("aaa", 6, "canary Worker at 5%")
	for _, machine := range next.App.Instances[1:3] {
		machine.Children[0].Overrides = []model.Override{{Name: "weight", Value: "2"}}
	}

	if p := s.push(next); !strings.Contains(p.String(), "new Worker on 5 of 6 instances, stage 1 of 1") {
		t.Errorf("the plan is\n%s", p)
	}
}

func TestPointOfNoReturn(t *testing.T) {
	lines := []string{"never old Worker with new Schema", "at least 1 Worker", "canary Worker at 1"}
	s := newTiers(t, 2)
	s.push(tiers("bba", 2, lines...))
	s.expect(manager.RolloutRunning, "ba")
	s.must(manager.AbortRollout{})
	s.push(back(tiers("aaa", 2)))
	s.expect(manager.RolloutDone, "aa")
	if s.runs("/back/schema") > 0 {
		t.Fatalf("the job ran: %q", s.Runs)
	}

	s.fails = func(r agent.Run) bool { return r.View.Component == "Schema" && r.Op == lifecycle.Start }
	s.push(tiers("bba", 2, lines[:2]...))
	s.expect(manager.RolloutPaused, "bb")
	if errs := s.Do(manager.AbortRollout{}); !strings.Contains(fmt.Sprint(errs),
		"the job /back/schema cannot be undone") {
		t.Fatalf("the abort gives %v", errs)
	}

	s.fails = nil
	s.must(manager.ContinueRollout{})
	s.expect(manager.RolloutDone, "bb")
	if c := plan.Make(back(tiers("aaa", 2)), have(s.Harness, nil)).Conflict; c == nil ||
		c.Lines[0].String() != lines[0] {
		t.Errorf("the way back has the conflict %+v", c)
	}
}

// A release that replaces one beyond its point of no return has no way back either.
func TestCorrectedReleaseCannotReturn(t *testing.T) {
	const line = "never old Worker with new Schema"
	s := newTiers(t, 2)
	s.push(tiers("cba", 2, line, "watch Worker for 10m"))
	s.Advance(time.Minute)
	s.lost = nil // that release has an outage

	if p := s.push(tiers("bba", 2, append([]string{line}, gated...)...)); len(p.Invariants) != 1 {
		t.Errorf("the job does not change, but the invariants are %v", p.Invariants)
	}

	s.Advance(time.Minute)
	s.must(manager.Raise{Event: "errors", Path: "/web1-surge/worker"})
	s.expect(manager.RolloutPaused, "bcc")
}

func TestInterruptedJobPauses(t *testing.T) {
	s := newTiers(t, 2)
	s.Hold = true
	s.push(tiers("bba", 2, "never new Worker without new Schema"))
	for s.Settle(); s.Running("/back") != "start /back/schema" && s.End("/back", agent.Ended{}); {
		s.Settle()
	}

	s.Hold = false
	s.Boot(fsmtest.App, "/back", "boot-1", s.Kill("/back"))
	s.expect(manager.RolloutPaused, "aa")
	s.expectReason("interrupted")
	if s.runs("start /back/schema") != 1 {
		t.Fatalf("the recipes are %q", s.Runs)
	}

	s.must(manager.ContinueRollout{})
	s.expect(manager.RolloutDone, "bb")
}

// A step waits while it would make worse what a fault has broken.
func TestStepWaitsForInvariant(t *testing.T) {
	s := newTiers(t, 3)
	s.push(tiers("baa", 3, "at least 2 Worker", "canary Worker at 1"))
	s.expect(manager.RolloutRunning, "baa")
	s.must(manager.Request{Path: "/web3/worker", State: lifecycle.DeployedStopped})
	s.must(manager.PromoteRollout{})
	s.expect(manager.RolloutStalled, "ba")
	s.expectReason(`the upgrade of /web2/worker waits: it would break "at least 2 Worker"`)
	s.must(manager.Request{Path: "/web3/worker", State: lifecycle.DeployedStarted})
	s.expect(manager.RolloutDone, "bbb")
}

// What is added, repaired or replaced at a gate has the old files and values. Nothing is removed.
func TestRulesWorkBesideRollout(t *testing.T) {
	s := newTiers(t, 3)
	next := tiers("baa", 3, "at least 2 Worker", "canary Worker at 10%")
	s.push(next)
	s.expect(manager.RolloutRunning, "baa")

	for _, event := range []string{"idle", "busy", "sick", "sick", "sick"} {
		s.must(manager.Raise{Event: event, Path: "/web2/worker"})
	}

	s.must(manager.UndeployAll{Path: "/web3"})
	s.must(manager.DeployAndStart{Path: "/web3"})
	s.expect(manager.RolloutRunning, "baaa")
	if s.runs("start /web2/") != 1 || s.shares[len(s.shares)-1] > 10 {
		t.Fatalf("the shares are %v, the recipes %q", s.shares, s.Runs)
	}

	s.must(manager.PromoteRollout{})
	s.expect(manager.RolloutDone, "bbbb")
	s.expectUpToDate(next)
}

func TestRulesKeepInvariants(t *testing.T) {
	for _, c := range []struct {
		line, event string
		machines    int
	}{
		{"at least 2 Worker", "idle", 4},
		{"at least 1 Worker", "idle", 3},
		{"at most 2 Worker", "busy", 4},
		{"at most 3 Worker", "busy", 5},
	} {
		s := newTiers(t, 2, c.line)
		s.must(manager.Raise{Event: c.event, Path: "/front/lb"})
		s.Advance(time.Minute)
		if len(s.Manager.Instances(fsmtest.App)) != c.machines ||
			len(s.Machines()) != c.machines {
			t.Errorf("%s, %s: %s", c.line, c.event, s.States())
		}
	}
}
