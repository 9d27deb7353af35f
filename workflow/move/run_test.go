package move_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/movestate"
	"github.com/roboconf/workbench/workflow/move"
)

const moveID = "move"

// place is a server with a list of writes. It changes its phase by the rules of a real one.
type place struct {
	api.Move
	data        []int
	isRunning   bool
	hasPage     bool // visitors get the maintenance page
	isReachable bool
}

// world implements move.Places. Each step consists of the effects that a real place stores one after the other, and
// clients write to both places after each of them.
type world struct {
	t        *testing.T
	old, new place
	exposed  bool

	isSwitched, isFinished bool
	acknowledged           []int

	effects int
	// interrupt is called before each effect, with its number. An error ends the step.
	interrupt func(effect int) error
}

func newWorld(t *testing.T, exposed bool) *world {
	w := &world{t: t, exposed: exposed, interrupt: func(int) error { return nil }}
	w.old = place{isRunning: true, isReachable: true}
	w.new = place{isReachable: true}

	w.write()
	return w
}

func (w *world) accepts(p *place) bool { return p.isRunning && (!p.hasPage || w.exposed) }

// write sends a write to each place, and checks that at most one of them runs programs.
func (w *world) write() {
	if w.old.isRunning && w.new.isRunning {
		w.t.Fatalf("both places run, in the phases %q and %q", w.old.Phase, w.new.Phase)
	}

	for _, p := range []*place{&w.old, &w.new} {
		if w.accepts(p) {
			w.acknowledged = append(w.acknowledged, len(w.acknowledged))
			p.data = append(p.data, len(w.acknowledged)-1)
		}
	}
}

func (w *world) Observe(context.Context) (move.Facts, error) {
	f := move.Facts{Switched: w.isSwitched, Old: w.old.Move, New: w.new.Move, Exposed: w.exposed}

	switch {
	case !w.new.isReachable:
		f.New = api.Move{}
		return f, &move.Unreachable{IsNew: true, Err: errFault}
	case !w.old.isReachable:
		f.Old = api.Move{}
		return f, &move.Unreachable{Err: errFault}
	}

	return f, nil
}

type effect func() error

func advance(p *place, step api.MoveStep, attempt int) effect {
	return func() (err error) {
		if !p.isReachable {
			return errFault
		}

		p.Move, err = movestate.Advance(p.Move, api.MoveRequest{ID: moveID, Step: step, Attempt: attempt})
		return err
	}
}

func set[T any](field *T, value T) effect {
	return func() error {
		*field = value
		return nil
	}
}

func start(p *place) effect {
	return func() error {
		if !movestate.MayRun(p.Phase) {
			return movestate.ErrOvertaken
		}

		p.isRunning = true
		return nil
	}
}

// copyData returns the effects of a copy. The new place has incomplete data in between.
func (w *world) copyData() []effect {
	var snapshot []int
	var attempt int

	export := func() error {
		snapshot = slices.Clone(w.old.data)
		if w.old.Phase == api.MoveStopped || w.old.Phase == api.MoveLeft {
			attempt = w.old.Attempt
		}
		return nil
	}

	install := func() error {
		if w.new.Phase != api.MoveArriving { // A real place holds its lock from the first effect to the last.
			return movestate.ErrOvertaken
		}

		w.new.data = snapshot
		if attempt == 0 {
			return nil
		}

		return advance(&w.new, movestate.Received, attempt)()
	}

	return []effect{advance(&w.new, movestate.Receive, 0), export, set(&w.new.data, nil), install}
}

