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
	tape history.Recording // the recording of the run
	view *live.View        // the past state that is shown, or nil for the present
	// traceOnly means that there is no run, only a recorded trace. Its end takes the role of the present.
	record bool
}

// showsPast reports whether a state before the latest one is shown.
func (t *pastView) away() bool {
	if t.view == nil {
		return false
	}

	isEndOfTrace := t.record && t.view.Past.Entry == t.tape.Len()-1
	return !isEndOfTrace
}

// currentView returns the displayed state of the run, or nil if nothing runs. It also adds the latest entries of the
// run to the recording.
func (rs *runs) current() *live.View {
	if rs.run != nil {
		rs.past.tape.Take(rs.run.View())
	}

	if rs.past.view != nil {
		rs.past.view = rs.past.tape.Longer(rs.past.view)
		return rs.past.view
	}

	if rs.run != nil {
		return rs.run.View()
	}

	return nil
}

// isTimeAdvancing reports whether virtual time passes. Time stands still while the past is displayed.
func (rs *runs) advancing() bool { return rs.sim != nil && rs.sim.Awake() && rs.past.view == nil }

// goToMoment shows the state of the run after a trace entry in all panes. A negative entry stands for the present.
func (rs *runs) goToMoment(entry int) {
	if off := rs.pastOff(); off != "" {
		rs.message = pane.ShowStatus{Text: off}
		return
	}

	switch {
	case entry >= 0:
		rs.past.view = rs.past.tape.At(entry)
	case rs.past.record:
		rs.past.view = rs.past.tape.At(rs.past.tape.Len() - 1)
		rs.message = pane.ShowStatus{Text: "this is the end of the trace"}
	case rs.past.view != nil:
		rs.past.view = nil
		rs.message = pane.ShowStatus{Text: "back in the present"}
	}

	rs.showRun()
}

// whyNoPast returns the reason why there is no past to show, or "" if there is one.
func (rs *runs) pastOff() i18n.Text {
	switch {
	case rs.current() == nil:
		return pane.NothingRuns
	case rs.past.tape.Len() == 0:
		return "nothing has happened yet"
	}
	return ""
}

// pastTitle returns the text at the right end of the title bar: the time that is shown, and the key that leaves it.
func (rs *runs) pastTitle(v *live.View) i18n.Text {
	n := tallyOf(v)
	g := rs.th.Glyphs()

	moment := i18n.Text("PAST %s of %s")
	key := i18n.Text("Esc: now")
	if v.Record != "" {
		moment = "TRACE %s of %s"
		key = "Esc: end"
	}

	if !rs.past.away() {
		key = ""
	}

	counts := fmt.Sprintf("%s%d/%d", g.Started, n.started, len(v.Statuses))
	if n.waiting > 0 {
		counts += fmt.Sprintf(" %s%d", g.Unresolved, n.waiting)
	}

	if n.failed > 0 {
		counts += fmt.Sprintf(" %s%d", g.Problem, n.failed)
	}

	times := i18n.Textf(moment, pane.Clock(v.Now), pane.Clock(v.Past.Of))
	return i18n.Textf(" %s ", i18n.Join("  ", times, i18n.Raw(counts), key))
}

// pastNote returns the displayed time as a note for the header of a pane, or "" if the pane does not show the past.
func (rs *runs) moment(id string) i18n.Text {
	showsState := id == "instances" || id == "inspector" || id == "topology"
	if rs.past.view == nil || !showsState {
		return ""
	}
	return i18n.Textf("at %s", pane.Clock(rs.past.view.Now))
}

