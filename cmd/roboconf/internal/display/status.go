// Package display prints the state of a deployment: instances, rollouts, rules, logs and volumes.
package display

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

func updateFailed(i api.Instance) bool { return i.UpdateFailed }

// Complete reports whether the application has settled, and no rollout is unfinished; false if there are no instances.
func Complete(st api.Status) bool {
	return len(st.Instances) > 0 && st.Settled() && !st.Rollout.Open() && !notUndone(st)
}

func Status(s cli.Streams, st api.Status) error {
	of := appdir.SelectorOfStatus(st)
	by := "its manager is not running: " + of.Apply() + " starts it"
	if st.Running {
		by = fmt.Sprintf("managed by process %d", st.Pid)
	}
	broker := strings.TrimSpace(st.Broker.Kind + " " + st.Broker.Address)
	if st.Broker.Next != "" {
		broker += ", agents are switching to " + st.Broker.Next
	}
	fmt.Fprintf(s.Out, "%s of %s: %s; %s\nbroker %s: %s%s; recipes: %s\n", st.Name,
		deployment.In(st.Source, st.Environment), StartedCount(st), by,
		broker, st.Broker.State, reasonOf(st.Broker.Reason), map[string]string{deployment.Simulated: "simulated", deployment.Run: "executed"}[st.Recipes])
	writeRelease(s.Out, st)
	if st.Endpoint != "" && st.Environment != "" {
		fmt.Fprintln(s.Out, "address: "+st.Endpoint)
	}
	if end := st.Expires.Local().Format("2006-01-02 15:04"); st.Expires.After(time.Now()) {
		fmt.Fprintf(s.Out, "machines expire at %s\n", end)
	} else if !st.Expires.IsZero() {
		fmt.Fprintf(s.Out, "machines have expired at %s\n", end)
	}
	for _, a := range st.Faults {
		fmt.Fprintf(s.Out, "fault for %s: %s; end it with %s\n", Ago(a.Since), a.Fault, of.CommandWith("fault", a.Ends))
	}
	writeHolds(s.Out, st, time.Now())
	if len(st.Instances) == 0 {
		return nil
	}
	var rows [][]string
	for _, i := range st.Instances {
		rows = append(rows, statusRow(i))
	}
	err := s.Styles().Table(s.Out, s.Texts("INSTANCE", "COMPONENT", "STATE", "SINCE", "DETAILS"), rows,
		func(row, column int) theme.Role {
			if column != 2 {
				return theme.Text
			}
			if i := st.Instances[row]; i.Unknown {
				return theme.StateUnresolved
			} else if i.Unreachable != nil {
				return theme.StateProblem
			}
			return conditionRole(st.Instances[row])
		})
	if err != nil {
		return err
	}
	for _, i := range st.Instances {
		for _, command := range i.Advice {
			fmt.Fprintf(s.Out, "%s imports from an application that is not bound: %s\n", i.Path, command)
		}
		if _, err := io.WriteString(s.Out, LastOutput(of, i.Path, i.Output)); err != nil {
			return err
		}
	}
	_, err = io.WriteString(s.Out, barrierText(st.Barrier)+TroubleText(st, of, false))
	return err
}

// barrierText returns a line for what the states of the instances do not show; "" for nothing.
func barrierText(b barrier.Result) string {
	switch b.Cause {
	case barrier.Updating:
		return b.Path + " is applying its imports; status --wait 1m waits for that\n"
	case barrier.ImportMissing:
		return b.Path + " does not get the exports that it imports; check its connection to the broker\n"
	}
	return ""
}

// StartedCount says how many instances are started, as far as that is known.
func StartedCount(st api.Status) string {
	started, all := st.Started()
	switch unknown := st.Unknown(); {
	case unknown == 0 && slices.ContainsFunc(st.Instances, updateFailed):
		return fmt.Sprintf("%d of %d started, but an update failed", started, all)
	case unknown == 0 && st.Outdated() > 0:
		return fmt.Sprintf("%d of %d started, %d outdated", started, all, st.Outdated())
	case unknown == 0:
		return fmt.Sprintf("%d of %d started", started, all)
	case unknown < all:
		return fmt.Sprintf("%d of %d started, %d %s", started, all, unknown, api.NotKnown)
	}
	return "the state is " + api.NotKnown.String()
}

