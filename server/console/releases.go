package console

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
)

// releases shows the open rollout, then the releases, the newest first.
func (p presenter) releases() ([]api.Section, error) {
	app := p.Present()
	list, err := p.Current().Releases().Describe(app)
	open, kept := api.Section{Note: p.Say("No rollout is open.")}, api.Section{Title: p.Say("Releases")}
	if app.Rollout.HasSteps() {
		open = api.Section{Cards: []api.Card{p.rollout(app.Rollout)}}
	}
	for _, r := range slices.Backward(list) {
		kept.Cards = append(kept.Cards, p.release(r))
	}
	return []api.Section{open, kept}, err
}

func (p presenter) rolloutBadge(r manager.RolloutStatus) api.Badge {
	switch {
	case r.Failed:
		return p.badge(api.ToneFailed, "rollout failed")
	case r.State == manager.RolloutPaused:
		return p.badge(api.ToneWaiting, "rollout paused")
	case r.State == manager.RolloutStalled:
		return p.badge(api.ToneWaiting, "rollout stalled")
	case r.Stage != "":
		return p.badge(api.ToneWaiting, "rollout at a gate")
	}
	return p.badge(api.ToneBusy, "rolling out")
}

func (p presenter) rollout(r manager.RolloutStatus) api.Card {
	done, all := r.Progress()
	card := api.Card{
		Title: p.Say(fmt.Sprintf("Rollout %d", r.ID)), Badges: []api.Badge{p.rolloutBadge(r)},
		Shares: []api.Share{{Tone: api.ToneOK, Count: done}, {Tone: api.ToneOff, Count: all - done}},
		Lines:  p.sayAll(strings.TrimPrefix(r.Reason, r.Stage+": "), explain.NotForRollout(r, manager.AbortRollout{}).String()),
		Facts:  known(p.fact("Progress", fmt.Sprintf("%d/%d", done, all)), p.timeFact("Since", r.Began)),
	}
	if r.Release > 0 {
		card.Title = p.Say(fmt.Sprintf("Rollout %d, to release %d", r.ID, r.Release))
	}
	if r.State == manager.RolloutRunning {
		card.Facts = known(append(card.Facts, p.timeFact("The gate opens", r.Until))...)
	}
	for k, stage := range r.Stages {
		b := p.badge(api.ToneOff, "to come: "+stage)
		if k < r.Passed {
			b = p.badge(api.ToneOK, "passed: "+stage)
		} else if k == r.Passed && r.Stage != "" {
			b = p.badge(api.ToneWaiting, "at this gate: "+stage)
		}
		card.Stages = append(card.Stages, b)
	}
	control := func(title string, op manager.Op, warning string) api.Act {
		return p.operationAct(title, op, warning, explain.NotForRollout(r, op).String())
	}
	card.Acts = []api.Act{
		control("Promote", manager.PromoteRollout{}, promotes),
		control("Pause", manager.PauseRollout{}, ""),
		control("Continue", manager.ContinueRollout{}, resumes),
		control("Abort", manager.AbortRollout{}, "The deployment returns to its last good release."),
	}
	return card
}

func (p presenter) releaseName(n api.ReleaseName) string {
	if n.Number == 0 {
		return ""
	}
	name := p.Say(fmt.Sprintf("Release %d", n.Number))
	if n.Version != "" {
		name += " (" + sanitize.Plain(n.Version) + ")"
	}
	return name
}

func (p presenter) release(r api.Release) api.Card {
	result := map[api.Result]api.Badge{
		api.ReleasePending:  p.badge(api.ToneBusy, "no result yet"),
		api.ReleaseGood:     p.badge(api.ToneOK, "good release"),
		api.ReleaseApplied:  p.badge(api.ToneWaiting, "some instances kept older files"),
		api.ReleaseFailed:   p.badge(api.ToneFailed, "failed release"),
		api.ReleaseAborted:  p.badge(api.ToneFailed, "aborted release"),
		api.ReleaseReplaced: p.badge(api.ToneOff, "replaced by the next one"),
	}[r.Result]
	changes := strings.Join(r.Changes, ", ")
	if more := r.Changed - len(r.Changes); more > 0 {
		changes += fmt.Sprintf(" (+%d)", more)
	}
	card := api.Card{Title: p.releaseName(r.Name()), Badges: []api.Badge{result}, Lines: p.sayAll(r.Reason.String())}
	card.Facts = known(p.timeFact("Date", r.Applied), p.fact("By", r.By), p.fact("Changes", changes),
		p.fact("Returns to", p.releaseName(api.ReleaseName{Number: r.Returns})))
	if r.Current {
		card.Badges = append(card.Badges, p.badge(api.ToneOff, "current release"))
	} else {
		to := url.Values{"view": {"plan"}, "release": {strconv.Itoa(r.Number)}}
		card.Links = []api.PageLink{p.linkTo(fmt.Sprintf("Plan the return to release %d", r.Number), to)}
	}
	return card
}