// timeActions returns the actions for the past of a run.
func (rs *runs) timeActions() []pane.Action {
	off := rs.pastOff()
	here := off
	if here == "" && !rs.past.away() {
		here = "this is the present"
	}

	branch := pane.First(off, rs.kind().Lacks(live.Branch))
	if !rs.past.record {
		branch = pane.First(here, branch)
	}

	at := rs.past.tape.Len() - 1
	if rs.past.view != nil {
		at = rs.past.view.Past.Entry
	}

	first := off
	last := here
	if first == "" && rs.past.view != nil && at == 0 {
		first = "nothing happened before"
	}

	return []pane.Action{
		act("time.menu", "", "The past: go back, compare", "", rs.timeMenu),
		act("time.back", "", "One event back", first, func() { rs.stepBack(at) }),
		act("time.forward", "", "One event forward", last, func() { rs.stepForward(at) }),
		act("time.now", "", "Return to the present", here, func() { rs.goToMoment(-1) }),
		actionWithIntent("time.compare", "", "Compare this moment with the present",
			here, pane.Compare{From: at, To: -1}),
		act("time.branch", "", "Go on from this moment, keep the run as it is", branch, func() { rs.goOn() }),
		act("run.what-if", "", "What if? Simulate a change", rs.whatIfOff(), rs.whatIf),
		act("time.runs", "", "Another run of this simulation", pane.First(off, rs.branchesOff()), rs.chooseBranch),
		act("time.save", "", "Save the trace of this run in a file", off, rs.askWhereToSave),
		act("time.open", "", "Open the trace of a run", rs.recordOff(), rs.askWhatToOpen),
	}
}

// stepBack shows the previous entry, or the last one if the present is shown.
func (rs *runs) stepBack(at int) {
	if rs.past.view != nil {
		at--
	}
	rs.goToMoment(at)
	rs.focus("timeline")
}

// stepForward shows the next entry, or the present after the last one.
func (rs *runs) stepForward(at int) {
	at++
	if at >= rs.past.tape.Len() {
		at = -1
	}
	rs.goToMoment(at)
}

// timeMenu lists the actions for the past.
func (rs *runs) timeMenu() {
	byID := map[string]pane.Action{}
	for _, a := range rs.timeActions() {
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

	rs.do(pane.Choose{Title: "The past of the run", Options: options, Again: "h", Lines: []i18n.Text{
		"In the timeline, Enter goes to any moment; up and down go on from there.",
		"What you ask of a simulation there makes another run; this one is kept.",
	}})
}

// showComparison shows the differences between the states after two trace entries.
func (rs *runs) compare(c pane.Compare) {
	if off := rs.pastOff(); off != "" {
		rs.message = pane.ShowStatus{Text: off}
		return
	}

	to := c.To
	if to < 0 || to >= rs.past.tape.Len() {
		to = rs.past.tape.Len() - 1
	}

	from := rs.past.tape.At(c.From)
	rs.push(overlay.NewPage(rs.comparison(from, rs.past.tape.At(to), c.To < 0 && !rs.past.record)))
}

// comparisonPage returns the title and the lines of a page that lists the instances that differ between two views.
func (rs *runs) comparison(a, b *live.View, now bool) (i18n.Text, []overlay.Line) {
	if b.Older(a) {
		a, b = b, a
	}

	title := i18n.Textf("From %s to %s", pane.Clock(a.Now), pane.Clock(b.Now))
	if now {
		title = i18n.Textf("From %s to now", pane.Clock(a.Now))
	}

	differences := history.Compare(a, b)
	if len(differences) == 0 {
		return title, []overlay.Line{{Text: "Every instance is as it was."}}
	}

	lines := []overlay.Line{
		{Text: i18n.Plural(len(differences), "%d instance differs", "%d instances differ"), Heading: true}, {},
	}
	for _, d := range differences {
		lines = append(lines, overlay.Line{Key: i18n.Raw(d.Path), Text: rs.difference(d)})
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
func (rs *runs) difference(d history.Difference) i18n.Text {
	from := pane.StyleOf(rs.th, d.From)
	to := pane.StyleOf(rs.th, d.To)
	switch {
	case d.Went:
		return i18n.Textf("%s %s, then removed", from.Glyph, from.Word)
	case d.Came:
		return i18n.Textf("new: %s %s", to.Glyph, to.Word)
	case d.From == d.To:
		return i18n.Textf("%s %s, as before", to.Glyph, to.Word)
	}

	text := i18n.Textf("%s %s %s %s %s", from.Glyph, from.Word, rs.th.Glyphs().ArrowR, to.Glyph, to.Word)
	return i18n.Join(": ", text, d.Reason)
}
