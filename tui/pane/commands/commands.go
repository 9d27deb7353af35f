// Package commands lists the actions of the user as equivalent command lines.
package commands

import (
	"fmt"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Ran is an action of the user with the equivalent shell command.
type Ran struct {
	Title i18n.Text
	Line  string
}

// maxCommands is the maximum number of commands that the pane keeps.
const maxCommands = 1000

// Pane lists the commands, the newest last. Create it with New.
type Pane struct {
	commands []Ran
	list     widget.List
}

// New returns an empty list.
func New() *Pane { return &Pane{} }

// ID returns "commands".
func (p *Pane) ID() string { return "commands" }

// Title returns "Commands".
func (p *Pane) Title() i18n.Text { return "Commands" }

// Update handles keys, the mouse and new commands. If the last command is selected, the selection moves on to each new
// command.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case Ran:
		if n := len(p.commands); n > 0 && p.commands[n-1] == msg {
			return nil
		}

		last := p.list.At+1 >= len(p.commands)
		p.commands = append(p.commands, msg)
		p.commands = p.commands[max(0, len(p.commands)-maxCommands):]
		p.list.Resize(len(p.commands))

		if last {
			p.list.Select(len(p.commands) - 1)
		}

	case tea.KeyPressMsg:
		if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
			return intents
		}
		p.list.Key(msg.String())

	case tea.MouseWheelMsg:
		p.list.Scroll(pane.WheelRows(msg))

	case tea.MouseClickMsg:
		p.list.Click(msg.Y)
	}

	return nil
}

// Actions returns the actions that copy commands.
func (p *Pane) Actions() []pane.Action {
	var none i18n.Text
	if len(p.commands) == 0 {
		none = "there are no commands yet"
	}

	return []pane.Action{
		{ID: "commands.copy", Key: "enter", Title: "Copy the command", Off: none, Do: func() []pane.Intent {
			return []pane.Intent{pane.Copy{Text: p.commands[p.list.At].Line}}
		}},
		{ID: "commands.read", Key: "v", Title: "Show the full command", Off: none, Do: func() []pane.Intent {
			return []pane.Intent{
				pane.Read{Title: p.commands[p.list.At].Title, Text: i18n.Raw(p.commands[p.list.At].Line)},
			}
		}},
		{ID: "commands.script", Key: "a", Title: "Copy all as a script", Off: none, Do: func() []pane.Intent {
			return []pane.Intent{pane.Copy{Text: p.shellScript()}}
		}},
	}
}

// shellScript returns all commands as a shell script, each with a comment.
func (p *Pane) shellScript() string {
	var b strings.Builder
	b.WriteString("#!/bin/sh\n")
	for _, r := range p.commands {
		fmt.Fprintf(&b, "# %s\n%s\n", r.Title, r.Line)
	}

	return b.String()
}

// Draw draws a line for each command: the action, then the command.
func (p *Pane) Draw(g *cell.Grid, f pane.Frame) {
	t := f.Theme

	if len(p.commands) == 0 {
		widget.Empty(g, t, "Everything you do appears here as a command line.", "Press F5 to run the application.")
		return
	}

	w, h := g.Size()
	column := 0
	for _, r := range p.commands {
		column = max(column, cell.Width(t.Translate(r.Title)))
	}

	column = min(column, w/3)
	from, to := p.list.Fit(h)
	for i := from; i < to; i++ {
		y := i - from
		g.Put(1, y, cell.Cut(t.Translate(p.commands[i].Title), column, t.Glyphs().Ellipsis), t.Style(theme.Muted))
		g.Put(column+3, y, cell.Cut(p.commands[i].Line, w-column-5, t.Glyphs().Ellipsis), t.Style(theme.Text))
		if i == p.list.At {
			widget.Row(g, y, t, f.Focused)
		}
	}

	p.list.Bar(g, t)
}
