package bustest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/message"
)

// testBadMessages verifies that oversized, malformed and invalid messages become dead letters with the right reasons,
// and are neither passed to the client nor delivered again.
func testBadMessages(t *testing.T, w *testEnv) {
	m := w.connectManager()
	a := w.connectAgent("shop", "/a")

	good, err := message.Encode(m.newMessage(&message.Ping{Text: "good", Nonce: "n"}))
	if err != nil {
		t.Fatal(err)
	}

	text := string(good)
	cases := []struct{ reason, body string }{
		{"size", `"` + strings.Repeat("x", message.MaxBytes) + `"`},
		{"syntax", text[:len(text)/2]},
		{"syntax", "not JSON"},
		{"syntax", "\xff\xfe\x00"},
		{"syntax", ""},
		{"version", strings.Replace(text, `"v":1`, `"v":2`, 1)},
		{"schema", strings.Replace(text, `"id":"`, `"id":"x`, 1)},
		{"syntax", strings.Replace(text, `"v":1`, `"v":1,"v":1`, 1)},
		{"syntax", `{"v":1,"body":` + strings.Repeat("[", 100) + strings.Repeat("]", 100) + `}`},
	}

	var want []string
	for _, c := range cases {
		w.f.Publish(t, w.domain, a.id.Own(), []byte(c.body))
		want = append(want, c.reason)
	}

	m.sendText(a.id.Own(), "end")
	a.expectTexts("end")
	wait.True(t, "the dead letters", func() bool { return len(w.f.Dead(t, w.domain)) >= len(want) })

	if got := w.f.Dead(t, w.domain); !slices.Equal(got, want) {
		t.Errorf("the dead letters have the reasons %v, want %v", got, want)
	}

	a.close() // they were acknowledged, so they are not delivered again
	b := w.connectAgent("shop", "/a")
	m.sendText(b.id.Own(), "new")
	b.expectTexts("new")
}

// testIgnoredMessages verifies that a client does not get messages that have expired, have an unknown type or belong to
// another domain.
func testIgnoredMessages(t *testing.T, w *testEnv) {
	m := w.connectManager()
	a := w.connectAgent("shop", "/a")
	a.close()

	encode := func(change func(*message.Envelope)) []byte {
		msg := m.newMessage(&message.Ping{Text: "never", Nonce: "n"})
		change(msg)

		body, err := message.Encode(msg)
		if err != nil {
			t.Fatal(err)
		}

		return body
	}

	odd := encode(func(*message.Envelope) {})
	w.f.Publish(t, w.domain, a.id.Own(), []byte(strings.Replace(string(odd), `"type":"ping"`, `"type":"odd.type"`, 1)))
	w.f.Publish(t, w.domain, a.id.Own(), encode(func(e *message.Envelope) { e.Domain = "elsewhere" }))
	w.f.Publish(t, w.domain, a.id.Own(), encode(func(e *message.Envelope) { e.Expires = time.Now().Add(-time.Second) }))

	short := m.newMessage(&message.Ping{Text: "never", Nonce: "n"})
	short.Expires = time.Now().Add(30 * time.Millisecond)
	if err := m.Publish(a.id.Own(), short); err != nil {
		t.Fatal(err)
	}

	wait.True(t, "the end of its time", func() bool { return short.Expired(time.Now()) })
	m.sendText(a.id.Own(), "end")
	m.Wait("the confirms", func(h *Heard) bool { return len(h.Confirmed) == 2 })

	b := w.connectAgent("shop", "/a")
	b.expectTexts("end")
	if n := len(b.Heard().Delivered); n != 1 {
		t.Errorf("%d messages were handed over, want 1", n)
	}
}

// testCloseFlushesOutbox verifies that Close waits until the published messages are confirmed, and that Publish then
// returns bus.ErrClosed.
func testCloseFlushesOutbox(_ *testing.T, w *testEnv) {
	m := w.connectManager()
	m.Bind(message.Manager("shop"))
	m.awaitBindings()

	a := w.connectAgent("shop", "/a")
	want := []string{"settled"}
	for i := range 500 {
		a.sendText(message.Manager("shop"), strconv.Itoa(i))
		want = append(want, strconv.Itoa(i))
	}

	a.close()

	if h := a.Heard(); len(h.Confirmed) != 500 {
		w.t.Errorf("%d messages were confirmed when Close returned, want 500", len(h.Confirmed))
	}

	m.expectTexts(want...)

	if err := a.Publish(a.id.Own(), a.newMessage(&message.Ping{Nonce: "n"})); !errors.Is(err, bus.ErrClosed) {
		w.t.Errorf("publish after Close: %v", err)
	}

	if s := a.State().Status; s != bus.Closed {
		w.t.Errorf("after Close the status is %v", s)
	}
}

func testCloseHonoursContext(t *testing.T, w *testEnv) {
	defer w.f.Away(t)()

	a := w.openClient("shop", "/a", Options{})
	a.sendText(a.id.Own(), "too late")
	ctx, cancel := contextWithTimeout(50 * time.Millisecond)
	defer cancel()

	if err := a.Close(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("close without a broker: %v", err)
	}
}

