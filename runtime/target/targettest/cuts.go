package targettest

import (
	"fmt"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

// maxSteps stops a test whose operation never completes.
const maxSteps = 120

// testRestarts uses a new handler for each call, to prove that handlers keep no state (TG-111).
func testRestarts(b *bench) {
	s := b.spec("/vm", 1)
	forgetful := &forgetfulHandler{b}
	m, err := target.Converge(b.ctx(), forgetful, s, target.Up, b.Options)
	if err != nil || m.Phase != target.Running {
		b.Fatalf("with a new handler for each call, the machine is %s: %v", m.Phase, err)
	}

	b.awaitMachines(1)

	if m, err = target.Converge(b.ctx(), forgetful, s, target.Gone, b.Options); err != nil || m.Phase != target.Absent {
		b.Fatalf("with a new handler for each call, the machine is %s at the end: %v", m.Phase, err)
	}

	b.assertNothingLeft()
}

// testCrashes kills a process before each step of each operation. Another process must then create or destroy the
// machine completely.
func testCrashes(b *bench) {
	for _, c := range []struct {
		op   Op
		goal target.Goal
	}{
		{OpCreate, target.Up},
		{OpCreate, target.Gone},
		{OpAdvance, target.Up},
		{OpAdvance, target.Gone},
		{OpDestroy, target.Gone},
	} {
		b.Run(fmt.Sprintf("%s, then %s", c.op, c.goal), func(t *testing.T) {
			in := &bench{T: t, Fixture: b.Fixture}
			for n := 0; ; n++ {
				if b.FewCuts {
					n += n / 4 * 2
				}

				if n >= maxSteps {
					t.Fatalf("%s has more than %d steps", c.op, maxSteps)
				}
				if !in.crashAndRecover(n, c.op, c.goal) {
					return
				}
			}
		})
	}
}

// crashAndRecover kills a process before step n of an operation, and checks that another process then reaches the goal.
// It returns true if the process died before the operation was complete.
func (b *bench) crashAndRecover(n int, op Op, goal target.Goal) bool {
	b.Helper()

	s := b.spec(fmt.Sprintf("/vm%d", n), 1)
	switch op {
	case OpAdvance:
		if _, err := b.New(b.T).Create(b.ctx(), s); err != nil {
			b.Fatalf("cut %d: create: %v", n, err)
		}

		if b.Stop != nil {
			b.bringUp(s)
			b.Stop(b.T, s)
		}

	case OpDestroy:
		b.bringUp(s)
	}

	died := b.Dying(b.T, n, op, s)
	m, err := b.New(b.T).Observe(b.ctx(), s)
	if err != nil {
		b.Errorf("cut %d of %s: the state of the machine is unknown: %v", n, op, err)
	}
	if m.Phase != target.Absent && m.Phase != target.Unknown && m.Phase != target.Deleting {
		// a visible machine must also be found by its labels, unless it may be gone before the list is made
		b.awaitMachines(1)
	}

	if goal == target.Up {
		b.bringUp(s)
		b.awaitMachines(1)
	}

	b.tearDown(s)
	b.assertNothingLeft()

	if b.Failed() {
		b.Fatalf("cut %d of %s", n, op)
	}

	return died
}
