package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/theme"
)

type statusOptions struct {
	format string
	wait   time.Duration
}

func statusCommand(s streams) *cobra.Command {
	o := statusOptions{}
	cmd := &cobra.Command{
		Use:   "status [DIR|NAME]",
		Short: "Show the state of each instance",
		Long: "Shows the instances of a deployment, here or in an environment: states, addresses, and why an instance is not started.\n" +
			"Also shows the release, the open rollout, and the instances that are outdated, with what they need.\n" +
			"During a rollout with an order: its gate, old and new instances, their weights, and surge copies.\n" +
			"Without an argument, in a folder that is not deployed, lists all deployments.\n" +
			"A state is \"not known\" while no manager runs, and until the manager has heard the agent of the machine.\n" +
			"Exit code: 0 everything is started, 1 something is not, is not known, or a rollout is unfinished,\n" +
			"2 there is no such deployment, or it cannot be read.",
		Example: "  roboconf status samples/lamp\n  roboconf status --format json Lamp",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd.Context(), s, args)
		},
	}
	cmd.Flags().StringVar(&o.format, "format", "text", "text or json (one object per deployment)")
	durationFlag(cmd, &o.wait, "wait", 0, "wait at most this long until everything is started")
	completeWords(cmd, "format", "text", "json")
	return cmd
}

func (o statusOptions) run(ctx context.Context, s streams, args []string) error {
	write, known := map[string]func(io.Writer, api.Status) error{
		"text": s.styles().writeStatus,
		"json": func(w io.Writer, st api.Status) error { return writeJSON(w, st, "") },
	}[o.format]
	if !known {
		return fmt.Errorf("unknown format %q: use one of text, json", o.format)
	}
	all, unread := o.read(ctx, args, s.report)
	if unread != nil && len(all) == 0 {
		return unread
	}
	if len(all) == 0 {
		s.say("nothing is deployed on this host; start with roboconf up DIR%s", environment.ElsewhereHint(currentFolder()))
	}
	if o.format == "text" {
		s = s.cleaned()
	}
	missing := false
	for _, st := range all {
		if err := write(s.out, st); err != nil {
			return err
		}
		missing = missing || !complete(st)
	}
	if unread != nil {
		s.say("skipped: %v", unread)
	}
	if missing || unread != nil {
		return errProblems
	}
	return nil
}

func updateFailed(i api.Instance) bool { return i.UpdateFailed }

// complete reports whether the application has settled, and no rollout is unfinished; false if there are no instances.
func complete(st api.Status) bool {
	return len(st.Instances) > 0 && st.Settled() && !st.Rollout.Open() && !notUndone(st)
}

// pollTimeout is how long a manager may take to react to one request of --wait, which keeps its time that way.
const pollTimeout = 2 * time.Second

