package bustest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/message"
)

// testDirectMessages verifies that messages for one agent or for the manager reach only their addressee, in order and
// with an intact envelope, and are confirmed.
func testDirectMessages(t *testing.T, w *testEnv) {
	m := w.connectManager()
	a := w.connectAgent("shop", "/tc-vm 1")
	b := w.connectAgent("shop", "/tc-vm 2")
	m.Bind(message.Manager("shop"))

	for i := range 3 {
		m.sendText(message.Agent("shop", "/tc-vm 1"), fmt.Sprint("a", i))
		m.sendText(message.Agent("shop", "/tc-vm 2"), fmt.Sprint("b", i))
	}

	m.sendText(message.Manager(""), "echo")
	a.expectTexts("a0", "a1", "a2")
	b.expectTexts("b0", "b1", "b2")
	m.expectTexts("echo")
	a.sendText(message.Manager("shop"), "thanks")
	m.expectTexts("echo", "thanks")

	d := a.Heard().Delivered[0]
	if again, err := message.Decode(d.Raw); err != nil || again.ID != d.Msg.ID || d.Again {
		t.Errorf("raw bytes give %v, %v; delivered again: %v", again, err, d.Again)
	}

	if d.Msg.From.Kind != message.FromManager || d.Msg.Domain != w.domain {
		t.Errorf("the envelope became %+v", d.Msg)
	}

	m.Wait("confirms", func(h *Heard) bool { return len(h.Confirmed) == 7 })
}

// testBroadcast verifies that a message for the importers of a prefix reaches all its subscribers, but not the
// subscribers of the other direction or of another application.
func testBroadcast(_ *testing.T, w *testEnv) {
	exporter := w.connectAgent("shop", "/db")
	one := w.connectAgent("shop", "/one")
	two := w.connectAgent("shop", "/two")
	deaf := w.connectAgent("shop", "/deaf")
	stranger := w.connectAgent("other", "/deaf") // an agent has no permissions outside of its application
	to := message.Importers("shop", "MySQL", false)
	one.Bind(to)
	two.Bind(to)
	deaf.Bind(message.Exporters("shop", "MySQL", false)) // the other direction
	stranger.Bind(message.Importers("other", "MySQL", false))

	for _, c := range []*client{one, two, deaf, stranger} {
		c.awaitBindings()
	}

	exporter.sendText(to, "here")
	one.expectTexts("settled", "here")
	two.expectTexts("settled", "here")
	exporter.sendText(message.Agent("shop", "/deaf"), "direct")
	deaf.expectTexts("settled", "direct")
	stranger.sendText(stranger.id.Own(), "end")
	stranger.expectTexts("settled", "end")
}

// awaitBindings waits until the client's earlier bindings exist. It relies on a message that the client sends to itself
// being processed after them (MS-24).
func (c *client) awaitBindings() {
	c.w.t.Helper()
	own := c.id.Own()
	c.sendText(own, "settled")
	c.Wait("a message to itself", func(h *Heard) bool { return slices.Contains(h.Texts(), "settled") })
}

func testExternalPrefixes(_ *testing.T, w *testEnv) {
	erp := w.connectAgent("erp", "/db")
	shop := w.connectAgent("shop", "/web")
	to := message.Importers("shop", "Lamp", true)
	shop.Bind(to)
	shop.awaitBindings()
	erp.sendText(message.Importers("erp", "Lamp", false), "internal")
	erp.sendText(message.Importers("erp", "Lamp", true), "external")
	shop.expectTexts("settled", "external")
}

func testDomainsAreIsolated(_ *testing.T, w *testEnv) {
	other := &testEnv{t: w.t, f: w.f, domain: newDomain()}
	to := message.Importers("shop", "P", false)
	here := w.connectAgent("shop", "/a")
	there := other.connectAgent("shop", "/a")
	for _, c := range []*client{here, there} {
		c.Bind(to)
		c.awaitBindings()
	}

	m := w.connectManager()
	m.sendText(to, "all")
	m.sendText(message.Agent("shop", "/a"), "one")
	here.expectTexts("settled", "all", "one")
	there.sendText(there.id.Own(), "end")
	there.expectTexts("settled", "end")
}

