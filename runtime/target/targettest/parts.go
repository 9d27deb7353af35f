package targettest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// testComesUp checks that Converge brings a machine up and reports its ID and its progress, and that a second call
// finds the same machine.
func testComesUp(b *bench) {
	s := b.spec("/vm", 1)
	told := 0

	kept := ""
	o := b.Options
	o.Created = func(m target.Machine) error {
		kept = m.ID
		return nil
	}

	o.Tell = func(target.Progress) { told++ }

	m, err := target.Converge(b.ctx(), b.New(b.T), s, target.Up, o)
	if err != nil || m.Phase != target.Running {
		b.Fatalf("the machine is %s: %v", m.Phase, err)
	}

	if kept != m.ID || told < 3 {
		b.Errorf("the id that was told is %q, the machine's is %q; %d steps were told", kept, m.ID, told)
	}

	again := b.bringUp(s)
	if again.ID != m.ID || again.Address != m.Address {
		b.Errorf("the same machine is %+v, then %+v", m, again)
	}

	b.tearDown(s)
	b.assertNothingLeft()
}

// testCreatedTwice checks that repeated calls of Create with one key return the same machine, both before and after it
// runs.
func testCreatedTwice(b *bench) {
	s := b.spec("/vm", 1)
	ctx := b.ctx()
	first, err := b.New(b.T).Create(ctx, s)
	if err != nil {
		b.Fatalf("create: %v", err)
	}

	second, err := b.New(b.T).Create(ctx, s)
	if err != nil {
		b.Fatalf("create again: %v", err)
	}

	m := b.bringUp(s)

	third, err := b.New(b.T).Create(ctx, s)
	if err != nil {
		b.Fatalf("create what runs: %v", err)
	}

	for _, other := range []target.Machine{second, m, third} {
		if first.ID == "" || other.ID != first.ID {
			b.Errorf("one key gave the machines %q, %q", first.ID, other.ID)
		}
	}

	b.awaitMachines(1)
	b.tearDown(s)
	b.assertNothingLeft()
}

// testConcurrentCreation checks that concurrent calls of Create on two handlers create only one machine. A call may
// fail with an error that allows a retry.
func testConcurrentCreation(b *bench) {
	const callers = 8
	s := b.spec("/vm", 1)
	ctx := b.ctx()

	handlers := []target.Handler{b.New(b.T), b.New(b.T)}
	ids := make([]string, callers)
	errs := make([]error, callers)
	var all sync.WaitGroup
	for i := range callers {
		all.Go(func() {
			var m target.Machine
			m, errs[i] = handlers[i%len(handlers)].Create(ctx, s)
			ids[i] = m.ID
		})
	}

	all.Wait()
	m := b.bringUp(s)
	for i := range callers {
		// A call may be refused during another one, but must not create a second machine.
		if (errs[i] == nil && ids[i] != m.ID) || (errs[i] != nil && !target.MayRetry(errs[i])) {
			b.Errorf("caller %d got %q, %v; the machine is %s", i, ids[i], errs[i], m.ID)
		}
	}

	b.awaitMachines(1)
	b.tearDown(s)
	b.assertNothingLeft()
}

// testDestroyedTwice checks that Destroy succeeds for a machine that never existed or is already gone, and that a
// destroyed machine is Absent.
func testDestroyedTwice(b *bench) {
	s := b.spec("/vm", 1)
	ctx := b.ctx()
	if err := b.New(b.T).Destroy(ctx, s); err != nil {
		b.Errorf("destroy what never was: %v", err)
	}

	s.ID = b.bringUp(s).ID
	b.tearDown(s)

	for range 2 {
		if err := b.New(b.T).Destroy(ctx, s); err != nil {
			b.Errorf("destroy what is gone: %v", err)
		}
	}

	m, err := b.New(b.T).Observe(ctx, s)
	if err != nil || m.Phase != target.Absent || m.Key != s.Key {
		b.Errorf("what is gone is %+v, %v", m, err)
	}

	b.assertNothingLeft()
}

// testDestroyedWhileCreated checks that nothing is left when a machine is destroyed during or immediately after its
// creation.
func testDestroyedWhileCreated(b *bench) {
	ctx := b.ctx()
	for n := range 5 {
		s := b.spec(fmt.Sprintf("/vm%d", n), 1)
		var both sync.WaitGroup
		both.Go(func() {
			_, err := b.New(b.T).Create(ctx, s)
			if err != nil && !target.MayRetry(err) {
				b.Errorf("create while it is destroyed: %v", err)
			}
		})

		both.Go(func() {
			if err := b.New(b.T).Destroy(ctx, s); err != nil && !target.MayRetry(err) {
				b.Errorf("destroy while it is created: %v", err)
			}
		})

		both.Wait()
		b.tearDown(s)
	}

	s := b.spec("/vm", 1)
	if _, err := b.New(b.T).Create(ctx, s); err != nil {
		b.Fatal(err)
	}

	b.tearDown(s) // it had no time to run
	b.assertNothingLeft()
}

