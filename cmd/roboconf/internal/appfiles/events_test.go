package appfiles

import (
	"testing"

	"github.com/roboconf/workbench/model"
)

func TestRuleReading(t *testing.T) {
	scripts := []model.Script{
		{Name: "rules.autonomic/web.drl", Text: "scale Web between 1 and 2 to keep sessions at 1"},
		{Name: "rules.autonomic/calm.drl", Text: `rule "calm" when all idle then shrink end`},
	}

	for name, want := range map[string]string{"sessions": "web", "idle": "calm", "busy": ""} {
		if got, _ := findRuleReading(scripts, name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
