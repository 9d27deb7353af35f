package promote

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/theme"
)

// Released contains the releases of the open deployment, the oldest first.
type Released []api.Release

// drawReleases draws the last releases, the newest first. It returns the next free line.
func (p *Pane) drawReleases(g *cell.Grid, t *theme.Theme, y, most int) int {
	if len(p.releases) == 0 {
		return y
	}
	w, _ := g.Size()
	g.Put(1, y, t.Say("Releases"), t.Style(theme.Strong))
	for _, r := range slices.Backward(p.releases[max(0, len(p.releases)-most):]) {
		word, role := present.ReleaseOutcome(r.Result), resultRole(r.Result)
		y++
		x := g.Put(1, y, fmt.Sprintf("%3d  ", r.Number), t.Style(theme.Text))
		x = g.Put(x, y, t.Say(word), t.Style(role)) + 2
		facts := strings.TrimSpace(r.Version + "  " + r.Applied.Local().Format("2006-01-02 15:04") + "  " + r.By)
		g.Put(x, y, cell.Cut(facts, w-x-1, t.Glyphs().Ellipsis), t.Style(theme.Muted))
	}
	return y + 1
}

// resultRole returns the colour of the result of a release.
func resultRole(r api.Result) theme.Role {
	switch r {
	case api.ReleasePending:
		return theme.StateMoving
	case api.ReleaseGood:
		return theme.Good
	case api.ReleaseApplied, api.ReleaseAborted:
		return theme.Warning
	case api.ReleaseFailed:
		return theme.Severe
	}
	return theme.Muted
}
