package move

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
)

// ErrInterrupted is in the error of a Job that the user has interrupted. That error says where the move stands.
var ErrInterrupted = i18n.Errorf("the move was interrupted")

// Job is a move as the command and the workbench see it: they show its texts, and ask its one question.
type Job interface {
	// Preview says what Run will do.
	Preview() []i18n.Text
	// Run begins or continues the move, and returns what the user must do next. An error says where the move stands. It
	// is api.ErrLosesData if the move needs Options.LeaveBehind.
	Run(ctx context.Context, o Options) ([]i18n.Text, error)
	// Undo undoes an open move, and returns what the user should know.
	Undo(ctx context.Context, o Options) ([]i18n.Text, error)
}

// Options are the user's choices for a move, and the receivers of its progress.
type Options struct {
	// LeaveBehind accepts that data which are in no backup are not moved either.
	LeaveBehind bool
	// Force is described at Mover.Undo.
	Force bool
	// Quiet keeps ssh from asking questions, because the terminal shows something else.
	Quiet bool

	// Begins is called before each step.
	Begins func(Step)
	// Progress receives details of the current step. It may be called from several goroutines.
	Progress func(i18n.Text)
}
