package tui

import (
	"strings"

	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/tui/pane"
)

// selectServiceArg selects the service that is named after a command that edits the diagram, and returns the remaining
// arguments. It returns false for an unknown service, because the edit would change another one.
func (p *Plain) selectServiceArg(id, words string) (rest string, ok bool) {
	name, more, _ := strings.Cut(words, " ")
	s := services.Of(p.model.snap.Result.App).Named(name)
	switch id {
	case "topology.edit", "topology.more", "topology.fewer", "topology.upgrade", "topology.remove", "topology.fix":
		if s == nil {
			p.printf("there is no service %s%s", name, "")
			return "", false
		}
	case "topology.rename", "topology.import": // a single word is the answer to their question
		if s == nil || more == "" {
			return words, true
		}
	default:
		return words, true
	}

	p.model.setSelection(pane.Selected{Instance: s.Copies[0].Path})
	return strings.TrimSpace(more), true
}
