package edit

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
)

// FixableError is the refusal of an edit that another edit can resolve.
type FixableError struct {
	Reason i18n.Text
	// Remedy says what Fix does, as the title of an action.
	Remedy i18n.Text
	// Fix prepares a new draft, so that the refused edit can be repeated in it.
	Fix func(context.Context, *Draft) error
	// Replaces is true if Fix achieves what was meant, so that the refused edit must not be repeated.
	Replaces bool
}

func (e *FixableError) Error() string { return e.Reason.String() }

// Words returns the text of the error.
func (e *FixableError) Words() i18n.Text { return e.Reason }

// Resolve returns the edit that applies the fix, followed by the refused edit unless the fix replaces it.
func (e *FixableError) Resolve(refused func(context.Context, *Draft) error) func(context.Context, *Draft) error {
	return func(ctx context.Context, d *Draft) error {
		if err := e.Fix(ctx, d); err != nil || e.Replaces {
			return err
		}

		d.title = ""
		d.question = ""
		return refused(ctx, d)
	}
}

// MistakesError means that the files cannot be edited until their mistakes are corrected.
type MistakesError struct{ problems i18n.Text }

func (e MistakesError) Error() string { return e.Words().String() }

// Words returns the text of the error.
func (e MistakesError) Words() i18n.Text {
	return i18n.Textf("the files have mistakes; correct them first:\n%s", e.problems)
}

// refuseUntilDisconnected refuses an edit, and offers to remove the connection that prevents it.
func (ed *serviceEditor) refuseUntilDisconnected(from, to string, reason i18n.Text) {
	ed.recordError(&FixableError{
		Reason: reason,
		Remedy: i18n.Textf("Disconnect %s from %s first", from, to),
		Fix:    func(_ context.Context, d *Draft) error { return d.Disconnect(from, to) },
	})
}
