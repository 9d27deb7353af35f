package bustest

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// testUnacknowledgedIsRedelivered verifies that unacknowledged messages are delivered again after a lost connection,
// and that a late acknowledgement from that connection has no effect.
func testUnacknowledgedIsRedelivered(t *testing.T, w *testEnv) {
	m := w.connectManager()
	a := w.connectAgent("shop", "/a", func(e *Recorder) { e.Keep = func(d bus.Delivery) bool { return !d.Again } })
	m.sendText(a.id.Own(), "one")
	m.sendText(a.id.Own(), "two")
	a.Wait("the first deliveries", func(h *Heard) bool { return len(h.Delivered) == 2 })
	w.f.Cut(t, a.id)
	a.Wait("the second deliveries", func(h *Heard) bool { return len(h.Delivered) == 4 })

	for i, d := range a.Heard().Delivered {
		if text := d.Msg.Body.(*message.Ping).Text; d.Again != (i >= 2) || text != []string{"one", "two"}[i%2] {
			t.Errorf("delivery %d is %q, again: %v", i, text, d.Again)
		}
	}

	for _, d := range a.Heard().Delivered[:2] {
		d.Ack() // it belongs to the old connection and must have no effect
	}

	m.sendText(a.id.Own(), "three")
	a.Wait("the third message", func(h *Heard) bool { return len(h.Delivered) == 5 })
}

func testAcknowledgedIsNotRedelivered(_ *testing.T, w *testEnv) {
	m := w.connectManager()
	a := w.connectAgent("shop", "/a")
	for i := range 100 {
		m.sendText(a.id.Own(), fmt.Sprint(i))
	}

	a.Wait("all", func(h *Heard) bool { return len(h.Delivered) == 100 })
	a.close() // Close sends the acknowledgements first
	b := w.connectAgent("shop", "/a")
	m.sendText(b.id.Own(), "new")
	b.expectTexts("new")
}

// testAcknowledgeInAnyOrder verifies that deliveries can be acknowledged in reverse order, and that only the skipped
// ones are delivered again.
func testAcknowledgeInAnyOrder(_ *testing.T, w *testEnv) {
	var mu sync.Mutex
	var out []bus.Delivery
	m := w.connectManager()
	a := w.connectAgent("shop", "/a", func(e *Recorder) {
		e.Keep = func(d bus.Delivery) bool {
			mu.Lock()
			defer mu.Unlock()
			out = append(out, d)
			return true
		}
	})

	const n = 20 // below the prefetch limit
	for i := range n {
		m.sendText(a.id.Own(), fmt.Sprint(i))
	}

	a.Wait("all", func(h *Heard) bool { return len(h.Delivered) == n })

	mu.Lock()
	for i := range n {
		if i != 7 && i != 8 {
			out[n-1-i].Ack()
		}
	}
	mu.Unlock()

	a.close()
	b := w.connectAgent("shop", "/a")
	m.sendText(b.id.Own(), "end")
	b.expectTexts(fmt.Sprint(n-1-8), fmt.Sprint(n-1-7), "end")
}

// testBrokerStartsLater verifies that clients keep their bindings and messages while no broker runs, send them when it
// starts, and report both situations in their state.
func testBrokerStartsLater(_ *testing.T, w *testEnv) {
	back := w.f.Away(w.t)
	m := w.openClient("", "", Options{})
	a := w.openClient("shop", "/a", Options{Retry: 100 * time.Millisecond})
	a.Bind(message.Importers("shop", "P", false))
	m.Bind(message.Manager("shop"))
	a.sendText(message.Importers("shop", "P", false), "to all")
	a.sendText(message.Manager("shop"), "to the manager")
	wait.True(w.t, "an attempt that did not succeed", func() bool { return a.State().Reason != "" })

	if s := a.State(); s.Status == bus.Ready || s.Outbox != 2 || s.Bytes == 0 {
		w.t.Errorf("without a broker the state is %+v", s)
	}

	back()
	a.expectTexts("to all")
	m.expectTexts("to the manager")
	a.Wait("the confirms", func(h *Heard) bool { return len(h.Confirmed) == 2 })

	if s := a.State(); s.Status != bus.Ready || s.Outbox != 0 || s.Bytes != 0 || s.Reason != "" || s.Address == "" {
		w.t.Errorf("with a broker the state is %+v", s)
	}
}

