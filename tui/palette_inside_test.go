package tui

import "github.com/roboconf/workbench/tui/overlay"

// CommandItems returns the commands that the palette lists.
func (m *Model) CommandItems() []overlay.Item { return m.commandItems() }