func (w *world) effectsOf(step move.Step, f move.Facts) []effect {
	old, new := &w.old, &w.new

	switch step {
	case move.Switch:
		return []effect{set(&w.isSwitched, true)}
	case move.Announce:
		return []effect{advance(old, api.MoveLeave, 0)}
	case move.Prepare:
		return []effect{advance(new, api.MoveArrive, 0)}
	case move.Rehearse:
		return w.copyData()
	case move.Stop:
		return []effect{
			advance(old, api.MoveStop, 0), set(&old.hasPage, true), set(&old.isRunning, false),
			advance(old, movestate.Stopped, 0),
		}
	case move.Copy:
		return w.copyData()
	case move.Admit:
		return []effect{advance(new, api.MoveTry, f.Old.Attempt)}
	case move.Start:
		return []effect{set(&new.hasPage, true), start(new)}
	case move.HandOver:
		return []effect{advance(old, api.MoveHandOver, f.New.Attempt)}
	case move.TakeOver:
		return []effect{advance(new, api.MoveTakeOver, f.Old.Attempt)}
	case move.Open:
		return []effect{advance(new, api.MoveOpen, 0), set(&new.hasPage, false), advance(new, movestate.Opened, 0)}
	case move.Finish:
		return []effect{set(&w.isFinished, true)}
	case move.Revoke:
		return []effect{advance(old, api.MoveRevoke, 0)}
	case move.Withdraw:
		return []effect{
			advance(new, api.MoveWithdraw, 0), set(&new.isRunning, false), advance(new, movestate.Withdrawn, 0),
		}
	case move.Resume:
		return []effect{
			advance(old, api.MoveResume, f.Old.Attempt), start(old), set(&old.hasPage, false),
			advance(old, movestate.Resumed, 0),
		}
	case move.Erase:
		return []effect{advance(new, api.MoveErase, 0), set(&new.data, nil), advance(new, movestate.Erased, 0)}
	case move.Stay:
		return []effect{advance(old, api.MoveStay, 0)}
	case move.Restore:
		return []effect{set(&w.isSwitched, false)}
	}

	return nil
}

func (w *world) Take(_ context.Context, step move.Step, f move.Facts) error {
	if step == move.Erase && f.New.Phase == "" {
		return nil
	}

	for _, do := range w.effectsOf(step, f) {
		w.effects++
		if err := w.interrupt(w.effects); err != nil {
			return err
		}

		if err := do(); err != nil {
			return err
		}

		w.write()
	}

	return nil
}

var errFault = errors.New("fault")

func (w *world) mover() *move.Mover { return &move.Mover{Places: w, Begins: func(move.Step) {}} }

func (w *world) run(ctx context.Context) error { return w.mover().Run(ctx) }

func (w *world) undo(ctx context.Context) error {
	_, err := w.mover().Undo(ctx, false)
	return err
}

// killBefore runs a client that is killed before its nth effect, and reports whether it got that far.
func (w *world) killBefore(n int, client func(context.Context) error) (wasKilled bool) {
	ctx, kill := context.WithCancel(w.t.Context())
	defer kill()

	w.failBefore(n, kill)
	defer w.failBefore(0, nil)

	if err := client(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, move.ErrHandedOver) {
		w.t.Fatal(err)
	}

	return ctx.Err() != nil
}

// failBefore makes the nth effect from now on fail, after a call of also.
func (w *world) failBefore(n int, also func()) {
	w.effects = 0
	w.interrupt = func(effect int) error {
		if effect != n {
			return nil
		}

		also()
		return errFault
	}
}

// expectServedBy fails unless only one place serves, and has every acknowledged write.
func (w *world) expectServedBy(p, other *place) {
	w.t.Helper()

	if !p.isRunning || p.hasPage || other.isRunning {
		w.t.Fatalf("the place that should serve is %+v, and the other one is %+v", *p, *other)
	}

	if !slices.Equal(p.data, w.acknowledged) {
		w.t.Fatalf("acknowledged %v, but stored %v", w.acknowledged, p.data)
	}
}

func (w *world) expectMoveToFinish() {
	w.t.Helper()

	if err := w.run(w.t.Context()); err != nil || !w.isFinished || w.old.Phase != api.MoveLeft {
		w.t.Fatalf("the move ends with %v in the phases %q and %q", err, w.old.Phase, w.new.Phase)
	}

	w.expectServedBy(&w.new, &w.old)
}

// expectUndoOrFinish undoes the move, or finishes it if the old place has handed over.
func (w *world) expectUndoOrFinish() {
	w.t.Helper()

	hasLeft := w.old.Phase == api.MoveLeft
	err := w.undo(w.t.Context())

	if hasLeft {
		if !errors.Is(err, move.ErrHandedOver) {
			w.t.Fatalf("an undo after the handover ends with %v", err)
		}

		w.expectMoveToFinish()
		return
	}

	if err != nil || w.isSwitched || w.old.Move != (api.Move{}) || w.new.Move != (api.Move{}) || w.new.data != nil {
		w.t.Fatalf("the undo ends with %v, and leaves %+v and %+v", err, w.old, w.new)
	}

	w.expectServedBy(&w.old, &w.new)
}

// forEachKill calls check with a world whose move was killed, once for each of its effects.
func forEachKill(t *testing.T, check func(t *testing.T, killed func() *world)) {
	for _, exposed := range []bool{false, true} {
		for n := 1; ; n++ {
			if w := newWorld(t, exposed); !w.killBefore(n, w.run) {
				break
			}

			t.Run(fmt.Sprintf("exposed=%t/effect=%d", exposed, n), func(t *testing.T) {
				check(t, func() *world {
					w := newWorld(t, exposed)
					w.killBefore(n, w.run)
					return w
				})
			})
		}
	}
}

