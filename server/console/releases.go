package console

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
)

// releasesPage returns the page with the open rollout, followed by the releases, newest first.
func (p presenter) releasesPage() ([]api.Section, error) {
	app := p.Present()
	list, err := p.ReleaseStore().Describe(app)
	open := api.Section{Note: p.Translate("No rollout is open.")}
	kept := api.Section{Title: p.Translate("Releases")}

	if app.Rollout.HasSteps() {
		open = api.Section{Cards: []api.Card{p.rolloutCard(app.Rollout)}}
	}

	for k, r := range slices.Backward(list) {
		card := p.releaseCard(r)
		if k > 0 {
			changes := p.diffLink(list[k-1].Number, r.Number)
			card.Links = append(card.Links, changes)
			if open.Cards != nil && r.Number == app.Rollout.Release {
				open.Cards[0].Links = append(open.Cards[0].Links, changes)
			}
		}
		kept.Cards = append(kept.Cards, card)
	}

	return []api.Section{open, kept}, err
}

func (p presenter) rolloutBadge(r manager.RolloutStatus) api.Badge {
	tone := api.ToneBusy
	switch {
	case r.Failed:
		tone = api.ToneFailed
	case r.State == manager.RolloutPaused, r.State == manager.RolloutStalled, r.Stage != "":
		tone = api.ToneWaiting
	}

	return p.badge(tone, present.RolloutLabel(r))
}

// rolloutCard returns the card with the progress and the stages of a rollout, and the actions that control it.
func (p presenter) rolloutCard(r manager.RolloutStatus) api.Card {
	done, all := r.Progress()
	card := api.Card{
		Title:  p.Translate(present.RolloutTitle(r)),
		Badges: []api.Badge{p.rolloutBadge(r)},
		Shares: []api.Share{{Tone: api.ToneOK, Count: done}, {Tone: api.ToneOff, Count: all - done}},
		Lines:  p.translateAll(r.Detail(), explain.NotForRollout(r, manager.AbortRollout{})),
		Facts:  nonEmptyFacts(p.fact("Progress", fmt.Sprintf("%d/%d", done, all)), p.timeFact("Since", r.Began)),
	}

	if r.State == manager.RolloutRunning {
		card.Facts = nonEmptyFacts(append(card.Facts, p.timeFact("The gate opens", r.Until))...)
	}

	for k := range r.Stages {
		tone := api.ToneOff
		if k < r.Passed {
			tone = api.ToneOK
		} else if k == r.Passed && r.Stage != "" {
			tone = api.ToneWaiting
		}
		card.Stages = append(card.Stages, p.badge(tone, present.StageLabel(r, k)))
	}

	control := func(title i18n.Text, op manager.Op, warning i18n.Text) api.Act {
		return p.operationAction(title, op, warning, explain.NotForRollout(r, op))
	}
	card.Acts = []api.Act{
		control("Promote", manager.PromoteRollout{}, warnPromote),
		control("Pause", manager.PauseRollout{}, ""),
		control("Continue", manager.ContinueRollout{}, warnResume),
		control("Abort", manager.AbortRollout{}, "The deployment returns to its last good release."),
	}

	return card
}

func (p presenter) releaseName(n api.ReleaseName) string { return p.Translate(present.ReleaseTitle(n)) }

// releaseCard returns the card for a release. Unless it is the current release, the card links to the plan for a
// rollback to it.
func (p presenter) releaseCard(r api.Release) api.Card {
	tone := map[api.Result]api.Tone{
		api.ReleasePending:  api.ToneBusy,
		api.ReleaseGood:     api.ToneOK,
		api.ReleaseApplied:  api.ToneWaiting,
		api.ReleaseFailed:   api.ToneFailed,
		api.ReleaseAborted:  api.ToneFailed,
		api.ReleaseReplaced: api.ToneOff,
	}[r.Result]

	result := p.badge(tone, present.ReleaseLabel(r.Result))
	changes := strings.Join(r.Changes, ", ")
	if more := r.Changed - len(r.Changes); more > 0 {
		changes += fmt.Sprintf(" (+%d)", more)
	}

	card := api.Card{Title: p.releaseName(r.Name()), Badges: []api.Badge{result}, Lines: p.translateAll(r.Reason)}
	card.Facts = nonEmptyFacts(p.timeFact("Date", r.Applied), p.fact("By", r.By), p.fact("Changes", changes),
		p.fact("[[release]]Commit", p.Translate(present.Commit(r.Origin))),
		p.fact("Returns to", p.releaseName(api.ReleaseName{Number: r.Returns})))

	if r.Current {
		card.Badges = append(card.Badges, p.badge(api.ToneOff, "current release"))
	} else {
		to := url.Values{"view": {"plan"}, "release": {strconv.Itoa(r.Number)}}
		card.Links = []api.PageLink{p.linkTo(i18n.Textf("Plan the return to release %d", r.Number), to)}
	}

	return card
}
