package present

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// ModelUpdated says that the model was updated from files of the project.
func ModelUpdated(files []string) i18n.Text {
	return i18n.Textf("Updated the model from %s.", api.Few(files))
}

// ServiceChange returns the sign and the words for what a plan does to a service. seamless says that no request fails
// during the plan.
func ServiceChange(c api.ServiceChange, seamless bool) (sign string, words i18n.Text) {
	scale := i18n.Textf("scale from %d to %d", c.Previous, c.Replicas)

	switch {
	case c.Action == api.ServiceRemove:
		return "-", "[[change]]remove"
	case c.Action == api.ServiceCreate && c.Replicas > 1:
		return "+", i18n.Plural(c.Replicas, "create %d replica", "create %d replicas")
	case c.Action == api.ServiceCreate:
		return "+", "[[change]]create"
	case c.Action == api.ServiceScale:
		return "~", scale
	case c.Job:
		return "~", "run the job"
	case c.Action == api.ServiceStart:
		return "~", "[[change]]start"
	}

	words = "[[change]]update"
	if seamless && (c.Surge || c.Previous > 1) { // the only replica of a worker may be down without failing a request
		words = "rolling update"
	}
	if c.Previous != c.Replicas {
		words = i18n.Join(", ", words, scale)
	}

	return "~", words
}

// PlanRemarks returns the lines of a plan that a summary by service does not replace: refusals, warnings, costs, and
// whatever else is unusual. The rehearsal may be nil.
func PlanRemarks(p api.Plan, r *api.Rehearsal) []planline.Line {
	lead, rest := PlanLead(p.Lines, nil)

	lines := slices.DeleteFunc(slices.Concat(lead, rest), func(l planline.Line) bool {
		isServiceStep := l.Kind == planline.Step || (l.Kind == planline.Addition && l.Path != "")
		isUsualVolume := l.Kind == planline.Note && l.Topic == planline.Volume
		return isServiceStep || isUsualVolume || l.Topic == planline.Detail
	})

	for _, loss := range p.Losses() {
		lines = append(lines, planline.Warningf("data can be lost in %s", loss))
	}

	if r == nil || r.Quick {
		return lines
	}

	withoutLosses := *r // they are listed above, with their reasons
	withoutLosses.Losses, withoutLosses.Lost = nil, 0
	for _, l := range Rehearsal(withoutLosses) {
		if l.Kind == planline.Warning {
			lines = append(lines, l)
		}
	}

	return lines
}

// Forecast says in one sentence what the simulation of a plan means for the application's users and data. It returns
// "" if their requests were not simulated.
func Forecast(p api.Plan, r *api.Rehearsal) i18n.Text {
	switch {
	case r == nil || r.Visitor == nil:
		return ""
	case !r.Visitor.Unnoticed():
		return i18n.Textf("Simulated: %s.", r.Visitor.Words())
	case p.LosesData:
		return "Simulated: no downtime."
	}

	return "Simulated: no downtime, no volumes removed."
}
