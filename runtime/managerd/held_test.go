package managerd

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

func TestMessagesWaitBehindAHeldStop(t *testing.T) {
	var h heldMessages
	var sent []lifecycle.State
	const stopped, started = lifecycle.DeployedStopped, lifecycle.DeployedStarted

	expect := func(machine string, state lifecycle.State, wantHeld, wantFirst bool) {
		t.Helper()
		msg := &message.Envelope{Body: &message.InstanceRequest{Path: machine + "/it", Status: state}}
		held, first := h.hold(fsm.Publish{To: message.Agent("a", machine), Msg: msg}, pathStoppedBy(msg.Body) != "")
		if held != wantHeld || first != wantFirst {
			t.Errorf("%v for %s: held %t, first %t", state, machine, held, first)
		}
	}

	expect("/web", stopped, true, true)
	expect("/db", started, false, false)

	h.release(message.Agent("a", "/web"), func(p fsm.Publish) {
		sent = append(sent, p.Msg.Body.(*message.InstanceRequest).Status)
		if len(sent) == 1 {
			expect("/web", started, true, false)
		}
	})

	expect("/web", started, false, false)
	if !slices.Equal(sent, []lifecycle.State{stopped, started}) {
		t.Errorf("sent %v", sent)
	}
}

func TestARefusedStartNeverReachesTheAgent(t *testing.T) {
	const path, reason = "/front/haproxy", "another program writes its data"
	var isFree atomic.Bool
	w := newWorld(t, func(c *Config) {
		c.BeforeStart = func(_ context.Context, _, started string) error {
			if started == path && !isFree.Load() {
				return errors.New(reason)
			}
			return nil
		}
	})
	w.machines.heartbeat = 100 * time.Millisecond // the next manager needs one

	// The agent reports the instance again when its imports come, without knowing the refusal.
	isRefused := func(a App) bool {
		st, _ := a.Status(path)
		return len(st.Imports) > 0 && st.Requested == nil && st.Failure != nil && st.Failure.Message == reason
	}

	w.sample(t, "lamp")
	w.events.Expect(path)
	w.do(t, "lamp", manager.DeployAndStart{})
	w.reach(t, "lamp", "the refusal", isRefused)

	w.close(t)
	w.open(t)
	w.events.Expect(path)
	w.reach(t, "lamp", "the stored refusal", isRefused)
	if slices.Contains(w.machines.ran(), "start "+path) {
		t.Fatal("the agent has started the instance")
	}

	isFree.Store(true)
	w.do(t, "lamp", manager.DeployAndStart{})
	w.reach(t, "lamp", "the start", func(a App) bool {
		st, _ := a.Status(path)
		return allStarted(a) && st.Failure == nil
	})
}
