package move

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Places are the two places of a move, with the files of the environment.
type Places interface {
	// Observe returns the current facts. If only one place does not answer, the error is an *Unreachable, and the facts
	// about the other place are valid.
	Observe(ctx context.Context) (Facts, error)
	// Take takes a step. f are the facts from which it was derived.
	Take(ctx context.Context, step Step, f Facts) error
}

// Unreachable is the error for a place whose state cannot be read.
type Unreachable struct {
	IsNew bool
	Err   error
}

func (e *Unreachable) Error() string { return e.Words().String() }
func (e *Unreachable) Unwrap() error { return e.Err }

// Words returns the message.
func (e *Unreachable) Words() i18n.Text {
	if e.IsNew {
		return i18n.Textf("the new place cannot be reached: %s", i18n.FromError(e.Err))
	}

	return i18n.Textf("the old place cannot be reached: %s", i18n.FromError(e.Err))
}

func isUnreachable(err error, isNew bool) bool {
	place, ok := errors.AsType[*Unreachable](err)
	return ok && place.IsNew == isNew
}

// These errors refuse an undo.
var (
	ErrHandedOver = i18n.Errorf("the old place has been closed for good")
	ErrMayRun     = i18n.Errorf("the application may still be running there")
)

// maxSteps ends a run whose steps another client keeps undoing.
const maxSteps = 100

var errNoProgress = i18n.Errorf("the move makes no progress; is another command moving the environment?")

// Mover takes the steps of one move.
type Mover struct {
	Places Places
	// Begins is called before each step.
	Begins func(Step)

	// Facts are the last known facts. They say where the move stands after an error.
	Facts Facts

	done Done
	// newMayRun is set unless the new place is known to run no program.
	newMayRun bool
}

// observe updates the facts about the places that answer.
func (m *Mover) observe(ctx context.Context) error {
	f, err := m.Places.Observe(ctx)

	switch {
	case err == nil:
		m.Facts = f
		m.newMayRun = f.newMayRun()
	case isUnreachable(err, true):
		f.New = m.Facts.New
		m.Facts = f
	case isUnreachable(err, false):
		f.Old = m.Facts.Old
		m.Facts = f
	}

	return err
}

func (m *Mover) take(ctx context.Context, step Step) error {
	m.Begins(step)
	f := m.Facts

	// These steps may have their effect although they fail.
	m.newMayRun = m.newMayRun || step == Admit
	if step == Stop {
		m.Facts.Old.Phase = api.MoveStopping
	}

	if err := m.Places.Take(ctx, step, f); err != nil {
		return err
	}

	m.done.Record(step)
	return nil
}

// Run begins or continues the move. If a step fails before the handover, the old place serves again, and the move can
// be continued later. Nothing more is done once ctx is canceled.
func (m *Mover) Run(ctx context.Context) error {
	m.done = Done{}
	m.newMayRun = true

	err := m.advance(ctx)
	if err == nil || ctx.Err() != nil {
		return err
	}

	return errors.Join(err, m.retreat(ctx))
}

func (m *Mover) advance(ctx context.Context) error {
	for range maxSteps {
		err := m.observe(ctx)

		// Once the new place has taken over, the move no longer needs the old one.
		isOldNeedless := isUnreachable(err, false) && (Facts{New: m.Facts.New}).IsHandedOver()
		if err != nil && !isOldNeedless {
			return err
		}

		step := Next(m.Facts, m.done)
		if err := m.take(ctx, step); err != nil || step == Finish {
			return err
		}
	}

	return errNoProgress
}

// retreat lets the old place serve again after a failure, if that is safe.
func (m *Mover) retreat(ctx context.Context) error {
	for range maxSteps {
		err := m.observe(ctx)
		if err != nil && (!isUnreachable(err, true) || m.newMayRun) {
			return nil // The caller reports the failure, with the last known facts.
		}

		if !m.Facts.IsPaused() || m.Facts.IsHandedOver() {
			return nil
		}

		if err != nil {
			m.Facts.New = api.Move{}
		}

		if err := m.take(ctx, Back(m.Facts, m.done)); err != nil {
			_ = m.observe(ctx) // The old place serves again even if a program has failed there.
			return err
		}
	}

	return errNoProgress
}

// Undo brings everything back to the state before the move. It returns the error of the new place if that could not be
// reached, and therefore keeps what it has received.
//
// While the old place is stopped, an unreachable new place may run the application. Undo then fails with ErrMayRun,
// unless force is set. That place never gets visitors, but its workers would continue.
func (m *Mover) Undo(ctx context.Context, force bool) (skipped, err error) {
	m.done = Done{}

	for range maxSteps {
		err := m.observe(ctx)

		if isUnreachable(err, true) {
			if m.Facts.IsPaused() && !force {
				return nil, i18n.Errorf("%w, and %w", err, ErrMayRun)
			}

			skipped = err
			m.Facts.New = api.Move{}
			m.done.Record(Erase)
		} else if err != nil {
			return nil, err
		}

		if m.Facts.IsHandedOver() {
			return nil, ErrHandedOver
		}

		step := Back(m.Facts, m.done)
		if err := m.take(ctx, step); err != nil || step == Restore {
			return skipped, err
		}
	}

	return nil, errNoProgress
}
