package consent

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/tui/live"
)

// Dialog is the text in which a plan is presented to the user.
type Dialog struct {
	Title i18n.Text
	Lines []planline.Line
	Asks  bool   // the plan can be confirmed
	Yes   bool   // the default answer is yes
	Name  string // what the user must type; "" if a yes is enough
}

// Show returns the dialog for the plan and marks the plan as shown, so that it can be confirmed. serving is the table
// of the instances that serve requests during a rollout.
func (r *Review) Show(serving []i18n.Text) Dialog {
	r.state = max(r.state, stateShown)
	return Dialog{
		Title: r.title(),
		Lines: r.lines(serving),
		Asks:  isApplicable(r.plan),
		Name:  r.plan.Confirm,
		Yes:   isHarmless(r.plan) && !r.request.Unrequested && !r.destination.Environment,
	}
}

// title returns the title of the dialog, which is the question to confirm, or the reason why the plan cannot be
// applied.
func (r *Review) title() i18n.Text {
	p := r.plan
	switch {
	case p.Conflict:
		return "Conflict: nothing was changed"
	case p.Doable == 0 && planline.Has(p.Steps, planline.Refusal):
		return "This plan is refused: no step is done"
	case p.Doable == 0:
		return "This cannot be changed while it runs"
	case r.destination.Kind == live.Simulation:
		return "Apply the difference to the run?"
	case p.Untrusted:
		return "It uses this host: see the lines marked !. Trust it, and do this?"
	case p.Release != 0:
		return i18n.Textf("Return %s to release %d?", r.destination.Name, p.Release)
	case p.Back:
		return i18n.Textf("Return %s to its last good version?", r.destination.Name)
	}

	return i18n.Textf("Do this in %s? %s", r.destination.Name, i18n.Plural(p.Doable, "%d step", "%d steps"))
}

func (r *Review) lines(serving []i18n.Text) []planline.Line {
	var notes []i18n.Text
	if r.request.outdatedNote != "" {
		notes = append(notes, r.request.outdatedNote, "")
	}

	if saved := r.request.Saved; len(saved) > 0 {
		notes = append(notes, i18n.Textf("Saved, even if you cancel: %s", strings.Join(saved, ", ")), "")
	}

	var table []planline.Line
	if r.plan.Ordered {
		table = append(planline.Notes(serving), planline.Notef(""))
	}

	return append(planline.Notes(notes), r.plan.Lines(table)...)
}
