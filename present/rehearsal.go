package present

import (
	"fmt"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/api/visit"
)

// Rehearsal returns lines with the effects of a plan that users will notice: what does not start, what stops, what is
// lost, and how long it takes.
func Rehearsal(r api.Rehearsal) (lines []planline.Line) {
	if r.Abandoned {
		return []planline.Line{planline.Warningf("not simulated, because that takes too long")}
	}

	if r.Started < r.Of {
		lines = append(lines, planline.Warningf("at the end only %d of %d instances are started", r.Started, r.Of))
	}
	if r.Phases == nil { // with phases, instances restart in turn, and the gaps say more
		lines = append(lines, outageLines(r)...)
	}

	for _, l := range r.Losses {
		lines = append(lines, planline.Warningf("step %d may permanently delete the data of %s", l.Number, l.Path))
	}

	if r.Losses == nil && r.Lost > 0 { // an older manager only reports the first loss
		lines = append(lines, planline.Warningf("from step %d on, data may be lost permanently", r.Lost))
	}

	if r.Phases != nil {
		return append(lines, phaseLines(r)...)
	}

	if lines == nil && !r.New && (r.Visitor == nil || r.Visitor.Unnoticed()) {
		lines = []planline.Line{planline.Notef("nothing that runs is stopped")}
	}

	takes := i18n.Textf("takes about %s", formatRoughSpan(r.Lasts))
	if r.Back > 0 {
		takes = i18n.Textf("takes about %s, a rollback %s", formatRoughSpan(r.Lasts), formatRoughSpan(r.Back))
	}

	switch {
	case r.Lasts == 0:
		return lines
	case r.Profiled:
		return append(lines, planline.Notef("%s; times are those of the profile", takes))
	case r.New: // machines and packages take minutes, where the guess is seconds
		return lines
	}

	return append(lines, planline.Notef("%s; times are estimates, see roboconf calibrate", takes))
}

// outageLines returns a line for each distinct length of an outage. The shortest outages share the last line.
func outageLines(r api.Rehearsal) (lines []planline.Line) {
	const limit = 4
	var exact, longest i18n.Text = "stops for about %s: %s", "stops for up to %s: %s"
	if r.Visitor != nil && r.Visitor.Unnoticed() {
		exact = "restarts in about %s, without downtime: %s"
		longest = "restarts in up to %s, without downtime: %s"
	}

	for rest := r.Outages; len(rest) > 0; {
		lasts := formatRoughSpan(rest[0].Lasts)
		format := exact
		n := slices.IndexFunc(rest, func(o api.Outage) bool { return formatRoughSpan(o.Lasts) != lasts })
		if n > 0 && len(lines) == limit-1 {
			n = -1
			format = longest
		}

		if n < 0 {
			n = len(rest)
		}

		var paths []string
		for _, o := range rest[:n] {
			paths = append(paths, o.Path)
		}

		lines = append(lines, planline.Notef(format, lasts, api.Few(paths)))
		rest = rest[n:]
	}

	for _, s := range r.Steps {
		if r.Outages == nil && s.Lasts > 0 && s.Healthy < s.Kept { // an older manager only counts the outages
			const format = "step %d stops %d of %d instances for about %s"
			lines = append(lines, planline.Notef(format, s.Number, s.Kept-s.Healthy, s.Kept, formatRoughSpan(s.Lasts)))
		}
	}

	return lines
}

// phaseLines returns the result of the simulation of a plan with phases.
func phaseLines(r api.Rehearsal) (lines []planline.Line) {
	if r.Unfinished != "" {
		lines = append(lines, planline.Warningf("the simulated rollout does not finish: %s", r.Unfinished))
	}

	for _, v := range r.Violations {
		lines = append(lines, planline.Warningf(Violation(v)))
	}

	for _, invariant := range r.BrokenBefore {
		lines = append(lines, planline.Warningf("%s is broken before the rollout begins", invariant))
	}

	for _, g := range r.Gaps() {
		lines = append(lines, planline.Notef(gapText(g)))
	}

	lines = append(lines, planline.Notef(rehearsalSummary(r)))
	if n := len(r.Skipped); n > 0 {
		lines = append(lines, planline.Notef("faults that were not tested, to save time: %d of %d", n, n+r.Faults))
	}

	if r.Promotions > 0 {
		lines = append(lines,
			planline.Notef("gates that wait for promote rollout, which adds to that time: %d", r.Promotions))
	}

	if r.Back > 0 {
		lines = append(lines, planline.Notef("a rollback takes about %s", formatRolloutSpan(r.Back)))
	}
	if !r.Profiled {
		lines = append(lines, planline.Notef("times are estimates, see roboconf calibrate"))
	}

	return lines
}

