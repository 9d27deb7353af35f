package course

import (
	"maps"
	"strings"
	"testing"

	"github.com/roboconf/workbench/simulator/scenario"
)

// Users keep the folder that an earlier version of exercise 13 gave them, with events and a second rule.
func TestStoredElasticExerciseCanBeSolved(t *testing.T) {
	const check = "Check http://localhost:8404/load THAT sessions "
	e := Builtin().Exercises[12]
	stored := maps.Clone(e.Solution)
	maps.Copy(stored, Project{
		".roboconf/check":            "X_PROBE_CLOSE_THRESHOLDS = warning\n",
		"probes/Balancer.measures":   "[EVENT rest busy]\n" + check + "> 100\n[EVENT rest idle]\n" + check + "< 80\n",
		"rules.autonomic/shrink.drl": "rule \"shrink\"\nsleep period is 60s\nwhen\nidle\nthen\nshrink\nend\n",
		"commands/shrink.commands":   "define m = server$(EXISTING_INDEX MAX > 1)\nundeploy all /$(m)\ndelete /$(m)\n",
	})

	for _, accept := range []string{"accept rules", "accept rules grow"} {
		story, err := scenario.Parse("story", strings.Replace(e.Story.String(), "accept rules", accept, 1))
		if err != nil {
			t.Fatal(err)
		}

		if now, failed := e.evaluateProject(stored, story, 1); len(failed)+len(e.UnmetChecks(now)) > 0 {
			t.Errorf("%s: failed %q, open %v", accept, failed, e.UnmetChecks(now))
		}
	}
}
