package tui

import (
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/tui/pane/commands"
)

// recordCommand adds the roboconf command that is equivalent to the last action to the Commands pane.
func (sh *shared) recordCommand(title i18n.Text, words ...string) {
	sh.recordShellLine(title, "roboconf "+shellword.Join(words...))
}

// recordShellLine adds a complete shell command line to the Commands pane.
func (sh *shared) recordShellLine(title i18n.Text, line string) {
	if p := sh.panes["commands"]; p != nil {
		p.Update(commands.Ran{Title: title, Line: line})
	}
}

// commandPath returns the path of an application's file for a command line.
func (sh *shared) commandPath(name string) string {
	return filepath.Join(sh.ws.Dir(), filepath.FromSlash(name))
}
