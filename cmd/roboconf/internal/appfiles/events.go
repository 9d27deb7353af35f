package appfiles

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/manager/automation"
	"github.com/roboconf/workbench/simulator/scenario"
)

// WarnOfEvent prints a warning if no rule reacts to an event that the user raises. This is not an error, because a
// probe can raise such an event too.
func WarnOfEvent(s cli.Streams, scripts []model.Script, event string) {
	awaited, measured := automation.Events(scripts)
	if slices.Contains(awaited, event) {
		return
	}

	if name, found := findRuleReading(scripts, event); found {
		s.Notify("warning: the rule %s reads %s from probe results, so raising this event has no effect", name, event)
		return
	}

	candidates := awaited
	hint := ""

	known := slices.Contains(measured, event) || rule.Raised(event)
	if !known {
		candidates = slices.Compact(slices.Sorted(slices.Values(slices.Concat(awaited, measured))))
	}

	if similar := near.Names(event, candidates); len(similar) > 0 {
		hint = "; " + diag.DidYouMean(similar).In(s.Language())
	} else if len(awaited) > 0 {
		hint = "; " + s.Text(awaitedEventsText, strings.Join(awaited, ", "))
	}

	if known {
		s.Notify("warning: no rule listens for the event %s%s", event, hint)
	} else {
		s.Notify("warning: no rule or probe uses the event %s, so nothing will happen%s", event, hint)
	}
}

// findRuleReading returns the name of a rule that reads name from probes, either as a quantity or as an event, which
// may follow the word "all".
func findRuleReading(scripts []model.Script, name string) (string, bool) {
	for _, script := range scripts {
		if !strings.HasSuffix(script.Name, ".drl") {
			continue
		}

		f := rule.Parse(script.Name, script.Text)
		if f.Loadable() && (slices.ContainsFunc(f.Awaited, func(w rule.Word) bool { return w.Text == name }) ||
			slices.ContainsFunc(f.Readings, func(r rule.Reading) bool { return r.Quantity.Text == name })) {
			return f.Rule.Name.Text, true
		}
	}

	return "", false
}

const awaitedEventsText i18n.Text = "the rules listen for %s"

// WarnOfEvents calls WarnOfEvent once for each event that a scenario raises.
func WarnOfEvents(s cli.Streams, scripts []model.Script, story *scenario.Story) {
	seen := map[string]bool{}
	for _, a := range story.Acts {
		do, _ := a.Step.(scenario.Do)
		if raise, ok := do.Op.(manager.Raise); ok && !seen[raise.Event] {
			seen[raise.Event] = true
			WarnOfEvent(s, scripts, raise.Event)
		}
	}
}