// publishThousandWith publishes 1,000 numbered messages from an agent, and calls trouble in between. Every importer
// must receive all messages, with the first occurrences in order.
func publishThousandWith(t *testing.T, w *testEnv, trouble func(exporter *client, importers []*client)) {
	const n = 1000
	to := message.Importers("shop", "P", false)
	exporter := w.connectAgent("shop", "/exporter")

	importers := []*client{w.connectAgent("shop", "/1"), w.connectAgent("shop", "/2")}
	for _, c := range importers {
		c.Bind(to)
		c.awaitBindings()
	}

	var want []string
	for i := range n {
		exporter.sendText(to, strconv.Itoa(i))
		want = append(want, strconv.Itoa(i))
		if i == n/2 {
			trouble(exporter, importers)
		}
	}

	for _, c := range importers {
		c.Wait("the whole set", func(h *Heard) bool { return len(h.Delivered) > n && len(h.Texts()) > n })
		if got := c.Heard().Texts()[1:]; !slices.Equal(got, want) {
			t.Errorf("%v ends with %d of %d messages, or in another order", c.id, len(got), n)
		}
	}

	exporter.Wait("all confirms", func(h *Heard) bool { return len(h.Confirmed) == n })
}

func testLostConnection(t *testing.T, w *testEnv) {
	publishThousandWith(t, w, func(exporter *client, importers []*client) {
		w.f.Cut(t, exporter.id)
		w.f.Cut(t, importers[0].id)
	})
}

func testBrokerRestart(t *testing.T, w *testEnv) {
	publishThousandWith(t, w, func(*client, []*client) { w.f.Restart(t) })
}

// testBrokerOutOfMemory tests that a broker which accepts no messages can recover, because a publisher can still
// acknowledge its deliveries and receive the remaining ones.
func testBrokerOutOfMemory(t *testing.T, w *testEnv) {
	var out atomic.Pointer[[]bus.Delivery] // nil: acknowledge immediately
	out.Store(&[]bus.Delivery{})
	m := w.connectManager()

	a := w.connectAgent("shop", "/a", func(e *Recorder) {
		e.Keep = func(d bus.Delivery) bool {
			kept := out.Load()
			if kept != nil {
				*kept = append(*kept, d)
			}
			return kept != nil
		}
	})

	const n = 100 // above the prefetch limit
	for i := range n {
		m.sendText(a.id.Own(), strconv.Itoa(i))
	}

	m.Wait("the confirms", func(h *Heard) bool { return len(h.Confirmed) == n })
	a.Wait("some of them", func(h *Heard) bool { return len(h.Delivered) >= 32 })
	release := w.f.Full(t)
	defer release()

	said := 0 // a client stops publishing when it is informed in time, so some messages must be in transit
	told := func() bool { return len(a.Heard().Blocked) > 0 }
	for ; !told(); said++ {
		a.sendText(message.Importers("shop", "P", false), strings.Repeat("x", 1000))
		if said%100 == 0 {
			wait.True(t, "room in the outbox", func() bool { return told() || a.State().Outbox < 1000 })
		}
	}

	kept := out.Swap(nil)
	for _, d := range *kept {
		d.Ack()
	}

	a.Wait("the rest", func(h *Heard) bool { return len(h.Delivered) == n })
	release()
	a.Wait("the confirms", func(h *Heard) bool { return len(h.Confirmed) == said && h.Blocked[len(h.Blocked)-1] == "" })
}

func testManagerDown(_ *testing.T, w *testEnv) {
	m := w.connectManager()
	m.Bind(message.Manager("shop"))
	m.awaitBindings()
	m.close()

	a := w.connectAgent("shop", "/a")
	var want []string
	for i := range 100 {
		a.sendText(message.Manager("shop"), strconv.Itoa(i))
		want = append(want, strconv.Itoa(i))
	}

	a.Wait("the confirms", func(h *Heard) bool { return len(h.Confirmed) == 100 })
	w.connectManager().expectTexts(want...)
}

// testRepeatedMessage verifies that the bus does not remove duplicates: a message that is published three times arrives
// three times with the same ID.
func testRepeatedMessage(t *testing.T, w *testEnv) {
	m := w.connectManager()
	a := w.connectAgent("shop", "/a")
	msg := m.newMessage(&message.Ping{Text: "x", Nonce: "n"})
	for range 3 {
		if err := m.Publish(a.id.Own(), msg); err != nil {
			t.Fatal(err)
		}
	}

	a.Wait("all", func(h *Heard) bool { return len(h.Delivered) == 3 })

	for _, d := range a.Heard().Delivered {
		if d.Msg.ID != msg.ID {
			t.Errorf("delivered %s, want %s", d.Msg.ID, msg.ID)
		}
	}
}

