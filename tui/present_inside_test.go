package tui

import (
	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/tui/live"
)

// Present returns the current view of the run, even if a past state is shown; nil if nothing runs.
func (m *Model) Present() *live.View {
	if m.runs.run == nil {
		return nil
	}
	return m.runs.run.View()
}

// StepsDone returns how many steps of the open exercise are done.
func (m *Model) StepsDone() int { return m.lessons.state.pane.StepsDone() }

// Cells is a model that draws its cells as in [Show]. It does not render them as a string too, which costs much time
// and which a driver does not read.
type Cells struct{ *Model }

func (c Cells) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	_, cmd := c.Model.Update(msg)
	return c, cmd
}

func (c Cells) View() tea.View { return c.prepareView() }