// testSpecialNames verifies that applications, paths and prefixes are not confused if their names are very long, or
// contain dots, wildcards, spaces or characters outside of ASCII.
func testSpecialNames(_ *testing.T, w *testEnv) {
	long := strings.Repeat("x", 297)
	paths := []string{
		"/a.b/c", "/a/b.c", "/a b", "/a%20b", "/#", "/*", "/" + long + "1", "/" + long + "2", "/é", "/a/b/c",
	}
	prefixes := []string{"*", "#", "a.b", "a", "a.*", "a b", "export", long + "1", long + "2"}
	m := w.connectManager()

	var agents []*client
	for _, app := range []string{"shop", "sh.op", "*"} {
		for i, path := range paths {
			if app != "shop" && i > 2 {
				break
			}
			a := w.connectAgent(app, path)
			a.Bind(message.Importers(app, prefixes[i%len(prefixes)], false))
			a.Bind(message.Exporters("", prefixes[i%len(prefixes)], true))
			agents = append(agents, a)
		}
	}

	for _, a := range agents {
		a.awaitBindings()
	}

	for i, a := range agents {
		m.sendText(a.id.Own(), fmt.Sprint("to ", i))
	}

	for _, prefix := range prefixes {
		m.sendText(message.Importers("shop", prefix, false), "import "+prefix)
		m.sendText(message.Exporters("", prefix, true), "export "+prefix)
	}

	for _, a := range agents {
		m.sendText(a.id.Own(), "end")
	}

	for i, a := range agents {
		prefix := prefixes[i%len(paths)%len(prefixes)]
		if a.id.App != "shop" {
			prefix = prefixes[(i-len(paths))%3]
			a.expectTexts("settled", fmt.Sprint("to ", i), "export "+prefix, "end")
			continue
		}
		a.expectTexts("settled", fmt.Sprint("to ", i), "import "+prefix, "export "+prefix, "end")
	}
}

// testOrderPerSender verifies that the messages of each of several concurrent senders arrive, and are confirmed, in the
// order in which they were sent.
func testOrderPerSender(t *testing.T, w *testEnv) {
	const each = 400
	m := w.connectManager()
	m.Bind(message.Manager("shop"))
	m.awaitBindings()

	senders := []*client{w.connectAgent("shop", "/1"), w.connectAgent("shop", "/2"), w.connectAgent("shop", "/3")}
	done := make(chan bool)
	for i, s := range senders {
		go func() {
			defer func() { done <- true }()
			for n := range each {
				if err := s.Publish(message.Manager("shop"),
					s.newMessage(&message.Ping{Text: fmt.Sprintf("%d %04d", i, n), Nonce: "n"})); err != nil {
					t.Error(err)
				}
			}
		}()
	}

	for range senders {
		<-done
	}

	m.Wait("all messages", func(h *Heard) bool { return len(h.Delivered) >= 1+len(senders)*each })
	next := map[byte]string{}
	for _, text := range m.Heard().Texts()[1:] {
		if text <= next[text[0]] {
			t.Errorf("%q came after %q", text, next[text[0]])
		}
		next[text[0]] = text
	}

	for _, s := range senders {
		s.Wait("confirms", func(h *Heard) bool { return len(h.Confirmed) == each })
		if ids := s.Heard().Confirmed; !slices.IsSorted(ids) {
			t.Error("confirms are told out of order")
		}
	}
}

func testBindThenPublish(_ *testing.T, w *testEnv) {
	const times = 150
	a := w.connectAgent("shop", "/a")
	var want []string
	for i := range times {
		to := message.Importers("shop", fmt.Sprint("P", i), i%3 == 0)
		a.Bind(to)
		if i%5 == 0 {
			a.Bind(message.Exporters("shop", fmt.Sprint("Q", i), false))
		}
		a.sendText(to, fmt.Sprint(i))
		want = append(want, fmt.Sprint(i))
	}

	a.expectTexts(want...)
}

// testBindingsAreCounted verifies that a subscription lasts until Unbind has been called as often as Bind, and that an
// additional Unbind has no effect.
func testBindingsAreCounted(_ *testing.T, w *testEnv) {
	a := w.connectAgent("shop", "/a")
	to := message.Importers("shop", "P", false)
	a.Unbind(to) // an additional Unbind has no effect
	a.Bind(to)
	a.Bind(to)
	a.Unbind(to)
	a.sendText(to, "still")
	a.Unbind(to)
	a.sendText(to, "never")
	a.Bind(to)
	a.Unbind(to)
	a.sendText(to, "never")
	a.Unbind(to)
	a.Bind(to)
	a.sendText(to, "anew")
	a.awaitBindings()
	a.expectTexts("still", "anew", "settled")
}

// testBindingsSurviveReconnect verifies that a client has the right subscriptions after it reconnects, including the
// changes that it made without a connection.
func testBindingsSurviveReconnect(_ *testing.T, w *testEnv) {
	a := w.connectAgent("shop", "/a")
	kept := message.Importers("shop", "P", false)
	gone := message.Importers("shop", "Q", false)
	late := message.Importers("shop", "R", true)

	a.Bind(kept)
	a.Bind(gone)
	a.awaitBindings()

	back := w.f.Away(w.t)
	a.Wait("the loss", func(h *Heard) bool { return h.Lost > 0 })
	a.Unbind(gone)
	a.Bind(late)
	a.Unbind(kept)
	a.Bind(kept)
	a.sendText(late, "late")
	back()
	a.Wait("the connection", func(h *Heard) bool { return h.Connected > 1 })
	a.sendText(gone, "gone")
	a.sendText(kept, "kept")
	a.expectTexts("settled", "late", "kept")
}
