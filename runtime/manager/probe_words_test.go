package manager

import (
	"testing"

	"github.com/roboconf/workbench/model"
)

// The reason of an aborted rollout says what the value of its event is.
func TestValueWords(t *testing.T) {
	for section, want := range map[string]string{
		"[EVENT exec e] Check x THAT exit = 0":   "%s raised %s with the exit code %s",
		"[EVENT exec e] Check x THAT output > 5": "%s raised %s with the value %s",
		"[EVENT docker e]":                       "",
	} {
		if got := eventValueFormat([]model.Script{
			{Name: "probes/Web.measures", Text: section},
		}, "Web", "e"); got.String() != want {
			t.Errorf("%s: %q", section, got)
		}
	}
}
