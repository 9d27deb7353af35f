package topology

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// weakActions returns the actions for the weak points of the selected service.
func (p *Pane) weakActions() []pane.Action {
	name := ""
	off := i18n.Text("no box is selected")
	if s := p.selectedService(); s != nil {
		name = s.Name
		off = ""
	}

	show := func() []pane.Intent { return []pane.Intent{pane.ShowWeakPoints{Service: name}} }
	fix := func() []pane.Intent { return []pane.Intent{pane.FixWeakPoint{Service: name}} }
	return []pane.Action{
		{ID: "topology.weak-points", Key: "W", Title: "Weak points", Do: show},
		{ID: "topology.fix", Key: "F", Title: "Fix its weak point", Off: off, Do: fix},
	}
}
