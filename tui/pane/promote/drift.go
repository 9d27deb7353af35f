package promote

import (
	"fmt"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

type (
	// Drifted reports the changes that were made to the machines of the open lab outside of Roboconf, or an error.
	Drifted struct {
		List []live.Drift
		Err  error
	}
	// Resolve asks the root model to resolve a drift. Choice is live.Repair, live.Replace or live.Accept.
	Resolve struct {
		live.Drift
		Choice string
		Typed  string // the name of the environment, if the user was asked for it
	}
)

func describeDrift(d live.Drift) i18n.Text {
	return present.Drift(api.Drift{Path: d.Path, What: d.What, Want: d.Want, Has: d.Has})
}

// drawDrifts draws the changes that were made outside of Roboconf. It returns the next free line.
func (p *Pane) drawDrifts(g *cell.Grid, t *theme.Theme, y int) int {
	if p.drifted.Err != nil {
		return drawParagraph(g, t, 1, y, i18n.Textf("Cannot check for external changes: %s", p.drifted.Err), theme.Warning)
	}
	if len(p.drifted.List) == 0 {
		return y
	}

	g.Put(1, y, t.Translate("Changed outside Roboconf"), t.Style(theme.Strong))
	y++
	for _, d := range p.drifted.List {
		x := drawCheckMark(g, t, 1, y, false)
		y = drawParagraph(g, t, x, y, describeDrift(d), theme.Text)
	}

	return drawParagraph(g, t, 3, y, "Press d to choose what to do.", theme.Link)
}

// driftAction returns the action that lets the user choose how to resolve the drifts.
func (p *Pane) driftAction() pane.Action {
	off := p.busyReason
	if len(p.drifted.List) == 0 || !p.isOpenSelected() {
		off = "no machine was changed outside Roboconf"
	}

	return pane.Action{ID: "promote.drift", Key: "d", Title: "External changes", Off: off, Do: func() []pane.Intent {
		if len(p.drifted.List) == 1 {
			return p.askResolution(p.drifted.List[0])
		}

		c := pane.Choose{Title: "Which change?"}
		for i, d := range p.drifted.List {
			key := ""
			if i < 9 {
				key = fmt.Sprint(i + 1)
			}

			c.Options = append(c.Options, pane.Action{
				ID:    fmt.Sprintf("drift.%d", i),
				Key:   key,
				Title: describeDrift(d),
				Do:    func() []pane.Intent { return p.askResolution(d) },
			})
		}

		return []pane.Intent{c}
	}}
}

// askResolution asks the user how to resolve one drift.
func (p *Pane) askResolution(d live.Drift) []pane.Intent {
	c := pane.Choose{Title: "What about this change?", Lines: []i18n.Text{describeDrift(d)}}
	do := func(choice string) []pane.Intent { return []pane.Intent{Resolve{Drift: d, Choice: choice}} }
	for _, choice := range d.Choices {
		a := pane.Action{ID: "drift." + choice, Do: func() []pane.Intent { return do(choice) }}
		switch choice {
		case live.Repair:
			a.Key = "r"
			a.Title = "Repair the machine"

		case live.Accept:
			a.Key = "a"
			a.Title = "Accept it: do not show it any more"

		case live.Replace:
			a.Key = "n"
			a.Title = "Replace the machine with a new one"

			a.Do = func() []pane.Intent {
				return []pane.Intent{pane.Confirm{
					Title: i18n.Textf("Replace the machine %s?", d.Path),
					Lines: []i18n.Text{"Everything on it is undeployed, then deployed on a new machine."},
					Name:  p.open.Lab,
					Then:  func() []pane.Intent { return []pane.Intent{Resolve{d, choice, p.open.Lab}} },
				}}
			}
		}

		c.Options = append(c.Options, a)
	}

	c.Options = append(c.Options, pane.Action{
		ID:    "drift.ignore",
		Key:   "i",
		Title: "Ignore it for now",
		Do:    func() []pane.Intent { return nil },
	})

	return []pane.Intent{c}
}