func TestTheStepsOfAMove(t *testing.T) {
	before := []move.Step{move.Check, move.Switch, move.Announce, move.Prepare, move.Rehearse, move.Stop, move.Copy}

	for exposed, after := range map[bool][]move.Step{
		false: {move.Admit, move.Start, move.HandOver, move.TakeOver, move.Open, move.Finish},
		true:  {move.HandOver, move.TakeOver, move.Start, move.Open, move.Finish},
	} {
		var steps []move.Step
		m := move.Mover{Places: newWorld(t, exposed), Begins: func(step move.Step) { steps = append(steps, step) }}

		if err := m.Run(t.Context()); err != nil || !slices.Equal(steps, slices.Concat(before, after)) {
			t.Errorf("exposed %t: %v, %v", exposed, steps, err)
		}
	}
}

// A move is killed after each effect. The next client, which continues or undoes it, is killed after each effect too.
func TestNoKillLosesAWrite(t *testing.T) {
	forEachKill(t, func(_ *testing.T, killed func() *world) {
		for _, undoes := range []bool{false, true} {
			for n, wasKilled := 1, true; wasKilled; n++ {
				for _, last := range []func(*world){(*world).expectMoveToFinish, (*world).expectUndoOrFinish} {
					w := killed()

					second := w.run
					if undoes {
						second = w.undo
					}

					wasKilled = w.killBefore(n, second)
					last(w)
				}
			}
		}
	})
}

func TestTheOldPlaceServesAgainAfterAFailure(t *testing.T) {
	for n := 1; ; n++ {
		w := newWorld(t, false)
		w.failBefore(n, func() {})

		if w.run(t.Context()) == nil {
			return
		}

		if w.old.Phase != api.MoveLeft {
			w.expectServedBy(&w.old, &w.new)
		}

		w.expectMoveToFinish()
	}
}

func TestTheOldPlaceStaysStoppedWhileALostNewPlaceMayRun(t *testing.T) {
	for n := 1; ; n++ {
		w := newWorld(t, false)
		w.failBefore(n, func() { w.new.isReachable = false })

		if w.run(t.Context()) == nil {
			return
		}

		if w.new.Phase == api.MoveArriving {
			w.expectServedBy(&w.old, &w.new)
		}

		if w.new.Phase == api.MoveTrying && w.old.Phase != api.MoveLeft {
			if err := w.undo(t.Context()); !errors.Is(err, move.ErrMayRun) {
				t.Fatalf("effect %d: the undo ends with %v", n, err)
			}

			w.new.isRunning = false // The user has seen that it is gone.
			if skipped, err := w.mover().Undo(t.Context(), true); err != nil || skipped == nil {
				t.Fatalf("effect %d: the forced undo ends with %v, %v", n, skipped, err)
			}

			w.expectServedBy(&w.old, &w.new)
		}
	}
}

func TestAMoveNeedsTheOldPlaceOnlyUntilTheTakeover(t *testing.T) {
	forEachKill(t, func(t *testing.T, killed func() *world) {
		w := killed()
		w.old.isReachable = false
		hasTakenOver := w.new.Phase == api.MoveOpening || w.new.Phase == api.MoveArrived

		if err := w.run(t.Context()); (err == nil) != hasTakenOver {
			t.Fatalf("in the phase %q, the move ends with %v", w.new.Phase, err)
		}
	})
}

// A client is delayed between its look at the places and its step, while another one undoes or finishes the move.
func TestAnOutdatedStepIsHarmless(t *testing.T) {
	forEachKill(t, func(t *testing.T, killed func() *world) {
		for n, wasKilled := 1, true; wasKilled; n++ {
			for _, undoes := range []bool{false, true} {
				w := killed()
				f, _ := w.Observe(t.Context())

				done := move.Done{
					move.Check: true, move.Prepare: true, move.Rehearse: true, move.Start: w.new.isRunning,
				}
				delayed, other := move.Next(f, done), w.undo
				if undoes {
					delayed, other = move.Back(f, move.Done{}), w.run
				}

				wasKilled = w.killBefore(n, other)
				if delayed == move.Start || (undoes && f.IsHandedOver()) {
					continue // A real start first asks for the phase, and a real undo ends here.
				}

				_ = w.Take(t.Context(), delayed, f) // It may be refused.
				w.expectMoveToFinish()
			}
		}
	})
}