// writeHolds writes the alarms, and when the accepted rules that are held can run again.
func writeHolds(w io.Writer, st api.Status, now time.Time) {
	writeAlarms(w, appdir.SelectorOfStatus(st), i18n.Strings(st.Alarms))
	for _, r := range st.Rules {
		switch {
		case !r.Accepted && !r.Last.IsZero():
			fmt.Fprintln(w, appdir.SelectorOfStatus(st).Complete(observerHint(r)))
		case !r.Accepted || r.Hold == "" || len(r.Asks) > 0:
		case r.Until.IsZero():
			fmt.Fprintf(w, "rule %s: no action possible now, because %s\n", r.Name, r.Hold)
		case r.Until.After(now):
			fmt.Fprintf(w, "rule %s: next action possible at %s, because %s\n", r.Name, clock(r.Until), r.Hold)
		}
	}
}

// observerHint reminds of a rule that would have run.
func observerHint(r manager.RuleStatus) string {
	return fmt.Sprintf("rule %s only observes (roboconf do accept rules %s)", r.Name, r.Name)
}

func writeAlarms(w io.Writer, of appdir.Selector, alarms []string) {
	for _, text := range alarms {
		fmt.Fprintln(w, manager.Alarm{Text: i18n.Pending(of.Complete(text))}.Words())
	}
}

// statusRow is the line of an instance: path, component, state, since when, and what else matters.
func statusRow(i api.Instance) []string {
	details := strings.TrimSpace(addressDetails(i) + " " + conditionDetails(i))
	if p := i.Progress; p != nil && i.Problem == "" && !i.Unknown {
		details = strings.TrimSpace(details + " " + p.Activity.String() + " for " + api.Elapsed(time.Since(p.Since)))
	} else if i.State != lifecycle.DeployedStarted && len(i.Waits) > 0 && i.Problem == "" && i.Unreachable == nil {
		details = strings.TrimSpace(details + " " + strings.TrimSpace(i.Waits[0].String()))
	}
	state, since := i.Now()
	if i.Unknown {
		details, since = strings.TrimSpace(details+" was "+i.State.Word()), time.Time{}
	} else if u := i.Unreachable; u != nil && !i.Machine {
		details = strings.TrimSpace(details + " was " + i.State.Word() + "; its machine " + u.Machine + " does not answer")
	}
	if len(i.UsesUnreachable) > 0 {
		details = strings.TrimSpace(details + " uses an unreachable " + strings.Join(i.UsesUnreachable, ", "))
	}
	return []string{i.Path, i.Component, cmp.Or(i.Condition, state).String(), Ago(since), cmp.Or(details, "-")}
}

// addressDetails returns the address that a machine announces, and those at which users reach it.
func addressDetails(i api.Instance) string {
	outside := Addresses(i.Published)
	if outside == nil {
		outside = i.Endpoints
	}
	if outside == nil && i.PublicAddress != "" && i.PublicAddress != i.Address {
		outside = []string{"public: " + i.PublicAddress}
	}
	details := i.Address
	if i.Node != "" {
		details += " on " + i.Node
	}
	for _, a := range outside {
		details += " (" + a + ")"
	}
	return details
}

// conditionDetails says why an instance has failed, drains or is outdated, and its part in a rollout.
func conditionDetails(i api.Instance) string {
	var parts []string
	if NamesCause(i.Problem.String(), i.Cause) {
		i.Cause.Output = ""
	}
	switch {
	case i.Problem == "" && i.Details == "" && i.Crashes > 1:
		parts = append(parts, fmt.Sprintf("%d crashes", i.Crashes))
	case i.Problem == "":
		parts = append(parts, i.Details.String())
	case i.Crashes > 1:
		parts = append(parts, fmt.Sprintf("%s; %d crashes", i.Problem, i.Crashes), i.Cause.Output)
	default:
		parts = append(parts, i.Problem.String(), i.Cause.Output)
	}
	switch {
	case i.Age != "" && i.Release.Number != 0:
		parts = append(parts, fmt.Sprintf("%s, runs %s", i.Age, i.Release))
	case i.Upgrade != "" && i.Release.Number != 0:
		parts = append(parts, "runs "+i.Release.String())
	default:
		parts = append(parts, string(i.Age))
	}
	if i.Weight != nil {
		parts = append(parts, fmt.Sprintf("weight %d", *i.Weight))
	}
	if i.Surge {
		parts = append(parts, "surge copy")
	}
	return strings.Join(slices.DeleteFunc(parts, func(text string) bool { return text == "" }), "; ")
}

