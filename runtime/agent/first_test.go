package agent

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
)

// LC-91, LC-100, LC-102: a new agent binds its own queue before its first message, requests its model, and binds the
// exports that it imports before it requests them.
func TestFirstWords(t *testing.T) {
	a := New(Config{App: "app", Scope: "/vm", Address: "10.0.0.7", Epoch: "e", BootID: "b"}, nil)

	at := func(effects []fsm.Effect, is func(fsm.Effect) bool) int {
		for k, e := range effects {
			if is(e) {
				return k
			}
		}
		return -1
	}

	hello := a.Step(time.Unix(1, 0), fsm.Connected{})
	listener := at(hello, func(e fsm.Effect) bool { return e == fsm.Effect(fsm.Bind{To: message.Agent("app", "/vm")}) })
	beat := at(hello, func(e fsm.Effect) bool {
		p, ok := e.(fsm.Publish)
		if !ok {
			return false
		}

		b, ok := p.Msg.Body.(*message.AgentHeartbeat)
		return ok && p.To == message.Manager("app") && b.ModelRequired && b.Address == "10.0.0.7" && b.BootID == "b"
	})

	if listener < 0 || beat < listener {
		t.Errorf("it listens at %d, speaks at %d: %v", listener, beat, hello)
	}

	set := ten()
	begun := a.Step(time.Unix(2, 0), fsm.Delivered{
		Msg: &message.Envelope{ID: "m", Type: set.Type(), Domain: "default", Body: set},
	})
	listener = at(begun, func(e fsm.Effect) bool {
		return e == fsm.Effect(fsm.Bind{To: message.Importers("app", "Db", false)})
	})
	asks := at(begun, func(e fsm.Effect) bool {
		p, ok := e.(fsm.Publish)
		return ok && p.To == message.Exporters("app", "Db", false)
	})

	if listener < 0 || asks < listener {
		t.Errorf("it listens for Db at %d, asks for it at %d", listener, asks)
	}
}
