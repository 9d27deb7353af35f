// Package rules implements the pane that shows what an application does automatically.
package rules

import (
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/codec/phrase"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/widget"
)

// Pane lists the alerts, the rules, the jobs, the running commands and the probes, in this order. Create it with New.
type Pane struct {
	view      *live.View
	list      widget.List
	drawnRows int // the number of rows that were drawn; the details are below them
}

// New returns an empty list.
func New() *Pane { return &Pane{} }

// ID returns "rules".
func (p *Pane) ID() string { return "rules" }

// Title returns "Rules".
func (p *Pane) Title() i18n.Text { return "Rules" }

// Note returns a remark for the title bar if the rules are frozen or an alert is active.
func (p *Pane) Note() i18n.Text {
	switch a := p.automation(); {
	case a.Frozen:
		return "frozen"
	case len(a.AlarmWords()) > 0:
		return "alert"
	}
	return ""
}

// Update handles keys, the mouse and new states of the run.
func (p *Pane) Update(msg tea.Msg) []pane.Intent {
	switch msg := msg.(type) {
	case pane.Running:
		at := p.selectedIndex()
		p.view = msg.View
		a := p.automation()
		if at >= 0 { // an alert that appears or disappears does not move the selection to another rule
			p.list.At = at + len(a.AlarmWords())
		}
		p.list.Resize(len(a.AlarmWords()) + len(a.Rules) + len(a.Jobs) + len(a.Runs) + len(a.Probes))
	case tea.KeyPressMsg:
		if intents, ok := pane.Press(p.Actions(), msg.String()); ok {
			return intents
		}
		p.list.Key(msg.String())
	case tea.MouseWheelMsg:
		p.list.Scroll(pane.WheelRows(msg))
	case tea.MouseClickMsg:
		if msg.Y < p.drawnRows {
			p.list.Click(msg.Y)
		}
	}

	return nil
}

func (p *Pane) automation() manager.Automation {
	if p.view == nil {
		return manager.Automation{}
	}
	return p.view.Automation
}

// selectedIndex returns the index of the selected row, counted from the first rule.
func (p *Pane) selectedIndex() int { return p.list.At - len(p.automation().AlarmWords()) }

// selectedRule returns the selected rule.
func (p *Pane) selectedRule() (manager.RuleStatus, bool) {
	return itemAt(p.automation().Rules, p.selectedIndex())
}

// selectedCommand returns the selected running command, and whether one is selected.
func (p *Pane) selectedCommand() (manager.CommandStatus, bool) {
	a := p.automation()
	return itemAt(a.Runs, p.selectedIndex()-len(a.Rules)-len(a.Jobs))
}

func itemAt[T any](list []T, at int) (found T, ok bool) {
	if at < 0 || at >= len(list) {
		return found, false
	}
	return list[at], true
}

