package up

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/theme"
)

// writer prints the output of up: results to Out, and messages to Err. Two goroutines use it.
type writer struct {
	streams    cli.Streams
	selector   appdir.Selector
	json       bool
	terminal   *os.File  // where rows are redrawn; nil if the output goes elsewhere
	showFaults bool      // see options
	diff       *api.Diff // the diff of the plan, if it was requested
	recorder   *recorder
	// retriedFailures has the printed failure of each instance that is being retried. It is nil if every attempt is
	// printed.
	retriedFailures map[string]string
	// lastOutput returns the last lines of a failed recipe. It is nil while nothing runs.
	lastOutput func(path, op string) []string
	// lastFailures has the failure that was last printed for each instance.
	lastFailures map[string]printedFailure
	// probeRaisedAt has the time at which each event of a probe was last raised.
	probeRaisedAt map[string]time.Time
	// machineByReason has the machine for which each reason of a failure was first printed.
	machineByReason map[string]string
	waitingLog      waitingLog
	statusLineCount int // how many lines showStatusLines has written
	mu              sync.Mutex
}

// printedFailure is a failure that was printed, with the output of its recipe.
type printedFailure struct {
	at     time.Time
	output string
}

func newWriter(s cli.Streams, selector appdir.Selector, format string) *writer {
	w := &writer{
		streams:       s,
		selector:      selector,
		json:          format == "json",
		lastFailures:  map[string]printedFailure{},
		probeRaisedAt: map[string]time.Time{},
	}
	w.machineByReason = map[string]string{}
	if !w.json {
		w.streams = s.Cleaned()
	}

	return w
}

// jsonLine is a line of the output with --format json. Each line has one of the keys.
type (
	jsonLine struct {
		Plan      *api.Plan      `json:"plan,omitempty"`
		Diff      *api.Diff      `json:"diff,omitempty"` // accompanies the plan of roboconf diff
		Gate      *api.Gate      `json:"gate,omitempty"` // how the old and new instances compare at a gate
		Event     *feed.Event    `json:"event,omitempty"`
		Stuck     *api.Status    `json:"stuck,omitempty"`
		Output    *api.LogLine   `json:"output,omitempty"`    // with --logs
		Story     string         `json:"story,omitempty"`     // a failed expectation of the scenario
		Rehearsal *api.Rehearsal `json:"rehearsal,omitempty"` // what the plan will do, see roboconf push
		Waiting   *api.Waiting   `json:"waiting,omitempty"`   // what the machines of an environment wait for
		Endpoint  string         `json:"endpoint,omitempty"`  // the address of the application, at the end
	}
)

func (w *writer) printJSON(l jsonLine) {
	w.lockAndErase()
	defer w.mu.Unlock()
	_ = cli.WriteJSON(w.streams.Out, l, "") // the reader has closed the pipe
}

func (w *writer) print(format i18n.Text, args ...any) {
	w.lockAndErase()
	defer w.mu.Unlock()
	w.streams.Print(format, args...)
}

func (w *writer) notify(text i18n.Text, args ...any) {
	w.lockAndErase()
	defer w.mu.Unlock()
	w.streams.Notify(text, args...)
}

// printWrapped prints a text after a prefix. In a terminal, it breaks the text between words, and indents the rest.
func (w *writer) printWrapped(prefix string, text i18n.Text) {
	indent := cell.Width(sanitize.Plain(prefix))
	width, _ := w.terminalSize()

	var lines []string
	for line := range strings.SplitSeq(w.streams.Text(text), "\n") {
		if width > 2*indent && indent+cell.Width(line) > width {
			lines = append(lines, cell.Wrap(line, width-indent)...)
		} else {
			lines = append(lines, line)
		}
	}

	w.print("%s%s", prefix, strings.Join(lines, "\n"+strings.Repeat(" ", indent)))
}

// terminalSize returns the columns and rows of the terminal. Both are 0 if there is none.
func (w *writer) terminalSize() (width, height int) {
	if w.terminal == nil {
		return 0, 0
	}

	width, height, err := term.GetSize(w.terminal.Fd())
	if err != nil || width == 0 { // a terminal that was never given a size
		return 80, 24
	}

	return width, height
}

// notifyWithSelector prints a text of the manager, after adding this deployment to the commands that the text suggests.
func (w *writer) notifyWithSelector(text i18n.Text) {
	w.notify("%s", w.selector.Complete(w.streams.Text(text)))
}

