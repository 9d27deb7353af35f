package calibrate

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
)

func TestEstimatesFillOnlyTheGaps(t *testing.T) {
	g := model.NewGraph([]*model.Component{{Name: "DB"}, {Name: "Web", Imports: []model.Import{{Prefix: "DB"}}}}, nil).
		WithPolicies(map[string]model.Policy{"Web": {Run: "serve"}})

	const s = time.Second
	lines := Estimate(g, []Line{{"DB", "start", s, s, 1}, {"Web", "start", s, s, 1}, {"Web", "stop", 3 * s, 3 * s, 1}})
	text, _, _ := Rewrite("profile", "* undeploy 9s\n", lines)
	const want = "* undeploy 9s DB start 1s # measured, runs: 1 DB stop 1s # measured, runs: 0 " +
		"Web start 1s # measured, runs: 1 Web update 50ms # measured, runs: 0 Web stop 3s # measured, runs: 1"
	if strings.Join(strings.Fields(text), " ") != want {
		t.Error(text)
	}
}
