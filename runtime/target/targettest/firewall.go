package targettest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

// unusedShared returns the resources that the machines of the tests shared, and that none of them uses any more.
func (b *bench) unusedShared() []target.Leftover {
	b.Helper()

	cleaner, ok := b.New(b.T).(target.Cleaner)
	if !ok || (!b.Shares && !target.OverSSH(b.Properties)) {
		return nil
	}

	all, err := cleaner.Leftovers(b.ctx(), b.Properties, "")
	if err != nil {
		b.Fatalf("list the leftovers: %v", err)
	}

	return slices.DeleteFunc(all, func(l target.Leftover) bool {
		return l.Key.Scope != "" || !strings.HasPrefix(l.Key.Domain, b.domain())
	})
}

// removeShared tries once to remove the unused shared resources. "roboconf down" does that repeatedly.
func (b *bench) removeShared() {
	b.Helper()
	for _, l := range b.unusedShared() {
		if err := b.New(b.T).(target.Cleaner).Remove(b.ctx(), b.Properties, l); err != nil && !target.MayRetry(err) {
			b.Fatalf("remove %+v: %v", l, err)
		}
	}
}

// specWithPorts returns the spec of a machine whose ports are open to the sources in allow.
func (b *bench) specWithPorts(scope, ports, allow string) target.Spec {
	s := b.spec(scope, 1)
	s.Properties = maps.Clone(s.Properties)
	s.Properties[target.PortsKey] = ports
	s.Properties[target.AllowKey] = allow
	return s
}

func (b *bench) assertOpen(m target.Machine, want ...string) {
	b.Helper()
	slices.Sort(want)
	b.eventually("the firewall of "+m.Key.Scope, func() error {
		if got := slices.Sorted(slices.Values(b.Open(b.T, m))); !slices.Equal(got, want) {
			return fmt.Errorf("it opens %q, not %q", got, want)
		}
		return nil
	})
}

// testFirewall checks that only SSH and the published ports of a machine are open.
func testFirewall(b *bench) {
	web := b.specWithPorts("/web", "80:80, 53:53/udp", "192.0.2.0/24")
	db := b.specWithPorts("/db", "", "192.0.2.0/24")
	first := b.bringUp(web)
	second := b.bringUp(db)

	b.assertOpen(first, "22 from 192.0.2.0/24", "53/udp from 192.0.2.0/24", "80 from 192.0.2.0/24")
	b.assertOpen(second, "22 from 192.0.2.0/24")
	b.tearDown(db)

	if unused := b.unusedShared(); slices.ContainsFunc(unused, func(l target.Leftover) bool { return l.Kept }) {
		b.Errorf("what machines share is kept: %+v", unused)
	}

	b.removeShared()
	b.assertOpen(first, "22 from 192.0.2.0/24", "53/udp from 192.0.2.0/24", "80 from 192.0.2.0/24")
	b.tearDown(web)
	b.assertNothingLeft()
}

// forEachCrashPoint calls try with n = 0, 1, 2 and so on, until the process no longer dies.
func (b *bench) forEachCrashPoint(op Op, try func(b *bench, n int) (died bool)) {
	b.Run(string(op), func(t *testing.T) {
		in := &bench{T: t, Fixture: b.Fixture}
		for n := 0; try(in, n); n++ {
			if t.Failed() || n == maxSteps {
				t.Fatalf("cut %d of %s", n, op)
			}
		}
	})
}

// testFirewallCrashes kills a process before each step of a change and of the removal of a firewall.
func testFirewallCrashes(b *bench) {
	b.forEachCrashPoint(OpRelabel, func(b *bench, n int) bool {
		m := b.bringUp(b.specWithPorts("/web", "80:80", "192.0.2.0/24"))
		before := len(b.Left(b.T))
		changed := b.specWithPorts("/web", "443:443", "198.51.100.7")
		changed.ID = m.ID

		died := b.Dying(b.T, n, OpRelabel, changed)
		b.eventually("the change", func() error { return Do(b.ctx(), b.New(b.T), OpRelabel, changed) })
		b.assertOpen(m, "22 from 198.51.100.7/32", "443 from 198.51.100.7/32")

		if left := b.Left(b.T); len(left) > before {
			b.Errorf("there were %d resources, now there are %q", before, left)
		}

		b.tearDown(changed)
		b.assertNothingLeft()
		return died
	})

	b.forEachCrashPoint(OpClean, func(b *bench, n int) bool {
		s := b.specWithPorts("/web", "80:80", "192.0.2.0/24")
		b.bringUp(s)
		b.tearDown(s)
		died := b.Dying(b.T, n, OpClean, s)
		b.assertNothingLeft()

		return died
	})
}