func testReturnToManager(t *testing.T, w *testEnv) {
	m := w.connectManager()
	lost := m.publish(message.Agent("shop", "/nobody"), &message.InstancesSend{})
	m.sendText(message.Importers("shop", "P", false), "nobody needs to hear a broadcast")
	m.sendText(message.Manager(""), "end")
	m.expectTexts("end")
	m.Wait("the answers", func(h *Heard) bool { return len(h.Returned)+len(h.Confirmed) >= 3 })

	h := m.Heard()
	if !slices.Equal(h.Returned, []string{lost.ID}) || slices.Contains(h.Confirmed, lost.ID) {
		t.Errorf("returned %v, confirmed %v, want %s returned", h.Returned, h.Confirmed, lost.ID)
	}

	wait.True(t, "an empty outbox", func() bool { return m.State().Outbox == 0 })
}

// testAgentKeepsReturnedMessages verifies that an agent keeps its messages for a manager that has no binding yet, and
// delivers them in order later. Messages for other targets must not wait.
func testAgentKeepsReturnedMessages(t *testing.T, w *testEnv) {
	a := w.openClient("shop", "/a", Options{Retry: 300 * time.Millisecond}).awaitConnected()
	for i := range 5 {
		a.sendText(message.Manager("shop"), strconv.Itoa(i))
	}

	a.Wait("a return", func(h *Heard) bool { return len(h.Returned) > 0 }) // later messages may be held already
	a.sendText(message.Manager("shop"), "5")
	a.sendText(a.id.Own(), "others go on")
	a.expectTexts("others go on")
	a.Wait("the confirm", func(h *Heard) bool { return len(h.Confirmed) == 1 })

	if n := a.State().Outbox; n != 6 {
		t.Errorf("%d messages are kept, want 6", n)
	}

	m := w.openClient("", "", Options{})
	m.Bind(message.Manager("shop"))
	m.expectTexts("0", "1", "2", "3", "4", "5")
	a.Wait("the confirms", func(h *Heard) bool { return len(h.Confirmed) == 7 })
}

func testFullOutbox(t *testing.T, w *testEnv) {
	back := w.f.Away(w.t)
	a := w.openClient("shop", "/a", Options{Outbox: 10})
	for i := range 10 {
		a.sendText(a.id.Own(), strconv.Itoa(i))
	}

	if err := a.Publish(a.id.Own(), a.newMessage(&message.Ping{Nonce: "n"})); !errors.Is(err, bus.ErrFull) {
		t.Errorf("the eleventh message: %v", err)
	}

	back()
	a.Wait("room", func(h *Heard) bool { return len(h.Confirmed) == 10 })
	a.sendText(a.id.Own(), "room")
	a.expectTexts("0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "room")
}

// testStatesAreCoalesced verifies that an agent without a broker keeps only the last state of each instance, and that
// the replaced messages are reported as confirmed too.
func testStatesAreCoalesced(t *testing.T, w *testEnv) {
	m := w.connectManager()
	m.Bind(message.Manager("shop"))
	m.awaitBindings()
	a := w.connectAgent("shop", "/a")
	back := w.f.Away(w.t)
	a.Wait("the loss", func(h *Heard) bool { return h.Lost > 0 })

	const n = 50
	for i := range n {
		for _, path := range []string{"/a", "/a/b"} {
			a.publish(message.Manager("shop"), &message.InstanceChanged{
				Path:     path,
				Status:   lifecycle.DeployedStarted,
				StateSeq: uint64(i + 1),
			})
		}
	}

	if s := a.State(); s.Outbox != 2 {
		t.Errorf("%d states wait, want the last of each instance", s.Outbox)
	}

	a.sendText(message.Manager("shop"), "end")
	back()
	m.expectTexts("settled", "end")

	var last []uint64
	for _, d := range m.Heard().Delivered {
		if changed, ok := d.Msg.Body.(*message.InstanceChanged); ok {
			last = append(last, changed.StateSeq)
		}
	}

	if !slices.Equal(last, []uint64{n, n}) {
		t.Errorf("the states %v arrived, want the last one of both", last)
	}

	a.Wait("word of every message", func(h *Heard) bool { return len(h.Confirmed) == 2*n+1 })
}
