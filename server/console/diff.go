package console

import (
	"context"
	"net/url"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
)

var diffTones = map[present.DiffKind]api.Tone{
	present.DiffFile: api.ToneOff, present.DiffHunk: api.ToneBusy, present.DiffMissing: api.ToneWaiting,
	present.DiffAdded: api.ToneOK, present.DiffRemoved: api.ToneFailed,
}

// diffPage returns the page that shows how two releases differ.
func (p presenter) diffPage(ctx context.Context, q api.DiffQuery) ([]api.Section, error) {
	d, err := p.Diff(ctx, q)
	if err != nil {
		return nil, err
	}
	return []api.Section{{Cards: []api.Card{p.diffCard(d)}}}, nil
}

// planDiffCard returns a card with the file changes of a plan. If they cannot be determined, the card shows the error
// instead, because the plan is still useful.
func (p presenter) planDiffCard(ctx context.Context, digest string) api.Card {
	d, err := p.Diff(ctx, api.DiffQuery{Digest: digest})
	if err != nil {
		return api.Card{Title: p.Translate("Changes"), Lines: p.translateAll(i18n.FromError(err))}
	}
	return p.diffCard(d)
}

func (p presenter) diffCard(d api.Diff) api.Card {
	card := api.Card{Title: p.Translate("Changes")}
	if d.From+d.To > 0 {
		card.Title = p.Translate(present.DiffTitle(d))
	}

	for _, l := range present.Diff(d) {
		card.Diff = append(card.Diff, api.CardLine{Tone: diffTones[l.Kind], Text: p.Translate(l.Text)})
	}

	return card
}

func (p presenter) diffLink(from, to int) api.PageLink {
	return p.linkTo(present.DiffTitle(api.Diff{From: from, To: to}),
		url.Values{"view": {"rollout"}, "from": {strconv.Itoa(from)}, "release": {strconv.Itoa(to)}})
}