// Actions returns what users can do with rules and commands.
func (p *Pane) Actions() []pane.Action {
	var idle i18n.Text
	switch {
	case p.view == nil:
		idle = pane.NothingRuns
	case p.view.Past != nil:
		idle = "you are viewing the past; press Esc to return"
	case p.view.Record != "":
		idle = "this is a recorded run"
	}

	rule, some := p.selectedRule()
	none := idle
	calm := idle

	if !some {
		none = pane.FirstReason(idle, "select a rule first")
	}
	if len(rule.Asks) == 0 {
		calm = pane.FirstReason(none, "this command is not waiting for an answer")
	}

	eventless := none
	if rule.Scale != nil {
		eventless = pane.FirstReason(none, "this rule tracks a value, not an event")
	}

	running, runs := p.selectedCommand()
	ended := idle
	if !runs {
		ended = pane.FirstReason(idle, "select a running command first")
	}

	accept := i18n.Text("Accept the rule")
	control := manager.Accept
	if rule.Accepted {
		accept = "Let the rule only observe"
		control = manager.Observe
	}

	unmeasured := pane.FirstReason(idle, p.cannotSetLoadReason())

	freeze := i18n.Text("Freeze all rules")
	frost := manager.Freeze
	if p.automation().Frozen {
		freeze = "Unfreeze the rules"
		frost = manager.Thaw
	}

	return []pane.Action{
		{ID: "rules.accept", Key: "enter", Title: accept, Off: none, Main: true, Do: func() []pane.Intent {
			return controlRule(rule.Name, control)
		}},
		{
			ID:    "rules.freeze",
			Key:   "f",
			Title: freeze,
			Off:   idle,
			Do:    func() []pane.Intent { return controlRule("", frost) },
		},
		{
			ID:    "rules.run",
			Key:   "r",
			Title: "Run a command",
			Off:   pane.FirstReason(idle, p.noCommandReason()),
			Do:    p.chooseCommand,
		},
		{ID: "rules.raise", Key: "e", Title: "Report its event", Off: eventless, Do: func() []pane.Intent {
			return p.raiseEvent(rule)
		}},
		{ID: "rules.load", Key: "l", Title: "Set the load", Off: unmeasured, Main: true, Do: p.askLoad},
		{
			ID:    "rules.continue",
			Key:   "c",
			Title: "Answer: continue",
			Off:   calm,
			Do:    func() []pane.Intent { return controlRule(rule.Name, manager.Continue) },
		},
		{ID: "rules.cancel", Key: "x", Title: "Cancel the command", Off: ended, Do: func() []pane.Intent {
			return []pane.Intent{pane.Operate{Op: manager.Cancel{ID: running.ID}}}
		}},
		{
			ID:    "rules.open",
			Key:   "o",
			Title: "Open its file",
			Off:   none,
			Do:    func() []pane.Intent { return p.openRuleFile(rule.Name) },
		},
	}
}

// controlRule returns the intent that applies a control operation to a rule.
func controlRule(name string, what manager.RuleControl) []pane.Intent {
	return []pane.Intent{pane.Operate{Op: manager.SetRule{Name: name, Do: what}}}
}