// printPlan prints a plan before it is applied. The rehearsal, which may be nil, is printed before a list of steps, but
// after a list of phases.
func (w *writer) printPlan(p api.Plan, r *api.Rehearsal) {
	if w.json {
		w.printJSONPlan(p, r)
		return
	}

	if p.Conflict != nil && p.Phases == 0 {
		for k, fix := range p.Conflict.Cures {
			if fix.Kind == api.CurePushAtOnce && w.selector.Environment == "" {
				p.Conflict.Cures[k].Text = i18n.Raw("up --at-once")
			}
		}
		w.printConflict(*p.Conflict)
		return
	}

	heading, stepsFollow := present.PlanHeading(p)
	w.print(i18n.Join("\n", heading...))

	if p.Blocked() != nil {
		r = nil
	}
	if stepsFollow {
		w.printSteps(p, r)
	}
}

// printJSONPlan prints a plan and its rehearsal, which may be nil, as JSON.
func (w *writer) printJSONPlan(p api.Plan, r *api.Rehearsal) {
	// The steps already contain this information.
	p.Lines = nil
	p.English = nil
	p.Destroys = 0
	p.HostUses = nil
	p.Untrusted = nil

	if r != nil && r.Quick && p.Phases == 0 { // scripts read such a plan as one line
		w.printJSON(jsonLine{Plan: &p, Rehearsal: r})
		return
	}

	w.printJSON(jsonLine{Plan: &p, Diff: w.diff})

	if r != nil {
		w.printRehearsal(*r)
	}
}

// printSteps prints the lines of a plan, and its rehearsal unless r is nil.
func (w *writer) printSteps(p api.Plan, r *api.Rehearsal) {
	lead, rest := present.PlanLead(p.Lines, cmp.Or(r, &api.Rehearsal{}).Visitor)
	w.printPlanLines(lead)

	if r != nil && r.Quick {
		r = nil
	}
	if r != nil && p.Phases == 0 {
		w.printRehearsal(*r)
	}

	w.printPlanLines(rest)

	switch {
	case p.Conflict != nil:
		w.printConflict(*p.Conflict)
	case p.Phases > 0 && r != nil:
		w.printRehearsal(*r)
	case p.Phases == 0 && r == nil && p.Destroys > 0:
		w.print("  steps that stop something running: %d", p.Destroys)
	}
}

// printConflict prints why no plan is possible, and what the user can do to get one.
func (w *writer) printConflict(c api.Conflict) {
	w.lockAndErase()
	defer w.mu.Unlock()
	display.Conflict(w.streams, c)
}

// printRehearsal prints the effects of a plan that the users of the application will notice. With --faults, it also
// prints what a fault would do.
func (w *writer) printRehearsal(r api.Rehearsal) {
	if w.json {
		w.printJSON(jsonLine{Rehearsal: &r})
		return
	}

	w.lockAndErase()
	defer w.mu.Unlock()

	display.Rehearsal(w.streams, r, w.showFaults)
}

func (w *writer) printPlanLines(lines []planline.Line) {
	w.lockAndErase()
	defer w.mu.Unlock()
	display.PlanLines(w.streams, lines)
}

// warnOfUnusedImages says that a first plan ignores images, because its machines are no containers.
func (w *writer) warnOfUnusedImages(p api.Plan) {
	if p.New && len(p.Unused) > 0 {
		w.notify("machines are processes of this host: recipes use its programs, not those of %s",
			strings.Join(p.Unused, ", "))
	}
}

// printEvent prints an event of the deployment, and adds it to the trace.
func (w *writer) printEvent(e feed.Event) {
	w.recorder.recordEvent(e)

	if w.json {
		w.printJSON(jsonLine{Event: &e})
		return
	}

	at := w.streams.Styles().Paint(theme.Muted, e.Time.Local().Format("15:04:05.000"))
	switch {
	case e.What == feed.Progress:
		w.notify(e.Text)
	case e.What == feed.Said && e.Machine != "" && e.Op == "":
		w.printProbeEvent(at, e)
	case e.Path == "" &&
		(e.What == feed.Said || e.What == feed.Ruled || e.What == feed.Executed || e.What == feed.Alarm):
		w.notifyWithSelector(i18n.Textf("%s %s", at, e.Text))
	case e.Path == "" || e.What == feed.Created || (e.What == feed.Finished && e.Outcome() != message.Rejected):
	case e.What == feed.Deleted:
		w.print("%s %s is removed", at, e.Path)
	case e.What == feed.Finished:
		w.print("%s %s: rejected: %s", at, e.Path, e.Text)
	default:
		w.printStateChange(at, e)
	}
}

// printProbeEvent prints the event of a probe unless it was raised during the last minute, because probes raise it
// again at each check.
func (w *writer) printProbeEvent(at string, e feed.Event) {
	key := e.App + e.Machine + " " + e.Probe()
	last := w.probeRaisedAt[key]
	w.probeRaisedAt[key] = e.Time
	if e.Time.Sub(last) > time.Minute {
		w.notify("%s %s %s", at, e.Machine, e.Text)
	}
}