// read returns the status of the chosen deployments, and an error for those that cannot be read. With --wait, it polls
// until everything is started.
func (o statusOptions) read(ctx context.Context, args []string, progress func(string)) ([]api.Status, error) {
	end := time.Now().Add(o.wait)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for told := false; ; {
		timeout := api.DefaultTimeout
		if left := time.Until(end); o.wait > 0 {
			timeout = pollTimeout
			if left > pollTimeout && left < 2*pollTimeout { // the last request
				timeout = left
			}
		}
		var all []api.Status
		round, disconnect := context.WithCancel(ctx)
		folders, err := chosen(round, args)
		if o.wait > 0 && len(args) == 0 && isApplication(currentFolder()) { // other applications are no answer
			folders = slices.DeleteFunc(folders, func(d deployed) bool { return !isOfCurrentFolder(d) })
		}
		if o.wait > 0 && len(folders) == 0 && err == nil {
			err = fmt.Errorf("wait for the application: %w; start it with roboconf up", api.ErrNoDeployment)
		}
		good := len(folders) > 0
		for _, f := range folders {
			st, unread := f.Status(api.WithTimeout(ctx, timeout))
			if err = errors.Join(err, unread); unread == nil {
				if (f.remote != nil || f.manager != nil) && o.format == "text" { // commands need the folder of the user
					st.Source = f.Source
				}
				all = append(all, st)
			}
			good = good && unread == nil && complete(st)
		}
		disconnect()
		if good || !time.Now().Before(end) {
			return all, err
		}
		if !told && errors.Is(err, api.ErrUnresponsive) {
			progress(err.Error())
			told = true
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (s styles) writeStatus(w io.Writer, st api.Status) error {
	of := selectorOfStatus(st)
	by := "its manager is not running: " + of.apply() + " starts it"
	if st.Running {
		by = fmt.Sprintf("managed by process %d", st.Pid)
	}
	broker := strings.TrimSpace(st.Broker.Kind + " " + st.Broker.Address)
	if st.Broker.Next != "" {
		broker += ", agents are switching to " + st.Broker.Next
	}
	fmt.Fprintf(w, "%s of %s: %s; %s\nbroker %s: %s%s; recipes: %s\n", st.Name, deployment.In(st.Source, st.Environment), startedCount(st), by,
		broker, st.Broker.State, reasonOf(st.Broker.Reason), map[string]string{deployment.Simulated: "simulated", deployment.Run: "executed"}[st.Recipes])
	writeRelease(w, st)
	if st.Endpoint != "" && st.Environment != "" {
		fmt.Fprintln(w, "address: "+st.Endpoint)
	}
	if end := st.Expires.Local().Format("2006-01-02 15:04"); st.Expires.After(time.Now()) {
		fmt.Fprintf(w, "machines expire at %s\n", end)
	} else if !st.Expires.IsZero() {
		fmt.Fprintf(w, "machines have expired at %s\n", end)
	}
	for _, a := range st.Faults {
		fmt.Fprintf(w, "fault for %s: %s; end it with %s\n", ago(a.Since), a.Fault, of.commandWith("fault", a.Ends))
	}
	writeHolds(w, st, time.Now())
	if len(st.Instances) == 0 {
		return nil
	}
	var rows [][]string
	for _, i := range st.Instances {
		rows = append(rows, statusRow(i))
	}
	err := s.write(w, []string{"INSTANCE", "COMPONENT", "STATE", "SINCE", "DETAILS"}, rows, func(row, column int) theme.Role {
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
			fmt.Fprintf(w, "%s imports from an application that is not bound: %s\n", i.Path, command)
		}
		if _, err := io.WriteString(w, lastOutput(of, i.Path, i.Output)); err != nil {
			return err
		}
	}
	_, err = io.WriteString(w, barrierText(st.Barrier)+troubleText(st, of, false))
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

// startedCount says how many instances are started, as far as that is known.
func startedCount(st api.Status) string {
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
	return "the state is " + api.NotKnown
}

// writeHolds writes the alarms, and when the accepted rules that are held can run again.
func writeHolds(w io.Writer, st api.Status, now time.Time) {
	writeAlarms(w, selectorOfStatus(st), st.Alarms)
	for _, r := range st.Rules {
		switch {
		case !r.Accepted && !r.Last.IsZero():
			fmt.Fprintln(w, selectorOfStatus(st).complete(observerHint(r)))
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

func writeAlarms(w io.Writer, of selector, alarms []string) {
	for _, text := range alarms {
		fmt.Fprintln(w, manager.Alarm{Text: of.complete(text)}.Words())
	}
}

// statusRow is the line of an instance: path, component, state, since when, and what else matters.
func statusRow(i api.Instance) []string {
	details := strings.TrimSpace(addressDetails(i) + " " + conditionDetails(i))
	if p := i.Progress; p != nil && i.Problem == "" && !i.Unknown {
		details = strings.TrimSpace(details + " " + p.Activity + " for " + api.Elapsed(time.Since(p.Since)))
	} else if i.State != lifecycle.DeployedStarted && len(i.Waits) > 0 && i.Problem == "" && i.Unreachable == nil {
		details = strings.TrimSpace(details + " " + strings.TrimSpace(i.Waits[0]))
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
	return []string{i.Path, i.Component, cmp.Or(i.Condition, state), ago(since), cmp.Or(details, "-")}
}

// addressDetails returns the address that a machine announces, and those at which users reach it.
func addressDetails(i api.Instance) string {
	outside := addresses(i.Published)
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
	if namesCause(i.Problem, i.Cause) {
		i.Cause.Output = ""
	}
	switch {
	case i.Problem == "" && i.Details == "" && i.Crashes > 1:
		parts = append(parts, fmt.Sprintf("%d crashes", i.Crashes))
	case i.Problem == "":
		parts = append(parts, i.Details)
	case i.Crashes > 1:
		parts = append(parts, fmt.Sprintf("%s; %d crashes", i.Problem, i.Crashes), i.Cause.Output)
	default:
		parts = append(parts, i.Problem, i.Cause.Output)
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
		return stateRole(i.State)
	case i.Problem != "":
		return theme.StateProblem
	}
	return theme.Warning
}

// lastOutput formats the last output of a failed recipe; "" if there is none.
func lastOutput(of selector, path string, lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	text := fmt.Sprintf("last output of %s (show all: %s):\n", path, of.commandWith("logs", shellword.Join(path)))
	for _, l := range lines {
		text += "  " + sanitize.Colored(l) + "\n"
	}
	return text
}

// addresses returns the addresses on this host of the published ports of a machine, see deployment.Published.
func addresses(published string) []string {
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

// ago formats the time since a moment, in one unit.
func ago(since time.Time) string {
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