// commandNames returns the names of the commands of the application.
func (p *Pane) commandNames() (names []string) {
	if p.view == nil {
		return nil
	}

	for _, s := range p.view.Automation.Scripts {
		if name, ok := strings.CutSuffix(path.Base(s.Name), ".commands"); ok {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

func (p *Pane) noCommandReason() i18n.Text {
	if len(p.commandNames()) == 0 {
		return "the application has no commands"
	}
	return ""
}

// chooseCommand lets the user choose a command to run.
func (p *Pane) chooseCommand() []pane.Intent {
	c := pane.Pick{Title: "Run a command"}
	for _, name := range p.commandNames() {
		c.Options = append(c.Options, pane.Option{
			Title: i18n.Raw(name),
			Do:    func() []pane.Intent { return p.runCommand(name) },
		})
	}

	return []pane.Intent{c}
}

// runCommand runs a command. If the command has parameters, it asks for them first.
func (p *Pane) runCommand(name string) []pane.Intent {
	var files []*command.File
	for _, s := range p.view.Automation.Scripts {
		if other, ok := strings.CutSuffix(path.Base(s.Name), ".commands"); ok {
			files = append(files, command.Parse(s.Name, other, s.Text))
		}
	}

	needed := command.KnownLater(files, nil)[name]
	if len(needed) == 0 {
		return []pane.Intent{pane.Operate{Op: manager.RunCommand{Command: name}}}
	}

	return []pane.Intent{pane.Ask{
		Title: i18n.Textf("Parameters of %s", name),
		Hint:  "NAME=VALUE, separated by commas",
		Text:  strings.Join(needed, "=, ") + "=",
		Then: func(text string) []pane.Intent {
			given := command.ParseParameters(text)
			if given == nil {
				return []pane.Intent{pane.ShowStatus{Text: "write NAME=VALUE, separated by commas", Problem: true}}
			}
			return []pane.Intent{pane.Operate{Op: manager.RunCommand{Command: name, Given: given}}}
		},
	}}
}

// raiseEvent sends the first event of a rule to the manager, as a probe of an instance would.
func (p *Pane) raiseEvent(r manager.RuleStatus) []pane.Intent {
	at := ""
	for _, s := range p.view.Statuses {
		if !s.Machine && pane.IsWorking(s) {
			at = s.Path
			break
		}
	}

	event := r.Events[0]
	return []pane.Intent{pane.Ask{
		Title: i18n.Textf("Report %s", event),
		Hint:  "the instance that reports it, such as /vm/server",
		Text:  at,
		Then: func(path string) []pane.Intent {
			return []pane.Intent{pane.Operate{Op: manager.Raise{Event: event, Path: strings.TrimSpace(path)}}}
		},
	}}
}

// findProbedInstance returns the path of an instance with probes and the quantity that they measure, or "" if there is
// none.
func (p *Pane) findProbedInstance() (path, quantity string) {
	if p.view == nil {
		return "", ""
	}

	for _, s := range p.view.Statuses {
		if checks := simulator.Checks(p.view.Automation.Scripts, s.Component); len(checks) > 0 {
			return s.Path, checks[0].Quantity()
		}
	}

	return "", ""
}

// cannotSetLoadReason returns the reason why the user cannot set the load, or "" if the user can.
func (p *Pane) cannotSetLoadReason() i18n.Text {
	if path, _ := p.findProbedInstance(); path == "" {
		return "no instance has probes"
	}

	if p.view.Epoch.IsZero() {
		return "probes measure the real load"
	}

	return ""
}

// loadSharingComponent returns a component whose instances may share the load that an instance measures. That is a
// component that the instance imports from, as a load balancer does, or else its own component.
func (p *Pane) loadSharingComponent(path string) string {
	measuring, _ := p.view.Status(path)
	for _, i := range measuring.Imports {
		if s, ok := p.view.Status(i.Path); ok {
			return s.Component
		}
	}
	return measuring.Component
}

// askLoad lets the user set what the probes of the simulation measure.
func (p *Pane) askLoad() []pane.Intent {
	path, quantity := p.findProbedInstance()
	return []pane.Intent{pane.Ask{
		Title: i18n.Textf("Set the load: %s of %s", quantity, path),
		Hint:  i18n.Textf("300, or 300 shared by %s over 10m", p.loadSharingComponent(path)),
		Then: func(value string) []pane.Intent {
			story, err := scenario.Parse("", "load "+path+" "+quantity+" "+value)
			if len(story.Acts) == 1 && err == nil {
				if l, ok := story.Acts[0].Step.(scenario.Load); ok {
					return []pane.Intent{pane.Load{Load: l}}
				}
			}

			// The syntax of a whole scenario line would not help, because the user only types the end of the line here.
			var invalid *phrase.Mistake
			if errors.As(err, &invalid) && !invalid.Syntax {
				return []pane.Intent{pane.ShowStatus{Text: invalid.Message, Problem: true}}
			}

			return []pane.Intent{pane.ShowStatus{Text: "write a number, such as 300", Problem: true}}
		},
	}}
}

func (p *Pane) openRuleFile(rule string) []pane.Intent {
	i := slices.IndexFunc(p.view.Automation.Scripts, func(s model.Script) bool {
		return path.Base(s.Name) == rule+".drl" ||
			(strings.HasSuffix(s.Name, ".drl") && strings.Contains(s.Text, `"`+rule+`"`))
	})
	if i < 0 {
		return nil
	}

	return []pane.Intent{pane.Open{File: p.view.Automation.Scripts[i].Name}}
}

// formatTime formats a time of a simulation as the timeline does, and a time of a real run as the time of day.
func (p *Pane) formatTime(t time.Time) string {
	if p.view.Epoch.IsZero() {
		return t.Local().Format("15:04:05")
	}
	return pane.FormatClock(t.Sub(p.view.Epoch))
}

// simulatedNow returns the time on the manager's clock in a simulation, and the zero time in a real run.
func (p *Pane) simulatedNow() time.Time {
	if p.view.Epoch.IsZero() {
		return time.Time{}
	}
	return p.view.Epoch.Add(p.view.Now)
}
