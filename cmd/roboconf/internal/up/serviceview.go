package up

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/progress"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/workflow"
)

// serviceView is the default view. It prints one line for each result. In a terminal, it also redraws a row for each
// service that has no result yet.
type serviceView struct {
	*runner
	gate gateReporter

	mu         sync.Mutex // guards the fields below, and is taken before the lock of the writer
	background context.Context
	layout     progress.Layout
	plan       workflow.Proposal // the last plan
	board      *progress.Board   // nil unless a release is being followed
	image      imageRow
	// activity says what is being waited for. It is shown below the rows of a terminal.
	activity      []string
	lastPrinted   time.Time // when a pipe last got a line about the release
	failureReason i18n.Text // why the manager has given up on the release
	failedService string    // the service whose log explains the failure, or ""
	isRollingBack bool
	isRefreshed   bool // the model was updated from the project since the last plan
	hasLeft       bool // the last line is printed, so no log may follow
	hasChanges    bool // the manager has sent an event since the last status
	last          api.Status
	// down has the services that were reported as failing while the command stays in the foreground.
	down map[string]bool
	// showLogs starts to print the logs. It is nil unless the command stays in the foreground.
	showLogs func()
	// isInForeground is set once the user has been told that the command stays.
	isInForeground bool
	// stopAnimation ends the goroutine that redraws the rows.
	stopAnimation func()
}

// imageRow is the row for the build or the upload of the images.
type imageRow struct {
	began    time.Time       // zero while nothing is built or sent
	building map[string]bool // the components whose build has not finished
	output   i18n.Text       // the last line of output
	// result is the row of a finished build, which is printed below the heading of its plan.
	result *progress.Row
}

// imageName is the name of the row for the images.
const imageName = "image"

func newServiceView(r *runner) *serviceView {
	v := &serviceView{runner: r, background: context.Background(), down: map[string]bool{}, stopAnimation: func() {}}
	v.image.building = map[string]bool{}
	v.layout = progress.NewLayout(r.streams)
	v.layout.NameWidth = len(imageName)

	r.logs.print = v.printLogLine
	if r.out.terminal != nil {
		v.animate()
	}

	return v
}

// animate starts the goroutine that redraws the rows.
func (v *serviceView) animate() {
	ctx, cancel := context.WithCancel(context.Background())

	var work sync.WaitGroup
	work.Go(func() { every(ctx, progress.FrameInterval, v.redraw) })

	v.stopAnimation = func() {
		cancel()
		work.Wait()
	}
}

// every calls do at an interval until ctx is cancelled.
func every(ctx context.Context, interval time.Duration, do func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			do()
		}
	}
}

func (v *serviceView) close() {
	v.stopAnimation()
	v.out.showStatusLines(nil)
}

func (v *serviceView) begin(ctx context.Context, st api.Status) {
	v.mu.Lock()
	defer v.mu.Unlock()

	v.background = ctx
	v.last = st
}

// redraw shows the rows that have no result yet.
func (v *serviceView) redraw() {
	v.mu.Lock()
	defer v.mu.Unlock()

	width, height := v.out.terminalSize()

	var lines []string
	for _, row := range v.pendingRows(time.Now()) {
		lines = append(lines, v.layout.Line(row, width))
	}
	for _, line := range v.activity {
		lines = append(lines, v.layout.Paint(theme.Muted, cell.Cut("    "+line, width-1, "...")))
	}

	if limit := max(2, height-2); len(lines) > limit { // rows that have scrolled away could not be erased
		more := v.streams.Text("  %d more", len(lines)-limit+1)
		lines = append(lines[:limit-1], more)
	}

	v.out.showStatusLines(lines)
}

func (v *serviceView) pendingRows(now time.Time) []progress.Row {
	var rows []progress.Row
	if !v.image.began.IsZero() {
		text := v.image.output.Mask(strings.TrimSpace)
		rows = append(rows, progress.Row{Name: imageName, Mark: progress.Working, Text: text, Took: now.Sub(v.image.began)})
	}

	if v.board != nil {
		rows = append(rows, v.board.Pending(now)...)
	}

	return rows
}

// statusInterval is the shortest time between two requests for the status.
const statusInterval = 200 * time.Millisecond

