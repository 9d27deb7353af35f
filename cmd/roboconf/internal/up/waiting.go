package up

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// These intervals control how often a log repeats what machines are waiting for.
const (
	minWaitToReport          = 2 * time.Second  // shorter activities are not mentioned
	minWaitingInterval       = 5 * time.Second  // the minimum time between two lines
	unchangedWaitingInterval = 30 * time.Second // the time between two lines while nothing changes
)

// maxWaitingLines is the maximum number of terminal lines that show what machines are waiting for.
const maxWaitingLines = 8

// waitingLog decides which lines a log gets while machines are waiting. The zero value has printed nothing.
type waitingLog struct {
	activities   string    // the activities in the last line, without times
	printedAt    time.Time // when the last line was printed
	troubles     []string  // the problems that were printed and still exist
	costsPrinted bool      // whether the machines that cost money were printed
}

// claimLine returns true if the activities should be printed now, and then records them as printed.
func (l *waitingLog) claimLine(w api.Waiting, now time.Time) bool {
	activities := strings.Join(i18n.Strings(present.Activities(w, time.Time{})), "; ")
	lasting := func(m api.WaitingMachine) bool { return now.Sub(m.Since) >= minWaitToReport }
	since := now.Sub(l.printedAt)
	if !slices.ContainsFunc(w.Machines, lasting) || since < minWaitingInterval ||
		(activities == l.activities && since < unchangedWaitingInterval) {
		return false
	}

	l.activities = activities
	l.printedAt = now
	return true
}

// takeNewTroubles returns the lines for the problems that were not printed yet, and records them as printed. The
// console output of a machine is shown once, although it may grow.
func (l *waitingLog) takeNewTroubles(w api.Waiting, selector appdir.Selector) (lines []i18n.Text) {
	said := l.troubles
	l.troubles = nil
	for _, trouble := range present.Troubles(w) {
		l.troubles = append(l.troubles, trouble[0].String())
		if !slices.Contains(said, trouble[0].String()) {
			lines = append(lines, planline.Texts(trouble)...)
		}
	}

	if costs := display.CostsLine(w, selector); lines != nil && costs != "" && !l.costsPrinted {
		lines = append(lines, costs)
		l.costsPrinted = true
	}

	return lines
}

// reportWaiting prints new problems of the machines that are waited for. In a terminal, it returns the lines that show
// what they are doing. Otherwise it prints such a line from time to time.
func (w *writer) reportWaiting(waiting api.Waiting, now time.Time) (statusLines []string) {
	news := w.waitingLog.takeNewTroubles(waiting, w.selector)

	if w.json {
		if w.waitingLog.claimLine(waiting, now) || news != nil {
			w.printJSON(jsonLine{Waiting: &waiting})
		}
		return nil
	}

	for _, line := range news {
		w.notify(line)
	}

	activities := present.Activities(waiting, now)
	width, _ := w.terminalSize()
	if width == 0 {
		if w.waitingLog.claimLine(waiting, now) {
			w.notify(i18n.Join("; ", activities...))
		}
		return nil
	}

	for _, line := range w.streams.Texts(activities[:min(len(activities), maxWaitingLines)]...) {
		statusLines = append(statusLines, cell.Cut(sanitize.Plain(line), width-1, "..."))
	}

	return statusLines
}

// showStatusLines shows lines in the terminal until the next output erases them. They must fit the width of the
// terminal.
func (w *writer) showStatusLines(lines []string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if len(lines) == 0 && w.statusLineCount == 0 {
		return
	}

	// The new lines overwrite the old ones, because tmux keeps a screen that is erased from its top in the scrollback.
	text := w.toFirstStatusLine()
	for _, line := range lines {
		text += line + eraseRestOfLine + "\n"
	}

	fmt.Fprint(w.streams.Err, text+eraseBelow)
	w.statusLineCount = len(lines)
}

// These are the control sequences EL and ED of ECMA-48.
const (
	eraseRestOfLine = "\x1b[K"
	eraseBelow      = "\x1b[J"
)

// toFirstStatusLine returns the characters that move the cursor up to the first line of showStatusLines.
func (w *writer) toFirstStatusLine() string {
	if w.statusLineCount == 0 {
		return ""
	}

	return fmt.Sprintf("\r\x1b[%dA", w.statusLineCount)
}

// lockAndErase locks the writer, and erases the lines of showStatusLines. The caller must unlock w.mu.
func (w *writer) lockAndErase() {
	w.mu.Lock()
	if w.statusLineCount > 0 {
		fmt.Fprint(w.streams.Err, w.toFirstStatusLine()+eraseBelow)
		w.statusLineCount = 0
	}
}

// printAddress prints where the application can be reached. Its address is printed alone on the last line, for scripts.
func (w *writer) printAddress(st api.Status) {
	var endpoints, machines []string
	for _, i := range st.Instances {
		for _, e := range i.Endpoints {
			endpoints = append(endpoints, "  "+i.Path+" "+e)
		}

		if i.Access != "" {
			w.notify("%s: %s", i.Path, i.Access)
		}
		if i.PublicAddress != "" {
			machines = append(machines, i.Path+" "+i.PublicAddress)
		}
	}

	if st.Expires.After(time.Now()) {
		w.notify("machines expire at %s", st.Expires.Local().Format("2006-01-02 15:04"))
	}
	if len(endpoints) > 1 {
		w.notify("%s", strings.Join(endpoints, "\n"))
	}

	switch {
	case st.Endpoint != "" && w.json:
		w.printJSON(jsonLine{Endpoint: st.Endpoint})
	case st.Endpoint != "":
		w.print("%s", st.Endpoint)
	case machines != nil:
		w.notify("machine.ports names no port for visitors, but services may be open at: %s", api.Few(machines))
	}
}
