package tui

import (
	"fmt"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/history"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// pastView is the displayed moment of the run. The zero value is the present.
type pastView struct {
	recording history.Recording // the recording of the run
	view      *live.View        // the past state that is shown, or nil for the present
	// traceOnly means that there is no run, only a recorded trace. Its end takes the role of the present.
	traceOnly bool
}

// showsPast reports whether a state before the latest one is shown.
func (t *pastView) showsPast() bool {
	if t.view == nil {
		return false
	}

	isEndOfTrace := t.traceOnly && t.view.Past.Entry == t.recording.Len()-1
	return !isEndOfTrace
}

// currentView returns the displayed state of the run, or nil if nothing runs. It also adds the latest entries of the
// run to the recording.
func (rc *runController) currentView() *live.View {
	if rc.run != nil {
		rc.past.recording.Append(rc.run.View())
	}

	if rc.past.view != nil {
		rc.past.view = rc.past.recording.ExtendPastView(rc.past.view)
		return rc.past.view
	}

	if rc.run != nil {
		return rc.run.View()
	}

	return nil
}

// isTimeAdvancing reports whether virtual time passes. Time stands still while the past is displayed.
func (rc *runController) isTimeAdvancing() bool {
	return rc.sim != nil && rc.sim.Awake() && rc.past.view == nil
}

// goToMoment shows the state of the run after a trace entry in all panes. A negative entry stands for the present.
func (rc *runController) goToMoment(entry int) {
	if off := rc.whyNoPast(); off != "" {
		rc.message = pane.ShowStatus{Text: off}
		return
	}

	switch {
	case entry >= 0:
		rc.past.view = rc.past.recording.At(entry)
	case rc.past.traceOnly:
		rc.past.view = rc.past.recording.At(rc.past.recording.Len() - 1)
		rc.message = pane.ShowStatus{Text: "this is the end of the trace"}
	case rc.past.view != nil:
		rc.past.view = nil
		rc.message = pane.ShowStatus{Text: "back in the present"}
	}

	rc.showRun()
}

// whyNoPast returns the reason why there is no past to show, or "" if there is one.
func (rc *runController) whyNoPast() i18n.Text {
	switch {
	case rc.currentView() == nil:
		return pane.NothingRuns
	case rc.past.recording.Len() == 0:
		return "nothing has happened yet"
	}
	return ""
}

// pastTitle returns the text at the right end of the title bar: the time that is shown, and the key that leaves it.
func (rc *runController) pastTitle(v *live.View) i18n.Text {
	n := countInstances(v)
	g := rc.theme.Glyphs()

	moment := i18n.Text("PAST %s of %s")
	key := i18n.Text("Esc: now")
	if v.Record != "" {
		moment = "TRACE %s of %s"
		key = "Esc: end"
	}

	if !rc.past.showsPast() {
		key = ""
	}

	counts := fmt.Sprintf("%s%d/%d", g.Started, n.started, len(v.Statuses))
	if n.waiting > 0 {
		counts += fmt.Sprintf(" %s%d", g.Unresolved, n.waiting)
	}

	if n.failed > 0 {
		counts += fmt.Sprintf(" %s%d", g.Problem, n.failed)
	}

	times := i18n.Textf(moment, pane.FormatClock(v.Now), pane.FormatClock(v.Past.Of))
	return i18n.Textf(" %s ", i18n.Join("  ", times, i18n.Raw(counts), key))
}

// pastNote returns the displayed time as a note for the header of a pane, or "" if the pane does not show the past.
func (rc *runController) pastNote(id string) i18n.Text {
	showsState := id == "instances" || id == "inspector" || id == "topology"
	if rc.past.view == nil || !showsState {
		return ""
	}
	return i18n.Textf("at %s", pane.FormatClock(rc.past.view.Now))
}

// timeActions returns the actions for the past of a run.
func (rc *runController) timeActions() []pane.Action {
	off := rc.whyNoPast()
	pastOnlyOff := off
	if pastOnlyOff == "" && !rc.past.showsPast() {
		pastOnlyOff = "this is the present"
	}

	branchOff := pane.FirstReason(off, rc.kind().Lacks(live.Branch))
	if !rc.past.traceOnly {
		branchOff = pane.FirstReason(pastOnlyOff, branchOff)
	}

	entry := rc.past.recording.Len() - 1
	if rc.past.view != nil {
		entry = rc.past.view.Past.Entry
	}

	backOff := off
	forwardOff := pastOnlyOff
	if backOff == "" && rc.past.view != nil && entry == 0 {
		backOff = "nothing happened before"
	}

	return []pane.Action{
		newAction("time.menu", "", "The past: go back, compare", "", rc.showTimeMenu),
		newAction("time.back", "", "Previous event", backOff, func() { rc.stepBack(entry) }),
		newAction("time.forward", "", "One event forward", forwardOff, func() { rc.stepForward(entry) }),
		newAction("time.now", "", "Return to the present", pastOnlyOff, func() { rc.goToMoment(-1) }),
		newIntentAction("time.compare", "", "Compare this moment with the present",
			pastOnlyOff, pane.Compare{From: entry, To: -1}),
		newAction("time.branch", "", "Continue from this moment, and keep the current run",
			branchOff, func() { rc.branchFromPast() }),
		newAction("run.what-if", "", "What if? Simulate a change", rc.whyCannotExperiment(), rc.chooseExperiment),
		newAction("time.runs", "", "Another run of this simulation",
			pane.FirstReason(off, rc.whyNoOtherBranch()), rc.chooseBranch),
		newAction("time.save", "", "Save the trace of this run in a file", off, rc.askWhereToSave),
		newAction("time.open", "", "Open the trace of a run", rc.whyCannotOpenTrace(), rc.askWhatToOpen),
	}
}

// stepBack shows the previous entry, or the last one if the present is shown.
func (rc *runController) stepBack(entry int) {
	if rc.past.view != nil {
		entry--
	}
	rc.goToMoment(entry)
	rc.focusPane("timeline")
}

// stepForward shows the next entry, or the present after the last one.
func (rc *runController) stepForward(entry int) {
	entry++
	if entry >= rc.past.recording.Len() {
		entry = -1
	}
	rc.goToMoment(entry)
}

// showTimeMenu lists the actions for the past.
func (rc *runController) showTimeMenu() {
	byID := map[string]pane.Action{}
	for _, a := range rc.timeActions() {
		byID[a.ID] = a
	}

	var options []pane.Action
	for _, o := range [][2]string{
		{"h", "time.back"},
		{"l", "time.forward"},
		{"n", "time.now"},
		{"c", "time.compare"},
		{"b", "time.branch"},
		{"r", "time.runs"},
		{"s", "time.save"},
		{"o", "time.open"},
	} {
		a := byID[o[1]]
		a.Key = o[0]
		options = append(options, a)
	}

	rc.dispatch(pane.Choose{Title: "The past of the run", Options: options, Again: "h", Lines: []i18n.Text{
		"In the timeline, Enter goes to the selected moment; Up and Down move from there.",
		"An operation in the past of a simulation starts a new run; this one is kept.",
	}})
}

// showComparison shows the differences between the states after two trace entries.
func (rc *runController) showComparison(c pane.Compare) {
	if off := rc.whyNoPast(); off != "" {
		rc.message = pane.ShowStatus{Text: off}
		return
	}

	to := c.To
	if to < 0 || to >= rc.past.recording.Len() {
		to = rc.past.recording.Len() - 1
	}

	from := rc.past.recording.At(c.From)
	rc.pushOverlay(overlay.NewPage(rc.comparisonPage(from, rc.past.recording.At(to), c.To < 0 && !rc.past.traceOnly)))
}

// comparisonPage returns the title and the lines of a page that lists the instances that differ between two views.
func (rc *runController) comparisonPage(a, b *live.View, endsNow bool) (i18n.Text, []overlay.Line) {
	if b.Older(a) {
		a, b = b, a
	}

	title := i18n.Textf("From %s to %s", pane.FormatClock(a.Now), pane.FormatClock(b.Now))
	if endsNow {
		title = i18n.Textf("From %s to now", pane.FormatClock(a.Now))
	}

	differences := history.Compare(a, b)
	if len(differences) == 0 {
		return title, []overlay.Line{{Text: "No instance has changed."}}
	}

	lines := []overlay.Line{
		{Text: i18n.Plural(len(differences), "%d instance differs", "%d instances differ"), Heading: true}, {},
	}
	for _, d := range differences {
		lines = append(lines, overlay.Line{Key: i18n.Raw(d.Path), Text: rc.describeDifference(d)})
		for _, p := range d.Heard {
			lines = append(lines, overlay.Line{Text: i18n.Textf("has %s from %s", p.Prefix, p.From), Off: true})
		}

		for _, p := range d.Lost {
			lines = append(lines, overlay.Line{Text: i18n.Textf("has lost %s from %s", p.Prefix, p.From), Off: true})
		}
	}

	return title, lines
}

// describeDifference describes the change of an instance and its reason in one line.
func (rc *runController) describeDifference(d history.Difference) i18n.Text {
	from := pane.StyleOf(rc.theme, d.From)
	to := pane.StyleOf(rc.theme, d.To)
	switch {
	case d.Went:
		return i18n.Textf("%s %s, then removed", from.Glyph, from.Word)
	case d.Came:
		return i18n.Textf("new: %s %s", to.Glyph, to.Word)
	case d.From == d.To:
		return i18n.Textf("%s %s, as before", to.Glyph, to.Word)
	}

	text := i18n.Textf("%s %s %s %s %s", from.Glyph, from.Word, rc.theme.Glyphs().ArrowR, to.Glyph, to.Word)
	return i18n.Join(": ", text, d.Reason)
}