// testGenerations checks that two generations of one instance are separate machines.
func testGenerations(b *bench) {
	one := b.spec("/vm", 1)
	two := b.spec("/vm", 2)
	first := b.bringUp(one)
	second := b.bringUp(two)
	if first.ID == second.ID {
		b.Errorf("two generations are one machine, %s", first.ID)
	}

	b.awaitMachines(2)
	b.tearDown(one)

	if m := b.awaitMachines(1)[0]; m.Key != two.Key || m.ID != second.ID {
		b.Errorf("the second generation is %+v after the first was destroyed", m)
	}

	b.bringUp(two)
	b.tearDown(two)
	b.assertNothingLeft()
}

// testNestedMachines checks that a machine inside another one is a separate machine, or is refused as invalid if the
// handler does not support nesting.
func testNestedMachines(b *bench) {
	outer := b.spec("/vm", 1)
	inner := b.spec("/vm/docker", 1)

	h := b.New(b.T)
	if !h.Describe().Nested {
		_, err := h.Create(b.ctx(), inner)
		b.assertClass(err, target.Invalid, inner.Key.Scope)
		b.assertNothingLeft()
		return
	}

	a := b.bringUp(outer)
	c := b.bringUp(inner)
	if a.ID == c.ID {
		b.Errorf("a machine on a machine is the same machine, %s", a.ID)
	}

	b.tearDown(inner)
	b.bringUp(outer)
	b.tearDown(outer)
	b.assertNothingLeft()
}

// testList checks that List returns the complete labels of machines, and only the machines of the given domain.
func testList(b *bench) {
	scopes := []string{"/vm", "/vm2", "/Vm with blanks, \"quotes\" 'n accents é", "/" + strings.Repeat("long", 40)}

	began := time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC)
	origin := target.Origin{Manager: "laptop", Environment: "staging", Began: began, Expires: began.Add(8 * time.Hour)}
	want := map[target.Key]string{}
	var specs []target.Spec
	for _, scope := range scopes {
		s := b.spec(scope, 3)
		s.Origin = origin
		want[s.Key] = b.bringUp(s).ID
		specs = append(specs, s)
	}

	other := b.spec("/vm", 3)
	other.Key.Domain += "-elsewhere"
	otherID := b.bringUp(other).ID

	for _, m := range b.awaitMachines(len(scopes)) {
		if want[m.Key] != m.ID || m.Phase != target.Running || m.Origin != origin {
			b.Errorf("listed: %+v; want one of %v", m, want)
		}
	}

	everything, err := b.New(b.T).List(b.ctx(), b.Properties, "")

	// other tests may use the same infrastructure
	everything = slices.DeleteFunc(everything, func(m target.Machine) bool {
		return m.Key.Domain != specs[0].Key.Domain && m.Key.Domain != other.Key.Domain
	})
	if err != nil || len(everything) != len(scopes)+1 {
		b.Errorf("all domains together have %d machines, %v", len(everything), err)
	}

	elsewhere, err := b.New(b.T).List(b.ctx(), b.Properties, other.Key.Domain)
	if err != nil || len(elsewhere) != 1 || elsewhere[0].ID != otherID || elsewhere[0].Key != other.Key {
		b.Errorf("the other domain has %+v, %v", elsewhere, err)
	}

	for _, s := range append(specs, other) {
		b.tearDown(s)
	}

	b.assertNothingLeft()
}

// testRelabel checks that List returns the new expiry of a machine after Relabel.
func testRelabel(b *bench) {
	relabeler := b.New(b.T).(target.Relabeler)
	s := b.spec("/vm", 1)
	s.Origin = target.Origin{
		Manager:     "laptop",
		Environment: "staging",
		Expires:     time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC),
	}

	b.bringUp(s)
	s.Origin.Expires = s.Origin.Expires.Add(time.Hour)

	if err := relabeler.Relabel(b.ctx(), s); err != nil {
		b.Fatal(err)
	}

	if m := b.awaitMachines(1)[0]; m.Origin != s.Origin || m.Key != s.Key {
		b.Errorf("the labels are those of %+v", m)
	}

	b.tearDown(s)
	b.assertNothingLeft()
}

