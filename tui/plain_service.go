package tui

import (
	"strings"

	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/tui/pane"
)

// selectsService selects the service that follows an edit of the picture, and returns the words after it. It reports
// false for an unknown one, because the edit would change another.
func (p *Plain) selectsService(id, words string) (rest string, ok bool) {
	name, more, _ := strings.Cut(words, " ")
	s := services.Of(p.m.snap.Result.App).Named(name)
	switch id {
	case "topology.more", "topology.fewer", "topology.upgrade", "topology.remove", "topology.fix":
		if s == nil {
			p.report("there is no service %s%s", name, "")
			return "", false
		}
	case "topology.rename", "topology.import": // one word answers their question
		if s == nil || more == "" {
			return words, true
		}
	default:
		return words, true
	}

	p.m.selects(pane.Selected{Instance: s.Copies[0].Path})
	return strings.TrimSpace(more), true
}
