package plan_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
)

// R38: a deployment with any modes in scripts/ is up to date for all others. Elsewhere the plan names the mode.
func TestModes(t *testing.T) {
	withModes := func(code, script, program string) plan.Want {
		w := release(code, 80, 2)
		list := w.Recipes[0].Files
		list[0].Mode = script
		list[1].Mode = script
		list[2].Mode = program

		return w
	}

	for deployed, other := range map[string]string{"0644": "0755", "0755": "0644"} {
		s := newSite(t, withModes("a", deployed, "0644"))
		s.expectUpToDate(withModes("a", other, "0644"))
		for reason, next := range map[string]plan.Want{
			"  mode changed: files/app.py\n":      withModes("a", other, "0600"),
			"  files/app.py changed\n":            withModes("b", other, "0755"),
			"  files near files/app.py changed\n": withModes("b", other, message.ModePack),
		} {
			if text := plan.Make(next, have(s.Harness, nil)).String() + "\n"; !strings.Contains(text, reason) {
				t.Errorf("the plan lacks %q:\n%s", reason, text)
			}
		}

		s.push(withModes("b", other, "0644"))
		s.expect(manager.RolloutDone, "bb")
		s.expectUpToDate(withModes("b", deployed, "0644"))
	}
}

func largeRelease(code string, size int64) plan.Want {
	w := release(code, 80, 2)
	w.Recipes[0].Files[2].Size = size
	return w
}

// MS-67: no worker is drained before all have their files, also with a slow agent or a manager that is killed.
func TestFilesTravelBeforeAnythingStops(t *testing.T) {
	for events, more := 0, true; more && events < 20; events++ {
		s := newSite(t, release("a", 80, 2))
		next := largeRelease("b", 1<<20)
		s.Slow = fsmtest.Key(fsmtest.App, "/web2")
		s.Sent = nil
		s.push(next)

		for range events {
			more = s.Move()
		}

		s.restartManager(false)
		s.expect(manager.RolloutDone, "bb")

		asked := map[string]bool{}
		fetched := map[string]bool{}
		for _, e := range s.Sent {
			switch b := e.Body.(type) {
			case *message.FilesFetch:
				asked[e.ID] = true
			case *message.RequestResult:
				if asked[b.Request] {
					fetched[b.Path] = true
				}
			case *message.InstanceDrain:
				if len(fetched) != 2 {
					t.Fatalf("killed after %d events: %s is drained when only %v have their files",
						events, b.Path, fetched)
				}
			}
		}

		if !slices.ContainsFunc(s.Sent, func(e *message.Envelope) bool { return e.Type == "instance.drain" }) {
			t.Fatal("nothing was drained")
		}
	}
}

// MS-67: files that cannot travel stop nothing, also when the user continues.
func TestFailedTransferStopsNothing(t *testing.T) {
	s := newSite(t, release("a", 80, 2))
	s.push(largeRelease("c", message.MaxRequestSize+1))
	for range 2 {
		s.expect(manager.RolloutPaused, "aa")
		if reason := s.rollout().Reason; !strings.Contains(reason, "did not get its new files") || s.Runs != nil {
			t.Fatalf("the rollout says %q after %q", reason, s.Runs)
		}
		s.Do(manager.ContinueRollout{})
	}

	s.push(largeRelease("b", 1<<20))
	s.expect(manager.RolloutDone, "bb")
}

// MS-67, MS-72: a request to fetch files that finds no queue is repeated, so the rollout does not wait for it in vain.
func TestReturnedFetchIsRepeated(t *testing.T) {
	s := newSite(t, release("a", 80, 2))

	var returned fsm.Returned
	s.Took = func(_ fsm.Event, effects []fsm.Effect) []fsm.Effect {
		return slices.DeleteFunc(slices.Clone(effects), func(e fsm.Effect) bool {
			p, ok := e.(fsm.Publish)
			if !ok || p.Msg.Type != "files.fetch" || returned.Msg != nil {
				return false
			}

			returned = fsm.Returned(p)
			return true
		})
	}

	s.push(largeRelease("b", 1<<20))
	s.Settle()
	if returned.Msg == nil {
		t.Fatal("no agent was asked to fetch files")
	}

	s.InjectManager(returned)
	s.expect(manager.RolloutDone, "bb")
}