// Faults returns lines that say what to check if the network, an agent or the manager fails during the plan.
func Faults(r api.Rehearsal) (lines []planline.Line) {
	for _, u := range r.Unsafe {
		line := planline.Notef("if %s at step %d, check %s", faultText(u.Fault), u.Number, api.Few(u.Other))
		if r.New {
			line = planline.Notef("if %s, check %s", faultText(u.Fault), api.Few(u.Other))
		}
		lines = append(lines, line)
	}

	for _, t := range r.Skipped {
		lines = append(lines, planline.Notef("not tested: %s at step %d (%s)", faultText(t.Fault), t.Number, t.Kind))
	}

	switch {
	case r.Untried > 0:
		return append(lines, planline.Notef("steps that were not tested, to save time: %d", r.Untried))
	case lines == nil && !r.Abandoned:
		return []planline.Line{
			planline.Notef("if network, agents or manager fail for a minute, the result is the same"),
		}
	}

	return lines
}

func faultText(f api.TrialFault) i18n.Text {
	return map[api.TrialFault]i18n.Text{
		api.NetworkFault: "the network is cut",
		api.AgentFault:   "an agent is killed",
		api.ManagerFault: "the manager is killed",
		api.MachineFault: "a machine dies",
		api.StartFault:   "a start fails",
		api.LinkFault:    "a link is slow",
	}[f]
}

// formatRoughSpan formats a simulated duration in whole seconds or minutes, because it is not known more exactly.
func formatRoughSpan(s api.Span) string {
	d := max(time.Duration(s), time.Second)
	if d < 2*time.Minute {
		return fmt.Sprintf("%.0fs", d.Seconds())
	}
	return fmt.Sprintf("%.0f min", d.Minutes())
}

// formatRolloutSpan formats a simulated duration in the syntax of rollout files. It rounds to seconds or minutes,
// because the duration is not known more exactly.
func formatRolloutSpan(s api.Span) string {
	d := max(time.Duration(s), time.Second).Round(time.Second)
	if d >= 2*time.Minute {
		d = d.Round(time.Minute)
	}
	return rollout.Duration(d)
}

// rehearsalSummary returns the simulated duration and the invariants that were kept.
func rehearsalSummary(r api.Rehearsal) i18n.Text {
	const limit = 3
	held := i18n.Join("; ", r.Held...)
	if len(r.Held) > limit {
		held = i18n.Textf("%d invariants hold", len(r.Held))
	}
	if held != "" && r.Faults > 0 {
		held = i18n.Join(", ", held, i18n.Plural(r.Faults, "also with %d fault", "also with %d faults"))
	}

	return i18n.Join("; ", i18n.Textf("simulated: about %s", formatRolloutSpan(r.Lasts)), held)
}

func gapText(g api.Gap) i18n.Text {
	return i18n.Textf("no %s serves for about %s", g.Type, formatRolloutSpan(g.Lasts))
}

// Violation returns a text that says which step breaks an invariant, and under which fault.
func Violation(v api.Violation) i18n.Text {
	text := i18n.Textf("step %d breaks %s at %s", v.Number, v.Invariant, v.Path)
	if v.Trial.Fault == "" {
		return text
	}
	return i18n.Textf("if %s at step %d, %s", faultText(v.Trial.Fault), v.Trial.Number, text)
}

// Visitor returns a line that says what an HTTP client of the application notices during a plan. It returns no line for
// nil, which means that no such client was simulated.
func Visitor(r *visit.Result) []planline.Line {
	if r == nil {
		return nil
	}
	if r.Unnoticed() {
		return []planline.Line{planline.Notef("no interruption for users")}
	}

	return []planline.Line{planline.Notef(r.Words())}
}
