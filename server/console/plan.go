package console

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// timelineWidth is the width, in characters, of the table that shows a simulated rollout.
const timelineWidth = 100

// planPage returns the page with the plan that applies the files on the manager's host, or that rolls back to a
// release.
func (p presenter) planPage(ctx context.Context, q api.PlanQuery) ([]api.Section, error) {
	plan, err := p.Plan(ctx, q)
	if err != nil {
		return nil, err
	}

	card := api.Card{
		Title:  p.Translate("Steps"),
		Output: p.translatePlanLines(slices.Concat(present.PlanLead(plan.Lines, nil))),
	}
	section := api.Section{
		Note: p.Translate("The plan compares the deployment with the files on the host of the manager."),
	}
	if q.Back {
		section.Note = p.Translate("This plan returns to an earlier release.")
	}

	if len(plan.Behind) > 0 && !q.Restart && !q.Back {
		card.Links = []api.PageLink{
			p.linkTo("Also upgrade outdated instances", url.Values{"view": {"plan"}, "restart": {"true"}}),
		}
	}

	switch {
	case plan.Conflict != nil:
		card.Badges, card.Output = []api.Badge{
			p.badge(api.ToneFailed, planRefused),
		}, p.translatePlanLines(present.Conflict(*plan.Conflict))
	case plan.Rollout != nil && !plan.Settings: // these files are applied already
		card.Badges = []api.Badge{p.rolloutBadge(*plan.Rollout)}
		card.Links = []api.PageLink{p.linkTo("Show the rollout", url.Values{"view": {"rollout"}})}
	case plan.Empty && !plan.Settings && len(plan.Refused) == 0:
		card.Badges = []api.Badge{p.badge(api.ToneOK, "nothing to apply")}
	default:
		card.Facts, card.Acts = nonEmptyFacts(p.fact("Digest", plan.Digest)), []api.Act{p.applyAction(q, plan)}
	}

	section.Cards = []api.Card{card}
	if !plan.Empty && plan.Rollout == nil && plan.Conflict == nil {
		section.Cards = append(section.Cards, p.planDiffCard(ctx, plan.Digest))
	}

	query, wanted := plan.RehearsalIn(p.Environment)
	if !wanted || plan.Rollout != nil {
		return []api.Section{section}, nil
	}

	if r, err := p.Rehearse(ctx, query); err == nil { // the plan is shown even if the rehearsal fails
		section.Cards[0].Output = p.translatePlanLines(slices.Concat(present.PlanLead(plan.Lines, r.Visitor)))

		if !r.Quick {
			section.Cards = append(section.Cards, api.Card{
				Title:  p.Translate("Simulation"),
				Lines:  p.translatePlanLines(present.Rehearsal(r)),
				Output: present.Timeline(r, timelineWidth, p.Translate),
			})
		}
	}

	return []api.Section{section}, nil
}

// translatePlanLines aligns and translates the lines of a plan, and omits the empty ones.
func (p presenter) translatePlanLines(lines []planline.Line) []string {
	return p.translateAll(planline.Texts(planline.Align(lines, p.Translate))...)
}

const planRefused i18n.Text = "this plan is refused, for the reasons that it lists"

// applyAction returns the action that applies exactly the plan that is shown. Its request has no confirmation, so an
// environment still asks for its name.
func (p presenter) applyAction(q api.PlanQuery, plan api.Plan) api.Act {
	a := actionSpec{title: "Apply this plan", command: p.applyCommand(q, plan.Digest), confirmName: plan.Confirm}
	if plan.Destroys > 0 {
		a.warning = warnApply
	}

	switch {
	case plan.Blocked() != nil || len(plan.Refused) > 0:
		a.disabledReason = planRefused
	case len(plan.Untrusted) > 0:
		a.disabledReason = "the files use the host of the manager, which only the command can allow"
	case len(plan.Missing) > 0:
		a.disabledReason = i18n.Textf("the manager lacks these secrets: %s", strings.Join(plan.Missing, ", "))
	}

	request := api.ApplyRequest{PlanQuery: q, Approval: api.Approval{Shown: plan.Digest}, Detach: true}
	return newAction(p, api.PostApply, request, a)
}

// applyCommand returns the command line that is equivalent to applying the plan.
func (p presenter) applyCommand(q api.PlanQuery, digest string) string {
	words := []string{"roboconf", "up", "-d", p.Source}
	switch {
	case q.Back:
		return p.commandLine("rollback", strconv.Itoa(q.Release), "--apply", digest)
	case p.Environment != "":
		words = []string{"roboconf", "deploy", "-e", p.Environment}
	}

	if q.Restart {
		words = append(words, "--restart")
	}

	return shellword.Join(append(words, "--apply", digest)...)
}
