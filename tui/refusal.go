package tui

import (
	"context"
	"errors"
	"strconv"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/topology"
)

// refusalError is the error of an edit of services, with what is needed to offer a way forward.
type refusalError struct {
	error
	refused  editFunc
	services []string
}

func (e refusalError) Unwrap() error { return e.error }

// editServices is like editApplication. If the edit is refused, it offers the fix, and the forms of the named services.
func (ap *appController) editServices(apply editFunc, services ...string) {
	ap.editApplication(func(ctx context.Context, d *edit.Draft) error {
		if err := apply(ctx, d); err != nil {
			return refusalError{err, apply, services}
		}
		return nil
	})
}

// showRefusal tells the user why nothing was changed, and offers what can be done about it.
func (ap *appController) showRefusal(err error) {
	const title = "Nothing was changed"
	closeAction := newAction("refusal.close", "esc", "Close", "", func() {})

	if _, ok := errors.AsType[edit.MistakesError](err); ok {
		show := newIntentAction("refusal.problems", "p", "Show the problems", "", pane.Focus{Pane: "problems"})
		lines := []i18n.Text{"The files have mistakes, which must be corrected first."}
		ap.dispatch(pane.Choose{Title: title, Lines: lines, Options: []pane.Action{show, closeAction}})

		return
	}

	refusal, ok := errors.AsType[refusalError](err)
	if !ok {
		ap.dispatch(pane.Read{Title: title, Text: i18n.FromError(err).MapRaw(sanitize.Plain)})
		return
	}

	var options []pane.Action
	if fixable, ok := errors.AsType[*edit.FixableError](err); ok {
		options = append(options, newAction("refusal.fix", "f", fixable.Remedy.MapRaw(oneLine), "", func() {
			ap.editServices(fixable.Resolve(refusal.refused), refusal.services...)
		}))
	}

	for i, name := range refusal.services {
		key := "e"
		if len(refusal.services) > 1 {
			key = strconv.Itoa(i + 1)
		}

		options = append(options,
			newIntentAction("refusal.edit-"+key, key, i18n.Textf("Edit %s", name), "", topology.EditService{Service: name}))
	}

	reason := i18n.FromError(refusal.error).MapRaw(oneLine)
	ap.dispatch(pane.Choose{Title: title, Lines: []i18n.Text{reason}, Options: append(options, closeAction)})
}
