// Package present turns the values of a deployment into texts for all clients.
//
// The commands, the terminal and the console share its texts for plans, rehearsals, rollouts and releases. It has no
// state, and does not translate the texts.
package present

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/api/visit"
)

// PlanHeading returns the sentences above the lines of a plan, and whether those lines should follow.
func PlanHeading(p api.Plan) (heading []i18n.Text, stepsFollow bool) {
	add := func(text i18n.Text) { heading = append(heading, i18n.Textf("%s: %s", p.App, text)) }
	if p.Retargeted && p.Blocked() != nil {
		add("the targets of the environment changed")
	} else if p.Retargeted {
		add("the targets of the environment changed; only new machines use them, but expires and allow apply to all")
	}

	if len(p.Unknown) > 0 {
		add(i18n.Textf("the current state of %s is unknown, so the plan assumes the last known state",
			strings.Join(p.Unknown, ", ")))
	}

	if p.Empty && p.Retargeted { // only its notes follow
		return heading, true
	}

	summary, stepsFollow := planSummary(p)
	add(summary)
	return heading, stepsFollow
}

// planSummary returns the sentence that summarizes a plan, and whether the lines of the plan should follow it.
func planSummary(p api.Plan) (summary i18n.Text, stepsFollow bool) {
	switch {
	case p.Empty && len(p.Unknown) > 0 && len(p.ChangedSettings) == 0:
		return "no changes since that state; run roboconf status to see why it is unknown", false
	case p.Blocked() != nil:
		return "this plan cannot be applied:", true
	case p.Rollout != nil && len(p.Steps) == 0:
		return Rollout(*p.Rollout), true
	case p.Rollout != nil:
		return i18n.Textf("%s; remaining steps:", Rollout(*p.Rollout)), true
	case p.Empty && len(p.Behind) > 0:
		return "nothing to do, but instances run older files:", true
	case p.Empty && planline.HasTopic(p.Lines, planline.MachineDiffers):
		return "nothing to do, but machines differ from the files:", true
	case p.Empty && len(p.ChangedSettings) > 0:
		return "only settings change:", true
	case p.Empty:
		return "nothing to do, the deployment is up to date", false
	case p.New:
		return "not deployed yet; planned steps:", true
	}

	kept := i18n.Plural(p.Kept, "%d instance unchanged", "%d instances unchanged")
	return i18n.Textf("changes to apply (%s):", kept), true
}

// PlanLead splits the lines of a plan. lead has the lines that are shown first: why the plan is refused, what the
// application's HTTP clients (visitors) notice, and what it costs. rest has the other lines. visitor may be nil.
func PlanLead(lines []planline.Line, visitor *visit.Result) (lead, rest []planline.Line) {
	var refusals, noticed, costs []planline.Line
	for _, l := range lines {
		switch {
		case l.Kind == planline.Refusal:
			refusals = append(refusals, l)
		case l.Topic == planline.Visitors:
			noticed = append(noticed, l)
		case l.Topic == planline.Cost:
			costs = append(costs, l)
		default:
			rest = append(rest, l)
		}
	}

	return slices.Concat(refusals, Visitor(visitor), noticed, costs), rest
}

// ManagerStep returns the step that prepares the manager for a plan. It returns false if the other steps say enough.
func ManagerStep(p api.Plan) (planline.Line, bool) {
	switch {
	case p.Retargeted:
		return planline.Preparationf("restart the manager").With("the targets changed"), true
	case p.RestartsManager():
		return planline.Preparationf("restart the manager").With("it is an older version"), true
	case p.Settings && p.Empty:
		return planline.Preparationf("copy the settings to the manager").With("the settings changed"), true
	}

	return planline.Line{}, false
}

// Conflict returns lines that say why no rollout is possible for a change, and what would make one possible.
func Conflict(c api.Conflict) []planline.Line {
	lines := []i18n.Text{c.Headline}
	if len(c.Reasons) > 0 {
		lines[0] = i18n.Textf("[[heading]]%s:", c.Headline)
	}

	for _, reason := range c.Reasons {
		lines = append(lines, i18n.Textf("  %s", reason))
	}

	for _, fix := range c.Cures {
		lines = append(lines, i18n.Textf("Possible fix: %s", fix.Text))
		for _, g := range fix.Gaps {
			lines = append(lines, i18n.Textf("  %s", gapText(g)))
		}
	}

	return planline.Notes(lines)
}
