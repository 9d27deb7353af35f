package automation_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/assist/automation"
	"github.com/roboconf/workbench/model"
)

func TestRolloutCompletion(t *testing.T) {
	for text, want := range map[string]string{
		"# why\n|":                  "at least, at most, never, roll, surge, canary, watch, blue-green",
		"at l|":                     "least",
		"at least |":                "",
		"at least 2 Ser|vr":         "Server",
		"never |":                   "new, old, App, Base, Host, Server",
		"never old |":               "App, Base, Host, Server",
		"never old App |":           "with, without",
		"surge |":                   "App, Base, Server",
		"canary App |":              "at",
		"watch App for |":           "30s, 2m, 10m",
		"watch App for 2m |":        "unless",
		"watch App for 2m unless |": "busy, idle",
		"# surge |":                 "",
		"wrong |":                   "",
	} {
		snap, at := marked(t, model.RolloutFile, text)
		if got := strings.Join(labels(automation.Rollout{}.Complete(snap, model.RolloutFile, at)), ", "); got != want {
			t.Errorf("%q: %s", text, got)
		}
	}
}

func TestRolloutHover(t *testing.T) {
	const file = ".roboconf/environments/prod.rollout"
	for text, want := range map[string]string{
		"ne|ver App without Base":       "While an A runs",
		"never o|ld App with Base":      "skipped",
		"roll Ser|ver":                  "It answers people",
		"watch App for 2m unless bu|sy": "It aborts rollouts: `" + file,
	} {
		snap, at := marked(t, file, text)
		if h, _ := (automation.Rollout{}).Hover(snap, file, at); !strings.Contains(h.Markdown, want) {
			t.Errorf("%q: %s", text, h.Markdown)
		}

		for at := range len(text) + 2 {
			everything(t, snap, file, at)
		}
	}
}