// printStateChange prints the new state of an instance. A failure is printed once, with the last output of the recipe.
// For a failed machine, every event is printed, such as the withdrawal of its exports.
func (w *writer) printStateChange(at string, e feed.Event) {
	isNewFailure := e.Failure != nil && !w.lastFailures[e.Path].at.Equal(e.Failure.Time)
	if e.From == e.To && !isNewFailure && e.To != lifecycle.Problem {
		if e.Why == message.WhyRestarting && w.retriedFailures[e.Path] == "" {
			w.notify("%s %s %s", at, e.Path, e.Cause)
		}
		return
	}

	if first := w.trackMachineFailure(e); isNewFailure && first != "" {
		w.lastFailures[e.Path] = (printedFailure{at: e.Failure.Time})

		if e.From == e.To {
			return
		}

		isNewFailure = false
		e.Cause = "for the same reason"
		if first != e.Path {
			e.Cause = i18n.Textf("for the same reason as %s", first)
		}
	}

	to := w.streams.Styles().Paint(display.StateRole(e.To), w.streams.Text(e.To.Words()))

	// A service between two attempts is shown as failed.
	if f := e.Failure; isNewFailure && e.To == lifecycle.Unresolved && f.Most == 0 && !f.Next.IsZero() {
		to = w.streams.Styles().Paint(theme.StateProblem, w.streams.Text("failed"))
	}

	text := w.streams.Text("%s %s %s -> %s  %s", at, e.Path, e.From, to, e.Cause)
	if e.From == e.To {
		text = w.streams.Text("%s %s is still %s  %s", at, e.Path, to, e.Cause)
	}

	output := ""
	if isNewFailure {
		output = w.takeNewOutput(e)
		text += w.streams.Text(failureDetails(e)) + output
	}

	if !w.trackRetry(e, isNewFailure) || output != "" {
		w.print("%s", text)
	}
}

// trackRetry updates retriedFailures. It returns true if an event only begins another attempt, or ends an attempt with
// the same failure as the previous one.
func (w *writer) trackRetry(e feed.Event, isNewFailure bool) bool {
	before, retried := w.retriedFailures[e.Path]
	switch {
	case w.retriedFailures != nil && isNewFailure && !e.Failure.Next.IsZero() && !e.Failure.OfMachine():
		w.retriedFailures[e.Path] = comparableReason(e.Failure.Reason(), e.Path)
		return retried && before == w.retriedFailures[e.Path]
	case !isNewFailure && e.To == lifecycle.Starting:
		return retried
	}

	delete(w.retriedFailures, e.Path)
	return false
}

// takeNewOutput records a failure as printed, and returns the last output of the failed recipe. It returns "" if the
// previous attempt had the same output.
func (w *writer) takeNewOutput(e feed.Event) string {
	printed := ""
	if w.lastOutput != nil {
		lines := w.lastOutput(e.Path, e.Failure.Operation)
		if e.From == lifecycle.DeployedStarted && e.Failure.Operation == lifecycle.Unready {
			lines = lines[slices.Index(lines, "…")+1:] // it may have served requests since an earlier error
		}
		output := display.LastOutput(w.selector, e.Path, lines)
		printed = strings.TrimSuffix("\n"+w.streams.Text(output), "\n")
	}

	if c := e.Failure.Cause; c.File != "" {
		printed += "\n  " + causePlace(c) + ": " + c.Output
	}

	essence := digitsPattern.ReplaceAllString(printed, "") // times and process IDs differ between attempts
	if essence == w.lastFailures[e.Path].output {
		printed = ""
	}

	w.lastFailures[e.Path] = printedFailure{e.Failure.Time, essence}
	return printed
}

var digitsPattern = regexp.MustCompile(`\d+`)

// trackMachineFailure records the reason for the failure of a machine. It returns the machine for which that reason was
// printed first, or "" if the reason is new. When a machine changes its state without a failure, its reasons are
// forgotten.
func (w *writer) trackMachineFailure(e feed.Event) string {
	if e.Failure == nil && e.From != e.To {
		maps.DeleteFunc(w.machineByReason, func(_, path string) bool { return path == e.Path })
	}

	if e.Failure == nil || !e.Failure.OfMachine() {
		return ""
	}

	reason := comparableReason(e.Failure.Reason(), e.Path)
	first := w.machineByReason[reason]
	w.machineByReason[reason] = cmp.Or(first, e.Path)

	return first
}

