//go:build e2e

package ec2_test

import (
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// recorder is a hypervisor whose guests only remember what was done to them.
type recorder struct{ addresses atomic.Uint32 }

func (r *recorder) next() netip.Addr {
	return netip.AddrFrom4([4]byte{192, 0, 2, byte(r.addresses.Add(1))})
}

func (r *recorder) Boot(userData []byte) (cloudtest.Guest, error) {
	return &guest{recorder: r, userData: string(userData), private: r.next(), public: r.next()}, nil
}

type guest struct {
	recorder *recorder
	userData string

	mu               sync.Mutex
	private, public  netip.Addr
	rules            []cloudtest.Rule
	stopped, removed bool
}

func (g *guest) with(do func()) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	do()
	return nil
}

func (g *guest) Addresses() (private, public netip.Addr) {
	_ = g.with(func() { private, public = g.private, g.public })
	return private, public
}

func (g *guest) Running() (running bool) {
	_ = g.with(func() { running = !g.stopped && !g.removed })
	return running
}

func (g *guest) Start(move bool) error {
	return g.with(func() {
		g.stopped = false
		if move {
			g.public = g.recorder.next()
		}
	})
}

func (g *guest) Admit(rules []cloudtest.Rule) error { return g.with(func() { g.rules = rules }) }
func (g *guest) Stop() error                        { return g.with(func() { g.stopped = true }) }
func (g *guest) Remove() error                      { return g.with(func() { g.removed = true }) }
func (g *guest) Console() string                    { return "read " + g.userData }

// The fake gives the guests of a hypervisor the rules of their groups, and shows their power as Amazon would.
func TestGuests(t *testing.T) {
	t.Parallel()
	a := accountOf(t, nil, ec2test.Start(t, &recorder{}))
	h := newHandler(t)
	web := spec("/web", a.with("connect", "ssh", "machine.ports", "80:80"))
	db := spec("/db", a.with("connect", "ssh"))
	db.EndsItself = true
	web.ID, db.ID = up(t, web).ID, up(t, db).ID
	front := a.Guest(web.ID).(*guest)
	back := a.Guest(db.ID).(*guest)
	member := func(g *guest) cloudtest.Rule { return cloudtest.Rule{From: netip.PrefixFrom(g.private, 32)} }
	port := func(n uint16) cloudtest.Rule {
		return cloudtest.Rule{From: netip.MustParsePrefix("0.0.0.0/0"), Protocol: "tcp", First: n, Last: n}
	}
	admits := func(g *guest, want ...cloudtest.Rule) {
		t.Helper()
		var got []cloudtest.Rule
		_ = g.with(func() { got = g.rules })
		if !slices.Equal(got, want) {
			t.Errorf("the rules are %v, want %v", got, want)
		}
	}
	admits(front, member(front), member(back), port(22), port(80))
	admits(back, member(front), member(back), port(22))
	if text, err := h.Console(t.Context(), web); err != nil || text != "read "+web.UserData {
		t.Errorf("the console has %q, %v", text, err)
	}

	_, before := front.Addresses()
	_ = front.Stop()
	_ = back.Stop()
	m := up(t, web)
	if _, now := front.Addresses(); now == before || m.Address != now.String() || !front.Running() {
		t.Errorf("it was at %s, is at %s, and is shown as %+v", before, now, m)
	}
	admits(front, member(front), port(22), port(80))
	if m, err := h.Observe(t.Context(), db); err != nil || (m.Phase != target.Deleting && m.Phase != target.Absent) {
		t.Errorf("a machine with an end has powered off, and is %+v, %v", m, err)
	}
	down(t, web)
	clean(t, a, web.Properties)
	for _, g := range []*guest{front, back} {
		removed := false
		_ = g.with(func() { removed = g.removed })
		if !removed {
			t.Errorf("the guest at %s is left", g.private)
		}
	}
}