// conditionRole returns the look of the state of an instance.
func conditionRole(i api.Instance) theme.Role {
	switch {
	case i.Condition == "":
		return StateRole(i.State)
	case i.Problem != "":
		return theme.StateProblem
	}
	return theme.Warning
}

// LastOutput formats the last output of a failed recipe; "" if there is none.
func LastOutput(of appdir.Selector, path string, lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	text := fmt.Sprintf("last output of %s (show all: %s):\n", path, of.CommandWith("logs", shellword.Join(path)))
	for _, l := range lines {
		text += "  " + sanitize.Colored(l) + "\n"
	}
	return text
}

// Addresses returns the addresses on this host of the published ports of a machine, see deployment.Published.
func Addresses(published string) []string {
	var all []string
	for _, port := range strings.Fields(published) {
		outside, inside, _ := strings.Cut(port, "->")
		if !slices.Contains(notHTTP, inside) {
			outside = "http://" + outside
		}
		all = append(all, fmt.Sprintf("port %s: %s", inside, outside))
	}
	return all
}

// notHTTP are the usual ports of databases, queues and debuggers.
var notHTTP = []string{"1433", "1883", "3306", "5432", "5672", "5678", "6379", "9092", "9229", "11211", "27017"}

func reasonOf(reason string) string {
	if reason == "" {
		return ""
	}
	return " (" + reason + ")"
}

// Ago formats the time since a moment, in one unit.
func Ago(since time.Time) string {
	d := time.Since(since)
	switch {
	case since.IsZero():
		return "-"
	case d < time.Minute:
		return fmt.Sprintf("%ds", max(0, int(d.Seconds())))
	case d < time.Hour:
		return fmt.Sprintf("%dm", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", int(d.Hours()))
	}
	return fmt.Sprintf("%dd", int(d.Hours()/24))
}

// StateRole returns the role of a state.
func StateRole(s lifecycle.State) theme.Role { return pane.LookOf(theme.Plain(), s).Role }

// NamesCause reports whether the text of a failure has the line of its cause, as for the program of an image.
func NamesCause(failure string, c lifecycle.Cause) bool {
	return c.Output != "" && strings.Contains(failure, c.Output)
}

func NotStarted(of appdir.Selector, i api.Instance) string {
	state, _ := i.Now()
	text := fmt.Sprintf("%s is %s", i.Path, state)
	if i.Service && i.Problem != "" && i.State == lifecycle.Unresolved && i.Condition != "" { // between two tries
		text = i.Path + " has failed"
	}
	if i.Problem != "" {
		text += ": " + i.Problem.String()
	}
	for _, why := range i.Waits {
		text += "\n  " + why.String()
	}
	for _, command := range i.Advice {
		text += "\n  → " + command.String()
	}
	return text + "\n" + LastOutput(of, i.Path, i.Output)
}

// CostsLine says which machines cost money, and how that ends; "" if none does.
func CostsLine(w api.Waiting, of appdir.Selector) string {
	if present.Costs(w).String() == "" {
		return ""
	}
	return present.Costs(w).String() + "; to end that, run " + of.Command("destroy")
}

// TroubleText returns why machines are silent, and with costs which machines cost money.
func TroubleText(st api.Status, of appdir.Selector, costs bool) (text string) {
	w := st.Waiting()
	lines := planline.Strings(slices.Concat(present.Troubles(w)...))
	if line := CostsLine(w, of); line != "" && (costs || len(lines) > 0) {
		lines = append(lines, line)
	}
	for _, line := range lines {
		text += line + "\n"
	}
	return text
}