// refresh reads the status after the manager has sent events.
func (v *serviceView) refresh(ctx context.Context) {
	every(ctx, statusInterval, func() {
		v.mu.Lock()
		board := v.board
		isWanted := v.hasChanges && (board != nil || v.showLogs != nil)
		v.hasChanges = v.hasChanges && !isWanted
		v.mu.Unlock()

		if !isWanted {
			return
		}

		if st, err := v.client.Status(ctx); err == nil { // the workflow reports errors
			v.showStatus(st, board)
		}
	})
}

// showStatus shows a status that was requested while board was the current one.
func (v *serviceView) showStatus(st api.Status, board *progress.Board) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if board != v.board || st.Revision < v.last.Revision {
		return
	}

	v.last = st

	switch {
	case board != nil:
		board.Update(st, time.Now())
		v.printResults()
	case !v.isRollingBack:
		v.reportCrashes(st)
	}
}

// reportCrashes prints a row when a service fails while the command stays in the foreground, and one when it recovers.
func (v *serviceView) reportCrashes(st api.Status) {
	for _, f := range progress.Failures(st) {
		if !v.down[f.Name] {
			v.down[f.Name] = true
			v.printRow(progress.Row{Name: f.Name, Mark: progress.Failed, Text: f.Outcome()})
			v.printCause(f)
		}
	}

	for _, s := range present.Services(st) {
		if v.down[s.Name] && s.State.Ready() {
			delete(v.down, s.Name)
			v.printRow(progress.Row{Name: s.Name, Mark: progress.Done, Text: s.Outcome()})
		}
	}
}

// printResults prints the rows of the board that have become final.
func (v *serviceView) printResults() {
	for _, row := range v.board.TakeResults() {
		v.printRow(row)
	}
}

func (v *serviceView) printRow(row progress.Row) {
	v.lastPrinted = time.Now()
	v.out.print("%s", v.layout.Line(row, 0))
}

func (v *serviceView) showChange(e feed.Event) {
	if e.What == "" { // it belongs to another application
		return
	}

	v.mu.Lock()
	defer v.mu.Unlock()

	v.hasChanges = true

	switch {
	case e.What == feed.Progress:
		v.out.recorder.recordEvent(e)
		v.showActivity(e.Text)
	case e.Path == "": // alerts, rules, probes and commands
		v.out.printEvent(e)
	default:
		v.out.recorder.recordEvent(e)
		v.warnOfClosedPorts(e)
	}
}

// warnOfClosedPorts prints a warning if a program has become ready without opening one of its ports.
func (v *serviceView) warnOfClosedPorts(e feed.Event) {
	if e.Why == message.WhyPortsClosed && e.From != e.To {
		v.printSigned("!", i18n.Textf("%s: %s", path.Base(e.Path), e.Cause))
	}
}

// quietLimit is how long a pipe gets no line before it is told what the release is waiting for.
const quietLimit = 15 * time.Second

// showActivity says what is being waited for, until the next activity replaces it.
func (v *serviceView) showActivity(text i18n.Text) {
	switch {
	case v.out.terminal != nil && v.board != nil:
		v.activity = []string{v.layout.Translate(text)}
	case v.board == nil && !v.isRollingBack && v.plan.Digest != "": // the application is being removed
	case v.board == nil && !v.isRollingBack, time.Since(v.lastPrinted) > quietLimit:
		v.lastPrinted = time.Now()
		v.out.notifyWithSelector(text)
	}
}

func (v *serviceView) show(event workflow.Event) {
	v.mu.Lock()
	defer v.mu.Unlock()

	switch e := event.(type) {
	case workflow.ModelRefreshed:
		v.isRefreshed = v.isRefreshed || len(e.Files) > 0
		v.out.printRefresh(e)

	case workflow.BuildOutput:
		v.showBuildOutput(e.Text)

	case workflow.ImageChanged:
		v.showImage(e)

	case workflow.Planned:
		v.plan = e.Proposal
		v.printPlan(e.Proposal)

	case workflow.Submitted:
		v.beginBoard(e.Release)

	case workflow.RolloutProgress:
		v.showRolloutProgress(e)

	case workflow.HostsWaiting:
		waiting := e.Waiting
		machines := v.host.Platforms().Find(platform.Kind(v.last.Machines))
		if machines.Containers { // hosts keep their paths, because users log in to them
			waiting = waitingWithServiceNames(v.last, waiting)
		}

		if lines := v.out.reportWaiting(waiting, time.Now()); v.board != nil {
			v.activity = lines
		}

	case workflow.RollingBack:
		v.printFailure(e.Failed)
		v.isRollingBack = true
		v.activity = []string{v.streams.Text("Rolling back...")}

	case workflow.Finished:
		v.finish(e.Outcome)

	default:
		v.out.showCommon(event)
	}
}

