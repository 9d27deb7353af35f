package main

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// warnOfEvent says that no rule reacts to an event that the user raises. That is no error, because a probe can raise
// such an event too.
func warnOfEvent(s streams, scripts []model.Script, event string) {
	awaited, measured := manager.Events(scripts)
	if slices.Contains(awaited, event) {
		return
	}
	candidates, hint := awaited, ""
	known := slices.Contains(measured, event) || rule.Raised(event)
	if !known {
		candidates = slices.Compact(slices.Sorted(slices.Values(slices.Concat(awaited, measured))))
	}
	if similar := near.Names(event, candidates); len(similar) > 0 {
		hint = "; " + diag.DidYouMean(similar).In(language(s))
	} else if len(awaited) > 0 {
		hint = "; " + awaitedText.In(language(s), strings.Join(awaited, ", "))
	}
	if known {
		s.tell("warning: no rule waits for the event %s%s", event, hint)
	} else {
		s.tell("warning: no rule or probe knows the event %s, so nothing happens%s", event, hint)
	}
}

const awaitedText i18n.Text = "the rules wait for %s"

// warnOfEvents is warnOfEvent for each event that a scenario raises.
func warnOfEvents(s streams, scripts []model.Script, story *scenario.Story) {
	seen := map[string]bool{}
	for _, a := range story.Acts {
		do, _ := a.Step.(scenario.Do)
		if raise, is := do.Op.(manager.Raise); is && !seen[raise.Event] {
			seen[raise.Event] = true
			warnOfEvent(s, scripts, raise.Event)
		}
	}
}
