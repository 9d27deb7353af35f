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
func (p presenter) plan(ctx context.Context, q api.PlanQuery) ([]api.Section, error) {
	plan, err := p.Plan(ctx, q)
	if err != nil {
		return nil, err
	}

	card := api.Card{Title: p.Translate("Steps"), Output: p.lines(slices.Concat(present.PlanLead(plan.Lines, nil)))}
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
		}, p.lines(present.Conflict(*plan.Conflict))
	case plan.Rollout != nil && !plan.Settings: // these files are applied already
		card.Badges = []api.Badge{p.rolloutBadge(*plan.Rollout)}
		card.Links = []api.PageLink{p.linkTo("Show the rollout", url.Values{"view": {"rollout"}})}
	case plan.Empty && !plan.Settings && len(plan.Refused) == 0:
		card.Badges = []api.Badge{p.badge(api.ToneOK, "nothing to apply")}
	default:
		card.Facts, card.Acts = known(p.fact("Digest", plan.Digest)), []api.Act{p.applyAct(q, plan)}
	}

	section.Cards = []api.Card{card}
	if !plan.Empty && plan.Rollout == nil && plan.Conflict == nil {
		section.Cards = append(section.Cards, p.planDiff(ctx, plan.Digest))
	}

	query, wanted := plan.RehearsalIn(p.Environment)
	if !wanted || plan.Rollout != nil {
		return []api.Section{section}, nil
	}

	if r, err := p.Rehearse(ctx, query); err == nil { // the plan is shown even if the rehearsal fails
		section.Cards[0].Output = p.lines(slices.Concat(present.PlanLead(plan.Lines, r.Visitor)))

		if !r.Quick {
			section.Cards = append(section.Cards, api.Card{
				Title:  p.Translate("Simulation"),
				Lines:  p.lines(present.Rehearsal(r)),
				Output: present.Timeline(r, timelineWidth, p.Translate),
			})
		}
	}

	return []api.Section{section}, nil
}

// translatePlanLines aligns and translates the lines of a plan, and omits the empty ones.
func (p presenter) lines(lines []planline.Line) []string {
	return p.translateAll(planline.Texts(planline.Align(lines, p.Translate))...)
}

const planRefused i18n.Text = "this plan is refused, for the reasons that it lists"

// applyAction returns the action that applies exactly the plan that is shown. Its request has no confirmation, so an
// environment still asks for its name.
func (p presenter) applyAct(q api.PlanQuery, plan api.Plan) api.Act {
	a := act{title: "Apply this plan", command: p.applyCommand(q, plan.Digest), confirm: plan.Confirm}
	if plan.Destroys > 0 {
		a.warning = applies
	}

	switch {
	case plan.Blocked() != nil || len(plan.Refused) > 0:
		a.off = planRefused
	case len(plan.Untrusted) > 0:
		a.off = "the files use the host of the manager, which only the command can allow"
	case len(plan.Missing) > 0:
		a.off = i18n.Textf("the manager lacks these secrets: %s", strings.Join(plan.Missing, ", "))
	}

	request := api.ApplyRequest{PlanQuery: q, Approval: api.Approval{Shown: plan.Digest}, Detach: true}
	return offer(p, api.PostApply, request, a)
}

// applyCommand returns the command line that is equivalent to applying the plan.
func (p presenter) applyCommand(q api.PlanQuery, digest string) string {
	words := []string{"roboconf", "up", p.Source, "--until", "started"}
	switch {
	case q.Back:
		return p.command("back", "--release", strconv.Itoa(q.Release), "--apply", digest)
	case p.Environment != "":
		words = []string{"roboconf", "push", "--to", p.Environment}
	}

	if q.Restart {
		words = append(words, "--restart")
	}

	return shellword.Join(append(words, "--apply", digest)...)
}