// showBuildOutput shows a line of a build in the row of the image, or prints it to a pipe.
func (v *serviceView) showBuildOutput(text i18n.Text) {
	if v.image.began.IsZero() && len(v.image.building) > 0 {
		v.image.began = time.Now()
	}

	if v.image.began.IsZero() || v.out.terminal == nil { // an image is being pulled, or nobody watches
		v.out.notify(text)
	}

	v.image.output = text
}

func (v *serviceView) showImage(e workflow.ImageChanged) {
	row := progress.Row{Name: imageName, Mark: progress.Done, Took: time.Since(v.image.began)}

	switch e.State {
	case workflow.ImageBuilding:
		v.image.building[e.Component] = true

	case workflow.ImageUploading:
		v.image.began = time.Now()

	case workflow.ImageUploaded:
		row.Text = "[[image]]uploaded"
		v.image.began = time.Time{}
		v.printRow(row)

	case workflow.ImageBuilt, workflow.ImageFailed: // the error of the command explains a failure
		delete(v.image.building, e.Component)
		if len(v.image.building) > 0 || v.image.began.IsZero() {
			return
		}

		v.image.began = time.Time{}
		if e.State == workflow.ImageBuilt {
			row.Text = "[[image]]built"
			v.image.result = &row
		}
	}
}

// beginBoard starts to follow the services of the last plan.
func (v *serviceView) beginBoard(release int) {
	v.board = progress.NewBoard(v.plan.Services, release, time.Now())
	if v.plan.Request.Back {
		v.board.MarkRollback()
	}

	v.hasChanges = true
	v.lastPrinted = time.Now()
	v.failureReason = ""
	v.failedService = ""
	v.isRollingBack = false
	v.activity = nil
}

func (v *serviceView) showRolloutProgress(e workflow.RolloutProgress) {
	switch e.Kind {
	case api.PartUpgraded, api.PartRolledBack: // the rows and the last lines say that
	case api.PartGate:
		v.gate.start(v.background, v.runner, e.Text)
	case api.PartFailure:
		v.failureReason = e.Text
	case api.PartWaiting:
		if v.board != nil && time.Since(v.lastPrinted) > quietLimit {
			v.showActivity(e.Text)
		}
	default:
		v.out.notifyWithSelector(e.Text)
	}
}

func (v *serviceView) enterForeground(showLogs func()) {
	v.mu.Lock()
	defer v.mu.Unlock()

	v.showLogs = showLogs
}

// printLogLine prints a line of a program after the name of its replica. The output of the scripts that set a service
// up is only shown with --logs.
func (v *serviceView) printLogLine(l api.LogLine) {
	v.mu.Lock()
	defer v.mu.Unlock()

	isJob := slices.ContainsFunc(v.last.Instances, func(i api.Instance) bool { return i.Path == l.Path && i.Job })
	if v.hasLeft || (l.Op != outputlog.Service && !isJob && !v.output.showLogs) {
		return
	}

	if l.Skipped > 0 {
		v.out.lockAndErase()
		display.ReportSkipped(v.out.streams, l)
		v.out.mu.Unlock()
	}

	label := names.Label(v.last, l.Path)
	label += strings.Repeat(" ", max(0, v.layout.NameWidth-cell.Width(label)))
	v.out.print("%s %s", v.layout.Paint(theme.Muted, label+" |"), l.Text)
}

func (v *serviceView) leaveRunning(interrupted bool) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if interrupted && v.until == "" {
		v.hasLeft = true
		v.out.notify("%s keeps running. To stop it: %s", v.appName, v.out.selector.Removal())
	}
}

// nameWidth returns the width of the column with the names of some services and of the images.
func nameWidth(changes []api.ServiceChange, running []api.Service) int {
	widths := []int{len(imageName)}
	for _, c := range changes {
		widths = append(widths, cell.Width(c.Name))
	}
	for _, s := range running {
		widths = append(widths, cell.Width(s.Name))
	}

	return slices.Max(widths)
}

// terminalOf returns the terminal in which rows can be redrawn, or nil if one of the outputs goes elsewhere.
func terminalOf(s cli.Streams) *os.File {
	if cli.TerminalOf(s.Out) == nil || os.Getenv("TERM") == "dumb" {
		return nil
	}

	return cli.TerminalOf(s.Err)
}
