package pane

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
)

// Target is an instance on which the user can operate. All panes that show instances use it, so that they offer the
// same operations with the same keys.
type Target struct {
	Path string
	View *live.View
	// Service makes the operations apply to all replicas of that service. It is nil for a single instance.
	Service *services.Service
	// Off is the reason why no operation is possible. It is empty if the run has the instance.
	Off i18n.Text
}

// Actions returns the operations on the target. id is the prefix of their IDs.
func (t Target) Actions(id string) []Action {
	s, _ := t.View.Status(t.Path)
	forService := t.serviceIntents()
	briefs := t.briefTitles(s)
	newAction := func(name, key string, title, off i18n.Text, intents ...Intent) Action {
		if serviceIntent := forService[name]; serviceIntent != nil {
			off = ""
			intents = []Intent{serviceIntent}
		}

		return Action{
			ID:    id + "." + name,
			Key:   key,
			Title: title,
			Off:   FirstReason(t.Off, off),
			Brief: briefs[name],
			Do:    func() []Intent { return intents },
		}
	}

	request := func(state lifecycle.State) Intent { return Operate{Op: manager.Request{Path: t.Path, State: state}} }
	undeploy := request(lifecycle.NotDeployed)
	if s.Machine { // also undeploys everything on the machine
		undeploy = Operate{Op: manager.UndeployAll{Path: t.Path}}
	}

	edit := EditAction(id, "")
	edit.Brief = briefs["outside"]
	return []Action{
		newAction("why", "w", "Explain its state", "", Explain{Path: t.Path}),
		newAction("start", "s", "Start", whyCannotStart(s), request(lifecycle.DeployedStarted)),
		newAction("stop", "t", "Stop", explain.NotStoppable(s.State, s.Machine), request(lifecycle.DeployedStopped)),
		newAction("deploy", "d", "Deploy and start with children", "", Operate{Op: manager.DeployAndStart{Path: t.Path}}),
		newAction("undeploy", "u", "Undeploy", explain.NotDeployed(s.State), undeploy),
		newAction("restart", "S", "Restart", explain.NotStoppable(s.State, s.Machine),
			Operate{Op: manager.Restart{Path: t.Path}}),
		newAction("log", "o", "Show its logs", t.whyNoLogs(), ReadLog{Path: t.Path}),
		newAction("shell", "x", "Shell on its machine", t.whyNoShell(), Shell{Path: t.Path}),
		newAction("browse", "b", "Open in the browser", t.whyCannotBrowse(), Browse{
			Path:    t.Path,
			Service: t.Service != nil,
		}),
		newAction("break", "!", "Faults of its machine", t.whyNoMachine(), t.faultMenu(s)),
		edit,
	}
}

// whyCannotStart returns the reason why an instance cannot be started, or "" if it can. The last known state of an
// unreachable instance is no reason.
func whyCannotStart(s manager.Status) i18n.Text {
	if s.Unreachable != nil && s.State == lifecycle.DeployedStarted {
		return "its machine does not answer; w explains why"
	}
	return explain.NotStartable(s.State)
}

// NoAddress is the reason why an application cannot be opened in the browser.
const NoAddress i18n.Text = "the application has no published address"

// briefTitles returns the status bar titles of the keys that matter during a run, by the name of their action.
func (t Target) briefTitles(s manager.Status) map[string]i18n.Text {
	switch {
	case t.View == nil || t.Off != "":
		return nil
	case !IsWorking(s):
		return map[string]i18n.Text{
			"why": "[[key]]why", "start": "[[key]]start", "restart": "[[key]]restart", "log": "[[key]]logs",
			"break": "[[key]]faults", "outside": "[[key]]editor",
		}
	case !t.View.Real:
		return map[string]i18n.Text{"stop": "[[key]]stop", "restart": "[[key]]restart", "break": "[[key]]faults"}
	}

	return map[string]i18n.Text{
		"stop": "[[key]]stop", "restart": "[[key]]restart", "log": "[[key]]logs", "shell": "[[key]]exec",
		"browse": "[[key]]browser", "break": "[[key]]faults", "outside": "[[key]]editor",
	}
}

// WithCauseIfFailed returns the action usual. If the recipe of the instance has failed, the action is changed to open
// the cause of the failure.
func (t Target) WithCauseIfFailed(usual Action) Action {
	if s, _ := t.View.Status(t.Path); t.Off == "" && RecipeFailed(s) {
		usual.Title = CauseTitle
		usual.Off = ""
		usual.Main = true
		usual.Do = func() []Intent { return []Intent{ShowCause{Path: t.Path}} }
	}
	return usual
}

// faultMenu returns the menu of the faults of the instance's machine. For a service, the menu also offers to kill it.
func (t Target) faultMenu(s manager.Status) Intent {
	menu := BreakMachine(t.View.MachineOf(t.Path))
	if s.Service {
		menu.Options = append(menu.Options,
			faultOption("x", i18n.Textf("Kill the service %s", t.Path), fault.Crash{Machine: t.Path}))
	}
	return menu
}

// whyNoLogs returns the reason why the instance has no logs, or "" if it has some.
func (t Target) whyNoLogs() i18n.Text {
	if t.whyNotLive() != "" {
		return "a trace contains no logs"
	}
	if t.View.Simulated() {
		return "simulations have no logs; use the lab"
	}

	return ""
}

// whyNotLive returns a reason if the run is a recorded trace, on which no operation is possible. Otherwise it returns
// "".
func (t Target) whyNotLive() i18n.Text {
	if t.View != nil && t.View.Record != "" {
		return "this is a trace: its machines no longer exist"
	}
	return ""
}

// whyNoShell returns the reason why no shell can be opened on the machine, or "" if one can.
func (t Target) whyNoShell() i18n.Text {
	if off := t.whyNotLive(); off != "" {
		return off
	}

	if t.View.Simulated() {
		return "simulated machines have no shell; use the lab"
	}

	return t.whyNoMachine()
}

// whyCannotBrowse returns the reason why the instance cannot be opened in the browser, or "" if it can.
func (t Target) whyCannotBrowse() i18n.Text {
	switch {
	case t.whyNotLive() != "":
		return t.whyNotLive()
	case t.View.Simulated():
		return "a simulation has nothing to open; use the lab"
	case t.View != nil && !t.View.Real:
		return "its recipes are only simulated: no server is running"
	case t.View.Address() != "":
		return ""
	case t.View != nil && len(t.View.Served(t.Path)) == 0:
		return "this instance exports no port"
	}

	return t.whyNoMachine()
}

// whyNoMachine returns a reason if the machine of the instance is not deployed, and "" otherwise.
func (t Target) whyNoMachine() i18n.Text {
	if s, ok := t.View.Status(t.View.MachineOf(t.Path)); !ok || s.State == lifecycle.NotDeployed {
		return "its machine is not deployed"
	}
	return ""
}