func testUserData(b *bench) {
	s := b.spec("/vm", 1)
	s.UserData += "quotes = ' \" ` $(rm -rf /tmp/x) ${HOME} \\: \\\\\r\ntab\there = é ☃ \U0001F600\n# " +
		strings.Repeat("0123456789abcdef", 512) + "\nno end of line"

	m := b.bringUp(s)
	if got := b.UserData(b.T, m); got != s.UserData {
		b.Errorf("the agent reads %q, it was told %q", got, s.UserData)
	}

	b.tearDown(s)
	b.assertNothingLeft()
}

// testUnreachable checks that a machine counts as unknown, not as absent, while the infrastructure is unreachable.
func testUnreachable(b *bench) {
	s := b.spec("/vm", 1)
	s.ID = b.bringUp(s).ID

	properties, see := b.Fixture.Blind(b.T)
	if properties == nil {
		properties = b.Properties
	}

	cut := s
	cut.Properties = properties

	h := b.New(b.T)
	if m, err := h.Observe(b.ctx(), cut); err == nil || m.Phase != target.Unknown {
		b.Errorf("the infrastructure is unreachable, but the machine is %s, %v", m.Phase, err)
	}

	if all, err := h.List(b.ctx(), properties, b.domain()); err == nil {
		b.Errorf("the infrastructure is unreachable, but the list is %+v", all)
	}

	if err := h.Destroy(b.ctx(), cut); err == nil {
		b.Error("the infrastructure is unreachable, but the machine is destroyed")
	}

	see()

	if m := b.bringUp(s); m.ID != s.ID {
		b.Errorf("after it could be seen again, the machine is another one: %s, %s", s.ID, m.ID)
	}

	b.tearDown(s)
	b.assertNothingLeft()
}

// testCancelledCalls checks that, with a cancelled context, Observe returns either Running or Unknown for a running
// machine, and Converge fails.
func testCancelledCalls(b *bench) {
	s := b.spec("/vm", 1)
	s.ID = b.bringUp(s).ID
	ctx, cancel := context.WithCancel(context.Background())
	cancel()

	h := b.New(b.T)
	if m, err := h.Observe(ctx, s); (err == nil && m.Phase != target.Running) ||
		(err != nil && m.Phase != target.Unknown) {
		b.Errorf("a cancelled Observe returns %s, %v", m.Phase, err)
	}

	for _, goal := range []target.Goal{target.Up, target.Gone} {
		if _, err := target.Converge(ctx, h, s, goal, b.Options); err == nil {
			b.Errorf("a cancelled convergence to %s returns no error", goal)
		}
	}

	b.bringUp(s)
	b.tearDown(s)
	b.assertNothingLeft()
}

// testErrorClasses checks, for each failure that the fixture can provoke, that Create returns an error of the matching
// class.
func testErrorClasses(b *bench) {
	for _, class := range []target.Class{
		target.Credentials, target.Quota, target.NotFound, target.Conflict,
		target.Invalid, target.Throttled, target.Unavailable, target.Timeout,
	} {
		provoke := b.Failures[class]
		if provoke == nil {
			continue
		}

		b.Run(class.String(), func(t *testing.T) {
			in := &bench{T: t, Fixture: b.Fixture}
			s := in.spec("/vm", 1)
			properties, undo := provoke(t)
			if properties != nil {
				s.Properties = properties
			}

			_, err := in.New(t).Create(in.ctx(), s)
			in.assertClass(err, class, s.Key.Scope)
			undo()
			s.Properties = in.Properties
			in.tearDown(s)
			in.assertNothingLeft()
		})
	}
}

// testStoppedMachine checks that a stopped machine runs again under the same id.
func testStoppedMachine(b *bench) {
	s := b.spec("/vm", 1)
	s.ID = b.bringUp(s).ID
	b.Stop(b.T, s)

	m, err := b.New(b.T).Observe(b.ctx(), s)
	if err != nil || m.Phase != target.Stopped || m.ID != s.ID {
		b.Errorf("the stopped machine is %+v, %v", m, err)
	}

	if m := b.bringUp(s); m.ID != s.ID {
		b.Errorf("the machine came back as another one: %s, %s", s.ID, m.ID)
	}

	b.tearDown(s)
	b.assertNothingLeft()
}

// testCleanUp checks that the result of List is enough to destroy all machines.
func testCleanUp(b *bench) {
	for n := range 5 {
		if _, err := b.New(b.T).Create(b.ctx(), b.spec(fmt.Sprintf("/vm%d", n), 1)); err != nil {
			b.Fatal(err)
		}
	}

	for _, m := range b.awaitMachines(5) {
		// Only the result of the list is known, as after the loss of the manager's data.
		b.tearDown(target.Spec{Key: m.Key, ID: m.ID, Properties: b.Properties})
	}

	b.assertNothingLeft()
}