// testSlowConsumer verifies that a blocked consumer delays neither the publisher nor another consumer, and later gets
// all its messages in order.
func testSlowConsumer(t *testing.T, w *testEnv) {
	gate := make(chan struct{})
	m := w.connectManager()
	slow := w.connectAgent("shop", "/slow", func(e *Recorder) {
		e.Keep = func(bus.Delivery) bool {
			<-gate
			return false
		}
	})

	quick := w.connectAgent("shop", "/quick")
	const n = 600

	want := []string{"settled"}
	quick.awaitBindings()
	for i := range n {
		m.sendText(slow.id.Own(), strconv.Itoa(i))
		m.sendText(quick.id.Own(), strconv.Itoa(i))
		want = append(want, strconv.Itoa(i))
	}

	quick.expectTexts(want...)
	m.Wait("the confirms", func(h *Heard) bool { return len(h.Confirmed) == 2*n })
	close(gate)
	slow.expectTexts(want[1:]...)

	if t.Failed() {
		t.Log("the slow consumer delayed another client")
	}
}

// testIdentityConflict verifies that a second client with the same identity reports bus.ErrConflict and gets no
// messages, and that it takes over when the first client closes.
func testIdentityConflict(t *testing.T, w *testEnv) {
	m := w.connectManager()
	first := w.connectAgent("shop", "/a")

	second := w.openClient("shop", "/a", Options{Conflict: 300 * time.Millisecond})
	second.Wait("the conflict", func(h *Heard) bool { return len(h.Failed) > 0 })
	if err := second.Heard().Failed[0]; !errors.Is(err, bus.ErrConflict) || !strings.Contains(err.Error(), "shop:/a") {
		t.Errorf("the second client says %q", err)
	}

	if s := second.State(); s.Status != bus.Failing || s.Reason == "" {
		t.Errorf("the second client is %+v", s)
	}

	for i := range 20 {
		m.sendText(first.id.Own(), fmt.Sprint(i))
	}

	first.Wait("all", func(h *Heard) bool { return len(h.Delivered) == 20 })

	if h := second.Heard(); len(h.Delivered) > 0 || h.Connected > 0 {
		t.Errorf("the second client got %d messages, was connected %d times", len(h.Delivered), h.Connected)
	}

	first.close()
	second.awaitConnected()
	m.sendText(second.id.Own(), "taken over")
	second.expectTexts("taken over")
}

// testDeletions verifies that DeleteAgent and DeleteApplication are idempotent and keep the manager connected, and that
// the agent can connect again afterwards. Without a broker, DeleteAgent must fail at its deadline.
func testDeletions(t *testing.T, w *testEnv) {
	m := w.connectManager()
	a := w.connectAgent("shop", "/a")
	m.sendText(a.id.Own(), "one")
	a.expectTexts("one")
	a.close()
	ctx, cancel := contextWithTimeout(waitTimeout)
	defer cancel()
	for range 2 { // the second call must succeed too
		if err := m.DeleteAgent(ctx, "shop", "/a"); err != nil {
			t.Errorf("delete the queue: %v", err)
		}
	}
	m.sendText(a.id.Own(), "lost")
	m.Wait("the return", func(h *Heard) bool { return len(h.Returned) == 1 })
	for range 2 {
		if err := m.DeleteApplication(ctx, "shop"); err != nil {
			t.Errorf("delete the exchange: %v", err)
		}
	}
	m.sendText(message.Importers("shop", "P", false), "to nobody")
	m.sendText(message.Manager(""), "alive")
	m.expectTexts("alive")
	if m.Heard().Lost > 0 {
		t.Error("the manager lost its connection")
	}
	again := w.connectAgent("shop", "/a")
	m.sendText(again.id.Own(), "two")
	again.expectTexts("two")

	back := w.f.Away(t)
	m.Wait("the loss", func(h *Heard) bool { return h.Lost > 0 })
	soon, stop := contextWithTimeout(30 * time.Millisecond)
	defer stop()
	if err := m.DeleteAgent(soon, "shop", "/b"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("delete without a broker: %v", err)
	}
	back()
}

func testInvalidMessagesAreRefused(t *testing.T, w *testEnv) {
	a := w.connectAgent("shop", "/a")
	err := a.Publish(a.id.Own(), a.newMessage(&message.Ping{Text: strings.Repeat("x", message.MaxBytes), Nonce: "n"}))
	if !errors.Is(err, message.ErrSize) {
		t.Errorf("a message that is too large: %v", err)
	}
	if !errors.Is(a.Publish(a.id.Own(), a.newMessage(&message.Ping{Text: "\x00", Nonce: "n"})), message.ErrSchema) {
		t.Error("a message with NUL was taken")
	}

	large := strings.Repeat("é", 400_000) // needs several frames
	a.sendText(a.id.Own(), large)
	a.expectTexts(large)
}