// requestID matches the UUID of a request, which differs between attempts.
var requestID = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// comparableReason returns the text of a failure without the path, the request IDs and the number of attempts, so that
// it can be compared with the failure of another machine or attempt.
func comparableReason(failure i18n.Text, path string) string {
	return requestID.ReplaceAllString(strings.ReplaceAll(withoutOlderTries(failure.Stage()).String(), path, ""), "")
}

// failureDetails returns what the failure of an event says in addition to the cause of the event, or "" if it adds
// nothing.
func failureDetails(e feed.Event) i18n.Text {
	f, cause := e.Failure, e.Cause.String()
	if f.Message == cause || (display.NamesCause(e.Cause, f.Cause) && strings.Contains(cause, f.Message)) {
		return ""
	}

	text := f.Words()
	namesExitCode := slices.Contains(digitsPattern.FindAllString(f.Message, -1), strconv.Itoa(f.ExitCode))
	if f.ExitCode != 0 && !namesExitCode {
		text = i18n.Join(", ", text, i18n.Textf("exit code %d", f.ExitCode))
	}

	if text.String() == cause {
		return ""
	}

	return i18n.Textf(" (%s)", text)
}

// printLogLine prints a line of a recipe's output.
func (w *writer) printLogLine(l api.LogLine) {
	w.lockAndErase()
	display.ReportSkipped(w.streams, l)
	w.mu.Unlock()

	if w.json {
		w.printJSON(jsonLine{Output: &l})
		return
	}

	w.print("%s", display.LogLine(w.streams, l))
}

// printNotStarted prints the instances that are not started, with the reasons.
func (w *writer) printNotStarted(st api.Status) {
	if w.json {
		w.printJSON(jsonLine{Stuck: &st})
		return
	}

	w.lockAndErase()
	defer w.mu.Unlock()

	list := slices.DeleteFunc(slices.Clone(st.Instances), func(i api.Instance) bool {
		return i.Started() && !i.UpdateFailed
	})
	var texts, last []i18n.Text
	rest := list
	if st.Environment != "" {
		texts, rest = groupFailedMachines(list)
	}

	for _, i := range rest {
		if display.NamesCause(i.Problem, i.Cause) { // this line explains everything, so it is printed last
			texts = append(texts, display.LastOutput(w.selector, i.Path, i.Output))
			i.Waits = nil
			i.Advice = nil
			i.Output = nil
			last = append(last, display.NotStarted(w.selector, i))
			continue
		}

		i.Waits = withoutRepeatedReasons(i, list)
		texts = append(texts, display.NotStarted(w.selector, i))
	}

	texts = append(texts, display.TroubleText(st, w.selector, true))
	fmt.Fprint(w.streams.Out, w.streams.Text(i18n.Join("", append(texts, last...)...)))
}

// groupFailedMachines returns one text for each failure that several machines share. rest is the list without those
// machines and the instances on them.
func groupFailedMachines(list []api.Instance) (texts []i18n.Text, rest []api.Instance) {
	reason := func(i api.Instance) string { return i.State.Word() + comparableReason(i.Problem, i.Path) }
	sharing := map[string][]string{}
	for _, i := range list {
		if i.Machine && i.Problem != "" {
			sharing[reason(i)] = append(sharing[reason(i)], i.Path)
		}
	}

	told := "" // the last machine with a shared failure; parents come first
	for _, i := range list {
		switch paths := sharing[reason(i)]; {
		case told != "" && strings.HasPrefix(i.Path, told+"/"):
		case !i.Machine || len(paths) < 2:
			rest = append(rest, i)
		default:
			told = i.Path
			if told == paths[0] {
				texts = append(texts, i18n.Textf("%s have failed: %s\n", api.Few(paths), i.Problem))
			}
		}
	}

	return texts, rest
}

// withoutRepeatedReasons returns the reasons for which an instance is waiting. It leaves out the nested reasons of an
// instance that has its own entry in list.
func withoutRepeatedReasons(instance api.Instance, list []api.Instance) (reasons []i18n.Text) {
	outline := instance.WaitsOutline
	if len(outline) != len(instance.Waits) {
		outline = olderOutline(instance.Waits, list)
	}

	below := -1 // depth of the reason whose subreasons are removed
	for n, r := range outline {
		if below >= 0 && r.Depth > below {
			continue
		}

		below = -1
		if r.Depth > 0 && slices.ContainsFunc(list, func(i api.Instance) bool { return i.Path == r.Path }) {
			below = r.Depth
		}

		reasons = append(reasons, instance.Waits[n])
	}

	return reasons
}

// causePlace returns the file and line of a recipe that caused a failure.
func causePlace(c lifecycle.Cause) string {
	if c.Line > 0 {
		return fmt.Sprintf("%s:%d", c.File, c.Line)
	}

	return c.File
}
